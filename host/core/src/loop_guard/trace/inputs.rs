//! Finds what has changed between the inputs of two runs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::super::fields::{Fields, Leaf};
use super::super::texts::Texts;
use crate::digest::hash_of;
use crate::identifiers::Identifiers;

/// The maximum number of inputs to remember.
const MAX_INPUTS: usize = 1024;
/// The number of changed objects in one result that stand for all of them.
const SAMPLE: usize = 32;

/// A change of an object.
#[derive(Debug, Hash)]
pub(super) struct Change {
    pub uid: String,
    pub part: Part,
}

#[derive(Debug, Hash)]
pub(super) enum Part {
    Appeared,
    Gone,
    /// A path with its new value.
    Field(String, Option<Leaf>),
}

impl Change {
    pub(super) fn id(&self) -> u64 {
        hash_of(self)
    }
}

/// How an input differs from its previous value.
pub(super) struct Difference {
    pub changes: Vec<Change>,
    /// True if something other than a Kubernetes object differs.
    pub has_new_reading: bool,
}

/// The latest value of each input: the object, or the result of a request.
#[derive(Default)]
pub(super) struct Inputs(BTreeMap<u64, Input>);

struct Input {
    documents: Vec<Arc<str>>,
    /// A digest of everything else in the result.
    rest: u64,
}

impl Inputs {
    /// Replaces an input. Returns `None` if it is new, or too large to keep.
    pub(super) fn replace(
        &mut self,
        id: u64,
        documents: &[&str],
        rest: u64,
        texts: &mut Texts,
    ) -> Option<Difference> {
        if self.0.len() >= MAX_INPUTS {
            self.0.clear();
        }
        let earlier = self.0.remove(&id);
        let documents = documents
            .iter()
            .map(|text| texts.keep(text))
            .collect::<Option<Vec<_>>>()?;
        let difference = earlier.map(|earlier| {
            let mut before = only_in(&earlier.documents, &documents);
            let mut after = only_in(&documents, &earlier.documents);
            let reading = before.remove("").or(after.remove(""));
            Difference {
                changes: changes(before, after),
                has_new_reading: reading.is_some() || earlier.rest != rest,
            }
        });
        self.0.insert(id, Input { documents, rest });
        difference
    }
}

fn changes(mut before: BTreeMap<String, &str>, after: BTreeMap<String, &str>) -> Vec<Change> {
    let (mut changes, mut compared) = (Vec::new(), 0);
    for (uid, text) in after {
        match before.remove(&uid) {
            None => changes.push(Change {
                uid,
                part: Part::Appeared,
            }),
            Some(earlier) if compared < SAMPLE => {
                compared += 1;
                let (earlier, fields) = (Fields::parse(earlier), Fields::parse(text));
                let parts = fields
                    .differences(&earlier)
                    .map(|path| Part::Field(path.clone(), fields.get(path)));
                changes.extend(parts.map(|part| Change {
                    uid: uid.clone(),
                    part,
                }));
            }
            Some(_) => {}
        }
    }
    changes.extend(before.into_keys().map(|uid| Change {
        uid,
        part: Part::Gone,
    }));
    changes
}

/// Returns the documents that `others` lacks by their uids, which may be empty. Equal documents share their address.
fn only_in<'a>(documents: &'a [Arc<str>], others: &[Arc<str>]) -> BTreeMap<String, &'a str> {
    let others: BTreeSet<*const u8> = others.iter().map(|text| text.as_ptr()).collect();
    let documents = documents
        .iter()
        .filter(|text| !others.contains(&text.as_ptr()));
    documents
        .map(|text| (Identifiers::of(text).uid, &**text))
        .collect()
}
