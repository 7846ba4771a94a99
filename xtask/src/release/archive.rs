//! The archive of the program, laid out for extraction into a prefix such as `~/.local`.

use std::path::Path;

use anyhow::Result;
use xshell::cmd;

use super::Staging;

/// The file in which each shell looks for completions.
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "share/bash-completion/completions/configurator"),
    ("fish", "share/fish/vendor_completions.d/configurator.fish"),
    ("zsh", "share/zsh/site-functions/_configurator"),
];

/// Archives the program with its license, completions and manual pages.
pub fn build(staging: &Staging, program: &Path) -> Result<()> {
    let shell = &staging.shell;
    let root = staging.scratch.join("archive");
    shell.copy_file(program, shell.create_dir(root.join("bin"))?)?;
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
