//! Tells the user when a status that a command shows may no longer hold.

use std::collections::{BTreeMap, BTreeSet};

use configurator_console::queries::hosts::{self, message, reason};
use configurator_core::evidence::{Doubt, Evidence};
use configurator_core::request::ObjectRef;
use configurator_host::objects::{items, text};
use configurator_host::resource;
use futures::{StreamExt as _, stream};
use kube::Client;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::escape::Escaped;
use crate::style::WAITING;

/// The variable that names the namespace of the hosts' Leases.
pub const NAMESPACE_VARIABLE: &str = "CONFIGURATOR_SHARDING__NAMESPACE";
/// The number of Configurators that a line names.
const MAX_NAMES: usize = 3;
const PARALLEL_READS: usize = 16;

/// Each doubt, with the Configurators that it concerns.
#[derive(Default, PartialEq)]
pub struct Doubts(pub BTreeMap<Doubt, Vec<String>>);

impl Doubts {
    /// Reads the Configurators and the Leases.
    pub async fn about(client: &Client, keys: impl IntoIterator<Item = ObjectRef>) -> Self {
        let reads = stream::iter(BTreeSet::from_iter(keys))
            .map(|key| async move { (resource::get(client, &key).await, key) });
        let all: Vec<_> = reads.buffered(PARALLEL_READS).collect().await;
        let (evidence, mut doubts) = (gather(client).await, Self::default());
        for (found, key) in all {
            doubts.add(
                &key,
                hosts::doubts(&evidence, found.ok().flatten().as_ref()),
            );
        }
        doubts
    }

    pub fn add(&mut self, key: &ObjectRef, doubts: Vec<Doubt>) {
        for doubt in doubts {
            self.0.entry(doubt).or_default().push(key.to_string());
        }
    }

    pub fn lines(&self) -> impl Iterator<Item = (&Doubt, String)> {
        self.0.iter().map(|(doubt, names)| {
            let names = abridged(names);
            (doubt, format!("{names}: {}", message(doubt)))
        })
    }

    pub fn warn(&self) {
        for (_, line) in self.lines() {
            errln!("{WAITING}warning:{WAITING:#} {}", Escaped(line));
        }
    }
}

/// Joins the first names, and counts the others.
pub fn abridged(names: &[String]) -> String {
    match names.split_at_checked(MAX_NAMES) {
        Some((first, rest @ [_, ..])) => {
            format!("{} and {} more", first.join(", "), rest.len())
        }
        _ => names.join(", "),
    }
}

/// Warns if a change that the user has requested must wait for a host.
pub async fn warn_if_unattended(client: &Client, key: &ObjectRef) {
    let mut doubts = Doubts::about(client, [key.clone()]).await;
    doubts
        .0
        .retain(|doubt, _| doubt.is_proven() && *doubt != Doubt::Outdated);
    doubts.warn();
}

pub async fn gather(client: &Client) -> Evidence {
    hosts::gather(
        client,
        configurator_files::variable(NAMESPACE_VARIABLE).as_deref(),
    )
    .await
}

/// Returns the doubts about a Configurator, which this version need not be able to parse.
pub fn of_untyped(evidence: &Evidence, object: &DynamicObject) -> Vec<Doubt> {
    let observed = object
        .data
        .pointer("/status/observedGeneration")
        .and_then(Value::as_i64);
    let names = items(&object.data, "/status/hosts")
        .iter()
        .map(|host| text(host, "/name"));
    evidence.doubts(&hosts::report(&object.metadata, observed, names.collect()))
}

/// Adds the condition `Current` to the manifest of a Configurator. A proven doubt also turns `Ready` from `True` to `Unknown`.
pub fn amend(manifest: &mut Value, doubts: &[Doubt]) {
    let (Some(worst), Some(Value::Array(conditions))) =
        (doubts.first(), manifest.pointer_mut("/status/conditions"))
    else {
        return;
    };
    let message = Vec::from_iter(doubts.iter().map(message)).join("; ");
    let condition = |name: &str, status: &str| json!({"type": name, "status": status, "reason": reason(worst), "message": message});
    for stored in conditions.iter_mut() {
        if worst.is_proven()
            && text(stored, "/type") == "Ready"
            && text(stored, "/status") == "True"
        {
            *stored = condition("Ready", "Unknown");
        }
    }
    conditions.push(condition(
        "Current",
        if worst.is_proven() {
            "False"
        } else {
            "Unknown"
        },
    ));
}

/// Returns the status, the reason and the message that a table shows instead of this status of the condition `Ready`.
pub fn readiness(stored: &str, doubts: &[Doubt]) -> Option<[String; 3]> {
    let worst = doubts
        .first()
        .filter(|worst| worst.is_proven() || stored == "True")?;
    Some([
        "Unknown".to_owned(),
        reason(worst).to_owned(),
        message(worst),
    ])
}
