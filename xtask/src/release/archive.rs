//! The archive of the program, laid out for extraction into a prefix such as `~/.local`.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::cmd;

use super::{Staging, modules, smoke_test};

/// The file in which each shell looks for completions.
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "share/bash-completion/completions/configurator"),
    ("fish", "share/fish/vendor_completions.d/configurator.fish"),
    ("zsh", "share/zsh/site-functions/_configurator"),
];

/// Archives the program with its built-in modules, license, completions and manual pages.
pub fn build(staging: &Staging, program: &Path, modules: &[PathBuf]) -> Result<()> {
    let shell = &staging.shell;
    let root = staging.scratch.join("archive");
    shell.copy_file(program, shell.create_dir(root.join("bin"))?)?;
    modules::install(staging, modules, &root)?;
    let documents = shell.create_dir(root.join("share/doc/configurator"))?;
    for file in ["CHANGELOG.md", "LICENSE", "README.md"] {
        shell.copy_file(file, &documents)?;
    }
    for (name, file) in COMPLETIONS {
        let script = cmd!(shell, "{program} completion {name}").output()?;
        shell.write_file(root.join(file), script.stdout)?;
    }
    cmd!(shell, "{program} man {root}/share/man/man1").run()?;
    let tar = staging.tar(&staging.artifact("tar.gz"), &root);
    Ok(tar.args(["bin", "share"]).run()?)
}

/// Extracts the archive, and checks that its program loads tests and runs operators without building a built-in module.
pub fn verify(staging: &Staging) -> Result<()> {
    let shell = &staging.shell;
    let archive = staging.artifact("tar.gz");
    let prefix = shell.create_dir(staging.scratch.join("extracted"))?;
    cmd!(shell, "tar --extract --file {archive} --directory {prefix}").run()?;
    let (program, cache) = (prefix.join("bin/configurator"), staging.cache());
    cmd!(shell, "{program} validate configurators/pod-config/tests")
        .env("XDG_CACHE_HOME", &cache)
        .env_remove("CONFIGURATOR_MODULES")
        .run()?;
    smoke_test::run(staging, &program)?;
    ensure!(
        !cache.join("configurator/builtin").exists(),
        "the archive lacks a built-in module; add it in xtask/src/release/modules.rs"
    );
    Ok(())
}
