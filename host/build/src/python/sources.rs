//! Collects the files of a Python project for the interpreter, without running Python.
//!
//! The search for imports also reads strings and unreachable code. A false match costs only an unused file, or a build.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::{Layout, program, site_packages};
use crate::error::BuildError;
use crate::module::BuildContext;
use crate::scaffold::{Sdks, embedded};
use crate::sources::{NeedsBuild, Sources};

const SDK: &str = "configurator_sdk";
/// The names through which code finds data files, or modules that no import statement names.
const FILE_ACCESS: [&str; 5] = ["__file__", "__path__", "__import__", "importlib", "pkgutil"];
/// The size of all files that the interpreter translates well within its time limit.
const MAX_BYTES: usize = 512 << 10;

pub(crate) fn sources(context: &BuildContext<'_>) -> Result<Sources, BuildError> {
    let Layout {
        module,
        paths,
        mut venvs,
        ..
    } = Layout::read(context)?;
    // A build sees only the packages next to its tool.
    if let Ok(program) = program(&venvs) {
        venvs = Vec::from_iter(program.ancestors().nth(2).map(Path::to_owned));
    }
    let installed = Vec::from_iter(site_packages(&venvs));
    Ok(collect(&module, &paths, &installed).map_or_else(Sources::NeedsBuild, Sources::Files))
}

/// Returns the file of the module `entry`, followed by the files that it may import. Their paths are relative to their search paths.
fn collect(
    entry: &str,
    paths: &[PathBuf],
    installed: &[PathBuf],
) -> Result<Vec<(String, String)>, NeedsBuild> {
    check_sdk(&[paths, installed].concat())?;
    let mut files = BTreeMap::new();
    let (mut seen, mut pending, mut size) = (BTreeSet::new(), vec![entry.to_owned()], 0);
    while let Some(module) = pending.pop() {
        if module.split('.').next() == Some(SDK) || !seen.insert(module.clone()) {
            continue;
        }
        let parent = module.rsplit_once('.').map(|(parent, _)| parent.to_owned());
        if let Some((file, path)) = find(&module, paths) {
            let text = configurator_files::read_text(&path).map_err(|_| NeedsBuild::File(path))?;
            size += text.len();
            if size > MAX_BYTES {
                return Err(NeedsBuild::Size);
            }
            if let Some(name) = FILE_ACCESS.into_iter().find(|name| text.contains(name)) {
                return Err(NeedsBuild::FileAccess { file, name });
            }
            pending.extend(imports(&file, &text));
            files.insert(module, (file, text));
        } else if parent.is_none() && is_installed(&module, installed) {
            return Err(NeedsBuild::Import(module));
        }
        pending.extend(parent);
    }
    if seen.contains("zoneinfo") && !is_installed("tzdata", installed) {
        return Err(NeedsBuild::NotInstalled("tzdata"));
    }
    // The interpreter's copy would stand in for a package that the project lacks, or hide the project's own.
    if let Some(package) = ["jinja2", "markupsafe", "yaml"]
        .into_iter()
        .find(|name| seen.contains(*name))
    {
        return Err(NeedsBuild::NotInstalled(package));
    }
    let first = files
        .remove(entry)
        .ok_or_else(|| NeedsBuild::Import(entry.to_owned()))?;
    Ok([first].into_iter().chain(files.into_values()).collect())
}

/// Fails unless the first SDK in these folders equals the one in the interpreter.
fn check_sdk(folders: &[PathBuf]) -> Result<(), NeedsBuild> {
    let (_, first) = find(SDK, folders).ok_or(NeedsBuild::Sdk)?;
    let is_equal = |(name, content): &(String, Vec<u8>)| {
        configurator_files::read_utf8(first.with_file_name(name)).is_ok_and(|own| own == *content)
    };
    let files = embedded::<Sdks>(&format!("python/{SDK}"));
    files
        .iter()
        .all(is_equal)
        .then_some(())
        .ok_or(NeedsBuild::Sdk)
}

/// Returns the relative and the absolute path of the file that Python imports for a module.
fn find(module: &str, folders: &[PathBuf]) -> Option<(String, PathBuf)> {
    let stem = module.replace('.', "/");
    let files = [format!("{stem}/__init__.py"), format!("{stem}.py")];
    folders.iter().find_map(|folder| {
        let file = files.iter().find(|file| folder.join(file).is_file())?;
        Some((file.clone(), folder.join(file)))
    })
}

fn is_installed(package: &str, folders: &[PathBuf]) -> bool {
    find(package, folders).is_some() || folders.iter().any(|folder| folder.join(package).is_dir())
}

