//! A hot reload: the host swaps a module when its file changes.

use std::fs;
use std::path::Path;

use anyhow::Result;
use configurator_guest::digest::Digest;
use configurator_host::objects::text;
use tempfile::TempDir;

use crate::{Demo, title};

const RELOADED: &str = "workload_config.wasm";
/// A custom section named `v2`. It gives a module another digest, as a new build does.
const SECTION: &[u8] = b"\x00\x03\x02v2";

/// Copies the modules of the shop to a folder in which the demo may replace them.
pub fn copy_modules(modules: &Path) -> Result<TempDir> {
    let folder = tempfile::tempdir()?;
    for name in ["pod_config.wasm", "manifests.wasm", RELOADED] {
        fs::copy(modules.join(name), folder.path().join(name))?;
    }
    Ok(folder)
}

/// Replaces a module, and waits until the host runs it.
pub async fn show(demo: &Demo, modules: &Path) -> Result<()> {
    title("The file of a module changes: the host reloads it without a restart");
    let module = [&fs::read(modules.join(RELOADED))?, SECTION].concat();
    fs::write(modules.join("new"), &module)?;
    fs::rename(modules.join("new"), modules.join(RELOADED))?;
    let digest = Digest::of(&module).to_string();
    let api = demo
        .api("configurator.dev/v1alpha1", "ClusterConfigurator")
        .await?;
    demo.until(
        &format!("workload-config runs the module {digest:.19}"),
        || async {
            let configurator = api.get("workload-config").await?;
            Ok(text(&configurator.data, "/status/moduleDigest") == digest)
        },
    )
    .await?;
    demo.wait_until_settled().await
}
