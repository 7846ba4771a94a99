//! The scenarios of modules that exist in every language. All languages share the same golden files.

use std::path::PathBuf;

use anyhow::Result;
use configurator_modules::ModuleDirectory;
use configurator_simulator::Simulator;
use configurator_simulator::scenario::Scenario;
use configurator_tests::guests;
use configurator_tests::world::{StoreLocation, World, read};
use serde_json::Value;

/// Runs the scenarios of `workload-config`, of straight-line handlers and of the language's example with the modules in this folder.
pub fn check(language: &str, modules: PathBuf) {
    let simulator = Simulator::with_options(crate::options()).unwrap();
    let example = format!("examples/{language}-hello");
    let mut problems = Vec::new();
    let straight = (language != "c").then_some(("tests/modules/conformance/straight", 3));
    for (folder, min_files) in [("configurators/workload-config", 3), (&*example, 1)]
        .into_iter()
        .chain(straight)
    {
        let files = Scenario::files(&guests::workspace().join(folder)).unwrap();
        assert!(files.len() >= min_files, "{folder} has too few scenarios");
        for file in files {
            let mut scenario = Scenario::read(&file).unwrap();
            scenario.modules.push(modules.clone());
            let played = simulator.play(&scenario).unwrap();
            for problem in played.problems(&scenario).unwrap() {
                problems.push(format!("{folder} {}: {problem}", scenario.name()));
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

/// Runs this language's `workload-config` on a real application, and returns every key of the config store with its value. Omits the key's
/// owner, because uids differ between runs.
pub async fn configured_keys(
    language: &str,
    application: &[Value],
) -> Result<Vec<(String, String)>> {
    let modules = ModuleDirectory::new(super::modules(language));
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.modules(modules)
    })
    .await?;
    world.configure("workload-config", |_| {}).await?;
    for object in application {
        world.apply(object).await?;
    }
    world.settled(&["workload-config"]).await?;
    let mut keys = world.keys().await?;
    for (_, text) in &mut keys {
        let value: Value = serde_json::from_str(text)?;
        *text = value["value"].as_str().unwrap_or_default().to_owned();
    }
    world.stop().await?;
    Ok(keys)
}

/// Returns the objects of a real application.
pub fn application() -> Result<Vec<Value>> {
    let manifest = configurator_tiers::data("online-boutique.yaml");
    let mut objects: Vec<Value> = configurator_yaml::from_multiple(&read(&manifest)?)?;
    for object in &mut objects {
        object["metadata"]["namespace"] = "default".into();
    }
    Ok(objects)
}
