//! Checks that the Configurator may do everything that a set needs, before the host writes anything.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member. A *partition* is the part of the config store and the secret store that belongs to one namespace, or to all
//! ClusterConfigurators.

use std::borrow::Cow;
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt::Write as _;

use configurator_cluster::objects::text;
use configurator_core::desired::DesiredEntry;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::entry::Provides;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::members::Members;
use configurator_core::request::{KubernetesVerb, ObjectKey, SinkName};
use configurator_core::run::Run;

use super::kinds::{KindName, ServedKind, ServedKinds};
use super::live::{CompiledSet, object_of};
use super::requests::MemberRequests;
use super::stores::StoreRequests;

/// The verbs that no rule grants, by subject.
type MissingVerbs = BTreeMap<Subject, BTreeSet<&'static str>>;

/// The kind, key or secret that a rule applies to. For a key or secret, the namespace identifies the partition, and is `None` for the
/// Configurator's own partition.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Kind {
        group: String,
        plural: String,
        namespace: String,
    },
    Key {
        key: String,
        namespace: Option<String>,
    },
    Secret {
        name: String,
        namespace: Option<String>,
    },
}

/// Checks that rules grant everything that the entries need: get, watch, apply and delete for objects, and all verbs for keys and secrets.
///
/// # Errors
/// Fails with [`FaultKind::ResourcePermission`] and the list of missing rules. Also fails if no rule could allow an entry.
pub(super) fn check_entries(run: &Run, desired: &CompiledSet) -> Result<(), Fault> {
    let mut review = Review::new(run);
    let defined = LazyCell::new(|| DefinedKinds::of(desired));
    for (entry, key, served) in desired.members() {
        let kind = match served {
            Some(kind) => Some(Cow::Borrowed(kind)),
            None => KindName::of(entry).and_then(|name| defined.find(&name).map(Cow::Owned)),
        };
        review.check(key, kind.as_deref(), Some(entry))?;
    }
    review.finish()
}

/// Returns the members without an entry that lack one of the same verbs, each with the reason and the missing rule. The host reads, watches
/// and marks a member before it deletes it. Without `desired`, a member that had an entry counts only if no rule lets the host write it.
///
/// # Errors
/// Fails if no rule could allow a member.
pub(super) async fn leftovers(
    run: &Run,
    desired: Option<&CompiledSet>,
    members: &Members,
    kinds: &ServedKinds,
) -> Result<BTreeMap<MemberKey, String>, Fault> {
    let mut leftovers = BTreeMap::new();
    // `kinds` does not cache missing kinds, so remember them here to avoid one lookup per member.
    let mut unavailable = HashSet::new();
    for (key, member) in members.inventory() {
        let mut review = Review::new(run);
        match key {
            _ if desired.is_some_and(|desired| desired.entry_of(key).is_some()) => {}
            MemberKey::Kubernetes { group, kind, .. } if !unavailable.contains(&(group, kind)) => {
                match kinds.preferred(key).await {
                    Ok(Some(served)) => review.check(key, Some(&served), None)?,
                    // Applying the entries may repair the server that serves this kind, so only the prune reports a failed lookup.
                    Ok(None) | Err(_) => drop(unavailable.insert((group, kind))),
                }
            }
            _ => review.check(key, None, None)?,
        }
        let lacks = |verb| review.missing.values().any(|verbs| verbs.contains(verb));
        let is_dropped = desired.is_some()
            || member.removed_in.is_some()
            || lacks("delete") && (lacks("apply") || lacks("create"));
        if let Some(denial) = review.first_denial.filter(|_| is_dropped) {
            let rule = format_rules(&review.missing).replace("\n- ", " ");
            let reason = format!(
                "{denial}. It stays until `manages` has its kind again, or spec.capabilities has {rule}"
            );
            leftovers.insert(key.clone(), reason);
        }
    }
    Ok(leftovers)
}

/// Checks that rules still grant the watches of the members.
pub(super) async fn check_watches(
    run: &Run,
    members: &Members,
    kinds: &ServedKinds,
) -> Result<(), Fault> {
    for (key, _) in members.inventory() {
        if members.leftover(key).is_none()
            && let Some(kind) = kinds.preferred(key).await?
        {
            run.check_watch(&object_key(key, &kind))?;
        }
    }
    Ok(())
}

/// Collects the rules that a set lacks.
struct Review<'a> {
    run: &'a Run,
    missing: MissingVerbs,
    first_denial: Option<String>,
}

impl<'a> Review<'a> {
    const fn new(run: &'a Run) -> Self {
        Self {
            run,
            missing: MissingVerbs::new(),
            first_denial: None,
        }
    }

    /// Records the missing verbs of a member. Skips an object without a `kind`. Fails if no rule could allow the member.
    fn check(
        &mut self,
        key: &MemberKey,
        kind: Option<&ServedKind>,
        entry: Option<&DesiredEntry>,
    ) -> Result<(), Fault> {
        let run = self.run;
        let stores = StoreRequests { run };
        let checked = match kind {
            Some(kind) => {
                let object = object_key(key, kind);
                let requests = MemberRequests { run };
                let apply = match entry {
                    Some(entry) => requests.apply_unmarked((key, kind), entry).map(drop),
                    None => run.check_member(&object, KubernetesVerb::Apply),
                };
                vec![
                    ("apply", apply),
                    ("delete", run.check_member(&object, KubernetesVerb::Delete)),
                    ("get", run.check_member(&object, KubernetesVerb::Get)),
                    ("watch", run.check_watch(&object)),
                ]
            }
            None => stores.check_verbs(key),
        };
        for (verb, checked) in checked {
            let Err(fault) = checked else { continue };
            let message = match entry {
                Some(entry) => format!("entry {:?}: {}", entry.name, fault.message),
                None => fault.message.clone(),
            };
            if fault.kind != FaultKind::ResourcePermission {
                return Err(Fault { message, ..fault });
            }
            let subject = Subject::of(key, kind, stores.partition(key));
            // The short form derives the plural of a kind from its name.
            let message = match kind {
                Some(kind) if self.has_other_plural(kind) => format!(
                    "{message}; if `manages` lists the kind {}, add `plural: {}` there",
                    kind.kind, kind.plural
                ),
                _ => message,
            };
            self.missing.entry(subject).or_default().insert(verb);
            self.first_denial.get_or_insert(message);
        }
        Ok(())
    }

