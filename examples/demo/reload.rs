//! A hot reload: the host swaps a module when its file changes.

use std::fs;
use std::path::Path;

use anyhow::Result;
use configurator_guest::digest::Digest;
use configurator_host::objects::text;

use crate::{Demo, title};

/// The file of the module that the demo replaces.
pub const RELOADED: &str = "website.wasm";
/// A custom section named `v2`. It gives a module another digest, as a new build does.
const SECTION: &[u8] = b"\x00\x03\x02v2";

/// Copies modules to the host's folder, in which the demo may replace them.
pub fn copy_modules(names: &[&str], from: &Path, to: &Path) -> Result<()> {
    for name in names {
        fs::copy(from.join(name), to.join(name))?;
    }
    Ok(())
}

/// Replaces a module, and waits until the host runs it.
pub async fn show(demo: &Demo, modules: &Path) -> Result<()> {
    title("The file of the module changes: the host reloads it without a restart");
    let module = [&fs::read(modules.join(RELOADED))?, SECTION].concat();
    fs::write(modules.join("new"), &module)?;
    fs::rename(modules.join("new"), modules.join(RELOADED))?;
    let digest = Digest::of(&module).to_string();
    let api = demo
        .api("configurator.dev/v1alpha1", "ClusterConfigurator")
        .await?;
    demo.until(&format!("website runs the module {digest:.19}"), || async {
        let configurator = api.get("website").await?;
        Ok(text(&configurator.data, "/status/moduleDigest") == digest)
    })
    .await?;
    demo.wait_until_settled("website").await
}
