//! The text format of a stored memento, and the check that a state follows the recorded state.
//!
//! A *memento* is the stored form of a machine's state. A *seal* is a keyed checksum that reveals changes by other writers. The *recorded
//! state* is the state whose revision and seal are in the config store. The parent module describes the format.

use configurator_core::configurator::StateLocation;
use configurator_core::document::Document;
use configurator_core::machine::memento::Memento;
use configurator_core::machine::state::State;
use serde_json::{Value, json};

use super::location::stored_parts_of;
use crate::machine::state_records::Entry;

/// The format version of the memento text.
pub(super) const FORMAT_VERSION: &str = "2";

/// Returns the state in an object or its ConfigMap without verifying who wrote it. Use this only for inspection.
///
/// # Errors
/// Fails if the content is not a valid state, or if the state is kept in the config store.
pub fn read_unverified(location: &StateLocation, container: &Value) -> Result<State, String> {
    let stored_parts = stored_parts_of(location, container);
    let Some(text) = stored_parts.memento else {
        return Ok(State::default());
    };
    let (_, _, _, engine) =
        split_memento(&text).ok_or("its memento was not written by a host of this version")?;
    if engine.is_empty() {
        return Err("it is kept in the config store because of its size".to_owned());
    }
    let document = |text: String| Document::parse(text).map_err(|error| error.to_string());
    let memento = Memento {
        phase: stored_parts.phase.unwrap_or_default(),
        nodes: stored_parts.nodes.unwrap_or_else(|| json!({})),
        engine: document(engine.to_owned())?,
    };
    memento.into_state().map_err(|error| error.to_string())
}

/// Returns the fields that a seal covers.
pub(super) fn sealed_fields<'a>(
    base: &'a str,
    uid: &'a str,
    revision: &'a str,
    phase: &'a str,
    nodes: &'a Document,
    engine: &'a str,
) -> [&'a [u8]; 7] {
    [
        FORMAT_VERSION,
        base,
        uid,
        revision,
        phase,
        nodes.as_str(),
        engine,
    ]
    .map(str::as_bytes)
}

/// Splits a memento text into revision, base, seal and engine part.
pub(super) fn split_memento(text: &str) -> Option<(u64, &str, &str, &str)> {
    let mut fields = text.splitn(5, '.');
    let version = fields.next()?;
    let revision = fields.next()?.parse().ok()?;
    let (base, seal, engine) = (fields.next()?, fields.next()?, fields.next()?);
    (version == FORMAT_VERSION).then_some((revision, base, seal, engine))
}

/// Checks that a sealed state is the recorded state or a successor of it. Otherwise returns the reason for rejecting it.
pub(super) fn check_successor(
    recorded: Option<&Entry>,
    revision: u64,
    base: &str,
    seal: &str,
) -> Result<(), String> {
    let Some(recorded) = recorded else {
        return Err("the config store has no record of it: it is a state of another Configurator, or the record was removed; if the records were lost, run `configurator store reseal`".to_owned());
    };
    if recorded.is_cleaned_up {
        return Err(
            "the object's cleanup ran while it was not selected, and may have undone its steps"
                .to_owned(),
        );
    }
    let newest = recorded.revision();
    if (revision == newest && seal == recorded.seal())
        || (revision > newest && base == recorded.seal())
    {
        return Ok(());
    }
    Err(match revision < newest {
        true => {
            format!("an older state was restored: revision {revision}, after {newest} was stored")
        }
        false => format!(
            "it does not follow revision {newest}, the newest on record: it is a state of another Configurator, or one that was replaced"
        ),
    })
}

#[cfg(test)]
mod tests {
    use configurator_core::request::ObjectRef;
    use expect_test::expect;

    use super::*;

    #[test]
    fn a_state_is_accepted_only_if_it_follows_the_recorded_one() {
        let object = ObjectRef {
            namespace: "shop".into(),
            name: "web".into(),
        };
        let initial = Entry::initial(&object, 0).unwrap();
        let recorded = initial.successor(7, "seal-7");
        let states = [
            ("recorded", 7, "seal-4", "seal-7"),
            ("later", 8, "seal-7", "seal-8"),
            ("much later", 11, "seal-7", "seal-11"),
            ("older", 3, "seal-2", "seal-3"),
            ("from another branch", 7, "seal-4", "other"),
            ("later, from another branch", 9, "seal-4", "seal-9"),
        ];
        let verdicts = states.map(|(case, revision, base, seal)| {
            let result = check_successor(Some(&recorded), revision, base, seal);
            format!(
                "{case}: {}\n",
                result.err().as_deref().unwrap_or("accepted")
            )
        });
        expect![[r#"
            recorded: accepted
            later: accepted
            much later: accepted
            older: an older state was restored: revision 3, after 7 was stored
            from another branch: it does not follow revision 7, the newest on record: it is a state of another Configurator, or one that was replaced
            later, from another branch: it does not follow revision 7, the newest on record: it is a state of another Configurator, or one that was replaced
        "#]]
        .assert_eq(&verdicts.concat());
        assert!(check_successor(Some(&initial), 1, initial.seal(), "seal-1").is_ok());
        assert!(check_successor(Some(&initial), 1, "", "seal-1").is_err());
        assert!(check_successor(None, 1, "", "seal-1").is_err());
    }
}
