//! Watches the CustomResourceDefinitions of converted kinds, and keeps them calling the hosts.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::Poll;

use configurator_cluster::objects::{self, text};
use configurator_core::time::Timestamp;
use configurator_resource as resource;
use futures::StreamExt as _;
use kube::ResourceExt as _;
use kube::api::{Api, DynamicObject, GroupVersionKind, Patch, PatchParams};
use kube::runtime::watcher::Event;
use serde_json::{Value, json};

use super::handlers::Hook;
use super::registrar::{RESYNC_INTERVAL, RETRY_DELAY, Registrar};
use super::registration::Registration;
use super::registry::Entries;
use super::route::Route;
use super::{WebhookOptions, configuration, stanza};
use crate::telemetry::events::{HostEvent, Publisher, Subject};
use crate::watching::informers::{Events, Watch};

/// The number of writes in quick succession after which the host slows down. Each one closes all watches of the kind.
const MAX_REWRITES: u32 = 10;
/// The limit on the requests of one registration. It takes two, and others may write in between.
const MAX_ATTEMPTS: usize = 8;

/// The converted CustomResourceDefinitions, by name.
pub(super) struct Conversions {
    followed: BTreeMap<String, Followed>,
    publisher: Publisher,
    seed: u64,
}

/// A generation that declares a conversion.
struct Converter {
    declared: Arc<resource::Configurator>,
    kind: GroupVersionKind,
    /// `None` until the module has loaded.
    plural: Option<String>,
}

impl Converter {
    /// Returns the converter of each kind.
    fn all(registrar: &Registrar, entries: &Entries) -> Vec<Self> {
        let mut all = Vec::<Self>::new();
        for (key, entry) in entries.iter().filter(|(key, _)| key.namespace.is_empty()) {
            let loaded = entry.handlers.as_ref().filter(|_| entry.has(Hook::Convert));
            let declared = loaded.map_or(&entry.declared, |handlers| &handlers.declared);
            if Hook::Convert.handler(declared).is_some()
                && let Some(kind) = declared.spec.watch.group_version_kind()
                && registrar
                    .registry
                    .converter(&kind.group, &kind.kind)
                    .is_none_or(|oldest| oldest.declared.key() == *key)
                && !all.iter().any(|other| other.converts(&kind))
            {
                all.push(Self {
                    declared: declared.clone(),
                    kind,
                    plural: loaded.map(|handlers| handlers.watched.plural.clone()),
                });
            }
        }
        all
    }

    async fn definition_name(
        &self,
        registrar: &Registrar,
        known: Option<String>,
    ) -> Result<String, String> {
        let plural = match (&self.plural, known) {
            (Some(plural), _) => plural.clone(),
            (None, Some(name)) => return Ok(name),
            (None, None) => {
                let found = kube::discovery::pinned_kind(&registrar.client, &self.kind).await;
                let (served, _) = found.map_err(|error| {
                    format!(
                        "cannot look up the converted kind {}; the host retries: {}",
                        self.kind.kind,
                        objects::describe_error(&error)
                    )
                })?;
                served.plural
            }
        };
        Ok(format!("{plural}.{}", self.kind.group))
    }

    fn converts(&self, kind: &GroupVersionKind) -> bool {
        self.kind.group == kind.group && self.kind.kind == kind.kind
    }
}

struct Followed {
    declared: Arc<resource::Configurator>,
    kind: GroupVersionKind,
    /// True once the definition has called the hosts.
    was_registered: bool,
    /// `None` after a denial, until the next resync.
    events: Option<Events<DynamicObject>>,
    opened_at: Timestamp,
    is_watch_denied: bool,
    rewrites: u32,
    written_at: Timestamp,
    /// The reason of the last warning that became an Event.
    reported: Option<&'static str>,
}

impl Conversions {
    pub(super) const fn new(publisher: Publisher, seed: u64) -> Self {
        Self {
            followed: BTreeMap::new(),
            publisher,
            seed,
        }
    }

    /// Waits for an event of any watch.
    pub(super) async fn changed(&mut self) {
        std::future::poll_fn(|context| {
            for followed in self.followed.values_mut() {
                match followed
                    .events
                    .as_mut()
                    .map(|events| events.poll_next_unpin(context))
                {
                    None | Some(Poll::Pending | Poll::Ready(None)) => continue,
                    Some(Poll::Ready(Some(Err(error)))) if error.is_denial() => {
                        followed.events = None;
                        followed.is_watch_denied = true;
                    }
                    Some(Poll::Ready(Some(Ok(Event::InitDone)))) => {
                        followed.is_watch_denied = false
                    }
                    Some(Poll::Ready(Some(_))) => {}
                }
                return Poll::Ready(());
            }
            Poll::Pending
        })
        .await;
    }

