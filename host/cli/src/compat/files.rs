//! Notices the manifests, policies and scenarios of release 0.0.1.

use std::path::Path;
use std::sync::Once;

use anyhow::{Result, ensure};
use configurator_host::compat::migration::has_old_scope;
use configurator_host::compat::upgrade_capabilities;
use configurator_host::manifest_files;
use configurator_simulator::compat::Converter;
use configurator_simulator::scenario::Scenario;
use serde_json::Value;

use crate::input;

/// Converts the rules of a policy file.
pub(crate) fn upgrade_policy(file: &Path, policy: &mut Value) {
    if upgrade_capabilities(policy) {
        warn(file);
    }
}

/// Warns if the simulator will convert a part of this scenario.
pub(crate) fn warn_if_old(scenario: &Scenario) {
    let converter = Converter::of(scenario);
    let has_old_parts = || {
        let bytes = manifest_files::load(&scenario.file).ok()?;
        let mut document: Value = configurator_yaml::from_slice(&bytes).ok()?;
        converter.document(&scenario.file, &mut document).ok()
    };
    if converter.is_old() || has_old_parts() == Some(true) {
        warn(&scenario.file);
    }
}

/// Prints the warning for the first old file of a command.
pub(crate) fn warn(file: &Path) {
    static WARNED: Once = Once::new();
    WARNED.call_once(|| {
        input::warn(format_args!(
            "{} uses the format of 0.0.1, in which Configurators and their rules cover the whole cluster; this command converts \
             such files in memory, and `configurator migrate -f FILE` prints the current form",
            file.display()
        ));
    });
}

/// Refuses an installed CustomResourceDefinition of 0.0.1.
pub(crate) fn check_definition(live: &Value) -> Result<()> {
    ensure!(
        !has_old_scope(live),
        "the API has the CustomResourceDefinitions of release 0.0.1, whose scope has changed. Do not delete them. \
         Stop all hosts, and run `configurator migrate` with their settings"
    );
    Ok(())
}
