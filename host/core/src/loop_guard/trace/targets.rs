//! Finds what a write has changed, and whether it has undone the change of someone else.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use serde_json::Value;

use super::super::fields::{Fields, is_within, manager_of};
use super::super::finding::{Act, ForeignChange};
use super::super::texts::Texts;
use super::inputs::{Change, Part};
use crate::digest::hash_of;
use crate::identifiers::Identifiers;

/// The maximum number of targets to remember, and of writes to examine in one run.
pub(super) const MAX_TARGETS: usize = 32;
/// The maximum number of changed fields to examine in one write.
const MAX_FIELDS: usize = 128;

/// A successful write to a Kubernetes object.
pub struct TracedWrite {
    /// The resource and the name, such as `configmaps shop/settings`.
    pub target: String,
    /// The subresource, or an empty text.
    pub subresource: String,
    /// The body of the request, or `None` for a deletion.
    pub body: Option<Value>,
    /// The response, as JSON.
    pub response: String,
}

/// The objects that recent runs have written, the latest last.
#[derive(Default)]
pub(super) struct Targets {
    written: VecDeque<Target>,
    /// The addresses and uids of the deleted ones.
    deleted: VecDeque<(u64, String)>,
}

pub(super) struct Target {
    /// A hash of the resource, the name and the subresource.
    address: u64,
    pub uid: String,
    version: u64,
    response: Arc<str>,
    /// The hashes of the paths that the latest change has given other values.
    rewritten: BTreeSet<u64>,
    pub rewrite: Option<Rewrite>,
}

/// The part of a target that runs change. It tells what a later change of its status or metadata means.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rewrite {
    /// The status or the metadata. Another controller may answer, or may have reasons of its own.
    Remarks,
    /// Only numbers, such as replicas. This is a step of a rollout, and the status reports its progress.
    Numbers,
    /// Other content. The status follows from it.
    Content,
}

/// The result of examining a write.
#[derive(Default)]
pub(super) struct Effect {
    pub uid: String,
    pub changes: Vec<Change>,
    pub act: Option<Act>,
}

impl Target {
    pub(super) fn has_rewritten(&self, path: &str) -> bool {
        self.rewritten.contains(&hash_of(path))
    }
}

/// Returns whether a path lies in the status or in the metadata.
pub(super) fn is_remark(path: &str) -> bool {
    is_within(path, "status") || is_within(path, "metadata")
}

impl Targets {
    pub(super) fn iter(&self) -> impl Iterator<Item = &Target> {
        self.written.iter()
    }

    fn record_deletion(
        &mut self,
        target: String,
        address: u64,
        response: &str,
        was_written: bool,
    ) -> Effect {
        // A server responds with the object, or with a `Status`.
        let response: Value = serde_json::from_str(response).unwrap_or_default();
        let uid = response
            .pointer("/metadata/uid")
            .or(response.pointer("/details/uid"));
        let uid = uid.and_then(Value::as_str).unwrap_or_default().to_owned();
        let is_again = self
            .deleted
            .iter()
            .rfind(|(known, _)| *known == address)
            .is_some_and(|(_, earlier)| *earlier != uid);
        if self.deleted.len() >= MAX_TARGETS {
            self.deleted.pop_front();
        }
        self.deleted.push_back((address, uid.clone()));
        let act = if was_written {
            Act::Toggles { target }
        } else {
            Act::Deletes { target }
        };
        Effect {
            changes: vec![Change {
                uid: uid.clone(),
                part: Part::Gone,
            }],
            uid,
            act: is_again.then_some(act),
        }
    }

