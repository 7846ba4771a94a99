//! Summarizes plans.

use std::collections::BTreeMap;

use configurator_core::count::counted;
use configurator_host::preview::{ChangeAction, Preview};

/// Returns a sentence such as `Plan for 2 owners: 1 to create, 1 failing.`
#[must_use]
pub fn summary(preview: &Preview) -> String {
    let mut counts = BTreeMap::<ChangeAction, usize>::new();
    for change in preview.writes() {
        *counts.entry(change.action).or_default() += 1;
    }
    let mut parts = Vec::from_iter(
        counts
            .into_iter()
            .map(|(action, count)| format!("{count} to {}", verb(action))),
    );
    match preview
        .owners
        .iter()
        .filter(|owner| !owner.errors.is_empty())
        .count()
    {
        0 if parts.is_empty() => parts.push("no changes".to_owned()),
        0 => {}
        failing => parts.push(format!("{failing} failing")),
    }
    format!(
        "Plan for {}: {}.",
        counted(preview.owners.len(), "owner"),
        parts.join(", ")
    )
}

/// Returns the verb for a change.
#[must_use]
pub const fn verb(action: ChangeAction) -> &'static str {
    match action {
        ChangeAction::Create => "create",
        ChangeAction::Update => "update",
        ChangeAction::Adopt => "adopt",
        ChangeAction::Delete => "delete",
        ChangeAction::Release => "release",
        ChangeAction::Send => "send",
        ChangeAction::Wait => "wait",
    }
}
