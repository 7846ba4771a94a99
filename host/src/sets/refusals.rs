//! Turns the refusals of an API server into types, and explains them. Kubernetes gives these distinctions only in its messages.

use configurator_cluster::faults::is_immutable;
use configurator_cluster::race::Race;
use configurator_core::desired::replacement::Rehearsal;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::member::MemberKey;

use crate::declaration::permissions::delegation;
use crate::effects::phrases::{FIELD_CONFLICT, NO_DRY_RUN};

/// The message texts with which servers reject a role or a binding that grants too much.
const ESCALATION_MESSAGES: [&str; 2] = [
    "attempting to grant RBAC permissions not currently held",
    "privileges to use the aggregationRule",
];
/// The length of the longest structured value that an explanation quotes, in bytes.
const MAX_VALUE: usize = 160;
/// The number of bytes that an explanation keeps from each end of a message. With the advice, it then fits into a status and an Event.
const KEPT_END: usize = 330;

/// The reason why a server refused to update a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Refusal {
    /// Other managers own fields of the apply.
    FieldConflict,
    Immutable,
    /// The resulting object would be invalid.
    Invalid,
    /// A role or a binding would grant permissions that the account lacks.
    Escalation,
    Other,
}

/// Returns whether an apply has failed because an entry in `managedFields` has a version that the CRD has dropped.
pub(super) fn names_removed_version(fault: &Fault) -> bool {
    (fault.message).contains("request to convert CR to an invalid group/version")
}

impl Refusal {
    pub(super) fn of(fault: &Fault) -> Self {
        match (fault.kind, fault.status) {
            (FaultKind::ResourceConflict, _) if fault.message.contains(FIELD_CONFLICT) => {
                Self::FieldConflict
            }
            (FaultKind::ResourceConflict, _) => Self::Other,
            (_, Some(403))
                if ESCALATION_MESSAGES
                    .iter()
                    .any(|text| fault.message.contains(text)) =>
            {
                Self::Escalation
            }
            _ if is_immutable(fault) => Self::Immutable,
            (_, Some(400 | 422)) => Self::Invalid,
            _ => Self::Other,
        }
    }

    /// Returns the server's cause and the option that resolves it. `message` must be redacted. `is_member` is false at an adoption.
    pub(super) fn explain(
        self,
        key: &MemberKey,
        message: &str,
        is_member: bool,
        is_chart: bool,
    ) -> String {
        let rule = |purpose: &str, option: &str| {
            let (kind, name) = (key.group_kind().1, key.name());
            format!(
                "; to {purpose}, add {{match: {{kind: {kind}, name: {name}}}, {option}}} to the Configurator's parameter rules"
            )
        };
        let advice: &str = match (self, is_member) {
            (Self::FieldConflict, _) if is_chart => &rule("take the field", "onConflict: Force"),
            (Self::Immutable, true) if is_chart => {
                &rule("replace the object", "onImmutable: Recreate")
            }
            (Self::FieldConflict, true) => {
                "; to take a field that the set never owned, set `on-conflict` to `force`, or else list it in `ignored-paths`"
            }
            (Self::FieldConflict, false) => {
                "; name that manager in `spec.sets.adoptedManagers`, set `on-conflict` to `force`, or list the field in `ignored-paths`"
            }
            (Self::Immutable, true) => {
                "; a change of an immutable field needs `on-immutable` set to `recreate`"
            }
            (Self::Immutable, false) => {
                "; adopt the object with its immutable fields as they are, because `on-immutable` applies only to members"
            }
            (Self::Escalation, _) => {
                return format!(
                    "it grants permissions that the Configurator's account lacks; to allow that, add {} to spec.capabilities.kubernetes, and apply the output of `configurator rbac --separate -f FILE`: {}",
                    delegation::rule_for(key.group_kind().1, key.namespace()),
                    Self::Other.explain(key, message, is_member, is_chart)
                );
            }
            (Self::Invalid | Self::Other, _) => "",
        };
        let mut text = without_dumps(message);
        if text.len() > 2 * KEPT_END {
            text.replace_range(
                text.floor_char_boundary(KEPT_END)..text.ceil_char_boundary(text.len() - KEPT_END),
                " … ",
            );
        }
        text + advice
    }
}

/// Removes the long values that a server prints between a field and its cause.
fn without_dumps(message: &str) -> String {
    let parts = message.split_inclusive("Invalid value: ").enumerate();
    let parts = parts.map(|(index, part)| {
        match end_of_value(part).filter(|end| index > 0 && *end > MAX_VALUE) {
            Some(end) => format!("…{}", part.split_at(end).1),
            None => part.to_owned(),
        }
    });
    parts.collect()
}

