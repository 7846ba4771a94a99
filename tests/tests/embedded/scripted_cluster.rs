//! Variations of the scenario with scripted commands, logs and reviews.

use std::fs;

use anyhow::Result;
use configurator_simulator::diagnosis::{GoldenFile, examine, missing_rules};
use configurator_simulator::scenario::Scenario;
use expect_test::expect;

use crate::scenarios::{read, simulator};

const SCENARIO: &str =
    include_str!("../../scenarios/containers-and-reviews-respond-as-scripted.yaml");

/// Reads the scenario with these replacements, and passes it to a check.
fn with_changes(
    changes: &[(&str, &str)],
    check: impl FnOnce(&Scenario) -> Result<()>,
) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("changed.yaml");
    fs::write(
        &file,
        changes
            .iter()
            .fold(SCENARIO.to_owned(), |text, (old, new)| {
                text.replace(old, new)
            }),
    )?;
    check(&read(&file)?)
}

#[test]
fn a_request_without_a_response_fails_the_scenario_even_if_the_handler_catches_it() -> Result<()> {
    let changes = [
        ("- {command: [psql], delay", "#"),
        ("- {pod: default/db-0, log", "#"),
        ("{user: ann}, status", "{user: eve}, status"),
        (
            "- name: review",
            "- name: review\n            onError: catch",
        ),
    ];
    with_changes(&changes, |scenario| {
        let outcome = simulator()?.play(scenario)?;
        expect![[r#"
            the scenario has no response for create localsubjectaccessreviews (request "review"); add one under `reviews`
            the scenario has no response for exec psql in default/db-0 (request "slow"); add one under `exec`
            the scenario has no response for the log of default/db-0; add one under `logs`"#]]
        .assert_eq(&outcome.unmet(scenario).join("\n"));
        assert!(outcome.golden()?.contains("PASSWORD '[redacted]'"));
        Ok(())
    })
}

#[test]
fn missing_rules_are_found_even_without_responses() -> Result<()> {
    let changes = [
        ("exec: [{pods", "#"),
        ("resources: [pods]", "resources: [services]"),
        ("- {apiGroups: [authorization", "#"),
        ("- {command: [psql]", "#"),
    ];
    with_changes(&changes, |scenario| {
        let simulator = simulator()?;
        let (golden, played) = (GoldenFile::of(scenario)?, examine(&simulator, scenario));
        expect![[r#"
            the Configurator default/database lacks rules; add them to its spec.capabilities:
              exec:
                - {pods: ["*"], programs: ["pg_dump", "pg_isready", psql]}
              kubernetes:
                - {apiGroups: [""], resources: [pods], subresources: [log], verbs: [get]}
                - {apiGroups: [authorization.k8s.io], resources: [localsubjectaccessreviews], verbs: [create]}
        "#]]
        .assert_eq(&missing_rules(&simulator, scenario, &golden, &played).0.to_string());
        Ok(())
    })
}

#[test]
fn an_invalid_response_is_refused_with_its_place() {
    for (old, new, expected) in [
        ("default/other", "other", "exec[0].pod"),
        (
            r#"other, command: ["*"]"#,
            "other, command: []",
            "exec[0].command",
        ),
        (
            "stdoutBase64:",
            "stdout: a, stdoutBase64:",
            "exec[7]: set only one",
        ),
        ("v1.31.2", "v1.31", "serverVersion"),
    ] {
        let error = with_changes(&[(old, new)], |_| Ok(())).unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
    }
}