    /// Checks and repairs every conversion.
    pub(super) async fn sync(
        &mut self,
        registrar: &Registrar,
        bundle: &str,
        entries: &Entries,
        is_writer: bool,
        pass: &mut Registration,
    ) {
        let converters = Converter::all(registrar, entries);
        for converter in &converters {
            let known = self
                .followed
                .iter()
                .find(|(_, followed)| converter.converts(&followed.kind))
                .map(|(name, _)| name.clone());
            match converter.definition_name(registrar, known).await {
                Ok(name) => self.follow(registrar, &name, converter),
                Err(error) => pass.unloaded_errors.push(error),
            }
        }
        let api = registrar.api(Hook::Convert);
        let mut ended = Vec::new();
        for (name, followed) in &mut self.followed {
            let declared = followed.declared.clone();
            let key = &declared.key();
            let publish = |reason: &str, message: String| {
                tracing::warn!(configurator = %key, "{message}");
                let subject = Subject::configurator(key, &declared.uid().unwrap_or_default());
                self.publisher
                    .publish(HostEvent::warning(subject, reason, message));
            };
            let Some(converter) = converters
                .iter()
                .find(|converter| converter.converts(&followed.kind))
            else {
                // The permission to read it may have gone with the Configurator.
                let found = objects::get_json::<Value>(&api, name).await;
                if is_writer
                    && followed.was_registered
                    && registrar
                        .registry
                        .converter(&followed.kind.group, &followed.kind.kind)
                        .is_none()
                    && !found
                        .is_ok_and(|found| found.as_ref().and_then(stanza::converter).is_none())
                {
                    publish("ConversionStranded", stranded(name));
                }
                ended.push(name.clone());
                continue;
            };
            let is_loaded = converter.plural.is_some();
            let webhook = configuration::webhook_name(key);
            let route = Route::new(Hook::Convert, &declared);
            let client = configuration::client_config(&registrar.options, bundle, &route);
            let found = match followed
                .repair(registrar, name, &client, is_writer, is_loaded)
                .await
            {
                Ok(Some(found)) => found,
                Ok(None) => continue,
                Err(error) if !is_loaded => {
                    pass.unloaded_errors.push(error);
                    continue;
                }
                Err(error) => {
                    pass.refused.insert(webhook, error);
                    continue;
                }
            };
            followed.was_registered = true;
            pass.blocking
                .entry(Hook::Convert)
                .or_default()
                .insert(webhook.clone());
            if is_loaded
                && !is_writer
                && stanza::converter(&found).is_some()
                && !stanza::calls(&found, &client)
            {
                pass.pending.insert(webhook.clone());
            }
            let is_guarded = stanza::is_guarded(&found);
            if is_loaded && is_guarded && stanza::converter(&found).is_none() {
                publish("ConversionReset", reset(name, &registrar.options));
            }
            let warning = warning(
                name,
                &registrar.options,
                is_guarded,
                followed.is_watch_denied,
            );
            let reason = warning.as_ref().map(|(reason, _)| *reason);
            if is_writer
                && std::mem::replace(&mut followed.reported, reason) != reason
                && let Some((reason, message)) = warning.clone()
            {
                publish(reason, message);
            }
            pass.unguarded
                .extend(warning.map(|warning| (webhook, warning)));
        }
        self.followed.retain(|name, _| !ended.contains(name));
    }

    /// Opens the watch of a definition, unless it is open.
    fn follow(&mut self, registrar: &Registrar, name: &str, converter: &Converter) {
        let now = registrar.clock.now();
        let open = || {
            Watch::new(registrar.api(Hook::Convert))
                .fields(&objects::name_selector(name))
                .events(self.seed)
        };
        let followed = self
            .followed
            .entry(name.to_owned())
            .or_insert_with(|| Followed {
                declared: converter.declared.clone(),
                kind: converter.kind.clone(),
                was_registered: false,
                events: Some(open()),
                opened_at: now,
                is_watch_denied: false,
                rewrites: 0,
                written_at: now,
                reported: None,
            });
        followed.declared = converter.declared.clone();
        followed.kind = converter.kind.clone();
        if followed.events.is_none() && now.since(followed.opened_at) >= RESYNC_INTERVAL {
            followed.events = Some(open());
            followed.opened_at = now;
        }
    }
}

