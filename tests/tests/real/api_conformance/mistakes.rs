//! Mistypes each field of valid manifests, and compares the verdicts of both servers: on a creation, and on an update.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use configurator_tests::controlplane::ServerAction;
use configurator_tiers::data;
use futures::{StreamExt as _, stream};
use serde_json::{Value, json};

use super::Servers;
use super::charts::{collection, send, text};

/// The areas, each with its kinds.
const AREAS: [(&str, &[&str]); 5] = [
    (
        "workloads",
        &["CronJob", "DaemonSet", "Deployment", "Job", "StatefulSet"],
    ),
    ("Services", &["Service"]),
    ("Ingresses", &["Ingress"]),
    ("volumes", &["PersistentVolume", "PersistentVolumeClaim"]),
    ("CRDs", &["CustomResourceDefinition"]),
];
/// The size of the largest manifest to mistype. The large CRDs only repeat the same keywords.
const MAX_BYTES: usize = 40_000;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nine_of_ten_mistakes_are_refused_and_no_valid_object() -> Result<()> {
    let mut manifests = parse(include_bytes!("mistakes.yaml"))?;
    manifests.extend(read(&data("online-boutique.yaml"))?);
    manifests.extend(read(&data("kube-prometheus/manifests"))?);
    let (_plane, servers) = Servers::start().await?;
    let (mut seen, mut failures) = (BTreeSet::new(), Vec::new());
    for (area, kinds) in AREAS {
        let (mut caught, mut missed) = (0, BTreeMap::new());
        for manifest in manifests
            .iter()
            .filter(|one| kinds.contains(&text(one, "/kind")) && one.to_string().len() < MAX_BYTES)
        {
            let mut manifest = manifest.clone();
            manifest["metadata"]
                .as_object_mut()
                .unwrap()
                .remove("namespace");
            let path = collection(&servers, &manifest)
                .await
                .context("the kind is not served")?
                + "?dryRun=All";
            let [real, embedded] = send(&servers, "POST", &path, &manifest).await;
            ensure!(
                real.code < 300 && embedded.code < 300,
                "{}\n{}",
                real.body,
                embedded.body
            );
            let mut mutants = Vec::new();
            mistype(&manifest, &manifest, "", &mut mutants);
            mutants.retain(|(name, _)| seen.insert((area, name.clone())));
            let judged = stream::iter(mutants)
                .map(async |(name, mutant)| (name, send(&servers, "POST", &path, &mutant).await));
            for (name, [real, embedded]) in judged.buffered(4).collect::<Vec<_>>().await {
                match (real.code >= 400, embedded.code >= 400) {
                    (true, true) => caught += 1,
                    (true, false) => {
                        drop(missed.insert(name, text(&real.body, "/message").to_owned()))
                    }
                    (false, true) => failures.push(format!(
                        "only the embedded API refuses {name}: {}",
                        embedded.body["message"]
                    )),
                    (false, false) => {}
                }
            }
        }
        let all = caught + missed.len();
        eprintln!("{area}: the embedded API refuses {caught} of {all} mistakes");
        missed
            .iter()
            .for_each(|(name, message)| eprintln!("  missed {name}: {message:.200}"));
        if all == 0 || caught * 10 < all * 9 {
            failures.push(format!(
                "{area}: only {caught} of {all} mistakes are refused"
            ));
        }
    }
    ensure!(failures.is_empty(), "{}", failures.join("\n"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_servers_refuse_the_same_updates() -> Result<()> {
    let mut manifests = parse(include_bytes!("mistakes.yaml"))?;
    manifests.extend(parse(include_bytes!("updates.yaml"))?);
    manifests.retain(|one| one["kind"] != "CustomResourceDefinition");
    let (plane, servers) = Servers::start().await?;
    // Its volume controller would find the bound claims lost.
    plane
        .command(ServerAction::Pause, "kube-controller-manager")
        .await?;
    let (mut refused, mut failures) = (BTreeSet::new(), Vec::new());
    for (index, mut manifest) in manifests.into_iter().enumerate() {
        let own = match text(&manifest, "/kind") {
            "StorageClass" => text(&manifest, "/metadata/name").to_owned(),
            _ => format!("update-{index}"),
        };
        manifest["metadata"] = json!({"name": own});
        let status = manifest.as_object_mut().unwrap().remove("status");
        let all = collection(&servers, &manifest)
            .await
            .context("the kind is not served")?;
        let mut mutants = Vec::new();
        mistype(&manifest, &manifest, "", &mut mutants);
        // Only a valid object shows what the rules for updates add. Its addresses are still free.
        let mut valid = Vec::new();
        for (name, mutant) in mutants
            .into_iter()
            .filter(|(name, _)| !name.starts_with(".metadata"))
        {
            let created = send(&servers, "POST", &format!("{all}?dryRun=All"), &mutant).await;
            valid.extend(
                created
                    .iter()
                    .all(|one| one.code < 300)
                    .then_some((name, mutant)),
            );
        }
        let path = |part: &str| format!("{all}/{own}{part}?fieldManager=author&force=true");
        let mut writes = vec![(path(""), manifest.clone())];
        writes.extend(status.map(|status| {
            let body = json!({"apiVersion": manifest["apiVersion"], "kind": manifest["kind"], "metadata": {"name": own}, "status": status});
            (path("/status"), body)
        }));
        for (path, body) in writes {
            let [real, embedded] = send(&servers, "PATCH", &path, &body).await;
            ensure!(
                real.code < 300 && embedded.code < 300,
                "{}\n{}",
                real.body,
                embedded.body
            );
        }
        for (name, mutant) in valid {
            let [real, embedded] =
                send(&servers, "PATCH", &(path("") + "&dryRun=All"), &mutant).await;
            if (real.code >= 400) != (embedded.code >= 400) {
                let [real, embedded] = [&real, &embedded].map(|one| text(&one.body, "/message"));
                failures.push(format!(
                    "{} {index} {name}: real {real:.200?}, embedded {embedded:.200?}",
                    manifest["kind"]
                ));
            }
            refused.extend((real.code >= 400).then(|| text(&manifest, "/kind").to_owned()));
        }
    }
    ensure!(failures.is_empty(), "{}", failures.join("\n"));
    ensure!(refused.len() >= 7, "{refused:?}");
    Ok(())
}

/// Adds copies of `root` with one mistake at or below `pointer`. Their names are equal for the same field of other manifests.
fn mistype(root: &Value, value: &Value, pointer: &str, mutants: &mut Vec<(String, Value)>) {
    let steps = Vec::from_iter(
        pointer
            .split('/')
            .filter(|step| step.parse::<usize>().is_err()),
    );
    // A schema repeats its keywords below names that the author chooses.
    let start = steps
        .iter()
        .rposition(|step| *step == "properties")
        .map_or(0, |index| (index + 2).min(steps.len()));
    let field = steps[start..].join(".");
    if matches!(pointer, "/apiVersion" | "/kind") || field.ends_with("description") {
        return;
    }
    for (mistake, wrong) in mistakes(value)
        .into_iter()
        .filter(|(_, wrong)| wrong != value && !pointer.is_empty())
    {
        let mut mutant = root.clone();
        *mutant.pointer_mut(pointer).unwrap() = wrong;
        mutants.push((format!("{field} ({mistake})"), mutant));
    }
    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        mistype(root, item, &format!("{pointer}/{index}"), mutants);
    }
    for (name, inner) in value.as_object().into_iter().flatten() {
        if !pointer.is_empty() {
            let mut mutant = root.clone();
            mutant
                .pointer_mut(pointer)
                .and_then(Value::as_object_mut)
                .unwrap()
                .remove(name);
            let name = if steps.last() == Some(&"properties") {
                "NAME"
            } else {
                name
            };
            mutants.push((format!("{field}.{name} (left out)"), mutant));
        }
        mistype(
            root,
            inner,
            &format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1")),
            mutants,
        );
    }
}

fn mistakes(value: &Value) -> Vec<(&'static str, Value)> {
    match value {
        Value::String(given) => {
            let mut letters = given.chars();
            let capitalized = String::from_iter(
                letters
                    .next()
                    .map(|first| first.to_ascii_uppercase())
                    .into_iter()
                    .chain(letters),
            );
            let mut shorter = given.clone();
            shorter.pop();
            vec![
                ("capitalized", json!(capitalized)),
                ("lower case", json!(given.to_lowercase())),
                ("underscore", json!(format!("{given}_1"))),
                ("last letter missing", json!(shorter)),
                ("trailing space", json!(format!("{given} "))),
                ("empty", json!("")),
            ]
        }
        Value::Number(number) => {
            let number = number.as_i64().unwrap_or(1);
            vec![
                ("quoted", json!(number.to_string())),
                ("negative", json!(-number.max(1))),
                ("zero", json!(0)),
                (
                    "octal as decimal",
                    json!(format!("{number:o}").parse::<i64>().unwrap_or_default()),
                ),
                ("wrong unit", json!(number * 1000)),
            ]
        }
        Value::Array(items) if !items.is_empty() => vec![
            ("item repeated", json!([&items[..], &items[..1]].concat())),
            ("empty", json!([])),
        ],
        _ => Vec::new(),
    }
}

fn read(path: &Path) -> Result<Vec<Value>> {
    if path.is_file() {
        return parse(&fs::read(path)?);
    }
    let entries = fs::read_dir(path)?.map(|entry| Ok(entry?.path()));
    let all = entries
        .collect::<Result<BTreeSet<_>>>()?
        .into_iter()
        .map(|path| read(&path));
    Ok(all.collect::<Result<Vec<_>>>()?.concat())
}

fn parse(yaml: &[u8]) -> Result<Vec<Value>> {
    let (documents, _) = configurator_yaml::read::<Value>(yaml)?;
    Ok(Vec::from_iter(documents.into_iter().flat_map(|document| {
        configurator_yaml::list::objects(document.value)
    })))
}
