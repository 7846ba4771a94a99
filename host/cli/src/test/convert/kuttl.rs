//! Reads the numbered files of a kuttl test as a chainsaw Test.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use anyhow::bail;
use configurator_host::objects::{items, text};
use serde_json::{Value, json};

use super::documents;

/// The files that share a step number, each with its operation.
type Files<'p> = Vec<(&'static str, &'p PathBuf)>;

/// Reads the test from the files of one folder. Returns `None` if no file is a step.
pub fn read(paths: &BTreeSet<PathBuf>) -> Option<anyhow::Result<Value>> {
    let mut numbered: BTreeMap<u32, Files<'_>> = BTreeMap::new();
    for path in paths
        .iter()
        .filter(|path| path.extension().is_some_and(|e| e == "yaml" || e == "yml"))
    {
        let name = path.file_stem().unwrap_or_default().to_string_lossy();
        if let Some((number, rest)) = name.split_once('-')
            && let Ok(number) = number.parse()
        {
            let operation = match rest.split('-').next() {
                Some("assert") => "assert",
                Some("errors") => "error",
                _ => "apply",
            };
            numbered.entry(number).or_default().push((operation, path));
        }
    }
    let steps = numbered
        .values()
        .map(step)
        .collect::<anyhow::Result<Vec<_>>>();
    (!numbered.is_empty()).then(|| Ok(json!({"spec": {"template": false, "steps": steps?}})))
}

/// Converts one step. Kuttl first deletes objects, then applies objects, and then checks assertions.
fn step(files: &Files<'_>) -> anyhow::Result<Value> {
    let (mut operations, mut timeout) = (Vec::new(), None);
    for (operation, file) in files {
        for document in documents(file)? {
            if !text(&document, "/apiVersion").starts_with("kuttl.dev/") {
                operations.push((*operation, "resource", document));
                continue;
            }
            if !items(&document, "/commands").is_empty() {
                bail!("it runs a shell command");
            }
            if let Some(field) = ["assertAll", "assertAny", "kubeconfig"]
                .iter()
                .find(|field| document.get(field).is_some())
            {
                bail!("the field {field} is unsupported");
            }
            timeout = document
                .get("timeout")
                .map(|seconds| format!("{seconds}s"))
                .or(timeout);
            for (operation, field) in [
                ("delete", "ref"),
                ("apply", "file"),
                ("assert", "file"),
                ("error", "file"),
            ] {
                let listed = items(&document, &format!("/{operation}")).iter();
                operations.extend(listed.map(|value| (operation, field, value.clone())));
            }
        }
    }
    operations.sort_by_key(|(operation, ..)| (*operation != "delete", *operation != "apply"));
    let timeout = timeout.unwrap_or_else(|| "30s".to_owned());
    let operations = operations
        .into_iter()
        .map(|(operation, field, value)| json!({operation: {field: value, "timeout": timeout}}));
    Ok(json!({"try": Vec::from_iter(operations)}))
}
