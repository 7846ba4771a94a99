//! Tells an object that was restored from a backup from one that was deleted and created again.
//!
//! A restore changes uids and keeps annotations. The host therefore writes the uids into an annotation, the object's *identity mark*.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::configurator::{Configurator, DeletionDetection};
use crate::machine::phase::{Machine, PhaseKind};
use crate::machine::state::{NodeState, State};
use crate::request::ObjectRef;
use crate::time::Timestamp;

/// The value of the annotation with which a person declares an object new.
pub const NEW: &str = "new";
/// The label that Velero puts on each object that it restores.
pub const RESTORE_LABEL: &str = "velero.io/restore-name";
const BACKUP_LABEL: &str = "velero.io/backup-name";
const DOMAIN: &str = "identity.configurator.dev/";

/// The uids under which the host stores its records of an object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The uid of the Configurator.
    pub configurator: String,
    /// The uid of the object.
    pub uid: String,
}

/// The decision about an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// The object is new, or has its records.
    Run,
    /// The object waits for its records. They have this identity, if it is known.
    Hold(Option<Identity>),
}

/// The facts that an object shows by itself.
#[derive(Debug, Clone)]
pub struct Signs {
    /// The current uids.
    pub own: Identity,
    /// The content of the annotation.
    pub claim: Claim,
    /// True if the object has a finalizer or a field manager that goes with a set or a machine.
    pub was_handled: bool,
    /// True if a backup tool has labeled the object.
    pub has_restore_label: bool,
    /// The kind of state that the Configurator keeps.
    pub keeps: Keeps,
}

/// The kind of state that a Configurator keeps for each object that it has handled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Keeps {
    /// The state of a machine.
    Machine,
    /// An inventory.
    Set,
    /// Records that an object may also lack.
    Records,
}

/// The facts that the host's records and the inventories show.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Records {
    /// The object has records under its current uids.
    Own,
    /// An object of this name has records under other uids, or their transfer is incomplete.
    Earlier(Identity),
    /// Neither.
    Missing,
}

impl Signs {
    /// Returns whether the [verdict](Self::verdict) depends on the records. Otherwise the object runs.
    #[must_use]
    pub fn need_records(&self) -> bool {
        match &self.claim {
            Claim::New => false,
            Claim::Marked(mark) => mark.identity != self.own || mark.is_carried,
            Claim::Unmarked => self.was_handled || self.has_restore_label,
        }
    }

    /// Decides whether the object runs.
    #[must_use]
    pub fn verdict(&self, records: Records) -> Verdict {
        match (records, &self.claim) {
            _ if !self.need_records() => Verdict::Run,
            (Records::Own, _) => Verdict::Run,
            (Records::Earlier(earlier), _) => Verdict::Hold(Some(earlier)),
            (Records::Missing, Claim::Marked(Mark { identity, .. })) => {
                let is_same_object = identity.uid == self.own.uid;
                let is_same_configurator = identity.configurator == self.own.configurator;
                let is_recreated = match (is_same_object, is_same_configurator) {
                    (true, false) => true,
                    // The cleanup has undone the work of a chain, but nothing undoes the steps of a flow.
                    (false, true) => self.keeps != Keeps::Machine && !self.has_restore_label,
                    // The records are lost, or have not arrived yet.
                    (true, true) | (false, false) => false,
                };
                match is_recreated {
                    true => Verdict::Run,
                    false => Verdict::Hold(Some(identity.clone())),
                }
            }
            _ if self.was_handled && self.has_restore_label && self.keeps != Keeps::Records => {
                Verdict::Hold(None)
            }
            _ => Verdict::Run,
        }
    }
}

impl Keeps {
    /// Returns `None` if the objects of a Configurator get no mark.
    ///
    /// A chain without a finalizer marks no built-in kind, because the permission to patch Pods or Secrets is too strong for this purpose.
    #[must_use]
    pub fn of(configurator: &Configurator) -> Option<Self> {
        let (group, deletion) = (&configurator.watch.group, &configurator.deletion);
        let is_custom = group.contains('.') && !group.ends_with(".k8s.io");
        let has_records = match deletion.detection {
            DeletionDetection::Finalizer => is_sealed(configurator),
            DeletionDetection::Ledger => {
                is_custom && (is_sealed(configurator) || deletion.is_handled())
            }
        };
        match (&configurator.machine, &configurator.sets) {
            (Some(_), _) => Some(Self::Machine),
            (None, Some(_)) if !deletion.is_handled() => Some(Self::Set),
            _ => (has_records && configurator.has_runs()).then_some(Self::Records),
        }
    }
}