/// Returns the absolute names of the modules that a file may import.
fn imports(file: &str, text: &str) -> Vec<String> {
    let package = file.rsplit_once('/').map_or("", |(folder, _)| folder);
    let lines = text.lines().filter_map(|line| line.split('#').next());
    let code = Vec::from_iter(lines).join("\n").replace("\\\n", " ");
    let mut names = Vec::new();
    let mut statements = code.split(['\n', ';', ':']);
    while let Some(statement) = statements.next() {
        let mut found = Vec::from_iter(words(statement));
        if matches!(*found, ["from", _, "import", ..]) && statement.contains('(') {
            let mut line = statement;
            while !line.contains(')') {
                line = statements.next().unwrap_or(")");
                found.extend(words(line));
            }
        }
        match &*found {
            ["import", modules @ ..] => names.extend(modules.iter().map(ToString::to_string)),
            ["from", base, "import", members @ ..] => {
                let base = absolute(package, base);
                names.extend(members.iter().map(|member| format!("{base}.{member}")));
                names.push(base);
            }
            _ => {}
        }
    }
    // `from package import *` imports the modules that this list names.
    if file.ends_with("/__init__.py") && code.contains("__all__") {
        names.extend(words(&code).map(|word| absolute(package, &format!(".{word}"))));
    }
    names.retain(|name| !name.split('.').any(str::is_empty));
    names
}

/// Returns the keywords and the dotted names in a text.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && !"_.".contains(letter));
    words.filter(|word| !word.is_empty())
}

/// Resolves a name such as `..util` against the folder of a package.
fn absolute(package: &str, name: &str) -> String {
    let rest = name.trim_start_matches('.');
    let Some(levels) = (name.len() - rest.len()).checked_sub(1) else {
        return name.to_owned();
    };
    let mut parts = Vec::from_iter(package.split('/'));
    parts.truncate(parts.len().saturating_sub(levels));
    parts.extend(words(rest));
    parts.join(".")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::module::write_if_changed;

    #[test]
    fn a_project_yields_its_imported_files_or_a_reason_to_build() {
        let root = tempfile::tempdir().unwrap();
        let write =
            |name: &str, text: &[u8]| write_if_changed(&root.path().join(name), text).unwrap();
        for (name, content) in embedded::<Sdks>("python/configurator_sdk") {
            write(&format!("site/{SDK}/{name}"), &content);
        }
        for (name, text) in [
            ("site/yaml/__init__.py", ""),
            ("site/six.py", ""),
            ("src/test_app.py", "import yaml"),
            ("src/util.py", "import app"),
            ("src/lib/__init__.py", ""),
            ("src/lib/a.py", ""),
            ("src/lib/deep/b.py", "from .. import a"),
            ("src/star/__init__.py", "__all__ = ['c']"),
            ("src/star/c.py", ""),
        ] {
            write(name, text.as_bytes());
        }
        let outcome = |text: &str| {
            write("src/app.py", text.as_bytes());
            match collect(
                "app",
                &[root.path().join("src")],
                &[root.path().join("site")],
            ) {
                Ok(files) => Vec::from_iter(files.into_iter().map(|(name, _)| name)).join(" "),
                Err(reason) => format!("{reason:?}"),
            }
        };
        for (text, expected) in [
            (
                "import json, configurator_sdk.cluster  # import yaml",
                "app.py",
            ),
            (
                "from . import util\nfrom .... import *\nfrom x import (",
                "app.py",
            ),
            ("import os, \\\r\n  util as u", "app.py util.py"),
            (
                "from lib import (  # :)\n  x,\n  a,\n)",
                "app.py lib/__init__.py lib/a.py",
            ),
            (
                "import lib.deep.b",
                "app.py lib/__init__.py lib/a.py lib/deep/b.py",
            ),
            ("from star import *", "app.py star/__init__.py star/c.py"),
            (
                "try: import os; import six\nexcept: pass",
                r#"Import("six")"#,
            ),
            (
                "def f():\n\tfrom yaml.nodes import Node",
                r#"Import("yaml")"#,
            ),
            ("from zoneinfo import ZoneInfo", r#"NotInstalled("tzdata")"#),
            (
                "open(__file__)",
                r#"FileAccess { file: "app.py", name: "__file__" }"#,
            ),
            (&" ".repeat(MAX_BYTES + 1), "Size"),
        ] {
            assert_eq!(outcome(text), expected, "{text}");
        }
        write("site/configurator_sdk/log.py", b"");
        assert_eq!(outcome(""), "Sdk");
    }
}
