//! Writes Events, and counts repeated ones as a series. The recorder of kube-runtime derives invalid names from some valid subjects.

use std::collections::HashMap;
use std::time::Duration;

use configurator_cluster::objects::{hash, if_exists};
use configurator_cluster::race::Race;
use configurator_core::companion::companion_namespace;
use configurator_core::time::Timestamp;
use configurator_tasks::clock::SharedClock;
use k8s_openapi::api::events::v1::Event;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use k8s_openapi::jiff;
use kube::Client;
use kube::api::{Api, Patch, PatchParams, PostParams};
use serde_json::json;

use super::{HostEvent, MAX_ACTION, MAX_NOTE, Subject, truncate};

const CONTROLLER: &str = "configurator";

/// The time without a repetition after which a series has ended.
const SERIES_TIMEOUT: Duration = Duration::from_mins(6);

/// The number of characters of a subject's name that the name of its Event starts with.
const MAX_PREFIX: usize = 200;

/// The number of names that the recorder tries for an Event.
const MAX_NAMES: u32 = 8;

pub(super) struct Recorder {
    client: Client,
    clock: SharedClock,
    /// The open series, by the hash of what their Events share.
    series: HashMap<u64, Series>,
    /// The time of the last Event in microseconds. It only grows, so that names are unique and sort by time.
    last_time: i64,
}

struct Series {
    name: String,
    count: i32,
    last_seen: Timestamp,
}

impl Recorder {
    pub(super) fn new(client: Client, clock: SharedClock) -> Self {
        Self {
            client,
            clock,
            series: HashMap::new(),
            last_time: 0,
        }
    }

    pub(super) async fn record(
        &mut self,
        event: HostEvent,
        author: Option<&Subject>,
    ) -> kube::Result<()> {
        let HostEvent {
            subject,
            is_warning,
            reason,
            action,
            message,
        } = event;
        let now = self.clock.now();
        self.last_time = now.as_millis().saturating_mul(1000).max(self.last_time + 1);
        let time = MicroTime(jiff::Timestamp::from_microsecond(self.last_time).unwrap_or_default());
        let action = truncate(action, MAX_ACTION);
        let id = hash((
            &subject.kind,
            &subject.key,
            &subject.uid,
            is_warning,
            &reason,
            &action,
            author.map(|author| &author.uid),
        ));
        let api: Api<Event> = Api::namespaced(
            self.client.clone(),
            companion_namespace(&subject.key.namespace),
        );
        self.series
            .retain(|_, series| now.since(series.last_seen) < SERIES_TIMEOUT);
        if let Some(series) = self.series.get_mut(&id) {
            series.count = series.count.saturating_add(1);
            series.last_seen = now;
            let patch =
                Patch::Merge(json!({"series": {"count": series.count, "lastObservedTime": time}}));
            if if_exists(
                api.patch(&series.name, &PatchParams::default(), &patch)
                    .await,
            )?
            .is_some()
            {
                return Ok(());
            }
        }
        let prefix = prefix_of(&subject.key.name);
        let event = Event {
            event_time: Some(time),
            regarding: Some(subject.reference()),
            related: author.map(Subject::reference),
            type_: Some(if is_warning { "Warning" } else { "Normal" }.to_owned()),
            reason: Some(reason),
            action: Some(action),
            note: Some(truncate(message, MAX_NOTE)),
            reporting_controller: Some(CONTROLLER.to_owned()),
            reporting_instance: Some(CONTROLLER.to_owned()),
            ..Event::default()
        };
        let name = self.create(&api, &prefix, event).await?;
        self.series.insert(
            id,
            Series {
                name,
                count: 1,
                last_seen: now,
            },
        );
        Ok(())
    }

    /// Creates an Event, and returns its name. Another host may have used a name in the same millisecond.
    async fn create(
        &mut self,
        api: &Api<Event>,
        prefix: &str,
        mut event: Event,
    ) -> kube::Result<String> {
        let mut attempts = 1;
        loop {
            let name = format!("{prefix}.{:x}", self.last_time.saturating_mul(1000));
            event.metadata.name = Some(name.clone());
            match api.create(&PostParams::default(), &event).await {
                Err(error)
                    if Race::of(&error, "events") == Some(Race::Created)
                        && attempts < MAX_NAMES =>
                {
                    (attempts, self.last_time) = (attempts + 1, self.last_time + 1);
                }
                created => return created.map(|_| name),
            }
        }
    }
}

/// Returns the valid start of an Event's name that is closest to the name of its subject.
fn prefix_of(subject: &str) -> String {
    let prefix = String::from_iter(subject.chars().take(MAX_PREFIX)).to_ascii_lowercase();
    match prefix
        .replace(|character: char| !character.is_ascii_alphanumeric(), "-")
        .trim_matches('-')
    {
        "" => CONTROLLER.to_owned(),
        prefix => prefix.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use configurator_apiserver::{ApiServer, ApiServerOptions};
    use configurator_core::request::ObjectRef;
    use configurator_store::Store;
    use configurator_tasks::clock::VirtualClock;
    use kube::api::ListParams;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn two_hosts_lose_no_event_of_the_same_millisecond() {
        let options = ApiServerOptions::new(jiff::Timestamp::now);
        let server = ApiServer::open(Store::memory(), options).await.unwrap();
        let client = Client::new(server, "default");
        let now = jiff::Timestamp::now().as_millisecond();
        let subject = Subject {
            api_version: "v1".into(),
            kind: "ConfigMap".into(),
            key: ObjectRef {
                namespace: "default".into(),
                name: "web".into(),
            },
            uid: "uid".into(),
        };
        for reason in ["One", "Other"] {
            let clock = Arc::new(VirtualClock::starting_at(Timestamp::from_millis(now)));
            let event = HostEvent::normal(subject.clone(), reason, "act".into(), "note".into());
            let mut recorder = Recorder::new(client.clone(), clock);
            recorder.record(event, None).await.unwrap();
        }
        let events = Api::<Event>::default_namespaced(client);
        let events = events.list(&ListParams::default()).await.unwrap();
        assert_eq!(events.items.len(), 2);
    }
}
