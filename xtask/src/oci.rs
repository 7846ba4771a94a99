//! Builds OCI images of one layer. umoci needs neither a daemon nor a base image.

use std::path::Path;

use anyhow::Result;
use xshell::{Shell, cmd};

/// The timestamp of all archived files, 2000-01-01. A constant makes archives depend only on their content.
pub const TIMESTAMP: &str = "946684800";
/// The files of a layout that make an OCI archive.
pub const MEMBERS: [&str; 3] = ["oci-layout", "index.json", "blobs"];

/// Creates the folder `layout` with one image. `layer` is a tar archive, and `config` has flags of `umoci config`.
pub fn create(
    shell: &Shell,
    layout: &Path,
    tag: &str,
    layer: &Path,
    config: &[&str],
) -> Result<()> {
    let image = format!("--image={}:{tag}", layout.display());
    let created = cmd!(shell, "date --utc --date=@{TIMESTAMP} +%FT%TZ").read()?;
    for command in [
        cmd!(shell, "umoci init --layout {layout}"),
        cmd!(shell, "umoci new {image}"),
        cmd!(
            shell,
            "umoci raw add-layer {image} --history.created={created} {layer}"
        ),
        cmd!(
            shell,
            "umoci config {image} --no-history --created={created} {config...}"
        ),
        cmd!(shell, "umoci gc --layout {layout}"),
    ] {
        command.quiet().run()?;
    }
    Ok(())
}

/// Copies the loader and the shared libraries of a program to the same paths below `root`, and beside the C library. A static program has
/// none.
pub fn copy_libraries(shell: &Shell, program: &Path, root: &Path) -> Result<()> {
    let list = cmd!(shell, "ldd {program}")
        .ignore_status()
        .ignore_stderr()
        .read()?;
    let libraries = list.split_whitespace();
    let libraries = Vec::from_iter(libraries.filter_map(|word| word.strip_prefix('/')));
    let system = libraries
        .iter()
        .find_map(|library| library.strip_suffix("/libc.so.6"));
    for library in &libraries {
        cmd!(shell, "install -D /{library} {root}/{library}")
            .quiet()
            .run()?;
        // The image has no `ld.so.cache`, without which the loader searches only the system's folders.
        if let Some(system) = system {
            cmd!(shell, "install -D -t {root}/{system} /{library}")
                .quiet()
                .run()?;
        }
    }
    Ok(())
}
