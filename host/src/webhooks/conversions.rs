//! Watches the CustomResourceDefinitions of converted kinds, and keeps them calling the hosts.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::Poll;

use configurator_core::time::Timestamp;
use futures::StreamExt as _;
use kube::ResourceExt as _;
use kube::api::{Api, DynamicObject, Patch, PatchParams};
use kube::runtime::watcher::Event;
use serde_json::{Value, json};

use super::handlers::{Hook, WebhookHandlers};
use super::registrar::{RESYNC_INTERVAL, RETRY_DELAY, Registrar};
use super::registration::Registration;
use super::registry::Entries;
use super::route::Route;
use super::{WebhookOptions, configuration, stanza};
use crate::events::{HostEvent, Publisher, Subject};
use crate::informers::{Events, Watch};
use crate::objects::{self, text};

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

struct Followed {
    handlers: Arc<WebhookHandlers>,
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
        self.follow(registrar, entries);
        let api = registrar.api(Hook::Convert);
        let mut ended = Vec::new();
        for (name, followed) in &mut self.followed {
            let handlers = followed.handlers.clone();
            let (key, watch) = (&handlers.configurator.key, &handlers.configurator.watch);
            let publish = |reason: &str, message: String| {
                tracing::warn!(configurator = %key, "{message}");
                let subject =
                    Subject::configurator(key, &handlers.declared.uid().unwrap_or_default());
                self.publisher
                    .publish(HostEvent::warning(subject, reason, message));
            };
            let Some(converter) = registrar.registry.converter(&watch.group, &watch.kind) else {
                // The permission to read it may have gone with the Configurator.
                let found = objects::get_json::<Value>(&api, name).await;
                if is_writer
                    && !found
                        .is_ok_and(|found| found.as_ref().and_then(stanza::converter).is_none())
                {
                    publish("ConversionStranded", stranded(name));
                }
                ended.push(name.clone());
                continue;
            };
            // A successor registers itself when it has loaded.
            if converter.declared.uid() != handlers.declared.uid() {
                continue;
            }
            let webhook = configuration::webhook_name(key);
            let route = Route::new(Hook::Convert, &handlers.declared);
            let client = configuration::client_config(&registrar.options, bundle, &route);
            let found = match followed.repair(registrar, name, &client, is_writer).await {
                Ok(found) => found,
                Err(error) => {
                    pass.refused.insert(webhook, error);
                    continue;
                }
            };
            if !is_writer && stanza::converter(&found).is_some() && !stanza::calls(&found, &client)
            {
                pass.pending.insert(webhook.clone());
            }
            let is_guarded = stanza::is_guarded(&found);
            if is_guarded && stanza::converter(&found).is_none() {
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

    /// Opens the missing watches.
    fn follow(&mut self, registrar: &Registrar, entries: &Entries) {
        let now = registrar.clock.now();
        let converting = entries.values().filter(|entry| entry.has(Hook::Convert));
        for handlers in converting.filter_map(|entry| entry.handlers.as_ref()) {
            let watch = &handlers.configurator.watch;
            let oldest = registrar.registry.converter(&watch.group, &watch.kind);
            if oldest.is_none_or(|oldest| oldest.declared.key() != handlers.configurator.key) {
                continue;
            }
            let name = format!("{}.{}", handlers.watched.plural, watch.group);
            let open = || {
                Watch::new(registrar.api(Hook::Convert))
                    .fields(&objects::name_selector(&name))
                    .events(self.seed)
            };
            let followed = self
                .followed
                .entry(name.clone())
                .or_insert_with(|| Followed {
                    handlers: handlers.clone(),
                    events: Some(open()),
                    opened_at: now,
                    is_watch_denied: false,
                    rewrites: 0,
                    written_at: now,
                    reported: None,
                });
            followed.handlers = handlers.clone();
            if followed.events.is_none() && now.since(followed.opened_at) >= RESYNC_INTERVAL {
                followed.events = Some(open());
                followed.opened_at = now;
            }
        }
    }
}

impl Followed {
    /// Makes the definition call the hosts, and returns it as it was before.
    async fn repair(
        &mut self,
        registrar: &Registrar,
        name: &str,
        client: &Value,
        is_writer: bool,
    ) -> Result<Value, String> {
        let api = registrar.api(Hook::Convert);
        let found = read(&api, name).await?;
        if stanza::next_change(&found, client).is_none() {
            return Ok(found);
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
            return tried.map(|_| found).map_err(|error| describe(name, &error));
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
        Ok(found)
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
