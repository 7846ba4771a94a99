//! The objects of a Configurator. Those that need a person come first.

use std::collections::HashMap;
use std::sync::Arc;

use configurator_core::request::ObjectRef;
use configurator_resource::Configurator;
use configurator_resource::object_set::{ObjectSet, ObjectSetStatus};
use maud::{Markup, html};

use crate::cause::Finding;
use crate::object_state::{ObjectState, Silence};
use crate::problems::Problems;
use crate::queries::conditions::may_omit_failures;
use crate::reader::Reader;
use crate::route::Route;
use crate::watched::{Object, Summary};
use crate::widgets::table::paged;
use crate::widgets::{age, card, excerpt, forms};

/// The length of a message in the list, in characters.
const MAX_MESSAGE: usize = 200;

pub(super) fn objects(
    reader: &Reader,
    configurator: &Configurator,
    objects: &[Arc<Object<Summary>>],
    sets: &[&ObjectSet],
    problems: &Problems,
) -> Markup {
    let mut findings = HashMap::<Option<&ObjectRef>, &Finding>::new();
    for (subject, finding) in problems.iter() {
        findings.entry(subject.object.as_ref()).or_insert(finding);
    }
    let sets: HashMap<&String, &ObjectSetStatus> = sets
        .iter()
        .filter_map(|set| Some((&set.spec.owner.uid, set.status.as_ref()?)))
        .collect();
    let silence = Silence::of(reader, configurator, problems);
    let mut rows = Vec::from_iter(objects.iter().map(|object| {
        let finding = findings.get(&Some(&object.key)).copied();
        let set = sets.get(&object.uid).copied();
        (object, ObjectState::of(object, finding, set, silence))
    }));
    let filter = forms::filter(reader, rows.iter().map(|(_, state)| state.title));
    rows.retain(|(object, state)| {
        forms::passes(
            reader,
            state.title,
            &[&object.key.to_string(), state.message],
        )
    });
    rows.sort_by_key(|(_, state)| state.tone);
    let table = paged(
        reader,
        "page",
        &["Name", "State", "Details", "Age"],
        &rows,
        |(object, state)| {
            html! {
                td.name { a href=(Route::Object(configurator.key(), object.key.clone())) { (object.key) } }
                td { (reader.reported(state.tone).badge(state.title)) }
                td.message { (excerpt(state.message, MAX_MESSAGE)) }
                td { (age(object.created, reader.now)) }
            }
        },
    );
    let note = if may_omit_failures(configurator) && !configurator.spec.status_conditions {
        " · The host names only the newest failures."
    } else {
        ""
    };
    card(
        "Objects",
        &format!("{} of {}{note}", rows.len(), objects.len()),
        html! { (filter) (table) },
    )
}
