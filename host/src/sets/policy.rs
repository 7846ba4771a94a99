//! The termination policy of a set, as stored in its inventory.
//!
//! The *termination policy* determines what happens to the members of a desired set when its owner is deleted. The *inventory* is the
//! stored list of a set's members.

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

/// Puts the current policy in front of a path, as in `WipeOut at .spec.policy`, for an owner that can go before its members.
pub(super) fn with_last_value(text: String, owner: &Value) -> String {
    match text.starts_with(['$', '.', '[']) {
        true => format!("{} at {text}", policy_name(policy_of(&text, owner))),
        false => text,
    }
}

/// Returns whether the policy is a path at which the owner has no value.
pub(super) fn is_absent(text: &str, owner: &Value) -> bool {
    text.starts_with(['$', '.', '['])
        && Projection::parse(&[text]).is_ok_and(|path| path.first(owner).is_none_or(Value::is_null))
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

/// Returns the policy with this name, or `None` for a path.
pub(super) fn by_name(name: &str) -> Option<TerminationPolicy> {
    POLICIES
        .into_iter()
        .find(|policy| policy_name(*policy) == name)
}

/// Returns the effective policy: the named one, or the value at the given path in the owner. A missing value selects the default. An unknown
/// value counts as `DoNotTerminate`, so that a mistake deletes nothing.
pub(super) fn policy_of(text: &str, owner: &Value) -> TerminationPolicy {
    let (default, text) = text
        .split_once(" at ")
        .and_then(|(last, path)| Some((by_name(last)?, path)))
        .unwrap_or((TerminationPolicy::default(), text));
    if !text.starts_with(['$', '.', '[']) {
        return by_name(text).unwrap_or_default();
    }
    let path = Projection::parse(&[text]).ok();
    match path.and_then(|path| path.first(owner)) {
        None | Some(Value::Null) => default,
        Some(value) => value
            .as_str()
            .and_then(by_name)
            .unwrap_or(TerminationPolicy::DoNotTerminate),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_unknown_value_of_any_type_deletes_nothing() {
        let policy = |value| policy_of(".spec.policy", &json!({"spec": {"policy": value}}));
        for value in [json!("Keep"), json!(true), json!({"type": "Delete"})] {
            assert_eq!(policy(value), TerminationPolicy::DoNotTerminate);
        }
        assert_eq!(policy(json!("WipeOut")), TerminationPolicy::WipeOut);
        assert_eq!(policy(Value::Null), TerminationPolicy::default());
    }
}
