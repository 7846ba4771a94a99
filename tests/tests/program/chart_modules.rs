//! A chart's folder as the module of a host and of the commands.

use anyhow::Result;
use configurator_tests::shell;

#[test]
fn a_chart_is_planned_rolled_back_and_recorded_without_its_secrets() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let tests = env!("CARGO_MANIFEST_DIR");
    let script = format!(
        "cp {tests:?}/../configurators/chart/{{configurator,crd}}.yaml .
        source {tests:?}/tests/program/chart_modules.bash"
    );
    shell::run(folder.path(), &script).map(drop)
}

#[test]
fn a_new_operator_has_the_stand_ins_that_its_scenario_needs() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let tests = env!("CARGO_MANIFEST_DIR");
    let script = format!("source {tests:?}/tests/program/from_chart.bash");
    shell::run(folder.path(), &script).map(drop)
}
