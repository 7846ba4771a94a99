//! The archive of the program, laid out for extraction into a prefix such as `~/.local`.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::cmd;

use super::{Staging, licenses, modules, smoke_test};

/// The file in which each shell looks for completions.
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "share/bash-completion/completions/configurator"),
    ("fish", "share/fish/vendor_completions.d/configurator.fish"),
    ("zsh", "share/zsh/site-functions/_configurator"),
];

/// Archives the program with its built-in modules, licenses, completions and manual pages.
pub fn build(staging: &Staging, program: &Path, modules: &[PathBuf]) -> Result<()> {
    let shell = &staging.shell;
    let root = staging.scratch.join("archive");
    shell.copy_file(program, shell.create_dir(root.join("bin"))?)?;
    modules::install(staging, modules, &root)?;
    let documents = shell.create_dir(root.join("share/doc/configurator"))?;
    licenses::install(staging, &documents)?;
    for file in ["CHANGELOG.md", "README.md"] {
        shell.copy_file(file, &documents)?;
    }
    for (name, file) in COMPLETIONS {
        let script = cmd!(shell, "{program} completion {name}").output()?;
        shell.write_file(root.join(file), script.stdout)?;
    }
    cmd!(shell, "{program} man {root}/share/man/man1").run()?;
    pack(staging, &root)
}

/// Archives only files. An entry for a folder would reset the mode of the user's folder, or replace a symbolic link to it.
fn pack(staging: &Staging, root: &Path) -> Result<()> {
    let _root = staging.shell.push_dir(root);
    let found = cmd!(staging.shell, "find bin share -type f").read()?;
    let mut files = Vec::from_iter(found.lines());
    files.sort_unstable();
    let tar = staging.tar(&staging.artifact("tar.gz"), root);
    Ok(tar.arg("--files-from=-").stdin(files.join("\n")).run()?)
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

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn extraction_keeps_the_folders_of_the_prefix() -> Result<()> {
        let folder = tempfile::tempdir()?;
        let staging = Staging {
            shell: xshell::Shell::new()?,
            scratch: folder.path().into(),
            output: folder.path().into(),
            is_rehearsal: false,
        };
        let shell = &staging.shell;
        shell.change_dir(folder.path());
        shell.write_file("root/bin/program", "program")?;
        shell.write_file("root/share/doc/page", "page")?;
        pack(&staging, &folder.path().join("root"))?;

        cmd!(shell, "mkdir --mode=700 share tools").run()?;
        cmd!(shell, "ln --symbolic tools bin").run()?;
        let archive = staging.artifact("tar.gz");
        cmd!(shell, "tar --extract --file {archive}").run()?;
        assert_eq!(cmd!(shell, "stat --format=%a share").read()?, "700");
        assert_eq!(shell.read_file("tools/program")?, "program");
        assert_eq!(shell.read_file("share/doc/page")?, "page");
        Ok(())
    }
}
