//! Mutations, each of which changes one request of a handler to imitate a bug in the handler.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use configurator_cluster::objects::text;
use configurator_core::backoff::mix;
use configurator_core::desired::DesiredEntry;
use configurator_core::handler::HandlerOutput;
use configurator_core::request::Request;
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// The loop detection factor. The number of calls in the unmutated run, multiplied by this factor, limits the calls at one instant in a
/// mutated run.
const LOOP_FACTOR: usize = 3;

/// A mutation site: a request, a read or an entry of a set. Byte-identical items from one handler are the same site.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Site {
    configurator: String,
    handler: String,
    json: String,
}

#[derive(Clone)]
pub struct Mutation {
    pub site: Site,
    /// The items that replace the site, as JSON.
    replacements: Vec<String>,
    description: String,
}

/// An observer that records the sites of one run, and applies a mutation each time a handler returns its site.
#[derive(Default)]
pub struct Mutator {
    configurators: Vec<String>,
    mutation: Option<Mutation>,
    sites: Mutex<BTreeSet<Site>>,
    calls: AtomicUsize,
    /// The number of calls in the unmutated run.
    normal_calls: Option<usize>,
}

impl Mutation {
    /// Drops the site, duplicates it, or alters one of its fields, each with equal probability.
    pub fn draw(site: &Site, seed: u64) -> Self {
        let item: Value = serde_json::from_str(&site.json).unwrap_or_default();
        let mut altered = mutations_of(&item);
        let (change, replacements) = match (seed % 3, altered.len() as u64) {
            (0, _) => ("dropped".to_owned(), Vec::new()),
            (1, _) | (_, 0) => {
                let duplicate = with_value(
                    &item,
                    "/name",
                    json!(format!("{}-again", text(&item, "/name"))),
                );
                ("doubled".to_owned(), vec![site.json.clone(), duplicate])
            }
            (_, count) => {
                let (pointer, json) = altered.swap_remove((mix(seed) % count) as usize);
                (format!("altered at {pointer}"), vec![json])
            }
        };
        let description = format!(
            "{} {} {}: {change}",
            site.configurator,
            site.handler,
            text(&item, "/name")
        );
        Self {
            site: site.clone(),
            replacements,
            description,
        }
    }
}

impl fmt::Display for Mutation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.description)
    }
}

impl Mutator {
    /// Creates a mutator that only observes the handlers of these Configurators.
    pub fn new(configurators: Vec<String>) -> Arc<Self> {
        Arc::new(Self {
            configurators,
            ..Self::default()
        })
    }

    /// Returns a mutator that applies `mutation` in a new run of the observed test.
    pub fn with_mutation(&self, mutation: Mutation) -> Arc<Self> {
        Arc::new(Self {
            configurators: self.configurators.clone(),
            mutation: Some(mutation),
            normal_calls: Some(self.calls.load(Ordering::Relaxed)),
            ..Self::default()
        })
    }

    /// Returns the maximum number of calls at one instant in a mutated run. Without this limit, a handler that keeps repeating a dropped
    /// request would never stop.
    pub fn max_calls_per_instant(&self) -> Option<usize> {
        self.normal_calls.map(|calls| calls * LOOP_FACTOR)
    }

    /// Returns the sites recorded so far.
    pub fn sites(&self) -> BTreeSet<Site> {
        self.sites.lock().clone()
    }

    pub fn visit(&self, configurator: &str, handler: &str, output: &mut HandlerOutput) {
        self.calls.fetch_add(1, Ordering::Relaxed);
        if self.configurators.iter().any(|name| name == configurator) {
            let site = |json| Site {
                configurator: configurator.to_owned(),
                handler: handler.to_owned(),
                json,
            };
            self.visit_list(&mut output.requests.resource_requests, site);
            self.visit_list(&mut output.reads, site);
            output
                .desired
                .iter_mut()
                .for_each(|set| self.visit_list(&mut set.entries, site));
        }
    }

    fn visit_list<T: Serialize + DeserializeOwned>(
        &self,
        items: &mut Vec<T>,
        site: impl Fn(String) -> Site,
    ) {
        for item in std::mem::take(items) {
            let site = site(serde_json::to_string(&item).unwrap_or_default());
            match self
                .mutation
                .as_ref()
                .filter(|mutation| mutation.site == site)
            {
                Some(mutation) => items.extend(
                    mutation
                        .replacements
                        .iter()
                        .filter_map(|json| serde_json::from_str(json).ok()),
                ),
                None => items.push(item),
            }
            self.sites.lock().insert(site);
        }
    }
}

/// Returns the valid variants of an item. Each variant changes one value of the operation or content, and comes with the JSON pointer of
/// that value.
fn mutations_of(item: &Value) -> Vec<(String, String)> {
    let mut rest = Vec::from_iter(["/operation", "/content"].map(str::to_owned));
    let mut altered = Vec::new();
    while let Some(pointer) = rest.pop() {
        // Outside a document, a boolean is an option of the host that most verbs ignore.
        let is_document = pointer.starts_with("/content/") || pointer.contains("/body/");
        let value =
            match item.pointer(&pointer) {
                Some(Value::String(text)) if is_document || !text.is_empty() => {
                    json!(format!("{text}x"))
                }
                Some(Value::Number(number)) => {
                    json!(number.as_i64().unwrap_or_default().wrapping_add(1))
                }
                Some(Value::Bool(holds)) if is_document => json!(!holds),
                Some(Value::Array(items)) => {
                    rest.extend((0..items.len()).map(|index| format!("{pointer}/{index}")));
                    continue;
                }
                Some(Value::Object(fields)) => {
                    rest.extend(fields.keys().map(|key| {
                        format!("{pointer}/{}", key.replace('~', "~0").replace('/', "~1"))
                    }));
                    continue;
                }
                _ => continue,
            };
        let json = with_value(item, &pointer, value);
        if serde_json::from_str::<Request>(&json).is_ok()
            || serde_json::from_str::<DesiredEntry>(&json).is_ok()
        {
            altered.push((pointer, json));
        }
    }
    altered
}

/// Returns the JSON of an item with the value at `pointer` replaced.
fn with_value(item: &Value, pointer: &str, value: Value) -> String {
    let mut item = item.clone();
    if let Some(old) = item.pointer_mut(pointer) {
        *old = value;
    }
    item.to_string()
}
