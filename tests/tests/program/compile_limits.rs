//! The default limits of the compiler process. Other tests take the machine code of large modules from the shared cache.

use anyhow::Result;
use configurator_tests::guests;
use configurator_tests::program::Program;

#[test]
fn the_interpreter_of_charts_compiles_within_the_default_limits() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let printed = Program::new("run")
        .folder(&guests::workspace().join("configurators/chart"))
        .args("-f crd.yaml -f configurator.yaml --until-settled --modules . --modules")
        .arg(guests::folder()?)
        .arg("--data-dir")
        .arg(folder.path().join("data"))
        .env("CONFIGURATOR_MODULE_CACHE", folder.path().join("cache"))
        .succeeds()?;
    assert!(!printed.contains("could not be loaded"), "{printed}");
    assert_ne!(folder.path().join("cache").read_dir()?.count(), 0);
    Ok(())
}
