//! Today's program accepts the files of the release.

use anyhow::Result;
use configurator_tests::guests;

use super::fixture::{Fixture, for_each_release};

#[test]
fn scenarios_match_their_golden_files() -> Result<()> {
    let fixture = Fixture::unpack(&["embedded", "sources"])?.without_wrong_result()?;
    // The frozen module comes first. Today's modules provide the simulated workloads.
    let simulate = fixture
        .program("simulate")
        .args("checkout/tests/scenarios --modules modules --modules");
    let printed = simulate.arg(guests::folder()?).succeeds()?;
    assert!(printed.contains("26 passed, 0 failed"), "{printed}");
    Ok(())
}

#[test]
fn an_integration_test_passes() -> Result<()> {
    let fixture = Fixture::unpack(&["sources"])?;
    let test = fixture
        .program("test")
        .args("checkout/examples/testing/web.yaml --seed 1 --modules");
    let printed = test.arg(guests::folder()?).succeeds()?;
    assert!(printed.contains("1 passed"), "{printed}");
    Ok(())
}

fn recordings_replay(commit: &'static str) -> Result<()> {
    let fixture = Fixture::of(commit, &["embedded"])?;
    let listed = fixture
        .program("recordings")
        .args("list recordings")
        .succeeds()?;
    for name in ["releases", "shops", "visitors"] {
        assert!(listed.contains(name), "{listed}");
    }
    let printed = fixture.program("replay").arg("recordings").succeeds()?;
    assert!(
        printed.contains("11 runs with 11 calls, 0 different"),
        "{printed}"
    );
    Ok(())
}
for_each_release!(recordings_replay);

#[test]
fn settings_and_manifests_are_valid() -> Result<()> {
    let fixture = Fixture::unpack(&["embedded", "sources"])?;
    let mut validate = fixture
        .program("validate")
        .args("--config settings/cluster.toml --modules modules --modules")
        .arg(guests::folder()?);
    for sample in fixture.path("checkout/configurators").read_dir()? {
        validate = validate.arg(sample?.path());
    }
    let printed = validate
        .args("manifests checkout/examples/testing")
        .succeeds()?;
    for name in ["cluster.toml", "ledger.yaml", "move-to-vpc", "load.yaml"] {
        assert!(printed.contains(name), "{printed}");
    }
    Ok(())
}
