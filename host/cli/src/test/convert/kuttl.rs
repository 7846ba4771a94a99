//! Reads the numbered files of a kuttl test as a chainsaw Test.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{bail, ensure};
use configurator_cluster::objects::text;
use serde_json::{Value, json};

use super::{assertion, fields, files};
use crate::input::documents;

/// The files that share a step number, each with its operation.
type Files<'p> = Vec<(&'static str, &'p PathBuf)>;

/// Groups the numbered files of a folder into steps.
pub fn steps(paths: &BTreeSet<PathBuf>) -> Vec<Files<'_>> {
    let mut numbered: BTreeMap<u32, Files<'_>> = BTreeMap::new();
    for path in paths
        .iter()
        .filter(|path| path.extension().is_some_and(|e| e == "yaml" || e == "yml"))
    {
        let name = path.file_stem().unwrap_or_default().to_string_lossy();
        if let Some((number, rest)) = name.split_once('-')
            && let Ok(number) = number.parse()
        {
            let operation = match rest.to_lowercase().split('-').next() {
                Some("assert") => "assert",
                Some("errors") => "error",
                _ => "apply",
            };
            numbered.entry(number).or_default().push((operation, path));
        }
    }
    numbered.into_values().collect()
}

/// Reads the test in a folder.
pub fn read(folder: &Path, steps: &[Files<'_>]) -> anyhow::Result<Value> {
    let steps = steps
        .iter()
        .map(|files| step(folder, files))
        .collect::<anyhow::Result<Vec<_>>>()?;
    Ok(json!({"spec": {"template": false, "steps": steps}}))
}

/// Converts one step. Kuttl first deletes objects, then applies objects, and then checks assertions.
fn step(folder: &Path, numbered: &Files<'_>) -> anyhow::Result<Value> {
    let (mut operations, mut timeout) = (Vec::new(), None);
    for (operation, file) in numbered {
        let name = file.file_stem().unwrap_or_default().to_string_lossy();
        ensure!(!name.ends_with(".gotmpl"), "{name} is a Go template");
        ensure!(
            !name.contains('.'),
            "kuttl ignores {name}, whose name has a dot; rename or remove the file"
        );
        let (directives, objects): (Vec<_>, Vec<_>) =
            documents(file)?.into_iter().partition(is_directive);
        operations.extend(objects.into_iter().map(|object| (*operation, object)));
        for directive in directives {
            check(&directive)?;
            let seconds = fields::given(&directive, "/timeout").filter(|seconds| **seconds != 0);
            timeout = seconds.map(|seconds| format!("{seconds}s")).or(timeout);
            let deleted = fields::list(&directive, "delete")?.iter();
            operations.extend(deleted.map(|reference| ("delete", reference.clone())));
            for operation in ["apply", "assert", "error"] {
                for path in fields::list(&directive, operation)? {
                    let objects = files::at(folder, text(path, ""))?;
                    ensure!(
                        !objects.iter().any(is_directive),
                        "{path} has a kind of kuttl; move that document to a numbered file"
                    );
                    operations.extend(objects.into_iter().map(|object| (operation, object)));
                }
            }
        }
    }
    operations.sort_by_key(|(operation, _)| (*operation != "delete", *operation != "apply"));
    let operations = operations
        .into_iter()
        .map(|(operation, object)| match operation {
            "delete" => json!({operation: {"ref": object, "timeout": timeout}}),
            "apply" => json!({operation: {"resource": object}}),
            _ => json!({operation: {"resource": assertion::escape(&object), "timeout": timeout}}),
        });
    Ok(json!({"try": Vec::from_iter(operations)}))
}

/// Returns whether a document is meant for kuttl itself.
fn is_directive(document: &Value) -> bool {
    match text(document, "/apiVersion").split('/').next() {
        Some("kudo.dev") => text(document, "/kind").starts_with("Test"),
        group => group == Some("kuttl.dev"),
    }
}

fn check(directive: &Value) -> anyhow::Result<()> {
    ensure!(
        fields::list(directive, "commands")?.is_empty(),
        "it runs a shell command"
    );
    let kind = text(directive, "/kind");
    let known = match kind {
        "TestStep" => "apply assert delete error index kubeconfigLoading unitTest",
        // Collectors only print diagnostics after a failure.
        "TestAssert" => "collectors timeout",
        "TestFile" => "",
        _ => bail!("the kind {kind} is unsupported in a step"),
    };
    fields::check(
        directive,
        kind,
        &format!("apiVersion kind metadata {known}"),
    )
}