/// Returns whether the marks of a Configurator have a seal. A ledger alone needs no secret store, and holds nothing to steal.
#[must_use]
pub fn is_sealed(configurator: &Configurator) -> bool {
    let capabilities = &configurator.capabilities;
    configurator.machine.is_some()
        || configurator.sets.is_some()
        || capabilities.allows_http()
        || !capabilities.secretstore.is_empty()
}

/// The content of an object's annotation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Claim {
    /// The annotation is missing or unreadable.
    Unmarked,
    /// A person has declared the object new, or the mark is a copy from an object with another name.
    New,
    /// The mark names this object.
    Marked(Mark),
}

/// An identity mark. Anyone who can write the object can forge it, so only its seal gives access to records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mark {
    /// The namespace and name of the object.
    pub object: ObjectRef,
    /// The uids at the time of marking.
    pub identity: Identity,
    /// True if the object had other uids before these.
    pub is_carried: bool,
    /// The keyed checksum of the other fields and the Configurator's name.
    pub seal: String,
}

impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Identity { configurator, uid } = &self.identity;
        let age = if self.is_carried { "carried" } else { "first" };
        write!(
            f,
            "{uid},{configurator},{age},{},{}",
            self.seal, self.object
        )
    }
}

/// Returns the uid that an annotation names, even if the annotation was copied from another object.
#[must_use]
pub fn marked_uid(text: &str) -> Option<&str> {
    Some(text.split_once(',')?.0)
}

impl Claim {
    /// Reads the annotation of this object.
    #[must_use]
    pub fn parse(text: &str, object: &ObjectRef) -> Self {
        // Uids become parts of keys.
        let is_uid = |uid: &str| {
            (1..=64).contains(&uid.len())
                && uid
                    .bytes()
                    .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
        };
        match Vec::from_iter(text.splitn(5, ','))[..] {
            [NEW] => Self::New,
            [_, _, _, _, name] if name != object.to_string() => Self::New,
            [uid, configurator, age, seal, _] if is_uid(uid) && is_uid(configurator) => {
                Self::Marked(Mark {
                    object: object.clone(),
                    identity: Identity {
                        configurator: configurator.to_owned(),
                        uid: uid.to_owned(),
                    },
                    is_carried: age == "carried",
                    seal: seal.to_owned(),
                })
            }
            _ => Self::Unmarked,
        }
    }
}

/// Returns the name of the annotation that holds the mark of this Configurator.
#[must_use]
pub fn annotation(ObjectRef { namespace, name }: &ObjectRef) -> String {
    match namespace.as_str() {
        "" => format!("{DOMAIN}{name}"),
        _ => format!("{namespace}.{DOMAIN}{name}"),
    }
}

const CLAIM_DOMAIN: &str = "claimed.configurator.dev/";

/// Returns the name of the annotation that takes the place of the finalizer while this Configurator is uninstalled. Its value is the uid.
#[must_use]
pub fn claim_annotation(configurator: &ObjectRef) -> String {
    annotation(configurator).replace(DOMAIN, CLAIM_DOMAIN)
}

/// Removes the marks of all Configurators from metadata, so that they start no run and no handler copies them to a workload.
/// Also removes Velero's labels if the object was carried over for this Configurator.
pub fn hide_marks(metadata: &mut Value, configurator: &ObjectRef) {
    let mark = metadata
        .get("annotations")
        .and_then(|all| all.get(annotation(configurator))?.as_str());
    if mark.is_some_and(|mark| mark.split(',').nth(2) == Some("carried")) {
        hide(metadata, "labels", |name| {
            [RESTORE_LABEL, BACKUP_LABEL].contains(&name)
        });
    }
    hide(metadata, "annotations", |name| {
        name.contains(DOMAIN) || name.contains(CLAIM_DOMAIN)
    });
}

fn hide(metadata: &mut Value, field: &str, is_hidden: impl Fn(&str) -> bool) {
    if let Value::Object(fields) = metadata
        && let Some(Value::Object(texts)) = fields.get_mut(field)
        && !texts.is_empty()
    {
        texts.retain(|name, _| !is_hidden(name));
        if texts.is_empty() {
            fields.retain(|name, _| name != field);
        }
    }
}

