//! Generates the references of the Python and JavaScript SDKs from their sources.

use std::fs;
use std::process::Command;

use anyhow::{Result, ensure};
use configurator_tests::guests::workspace;
use regex::Regex;
use serde_json::Value;

use crate::reference::check_generated;

const MARKERS: [&str; 2] = ["<!-- sdk: begin -->\n", "<!-- sdk: end -->\n"];
/// The files that most handlers need.
const FIRST: [&str; 6] = [
    "cluster",
    "handlers",
    "output",
    "desired",
    "request",
    "kubernetes",
];

#[test]
fn the_python_page_matches_its_sdk() -> Result<()> {
    let output = Command::new("python3")
        .args(["-B", "tests/tests/program/reference/python_stubs.py"])
        .arg("guest-sdk/python/configurator_sdk")
        .current_dir(workspace())
        .output()?;
    ensure!(output.status.success(), "{output:?}");
    let generated = String::from_utf8(output.stdout)?;
    check_generated("docs/reference/python.md", MARKERS, &generated);
    Ok(())
}

#[test]
fn the_javascript_page_matches_its_sdk() -> Result<()> {
    let package = workspace().join("guest-sdk/javascript");
    let manifest: Value = serde_json::from_slice(&fs::read(package.join("package.json"))?)?;
    let mut names = Vec::new();
    for file in fs::read_dir(package.join("src"))? {
        let name = file?.file_name().to_string_lossy().into_owned();
        names.extend(name.strip_suffix(".d.ts").map(str::to_owned));
    }
    names.retain(|name| name != "index" && !FIRST.contains(&name.as_str()));
    names.sort();
    let imports = Regex::new(r"(?m)^import [^;]*;\n")?;
    let mut generated = String::new();
    for name in FIRST.into_iter().chain(names.iter().map(String::as_str)) {
        let heading = match manifest["exports"].get(format!("./{name}")) {
            Some(_) => format!("configurator-sdk/{name}"),
            None => format!("configurator-sdk: {name}"),
        };
        let text = fs::read_to_string(package.join(format!("src/{name}.d.ts")))?;
        let text = imports.replace_all(&text, "");
        generated += &format!("\n## {heading}\n\n```ts\n{}\n```\n", text.trim());
    }
    check_generated("docs/reference/javascript.md", MARKERS, &(generated + "\n"));
    Ok(())
}
