//! The problems and the health of all Configurators. Every page needs them for its sidebar.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use configurator_core::evidence::Doubt;
use configurator_core::request::ObjectRef;
use configurator_resource::Configurator;
use futures::future::join_all;

use crate::cause::Cause;
use crate::problems::Problems;
use crate::queries::conditions::may_omit_failures;
use crate::reader::Reader;
use crate::route::Route;
use crate::watched::{Object, Summary, Watched};
use crate::widgets::Tone;

#[derive(Default)]
pub(crate) struct Survey {
    /// The problems. Only the overview gets those of machines, which can be many.
    pub problems: Problems,
    /// The Configurators with a problem, each with its objects whose machine or set has failed.
    troubled: BTreeMap<ObjectRef, BTreeSet<ObjectRef>>,
}

impl Survey {
    pub(crate) async fn of(reader: &Reader) -> Self {
        let (mut problems, mut listings) = (Problems::default(), Vec::new());
        for (key, configurator) in &reader.configurators {
            problems.add_doubts(key, &reader.doubts(key));
            problems.add_status(configurator, reader.now);
            listings.push(objects_with_news(reader, configurator));
        }
        let listings = join_all(listings).await;
        let mut troubled = BTreeMap::<ObjectRef, BTreeSet<ObjectRef>>::new();
        let mut count = |key: &ObjectRef, object: Option<&ObjectRef>, cause: Cause| {
            if cause != Cause::Approval {
                let failed = object.filter(|_| cause.is_failure()).cloned();
                troubled.entry(key.clone()).or_default().extend(failed);
            }
        };
        for (key, objects) in reader.configurators.keys().zip(listings) {
            let objects = objects.unwrap_or_default();
            for object in &objects {
                for finding in object
                    .readable_state()
                    .into_iter()
                    .flat_map(|summary| &summary.findings)
                {
                    count(key, Some(&object.key), finding.cause);
                }
            }
            if reader.route == Route::Overview {
                problems.add_objects(key, &objects);
            }
        }
        let mut sets = Problems::default();
        for set in (reader.set_pages().await.values()).filter(|set| !set.is_witness()) {
            sets.add_set(set, reader.now);
        }
        for (subject, finding) in sets.iter() {
            count(
                &subject.configurator,
                subject.object.as_ref(),
                finding.cause,
            );
            problems.add(
                &subject.configurator,
                subject.object.clone(),
                finding.clone(),
            );
        }
        problems.retain_objects(|object| reader.shows(object));
        for (subject, finding) in problems.iter() {
            count(&subject.configurator, None, finding.cause);
        }
        Self { problems, troubled }
    }

    /// Counts the objects whose run, machine or set has failed. The host counts only the first kind.
    pub(crate) fn failed(&self, configurator: &Configurator) -> u64 {
        let mut failed = self
            .troubled
            .get(&configurator.key())
            .cloned()
            .unwrap_or_default();
        let status = configurator.status.as_ref();
        let listed = status.iter().flat_map(|status| &status.failures);
        failed.extend(listed.map(|item| ObjectRef {
            namespace: item.namespace.clone(),
            name: item.name.clone(),
        }));
        let counts = status.and_then(|status| status.counts).unwrap_or_default();
        counts.failed.max(failed.len() as u64)
    }
}

/// Returns the state of a Configurator in a word or two.
pub(crate) fn health(reader: &Reader, configurator: &Configurator) -> (Tone, &'static str) {
    let has = |name: &str, value: &str| {
        let mut conditions = configurator
            .status
            .iter()
            .flat_map(|status| &status.conditions);
        conditions.any(|condition| condition.type_ == name && condition.status == value)
    };
    let key = configurator.key();
    let is_degraded = has("Degraded", "True")
        || has("Permitted", "False")
        || reader.survey.troubled.contains_key(&key);
    match reader.doubts(&key).first() {
        Some(Doubt::NoHost | Doubt::OnlyOtherHosts) => (Tone::Bad, "No host"),
        Some(Doubt::UnheldShards(..)) => (Tone::Bad, "Shards without a holder"),
        Some(Doubt::Unwatched | Doubt::Unwritten) => (Tone::Bad, "Status unknown"),
        Some(Doubt::Outdated) => (Tone::Waiting, "Outdated"),
        _ if configurator.spec.suspend => (Tone::Idle, "Suspended"),
        _ if has("Ready", "False") => (Tone::Bad, "Not ready"),
        _ if !has("Ready", "True") => (Tone::Active, "Starting"),
        _ if is_degraded => (Tone::Waiting, "Degraded"),
        Some(Doubt::Unreadable(_) | Doubt::NoLease) => (Tone::Idle, UNVERIFIED),
        None => (Tone::Good, "Ready"),
    }
}

/// The state of a Configurator that reports no problem, but may have no host.
pub(crate) const UNVERIFIED: &str = "Hosts unknown";

/// Lists the objects of a Configurator if they can show more than its status.
async fn objects_with_news(
    reader: &Reader,
    configurator: &Configurator,
) -> Option<Vec<Arc<Object<Summary>>>> {
    let spec = &configurator.spec;
    let has_more = spec.status_conditions && may_omit_failures(configurator);
    (spec.machine.is_some() || has_more && reader.route == Route::Overview).then_some(())?;
    Some(Watched::of(reader, configurator).await?.list().await)
}
