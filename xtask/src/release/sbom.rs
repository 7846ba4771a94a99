//! The software bill of materials (SBOM) of the program and its built-in modules, in CycloneDX format.
//!
//! The source of the crates is `cargo tree`. Generators that read `cargo metadata` also list crates that only other members of the workspace enable.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result};
use serde_json::{Value, json};
use xshell::cmd;

use super::{Staging, embedded, modules};
use crate::shared::rust_toolchain::TARGET;
use crate::{cargo, guests};

/// Writes the SBOM. It omits the dependencies of tests, build scripts and macros.
pub fn build(staging: &Staging) -> Result<()> {
    let notices = guests::folder()?.join("chart.NOTICE");
    let others = embedded::components(staging, &staging.shell.read_file(notices)?)?;
    let text = format!("{:#}\n", document(&dependency_tree(staging)?, others)?);
    Ok(staging
        .shell
        .write_file(staging.artifact("cdx.json"), text)?)
}

/// Returns the package URLs of the crates that the SBOM lists.
pub fn package_urls(staging: &Staging) -> Result<BTreeSet<String>> {
    let tree = dependency_tree(staging)?;
    Ok(tree
        .lines()
        .filter_map(parse)
        .map(|(_, purl, _)| purl)
        .collect())
}

pub fn package_url(name: &str, version: &str) -> String {
    format!("pkg:cargo/{name}@{}", version.replace('+', "%2B"))
}

fn dependency_tree(staging: &Staging) -> Result<String> {
    let cargo = cargo::program();
    let tree = || {
        cmd!(
            staging.shell,
            "{cargo} tree --locked --edges=normal,no-proc-macro --color=never --prefix=depth --format '|{p}|{l}|'"
        )
    };
    let mut lines = tree().arg("--package=configurator-cli").read()?;
    let packages = modules::PACKAGES.map(|name| format!("--package={name}"));
    let modules = tree().args(packages).args(["--target", TARGET]).read()?;
    // The modules count as dependencies of the program.
    for (depth, rest) in modules.lines().filter_map(|line| line.split_once('|')) {
        lines += &format!("\n{}|{rest}", depth.parse::<usize>()? + 1);
    }
    Ok(lines)
}

/// Converts the output of `cargo tree` to a CycloneDX document. The `others` count as dependencies of the program.
fn document(tree: &str, others: Vec<Value>) -> Result<Value> {
    let mut components = BTreeMap::new();
    let mut edges = BTreeMap::<String, BTreeSet<String>>::new();
    let mut ancestors = Vec::<String>::new();
    for line in tree.lines() {
        let (depth, purl, component) =
            parse(line).with_context(|| format!("cannot parse `{line}` from cargo tree"))?;
        ancestors.truncate(depth);
        if let Some(siblings) = ancestors.last().and_then(|parent| edges.get_mut(parent)) {
            siblings.insert(purl.clone());
        }
        edges.entry(purl.clone()).or_default();
        components.insert(purl.clone(), component);
        ancestors.push(purl);
    }
    for component in others {
        let purl = component.get("purl").and_then(Value::as_str);
        let purl = purl.context("a component has no package URL")?.to_owned();
        if let Some(direct) = ancestors.first().and_then(|root| edges.get_mut(root)) {
            direct.insert(purl.clone());
        }
        components.insert(purl, component);
    }
    let program = ancestors.first().and_then(|root| components.remove(root));
    let dependencies = edges
        .iter()
        .map(|(from, to)| json!({"ref": from, "dependsOn": to}));
    Ok(json!({
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": program.context("cargo tree printed nothing")?},
        "components": Vec::from_iter(components.values()),
        "dependencies": Vec::from_iter(dependencies),
    }))
}

/// Returns the depth, the package URL and the component of a line such as `1|bytes v1.0.0|MIT|`.
fn parse(line: &str) -> Option<(usize, String, Value)> {
    let mut fields = line.split('|');
    let depth = fields.next()?.parse().ok()?;
    let mut package = fields.next()?.split(' ');
    let (name, version) = (package.next()?, package.next()?.strip_prefix('v')?);
    // Older crates separate alternative licenses with a slash.
    let license = Vec::from_iter(fields.next()?.split('/').map(str::trim)).join(" OR ");
    let license = (!license.is_empty()).then(|| json!({"expression": license}));
    let purl = package_url(name, version);
    let component = json!({
        "type": if depth == 0 { "application" } else { "library" },
        "bom-ref": purl,
        "name": name,
        "version": version,
        "purl": purl,
        "licenses": license.as_slice(),
    });
    Some((depth, purl, component))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shared_crate_is_listed_once_with_all_its_dependents() {
        let tree = "0|a v1 (/source)|MIT|\n1|b v2||\n2|c v3+x|MIT/ISC|\n1|c v3+x|MIT/ISC| (*)";
        let sbom = document(tree, vec![json!({"purl": "pkg:npm/d"})]).unwrap();
        let [a, b, c] = ["pkg:cargo/a@1", "pkg:cargo/b@2", "pkg:cargo/c@3%2Bx"];
        assert_eq!(sbom["metadata"]["component"]["purl"], a);
        let components = sbom["components"].as_array().unwrap().iter();
        let licenses = Value::from_iter(components.map(|component| component["licenses"].clone()));
        assert_eq!(licenses, json!([[], [{"expression": "MIT OR ISC"}], null]));
        let expected = json!([
            {"ref": a, "dependsOn": [b, c, "pkg:npm/d"]},
            {"ref": b, "dependsOn": [c]},
            {"ref": c, "dependsOn": []},
        ]);
        assert_eq!(sbom["dependencies"], expected);
    }
}
