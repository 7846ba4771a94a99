//! `migrate -f` converts the manifests, scenarios and policies of the release.

use std::fs;

use anyhow::{Result, ensure};

use crate::released::fixture::{Fixture, frozen};

/// Replaces a file with its current form.
pub fn migrate(fixture: &Fixture, file: &str) -> Result<()> {
    let output = fixture.program("migrate").arg("-f").arg(file).output()?;
    ensure!(output.status.success(), "{output:?}");
    Ok(fs::write(fixture.path(file), output.stdout)?)
}

#[test]
fn a_migrated_scenario_meets_its_expectations() -> Result<()> {
    let (fixture, name) = (Fixture::first()?, "scenarios/a-flow-is-signaled.yaml");
    fs::create_dir(fixture.path("scenarios"))?;
    fs::copy(frozen("18dd30a").join(name), fixture.path(name))?;
    let simulate = || {
        fixture
            .program("simulate")
            .args("scenarios --modules modules --update")
    };
    simulate().fails()?;
    migrate(&fixture, name)?;
    let printed = simulate().succeeds()?;
    assert!(printed.contains("1 passed, 0 failed"), "{printed}");
    Ok(())
}

#[test]
fn migrate_drops_the_fields_of_an_export_and_names_misspellings() -> Result<()> {
    let fixture = Fixture::first()?;
    let rest = "apiVersion: configurator.dev/v1alpha1, metadata: {name: a, uid: exported}, status: {phase: exported}";
    let text = format!("---\n{{kind: Configurator, spek: 1, {rest}}}\n---\n{{kind: Flwo, {rest}}}");
    fs::write(fixture.path("a.yaml"), text)?;
    let printed = fixture.program("migrate").args("-f a.yaml").succeeds()?;
    assert!(!printed.contains("exported"), "{printed}");
    assert!(printed.contains("spek: unknown field"), "{printed}");
    assert!(printed.contains("unknown kind \"Flwo\""), "{printed}");
    Ok(())
}
