//! Today's program has every command, flag and setting of the release.

use std::collections::BTreeSet;

use anyhow::Result;
use configurator_tests::program::Program;
use regex::Regex;
use serde_json::Value;

use super::fixture::Fixture;

/// Returns what a script can rely on in a help text: flags, whether they take a value, arguments, defaults, variables and possible values.
fn promises(help: &str) -> Result<BTreeSet<String>> {
    let entry = Regex::new(r"(?m)^ {2,6}(?:(-\w, )?(--[\w-]+(?: <)?)|[<\[]\S+)(.*)$")?;
    let note = Regex::new(r"\[(default|env|possible values|alias)(?:es)?: ([^\]]*)\]")?;
    let mut promises = BTreeSet::new();
    // The description of a long flag is on the next line.
    let help = help.replace("\n          ", "  ");
    for (position, entry) in entry.captures_iter(&help).enumerate() {
        let name = match entry.get(2) {
            Some(flag) => flag.as_str().replace('<', "VALUE"),
            None => format!("argument {position}"),
        };
        promises.extend(
            entry
                .get(1)
                .map(|short| format!("{}{name}", short.as_str())),
        );
        for note in note.captures_iter(&entry[3]) {
            promises.extend(
                note[2]
                    .split(", ")
                    .map(|value| format!("{name}, {}: {value}", &note[1])),
            );
        }
        promises.insert(name);
    }
    Ok(promises)
}

/// Returns the number of values that a command requires.
fn required(help: &str) -> usize {
    let usage = help.lines().find(|line| line.starts_with("Usage:"));
    usage.unwrap().matches('<').count()
}

#[test]
fn every_command_keeps_its_flags() -> Result<()> {
    let text = Fixture::latest(&["sources"])?.read("commands.txt")?;
    let mut checked = 0;
    for section in text.split("$ configurator").skip(1) {
        let (command, released) = section.split_once('\n').unwrap();
        let mut words = command.split_whitespace().chain(["-h"]);
        let program = Program::new(words.next().unwrap());
        let current = words.fold(program, Program::arg).succeeds()?;
        let promised = promises(released)?;
        let lost = &promised - &promises(&current)?;
        assert!(lost.is_empty(), "configurator{command} has lost {lost:?}");
        assert!(required(&current) <= required(released), "{current}");
        checked += promised.len();
    }
    assert!(checked > 500, "{checked}");
    Ok(())
}

/// Collects the names, types, defaults and possible values below `schema`, which is a part of `root`.
fn collect_settings(root: &Value, schema: &Value, path: &str, found: &mut BTreeSet<String>) {
    for (key, value) in schema.as_object().into_iter().flatten() {
        match (key.as_str(), value) {
            ("$ref", Value::String(target)) => {
                collect_settings(root, root.pointer(&target[1..]).unwrap(), path, found)
            }
            ("properties", Value::Object(fields)) => {
                for (name, field) in fields {
                    found.insert(format!("{path}.{name}"));
                    collect_settings(root, field, &format!("{path}.{name}"), found);
                }
            }
            ("anyOf" | "oneOf" | "allOf", Value::Array(choices)) => {
                for choice in choices {
                    collect_settings(root, choice, path, found);
                }
            }
            ("type" | "enum", Value::Array(values)) => {
                found.extend(values.iter().map(|value| format!("{path} {key} {value}")))
            }
            // The default of a table grows with its settings.
            ("type" | "const" | "default", value) if !value.is_object() => {
                found.insert(format!("{path} {key} {value}"));
            }
            _ => {}
        }
    }
}

#[test]
fn every_setting_keeps_its_type_and_default() -> Result<()> {
    let settings = |text: String| {
        let schema = serde_json::from_str(&text)?;
        let mut found = BTreeSet::new();
        collect_settings(&schema, &schema, "", &mut found);
        anyhow::Ok(found)
    };
    let released = settings(Fixture::latest(&["sources"])?.read("settings.schema.json")?)?;
    assert!(released.contains(".vault.auth.role_id"), "{released:#?}");
    let lost = &released - &settings(Program::new("schema").arg("Settings").succeeds()?)?;
    assert!(lost.is_empty(), "{lost:#?}");
    Ok(())
}
