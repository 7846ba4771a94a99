//! Today's program accepts the manifests, scenarios and policies of the release.

use std::fs;

use anyhow::{Result, ensure};
use configurator_tests::guests;

use crate::released::fixture::Fixture;

pub const WARNING: &str = "uses the format of 0.0.1";
const FLOW: &str = "scenarios/a-flow-is-signaled.yaml";

pub fn sources() -> Result<Fixture> {
    Fixture::of("18dd30a", &["embedded", "sources"])
}

/// Replaces a file with its current form.
pub fn migrate(fixture: &Fixture, file: &str) -> Result<()> {
    let output = fixture.program("migrate").arg("-f").arg(file).output()?;
    ensure!(output.status.success(), "{output:?}");
    Ok(fs::write(fixture.path(file), output.stdout)?)
}

#[test]
fn scenarios_match_their_golden_files_with_one_warning() -> Result<()> {
    let printed = sources()?
        .without_wrong_result()?
        .program("simulate")
        .args("checkout/tests/scenarios scenarios --modules modules")
        .succeeds()?;
    assert!(printed.contains("18 passed, 0 failed"), "{printed}");
    assert_eq!(printed.matches(WARNING).count(), 1, "{printed}");
    Ok(())
}

#[test]
fn an_old_golden_file_still_detects_changes() -> Result<()> {
    let fixture = sources()?;
    let file = FLOW.replace(".yaml", ".golden.yaml");
    let golden = fixture.read(&file)?;
    for (old, new) in [
        ("no capacity", "no room"),
        ("given up after 1", "begins again"),
        ("ResourceGeneric", "ResourceConflict"),
        ("→ Failed", "→ Done"),
        ("FlowFailed", "FlowCompleted"),
        ("basic/web", "basic/api"),
    ] {
        fs::write(fixture.path(&file), golden.replace(old, new))?;
        let printed = fixture
            .program("simulate")
            .args("scenarios --modules modules")
            .fails()?;
        assert!(
            printed.contains("differs from the golden file"),
            "{old}: {printed}"
        );
    }
    Ok(())
}

#[test]
fn a_migrated_scenario_meets_its_expectations_without_a_warning() -> Result<()> {
    let fixture = sources()?;
    migrate(&fixture, FLOW)?;
    let printed = fixture
        .program("simulate")
        .args("scenarios --modules modules --update")
        .succeeds()?;
    assert!(!printed.contains(WARNING), "{printed}");
    Ok(())
}

#[test]
fn the_manifests_of_the_samples_are_valid() -> Result<()> {
    let fixture = sources()?;
    let mut validate = fixture
        .program("validate")
        .args("manifests --modules modules --modules")
        .arg(guests::folder()?);
    for sample in fixture.path("checkout/configurators").read_dir()? {
        validate = validate.arg(sample?.path());
    }
    let printed = validate.succeeds()?;
    assert!(printed.contains("move-to-vpc"), "{printed}");
    assert_eq!(printed.matches(WARNING).count(), 1, "{printed}");
    Ok(())
}

#[test]
fn an_old_policy_allows_only_its_rules() -> Result<()> {
    let fixture = sources()?;
    for (name, is_allowed) in [("hello", true), ("other", false)] {
        let policy = format!(
            "kubernetes: [{{groups: [''], resources: [namespaces], verbs: [watch]}}, \
             {{groups: [''], resources: [configmaps], names: [{name}], verbs: [apply]}}]"
        );
        fs::write(fixture.path("policy.yaml"), policy)?;
        let flags = "--until-settled --policy policy.yaml --modules projects/rust -f projects/rust/configurator.yaml";
        let output = fixture.program("run").args(flags).output()?;
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(printed.contains("kube-public"), "{output:?}");
        assert_eq!(printed.contains("has no rule"), !is_allowed, "{output:?}");
    }
    Ok(())
}

#[test]
fn migrate_drops_the_fields_of_an_export_and_names_misspellings() -> Result<()> {
    let fixture = sources()?;
    let rest = "apiVersion: configurator.dev/v1alpha1, metadata: {name: a, uid: exported}, status: {phase: exported}";
    let text = format!("---\n{{kind: Configurator, spek: 1, {rest}}}\n---\n{{kind: Flwo, {rest}}}");
    fs::write(fixture.path("a.yaml"), text)?;
    let printed = fixture.program("migrate").args("-f a.yaml").succeeds()?;
    assert!(!printed.contains("exported"), "{printed}");
    assert!(printed.contains("spek: unknown field"), "{printed}");
    assert!(printed.contains("unknown kind \"Flwo\""), "{printed}");
    Ok(())
}
