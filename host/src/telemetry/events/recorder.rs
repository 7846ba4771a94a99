//! Writes Events, and counts repeated ones as a series. The recorder of kube-runtime derives invalid names from some valid subjects.

use std::collections::HashMap;
use std::time::Duration;

use configurator_core::companion::companion_namespace;
use configurator_core::time::Timestamp;
use k8s_openapi::api::events::v1::Event;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use k8s_openapi::jiff;
use kube::Client;
use kube::api::{Api, ObjectMeta, Patch, PatchParams, PostParams};
use serde_json::json;

use super::{HostEvent, MAX_ACTION, MAX_NOTE, Subject, truncate};
use crate::clock::{Clock as _, SystemClock};
use crate::objects::{hash, if_exists};

const CONTROLLER: &str = "configurator";

/// The time without a repetition after which a series has ended.
const SERIES_TIMEOUT: Duration = Duration::from_mins(6);

/// The number of characters of a subject's name that the name of its Event starts with.
const MAX_PREFIX: usize = 200;

pub(super) struct Recorder {
    client: Client,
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
    pub(super) fn new(client: Client) -> Self {
        Self {
            client,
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
        let now = SystemClock.now();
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
        let name = format!(
            "{}.{:x}",
            prefix_of(&subject.key.name),
            self.last_time.saturating_mul(1000)
        );
        let event = Event {
            metadata: ObjectMeta {
                name: Some(name.clone()),
                ..ObjectMeta::default()
            },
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
        api.create(&PostParams::default(), &event).await?;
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