/// Returns the state of an object that a person places in a phase, or `None` for an unknown phase. A phase with steps counts as
/// interrupted, so that the person can skip steps before any runs.
#[must_use]
pub fn state_at(machine: &Machine, phase: &str, visit: u64, since: Timestamp) -> Option<State> {
    let mut state = State {
        phase: phase.to_owned(),
        visit,
        ..State::default()
    };
    if let PhaseKind::Active { .. } = machine.phase(phase)?.kind {
        let root = NodeState {
            visit,
            start_time: Some(since),
            ..NodeState::default()
        };
        state.nodes.insert(phase.to_owned(), root);
        state.unfinished = Some(phase.to_owned());
        state.is_halted = true;
    }
    Some(state)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_restored_objects_are_held() {
        use Keeps::{Machine, Set};
        use Records::{Missing, Own};
        let object = ObjectRef {
            namespace: "n".into(),
            name: "a".into(),
        };
        let identity = |uid: &str| Identity {
            configurator: "c1".into(),
            uid: uid.into(),
        };
        let earlier = || Records::Earlier(identity("u0"));
        for (case, mark, traces, keeps, records, is_held) in [
            (
                "unchanged",
                "u1,c1,first,,n/a",
                "finalizer",
                Set,
                Missing,
                false,
            ),
            ("clean manifest", "", "", Machine, earlier(), false),
            ("same cluster", "u0,c1,first,,n/a", "", Set, earlier(), true),
            (
                "before the store",
                "u0,c0,first,,n/a",
                "",
                Set,
                Missing,
                true,
            ),
            (
                "exported chain",
                "u0,c1,first,,n/a",
                "finalizer",
                Set,
                Missing,
                false,
            ),
            (
                "exported flow",
                "u0,c1,first,,n/a",
                "",
                Machine,
                Missing,
                true,
            ),
            (
                "after the cleanup",
                "u0,c1,first,,n/a",
                "label",
                Set,
                Missing,
                true,
            ),
            (
                "old mark applied",
                "u0,c0,first,,n/a",
                "",
                Machine,
                Own,
                false,
            ),
            (
                "copy",
                "u0,c0,first,,m/a",
                "finalizer label",
                Set,
                Missing,
                false,
            ),
            (
                "declared new",
                "new",
                "finalizer label",
                Set,
                earlier(),
                false,
            ),
            (
                "new Configurator",
                "u1,c0,first,,n/a",
                "",
                Machine,
                Missing,
                false,
            ),
            (
                "restored Configurator",
                "u1,c0,first,,n/a",
                "",
                Set,
                earlier(),
                true,
            ),
            ("carried", "u1,c1,carried,,n/a", "label", Set, Own, false),
            ("lost origin", "u1,c1,carried,,n/a", "", Set, Missing, true),
            ("upgrade", "", "finalizer label", Set, Own, false),
            ("old backup", "", "finalizer", Set, earlier(), true),
            (
                "old backup, early",
                "",
                "finalizer label",
                Set,
                Missing,
                true,
            ),
            ("before its first run", "", "label", Set, earlier(), true),
            ("never handled", "", "label", Machine, Missing, false),
            ("malformed", "../u,c0,first,,n/a", "", Set, Missing, false),
        ] {
            let signs = Signs {
                own: identity("u1"),
                claim: Claim::parse(mark, &object),
                was_handled: traces.contains("finalizer"),
                has_restore_label: traces.contains("label"),
                keeps,
            };
            assert_eq!(signs.verdict(records) != Verdict::Run, is_held, "{case}");
        }
    }

    #[test]
    fn hidden_marks_leave_no_empty_map() {
        let configurator = ObjectRef {
            namespace: "n".into(),
            name: "c".into(),
        };
        let labels = json!({RESTORE_LABEL: "r", BACKUP_LABEL: "b"});
        for (mark, expected) in [
            ("new", json!({"labels": labels})),
            ("u,c,carried,,n/a", json!({})),
        ] {
            let mut metadata =
                json!({"labels": labels, "annotations": {annotation(&configurator): mark}});
            hide_marks(&mut metadata, &configurator);
            assert_eq!(metadata, expected);
        }
    }
}
