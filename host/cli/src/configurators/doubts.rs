//! Tells the user when a status that a command shows may no longer hold.

use std::collections::{BTreeMap, BTreeSet};

use configurator_cluster::objects::{items, text};
use configurator_console::queries::hosts::{self, message, reason};
use configurator_core::evidence::{Doubt, Evidence};
use configurator_core::request::ObjectRef;
use configurator_resource as resource;
use futures::{StreamExt as _, stream};
use kube::Client;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::escape::Escaped;
use crate::style::{FAINT, GOOD, WAITING};

/// The variable that names the namespace of the hosts' Leases.
pub const NAMESPACE_VARIABLE: &str = "CONFIGURATOR_SHARDING__NAMESPACE";
/// The number of Configurators that a line names.
const MAX_NAMES: usize = 3;
const PARALLEL_READS: usize = 16;

/// Each doubt, with the Configurators that it concerns.
#[derive(Default, PartialEq)]
pub struct Doubts {
    pub of_hosts: BTreeMap<Doubt, Vec<String>>,
    /// The warnings that follow from the Configurators themselves.
    notes: BTreeMap<String, Vec<String>>,
}

impl Doubts {
    /// Reads the Configurators and the Leases.
    pub async fn about(client: &Client, keys: impl IntoIterator<Item = ObjectRef>) -> Self {
        let reads = stream::iter(BTreeSet::from_iter(keys))
            .map(|key| async move { (resource::get(client, &key).await, key) });
        let all: Vec<_> = reads.buffered(PARALLEL_READS).collect().await;
        let (evidence, mut doubts) = (gather(client).await, Self::default());
        for (found, key) in all {
            let found = found.ok().flatten();
            doubts.add(&key, hosts::doubts(&evidence, found.as_ref()));
            if let Some(reason) = found.as_ref().and_then(hosts::standstill) {
                doubts.note(&key, format!("{reason}, so the states may be outdated"));
            }
        }
        doubts
    }

    pub fn add(&mut self, key: &ObjectRef, doubts: Vec<Doubt>) {
        for doubt in doubts {
            self.of_hosts
                .entry(doubt)
                .or_default()
                .push(key.to_string());
        }
    }

    pub fn note(&mut self, key: &ObjectRef, warning: String) {
        self.notes.entry(warning).or_default().push(key.to_string());
    }

    /// Removes the green from a drawing, unless its states are beyond doubt.
    pub fn tint(&self, drawing: String) -> String {
        match self.of_hosts.is_empty() && self.notes.is_empty() {
            true => drawing,
            false => drawing.replace(&GOOD.to_string(), &FAINT.to_string()),
        }
    }

    pub fn lines(&self) -> impl Iterator<Item = (&Doubt, String)> {
        self.of_hosts.iter().map(|(doubt, names)| {
            let names = abridged(names);
            (doubt, format!("{names}: {}", message(doubt)))
        })
    }

    pub fn warn(&self) {
        let notes = self
            .notes
            .iter()
            .map(|(note, names)| format!("{}: {note}", abridged(names)));
        for line in self.lines().map(|(_, line)| line).chain(notes) {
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
    doubts.notes.clear();
    doubts
        .of_hosts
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