/// Returns the position of the first colon outside quotes and brackets.
fn end_of_value(text: &str) -> Option<usize> {
    let (mut depth, mut is_quoted, mut is_escaped) = (0_i32, false, false);
    text.bytes().position(|byte| {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = true,
            b'"' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            b'{' | b'[' => depth += 1,
            b'}' | b']' => depth -= 1,
            _ => return byte == b':' && depth == 0,
        }
        false
    })
}

/// Returns whether a server refused to create an object because its namespace is being deleted.
pub(super) fn is_namespace_ending(fault: &Fault) -> bool {
    fault.status == Some(403) && fault.message.contains("because it is being terminated")
}

/// Returns whether a server gave several causes for an invalid object.
pub(super) fn has_several_causes(fault: &Fault) -> bool {
    fault.message.contains(" is invalid: [")
}

/// Reads the refusal of a dry run that creates an object whose name is taken. A server notices that last, after validation and admission.
pub(super) fn rehearsal(error: &kube::Error, plural: &str) -> Rehearsal {
    let kube::Error::Api(status) = error else {
        return Rehearsal::Refused;
    };
    if Race::of(error, plural) == Some(Race::Created) || exceeds_only_counts(&status.message) {
        Rehearsal::Passed
    } else if ["cannot create resource", NO_DRY_RUN]
        .iter()
        .any(|phrase| status.message.contains(phrase))
    {
        Rehearsal::Impossible
    } else {
        Rehearsal::Refused
    }
}

/// Returns whether a quota refuses an object only for its number, which the deletion frees.
fn exceeds_only_counts(message: &str) -> bool {
    let requested = message
        .split_once("exceeded quota: ")
        .and_then(|(_, rest)| rest.split_once("requested: ")?.1.split_once(", used: "));
    let is_count = |item: &str| {
        item.starts_with("count/")
            || matches!(item, "pods=1" | "services=1" | "configmaps=1" | "secrets=1")
    };
    requested.is_some_and(|(requested, _)| requested.split(',').all(is_count))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn key() -> MemberKey {
        let [group, kind, namespace, name] = ["batch", "Job", "shop", "a"].map(str::to_owned);
        MemberKey::Kubernetes {
            group,
            kind,
            namespace,
            name,
        }
    }

    #[test]
    fn the_remedy_for_a_chart_is_a_rule() {
        let text = Refusal::Immutable.explain(&key(), "", true, true);
        assert!(text.contains("{match: {kind: Job, name: a}, onImmutable: Recreate}"));
    }

    #[test]
    fn an_explanation_keeps_the_field_the_cause_and_the_option() {
        let long = "ä".repeat(2000);
        for value in [
            format!(r#"{{"a":["}}: \"{long}"]}}"#),
            format!("core.PodSpec{{Name:{long:?}}}"),
            format!("{{{long}"),
        ] {
            let text = Refusal::Immutable.explain(
                &key(),
                &format!("spec.template: Invalid value: {value}: field is immutable"),
                true,
                false,
            );
            assert!(
                text.starts_with("spec.template: ")
                    && text.contains("field is immutable; ")
                    && text.contains("`on-immutable`"),
                "{text}"
            );
            assert!(
                text.len() < if value.ends_with('}') { 140 } else { 800 },
                "{text}"
            );
        }
        let short = "spec.replicas: Invalid value: -1: must be positive";
        assert_eq!(Refusal::Invalid.explain(&key(), short, true, false), short);
    }

    #[test]
    fn a_refused_escalation_shows_the_rule_to_add() {
        let message = r#"user "a" is attempting to grant RBAC permissions not currently held"#;
        let fault = Fault::new(FaultKind::ResourcePermission, message).with_status(403);
        let text = Refusal::of(&fault).explain(&key(), message, false, false);
        assert!(
            text.contains(r#"[bind], names: [ITS-ROLE], namespaces: ["shop"]"#)
                && text.ends_with(message),
            "{text}"
        );
        assert!(!delegation::rule_for("RoleBinding", "shop").contains("escalate"));
        assert!(!delegation::rule_for("Role", "shop").contains("clusterroles"));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(configurator_tiers::cases(100, 5_000)))]

        #[test]
        fn an_explanation_of_any_value_is_short_and_keeps_the_field_and_the_cause(
            value in r#"([\[\]{}":\\ ]|ä{1,90}|Invalid value: ){0,30}"#,
        ) {
            let message = format!("spec.a: Invalid value: {value}: is wrong");
            let text = Refusal::Invalid.explain(&key(), &message, true, false);
            prop_assert!(text.starts_with("spec.a: ") && text.ends_with(": is wrong"), "{}", text);
            prop_assert!(text.len() <= 2 * KEPT_END + " … ".len());
        }
    }
}
