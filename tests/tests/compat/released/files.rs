//! Today's program accepts the files of the release.

use anyhow::Result;
use configurator_host::internal::recording::Recording;
use configurator_tests::guests;

use super::fixture::{Fixture, LATEST, for_each_release, frozen};

#[test]
fn scenarios_match_their_golden_files() -> Result<()> {
    let fixture = Fixture::latest(&["embedded", "sources"])?;
    // The changelog asks for these steps: a later cleanup, a refused write, and a failed write of a group.
    let grouped = "checkout/tests/scenarios/failures-are-caught-dropped-or-end-the-phase.yaml";
    let text = fixture.read(grouped)?;
    let caught = text.replace("groupBy: group", "groupBy: group, onError: catch");
    std::fs::write(fixture.path(grouped), caught)?;
    for changed in [
        "checkout/tests/scenarios/a-finalizer-is-removed-when-its-object-stops-matching.yaml",
        "checkout/examples/accounts",
        grouped,
    ] {
        let update = fixture.program("simulate").arg(changed);
        update.args("--modules modules --update").succeeds()?;
    }
    // The frozen modules come first. Today's modules provide the webhooks and the simulated workloads.
    let simulate = fixture
        .program("simulate")
        .args("checkout/tests/scenarios checkout/examples/accounts --modules modules --modules");
    let printed = simulate.arg(guests::folder()?).succeeds()?;
    assert!(printed.contains("38 passed, 0 failed"), "{printed}");
    Ok(())
}

#[test]
fn an_integration_test_passes() -> Result<()> {
    let fixture = Fixture::latest(&["sources"])?;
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
fn a_recording_without_masks_matches_and_shows_no_value_of_a_secret() -> Result<()> {
    let fixture = Fixture::latest(&["embedded"])?;
    let [file] = &Recording::find(&fixture.path("logins"))?[..] else {
        panic!("expected one recording");
    };
    let value = "computed-for-ann";
    assert!(std::fs::read_to_string(file)?.contains(value));
    assert!(!serde_json::to_string(&Recording::read(file)?)?.contains(value));
    let printed = fixture.program("replay").arg("logins").succeeds()?;
    assert_eq!(printed, "✓ 1 run with 1 call, 0 different\n");
    Ok(())
}

#[test]
fn a_new_recording_masks_what_the_run_writes_and_matches() -> Result<()> {
    let fixture = Fixture::latest(&["embedded"])?;
    let run = fixture
        .program("run")
        .args("--modules modules --until-settled --record new -f");
    run.arg(frozen(LATEST).join("additions/logins.yaml"))
        .succeeds()?;
    for file in Recording::find(&fixture.path("new"))? {
        let text = std::fs::read_to_string(file)?;
        assert!(!text.contains("-for-ann"), "{text}");
    }
    let printed = fixture.program("replay").arg("new").succeeds()?;
    assert_eq!(printed, "✓ 1 run with 1 call, 0 different\n");
    Ok(())
}

#[test]
fn settings_and_manifests_are_valid() -> Result<()> {
    let fixture = Fixture::latest(&["embedded", "sources"])?;
    let mut validate = fixture
        .program("validate")
        .args("--config settings/cluster.toml --modules modules --modules")
        .arg(guests::folder()?);
    for sample in fixture.path("checkout/configurators").read_dir()? {
        // The chart needs its interpreter.
        let sample = sample?.path();
        if !sample.ends_with("chart") {
            validate = validate.arg(sample);
        }
    }
    let printed = validate
        .args("manifests checkout/examples/testing")
        .succeeds()?;
    for name in ["cluster.toml", "ledger.yaml", "move-to-vpc", "load.yaml"] {
        assert!(printed.contains(name), "{printed}");
    }
    Ok(())
}