    /// Returns whether a rule for the group of a kind names a resource that looks like a wrong plural of it.
    fn has_other_plural(&self, kind: &ServedKind) -> bool {
        let singular = kind.kind.to_lowercase();
        let stem = singular.trim_end_matches('y');
        let rules = self.run.configurator().capabilities.kubernetes.iter();
        let rules = rules.filter(|rule| rule.api_groups.contains(&kind.group));
        let plurals = Vec::from_iter(rules.flat_map(|rule| &rule.resources));
        !plurals.contains(&&kind.plural) && plurals.iter().any(|plural| plural.starts_with(stem))
    }

    /// Fails with the missing rules, if there are any.
    fn finish(self) -> Result<(), Fault> {
        let Some(reason) = self.first_denial else {
            return Ok(());
        };
        Err(Fault::new(
            FaultKind::ResourcePermission,
            format!(
                "no member was written, because rules are missing: {reason}. The set needs:\n{}",
                format_rules(&self.missing)
            ),
        ))
    }
}

/// The kinds that the set's own entries define, each with its plural and whether it is namespaced.
struct DefinedKinds(HashMap<(String, String), (String, bool)>);

impl DefinedKinds {
    fn of(desired: &CompiledSet) -> Self {
        let mut kinds = HashMap::new();
        let entries = desired.checked.graph.entries().iter();
        for (index, entry) in entries.enumerate() {
            let Some(Provides::Kind { group, kind }) = &entry.provides else {
                continue;
            };
            let object = desired.entry(index).and_then(|(entry, _)| object_of(entry));
            let definition = object.map(Document::to_value).unwrap_or_default();
            let plural = text(&definition, "/spec/names/plural").to_owned();
            let is_namespaced = text(&definition, "/spec/scope") == "Namespaced";
            kinds.insert((group.clone(), kind.clone()), (plural, is_namespaced));
        }
        Self(kinds)
    }

    /// Returns the kind as the API will serve it.
    fn find(&self, name: &KindName) -> Option<ServedKind> {
        let KindName {
            group,
            kind,
            version,
        } = name.clone();
        let (plural, is_namespaced) = self.0.get(&(group.clone(), kind.clone()))?.clone();
        Some(ServedKind {
            has_status: false,
            group,
            version: version?,
            kind,
            plural,
            is_namespaced,
        })
    }
}

pub(super) fn object_key(key: &MemberKey, kind: &ServedKind) -> ObjectKey {
    ObjectKey {
        group: kind.group.clone(),
        version: kind.version.clone(),
        plural: kind.plural.clone(),
        namespace: key.namespace().to_owned(),
        name: key.name().to_owned(),
    }
}

/// Formats the rules in the syntax of `spec.capabilities`.
fn format_rules(missing: &MissingVerbs) -> String {
    let mut text = String::new();
    let mut sink = "";
    for (subject, verbs) in missing {
        if sink != subject.sink().name() {
            sink = subject.sink().name();
            let _ = writeln!(text, "{sink}:");
        }
        let verbs = verbs.iter().copied().collect::<Vec<_>>().join(", ");
        let _ = write!(text, "- {{{}, verbs: [{verbs}]", subject.selector());
        if let Some(namespace) = subject.namespace() {
            let _ = write!(text, ", namespaces: [{namespace:?}]");
        }
        text.push_str("}\n");
    }
    text.trim_end().to_owned()
}

impl Subject {
    fn of(key: &MemberKey, kind: Option<&ServedKind>, partition: Option<String>) -> Self {
        match (kind, key) {
            (Some(kind), _) => Self::Kind {
                group: kind.group.clone(),
                plural: kind.plural.clone(),
                namespace: key.namespace().to_owned(),
            },
            (None, MemberKey::Config { key, .. }) => Self::Key {
                key: key.clone(),
                namespace: partition,
            },
            (None, MemberKey::Secret { name, .. } | MemberKey::Kubernetes { name, .. }) => {
                Self::Secret {
                    name: name.clone(),
                    namespace: partition,
                }
            }
        }
    }

    const fn sink(&self) -> SinkName {
        match self {
            Self::Kind { .. } => SinkName::Kubernetes,
            Self::Key { .. } => SinkName::Configstore,
            Self::Secret { .. } => SinkName::Secretstore,
        }
    }

    /// Returns the fields with which a rule selects this subject.
    fn selector(&self) -> String {
        match self {
            Self::Kind { group, plural, .. } => {
                format!("apiGroups: [{group:?}], resources: [{plural:?}]")
            }
            Self::Key { key, .. } => format!("prefixes: [{key:?}]"),
            Self::Secret { name, .. } => format!("names: [{name:?}]"),
        }
    }

    fn namespace(&self) -> Option<&str> {
        match self {
            Self::Kind { namespace, .. } => Some(&**namespace).filter(|name| !name.is_empty()),
            Self::Key { namespace, .. } | Self::Secret { namespace, .. } => namespace.as_deref(),
        }
    }
}