impl Followed {
    /// Makes the definition call the hosts, and returns it as it was before. Returns `None` if it calls another program, which keeps
    /// converting until the module has loaded.
    async fn repair(
        &mut self,
        registrar: &Registrar,
        name: &str,
        client: &Value,
        is_writer: bool,
        is_loaded: bool,
    ) -> Result<Option<Value>, String> {
        let api = registrar.api(Hook::Convert);
        let found = read(&api, name).await?;
        if !is_loaded && !self.was_registered && stanza::calls_another_program(&found) {
            return Ok(None);
        }
        if stanza::next_change(&found, client).is_none() {
            return Ok(Some(found));
        }
        // Any replica repairs a definition that calls no host, because no replica may be the writer. Otherwise, it only looks for an error.
        if !is_writer && stanza::converter(&found).is_some() {
            let conversion = json!({"spec": {"conversion": {"strategy": "Webhook"}}});
            let tried = api
                .patch_metadata(
                    name,
                    &PatchParams::default().dry_run(),
                    &Patch::Merge(conversion),
                )
                .await;
            return tried
                .map(|_| Some(found))
                .map_err(|error| describe(name, &error));
        }
        let now = registrar.clock.now();
        let pause = now.since(self.written_at);
        // Without a webhook, writes lose fields, so that repair never waits.
        if self.rewrites >= MAX_REWRITES
            && pause < RETRY_DELAY
            && text(&found, "/spec/conversion/strategy") == "Webhook"
        {
            return Err(reset(name, &registrar.options));
        }
        register(&api, name, client).await?;
        self.rewrites = if pause < 2 * RETRY_DELAY {
            self.rewrites.saturating_add(1)
        } else {
            0
        };
        self.written_at = now;
        Ok(Some(found))
    }
}

/// Makes a definition call `client`.
pub(super) async fn register(
    api: &Api<DynamicObject>,
    name: &str,
    client: &Value,
) -> Result<(), String> {
    let mut definition = read(api, name).await?;
    for _ in 0..MAX_ATTEMPTS {
        let Some(change) = stanza::next_change(&definition, client) else {
            return Ok(());
        };
        let version = text(&definition, "/metadata/resourceVersion").to_owned();
        let patch =
            json!([{"op": "add", "path": "/metadata/resourceVersion", "value": version}, change]);
        definition = match objects::json_patch(api, name, &patch).await {
            Ok(patched) => patched,
            // After another client's write, the patch conflicts or its path is gone.
            Err(error) => match read(api, name).await? {
                newer if text(&newer, "/metadata/resourceVersion") != version => newer,
                _ => return Err(describe(name, &error)),
            },
        };
    }
    Err(format!(
        "another client keeps changing the CustomResourceDefinition {name}; the host retries"
    ))
}

async fn read(api: &Api<DynamicObject>, name: &str) -> Result<Value, String> {
    let found = objects::get_json(api, name)
        .await
        .map_err(|error| describe(name, &error))?;
    found.ok_or_else(|| {
        format!(
            "there is no CustomResourceDefinition {name}; only custom resources can be converted"
        )
    })
}

fn describe(name: &str, error: &kube::Error) -> String {
    format!(
        "cannot use the CustomResourceDefinition {name} for webhooks: {}; the host retries, and `configurator rbac` prints the permissions that it needs",
        objects::describe_error(error)
    )
}

fn placeholder_command(options: &WebhookOptions) -> String {
    match options.authority {
        Some(_) => "configurator conversions placeholder".to_owned(),
        None => format!(
            "configurator conversions placeholder --service {}/{}",
            options.namespace,
            options.service()
        ),
    }
}

/// Returns the reason and the message, if a replacement of the definition would lose fields or go unnoticed.
fn warning(
    name: &str,
    options: &WebhookOptions,
    is_guarded: bool,
    is_watch_denied: bool,
) -> Option<(&'static str, String)> {
    let missing = format!(
        "the CustomResourceDefinition {name} lacks the placeholder for its conversion, so writes lose fields after it is created or replaced; \
         add the output of `{}` to the spec in its manifest",
        placeholder_command(options)
    );
    let polled = format!(
        "the host checks the conversion only once a minute, because it may not list and watch \
         customresourcedefinitions.apiextensions.k8s.io {name}; apply the output of `configurator rbac --separate`"
    );
    match (is_guarded, is_watch_denied) {
        (true, false) => None,
        (true, true) => Some(("DefinitionNotWatched", polled)),
        (false, false) => Some(("PlaceholderMissing", missing)),
        (false, true) => Some(("PlaceholderMissing", format!("{missing}. Also, {polled}"))),
    }
}

fn reset(name: &str, options: &WebhookOptions) -> String {
    let remedy = match options.authority {
        Some(_) => "make that client ignore the field".to_owned(),
        None => format!(
            "let that client apply the output of `{}`",
            placeholder_command(options)
        ),
    };
    format!(
        "another client reset spec.conversion of the CustomResourceDefinition {name}, and conversions fail until the host restores it; \
         if this repeats, {remedy}"
    )
}

fn stranded(name: &str) -> String {
    format!(
        "the CustomResourceDefinition {name} still calls a conversion that these hosts no longer serve, so requests for other versions and \
         deletions of namespaces fail; restore spec.webhooks.convert, or serve only the version in which all objects are stored and run `{}`",
        stanza::removal_command(name)
    )
}
