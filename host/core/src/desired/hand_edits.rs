//! Finds what other managers have added to a member of a [desired set](crate::desired), when that may make its entry invalid.
//!
//! An apply cannot remove such a field: a second handler of a probe, say, or a port with the same name. Only the server knows which
//! additions are at fault, so the host tries the results of [`HandEdits::applied_without`] as dry runs.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::field_paths::{ManagedField, children, position, records, remove, trail, transfer};
use crate::field::text;

/// The path to a part of the member that the entry lacks and that another manager owns.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Addition<'a>(Vec<&'a str>);

/// A member, and the object that the server refuses to apply to it.
#[derive(Debug)]
pub struct HandEdits<'a> {
    desired: &'a Value,
    live: &'a Value,
    set: &'a str,
    fields: Vec<ManagedField<'a>>,
}

impl<'a> HandEdits<'a> {
    /// `set` is the field manager of the set.
    #[must_use]
    pub fn new(desired: &'a Value, live: &'a Value, set: &'a str) -> Self {
        let mut fields = ManagedField::all(live);
        fields.retain(ManagedField::is_content);
        Self {
            desired,
            live,
            set,
            fields,
        }
    }

    /// Returns the beginnings of a field's path that the entry lacks, the shortest first.
    fn omitted<'f>(
        &self,
        field: &'f ManagedField<'a>,
    ) -> impl Iterator<Item = &'f [&'a str]> + use<'a, 'f> {
        (trail(self.desired, &field.steps).count()..).map_while(|last| field.steps.get(..=last))
    }

    /// Returns the groups of additions to try: those of each manager, the latest writer first, and then all together.
    #[must_use]
    pub fn suspects(&self) -> Vec<Vec<Addition<'a>>> {
        let mut groups = BTreeMap::<(&str, &str), BTreeSet<Addition<'a>>>::new();
        for field in self
            .fields
            .iter()
            .filter(|field| field.is_leaf && field.is_foreign(self.set))
        {
            // Each item of a list is an addition of its own.
            let is_whole = |path: &&[&str]| {
                field
                    .steps
                    .get(path.len())
                    .is_none_or(|next| next.starts_with("f:"))
            };
            if let Some(path) = self.omitted(field).find(is_whole) {
                groups
                    .entry((text(field.record, "/time"), field.manager()))
                    .or_default()
                    .insert(Addition(path.to_vec()));
            }
        }
        let all = (groups.len() > 1).then(|| groups.values().flatten().cloned().collect());
        groups
            .into_values()
            .rev()
            .chain(all)
            .map(Vec::from_iter)
            .collect()
    }

    /// Returns the fields of an addition. A list item has none, because it is of no use in part.
    #[must_use]
    pub fn parts(&self, Addition(path): &Addition<'a>) -> Vec<Addition<'a>> {
        let is_field = path.last().is_some_and(|step| step.starts_with("f:"));
        let below = self.fields.iter().filter(|field| {
            is_field && field.is_foreign(self.set) && field.steps.starts_with(path)
        });
        let parts =
            below.filter_map(|field| Some(Addition(field.steps.get(..=path.len())?.to_vec())));
        BTreeSet::from_iter(parts).into_iter().collect()
    }

    /// Predicts the result of the apply if these additions were gone.
    #[must_use]
    pub fn applied_without(&self, additions: &[Addition<'a>]) -> Value {
        let (own, others): (Vec<_>, Vec<_>) = self
            .fields
            .iter()
            .partition(|field| field.manager() == self.set);
        let held = BTreeSet::from_iter(others.into_iter().flat_map(|field| self.omitted(field)));
        let dropped = own
            .into_iter()
            .filter_map(|field| self.omitted(field).find(|path| !held.contains(path)));
        let mut object = self.live.clone();
        for path in additions
            .iter()
            .map(|addition| &addition.0[..])
            .chain(dropped)
        {
            remove(&mut object, path);
        }
        let sets = Vec::from_iter(
            records(self.live)
                .iter()
                .filter_map(|record| record.get("fieldsV1")),
        );
        merge(&mut object, self.desired, &sets);
        object
    }

    /// Returns `managedFields` after the set has taken these additions, so that its next apply removes them.
    #[must_use]
    pub fn reclaim(&self, additions: &[Addition<'a>]) -> Option<Value> {
        transfer(self.live, self.set, |field| {
            additions
                .iter()
                .any(|addition| field.steps.starts_with(&addition.0))
        })
    }
}

/// Merges like a server-side apply. The field `sets` at this value show whether a list has keys.
fn merge(live: &mut Value, desired: &Value, sets: &[&Value]) {
    let below = |step: &str| Vec::from_iter(sets.iter().filter_map(|set| set.get(step)));
    let mut steps = sets
        .iter()
        .flat_map(|set| children(set))
        .map(|(step, _)| step)
        .peekable();
    match (live, desired) {
        (Value::Object(live), Value::Object(desired)) => {
            for (name, value) in desired.iter().filter(|(_, value)| !value.is_null()) {
                merge(
                    live.entry(name).or_insert(Value::Null),
                    value,
                    &below(&format!("f:{name}")),
                );
            }
        }
        (Value::Array(live), Value::Array(desired)) if steps.peek().is_some() => {
            let pairs = BTreeMap::from_iter(steps.filter_map(|step| {
                Some((position(desired, step)?, (position(live, step)?, step)))
            }));
            for (index, item) in desired.iter().enumerate() {
                match pairs
                    .get(&index)
                    .and_then(|(index, step)| Some((live.get_mut(*index)?, step)))
                {
                    Some((found, step)) => merge(found, item, &below(step)),
                    None => live.push(item.clone()),
                }
            }
        }
        (live, _) => live.clone_from(desired),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::field_paths::{managed, paths_of_set};
    use super::*;

    #[test]
    fn each_addition_can_be_left_out() {
        let desired = json!({"spec": {"ports": [{"port": 80}], "probe": {"http": 1}}});
        let live = managed(
            json!({"spec": {"ports": [{"port": 81}], "probe": {"tcp": {"port": 1}}, "dropped": 1, "replicas": 3}}),
            &[
                ("set", &["spec dropped"]),
                (
                    "a",
                    &[r#"spec ports k:{"port":81} port"#, "metadata labels x"],
                ),
                ("b", &["spec probe tcp .", "spec probe tcp port"]),
                ("autoscaler/scale", &["spec replicas"]),
            ],
        );
        let edits = HandEdits::new(&desired, &live, "set");
        let suspects = edits.suspects();
        assert_eq!(
            Vec::from_iter(
                suspects
                    .iter()
                    .map(|group| edits.applied_without(group)["spec"].take())
            ),
            [
                json!({"ports": [{"port": 81}, {"port": 80}], "probe": {"http": 1}, "replicas": 3}),
                json!({"ports": [{"port": 80}], "probe": {"http": 1, "tcp": {"port": 1}}, "replicas": 3}),
                json!({"ports": [{"port": 80}], "probe": {"http": 1}, "replicas": 3}),
            ]
        );
        assert_eq!(
            paths_of_set(edits.reclaim(&suspects[0])),
            ["spec dropped", "spec probe tcp", "spec probe tcp port"]
        );
    }
}
