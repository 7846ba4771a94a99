//! The termination policy of a set, as stored in its inventory.

use configurator_core::desired::Termination;
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::projection::Projection;
use serde_json::Value;

/// Returns the policy in the form that the inventory stores.
pub(super) fn policy_text(termination: Option<&Termination>) -> String {
    match termination {
        None => policy_name(TerminationPolicy::default()).to_owned(),
        Some(Termination::Policy(policy)) => policy_name(*policy).to_owned(),
        // No policy name starts with these characters, so they mark a path.
        Some(Termination::Path(path)) => match path.starts_with(['$', '.', '[']) {
            true => path.clone(),
            false => format!(".{path}"),
        },
    }
}

const POLICIES: [TerminationPolicy; 4] = [
    TerminationPolicy::DoNotTerminate,
    TerminationPolicy::KeepVolumes,
    TerminationPolicy::Delete,
    TerminationPolicy::WipeOut,
];

const fn policy_name(policy: TerminationPolicy) -> &'static str {
    match policy {
        TerminationPolicy::DoNotTerminate => "DoNotTerminate",
        TerminationPolicy::KeepVolumes => "KeepVolumes",
        TerminationPolicy::Delete => "Delete",
        TerminationPolicy::WipeOut => "WipeOut",
    }
}

/// Returns the effective policy: the named one, or the value at the given path in the owner. A missing value selects the default. An unknown
/// value counts as `DoNotTerminate`, so that a mistake deletes nothing.
pub(super) fn policy_of(text: &str, owner: &Value) -> TerminationPolicy {
    let by_name = |name: &str| {
        POLICIES
            .into_iter()
            .find(|policy| policy_name(*policy) == name)
    };
    if !text.starts_with(['$', '.', '[']) {
        return by_name(text).unwrap_or_default();
    }
    let found = Projection::parse(&[text]).ok();
    let found = found.and_then(|path| path.first(owner).and_then(Value::as_str).map(str::to_owned));
    match found {
        None => TerminationPolicy::default(),
        Some(name) => by_name(&name).unwrap_or(TerminationPolicy::DoNotTerminate),
    }
}