    pub(super) fn record(&mut self, write: TracedWrite, texts: &mut Texts) -> Effect {
        let TracedWrite {
            target,
            subresource,
            body,
            response,
        } = write;
        let address = hash_of((&target, &subresource));
        let known = self
            .written
            .iter()
            .position(|known| known.address == address)
            .and_then(|index| self.written.remove(index));
        let Some(body) = body else {
            return self.record_deletion(target, address, &response, known.is_some());
        };
        let Identifiers {
            uid,
            resource_version,
            ..
        } = Identifiers::of(&response);
        let (Ok(version), Some(response)) = (resource_version.parse(), texts.keep(&response))
        else {
            return Effect::default();
        };
        texts.sightings.entry(uid.clone()).or_default();
        let mut written = Target {
            address,
            uid: uid.clone(),
            version,
            response,
            rewritten: BTreeSet::new(),
            rewrite: None,
        };
        let (parts, act) = match known {
            Some(known) if known.uid == uid => written.compare(known, target, &body, texts),
            // A pool replaces the objects that others use up, and may reuse their names.
            Some(_) if body.pointer("/metadata/generateName").is_none() => {
                (vec![Part::Appeared], Some(Act::Recreates { target }))
            }
            _ => {
                let (sent, fields, nothing) = (
                    Fields::of(&body),
                    Fields::parse(&written.response),
                    Fields::default(),
                );
                let parts = sent
                    .differences(&nothing)
                    .take(MAX_FIELDS)
                    .map(|path| Part::Field(path.clone(), fields.get(path)));
                (
                    parts.chain([Part::Appeared]).collect(),
                    Some(Act::Adds { target }),
                )
            }
        };
        if self.written.len() >= MAX_TARGETS {
            self.written.pop_front();
        }
        self.written.push_back(written);
        let changes = parts
            .into_iter()
            .map(|part| Change {
                uid: uid.clone(),
                part,
            })
            .collect();
        Effect { uid, changes, act }
    }
}

impl Target {
    /// Compares this write with the `earlier` one, and with the version that a watch has shown between them.
    fn compare(
        &mut self,
        earlier: Self,
        target: String,
        body: &Value,
        texts: &Texts,
    ) -> (Vec<Part>, Option<Act>) {
        let between = texts
            .version_before(&self.uid, self.version)
            .filter(|(version, _)| *version > earlier.version);
        let replaced = between.map_or(&*earlier.response, |(_, text)| text);
        let [own, before, after] =
            [&*earlier.response, replaced, &*self.response].map(Fields::parse);
        let sent = Fields::of(body);
        // The response also shows what others have changed meanwhile.
        let is_sent = |path: &&String| match body.as_array() {
            Some(operations) => operations.iter().any(|operation| patches(operation, path)),
            None => sent.get(path).is_some(),
        };
        let mut changed: Vec<&String> = after
            .differences(&before)
            .filter(is_sent)
            .take(MAX_FIELDS)
            .collect();
        // The marks of a set change with any other field, so they explain least.
        changed.sort_by_key(|path| is_within(path, "metadata"));
        let Some(first) = changed.first() else {
            (self.rewritten, self.rewrite) = (earlier.rewritten, earlier.rewrite);
            return (Vec::new(), None);
        };
        let act = match changed.iter().find(|path| after.get(path) == own.get(path)) {
            Some(field) => Act::Restores {
                target,
                change: ForeignChange {
                    field: (*field).clone(),
                    manager: manager_of(replaced, field),
                },
            },
            None => Act::Rewrites {
                target,
                field: (*first).clone(),
            },
        };
        self.rewritten = changed.iter().map(hash_of).collect();
        let rewrites = changed.iter().map(|path| match after.get(path) {
            _ if is_remark(path) => Rewrite::Remarks,
            Some(leaf) if leaf.is_number => Rewrite::Numbers,
            _ => Rewrite::Content,
        });
        self.rewrite = rewrites.max();
        // An apply removes the fields that it omits.
        let removed = own
            .differences(&after)
            .filter(|path| after.get(path).is_none() && before.get(path).is_some());
        let parts = changed
            .into_iter()
            .chain(removed.take(MAX_FIELDS))
            .map(|path| Part::Field(path.clone(), after.get(path)));
        (parts.collect(), Some(act))
    }
}

/// Returns whether an operation of a JSON Patch may write a field. Any index stands for its whole list.
fn patches(operation: &Value, path: &str) -> bool {
    let pointer = operation
        .get("path")
        .and_then(Value::as_str)
        .unwrap_or_default();
    let names = pointer
        .split('/')
        .skip(1)
        .take_while(|name| *name != "-" && name.parse::<usize>().is_err());
    is_within(
        path,
        &Vec::from_iter(names)
            .join(".")
            .replace("~1", "/")
            .replace("~0", "~"),
    )
}
