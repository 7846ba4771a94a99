//! Sends every object of rendered charts to both servers as a dry run, and compares the verdicts and the resulting objects.

use std::collections::{BTreeMap, BTreeSet};
use std::{env, fs};

use anyhow::{Context as _, Result, ensure};
use configurator_tiers::CHARTS;
use serde_json::{Value, json};
use similar::TextDiff;

use super::Servers;
use super::server::{RawRequest, RawResponse, TIMEOUT, execute};

const DEFINITION: &str = "CustomResourceDefinition";
/// The fields whose values each server chooses.
const ALLOCATED: [&str; 8] = [
    "uid",
    "creationTimestamp",
    "clusterIP",
    "clusterIPs",
    "nodePort",
    "healthCheckNodePort",
    "controller-uid",
    "batch.kubernetes.io/controller-uid",
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rendered_charts_get_the_same_verdicts_and_defaults() -> Result<()> {
    let objects = read()?;
    let (_plane, servers) = Servers::start().await?;
    let namespaces = BTreeSet::from_iter(objects.iter().map(|(_, object)| namespace(object)));
    for name in namespaces {
        send(
            &servers,
            "POST",
            "/api/v1/namespaces",
            &json!({"metadata": {"name": name}}),
        )
        .await;
    }
    let mut comparison = Comparison::default();
    let (definitions, others): (Vec<_>, Vec<_>) = objects
        .iter()
        .partition(|(_, object)| object["kind"] == DEFINITION);
    for (file, definition) in &definitions {
        comparison.add(&servers, file, definition).await;
    }
    for (_, definition) in &definitions {
        if others
            .iter()
            .any(|(_, object)| object["kind"] == definition["spec"]["names"]["kind"])
        {
            install(&servers, definition).await?;
        }
    }
    for (file, object) in &others {
        comparison.add(&servers, file, object).await;
    }
    let Comparison {
        accepted,
        unserved,
        differences,
    } = comparison;
    eprintln!(
        "{} objects, {accepted} accepted requests; no definition for {unserved:?}",
        objects.len()
    );
    ensure!(
        accepted > 0,
        "{CHARTS} has no valid object; see tests/tiers/README.md"
    );
    ensure!(
        differences.is_empty(),
        "{}\n{} requests differ (- real, + embedded)",
        differences.join("\n"),
        differences.len()
    );
    Ok(())
}

#[derive(Default)]
struct Comparison {
    /// The number of requests that the real server accepts.
    accepted: usize,
    /// The number of objects of each kind that the real server does not serve.
    unserved: BTreeMap<String, usize>,
    differences: Vec<String>,
}

impl Comparison {
    /// Compares a creation and an apply of the object.
    async fn add(&mut self, servers: &Servers, file: &str, object: &Value) {
        let Some(path) = collection(servers, object).await else {
            *self
                .unserved
                .entry(text(object, "/kind").to_owned())
                .or_default() += 1;
            return;
        };
        let name = text(object, "/metadata/name");
        for (verb, path) in [("POST", path.clone()), ("PATCH", format!("{path}/{name}"))] {
            let path = format!("{path}?dryRun=All&fieldManager=charts");
            let [real, embedded] = send(servers, verb, &path, object).await;
            self.accepted += usize::from(real.code < 300);
            let is_refused = real.code >= 400 && embedded.code >= 400;
            if is_refused || verb == "PATCH" && refuses_null(&real) {
                continue;
            }
            let [real, embedded] = [real.body, embedded.body].map(comparable);
            if real != embedded {
                let [real, embedded] = [real, embedded].map(|body| format!("{body:#}"));
                let diff = TextDiff::from_lines(&real, &embedded);
                self.differences.push(format!(
                    "=== {file}: {verb} {path}\n{}",
                    diff.unified_diff()
                ));
            }
        }
    }
}

/// Returns whether a server refuses a null in a custom resource. The embedded API drops it on purpose, as both do in a creation.
fn refuses_null(response: &RawResponse) -> bool {
    text(&response.body, "/message").contains(r#"Invalid value: "null""#)
}

/// Removes the deliberate differences that docs/how-to/testing.md lists, and masks allocated values.
fn comparable(mut object: Value) -> Value {
    let kind = text(&object, "/kind").to_owned();
    object["metadata"]["managedFields"].take();
    if object["metadata"]["generateName"].is_string() {
        object["metadata"]["name"].take();
    }
    if matches!(
        kind.as_str(),
        DEFINITION | "PersistentVolume" | "PersistentVolumeClaim"
    ) {
        object["metadata"]["finalizers"].take();
    }
    if matches!(kind.as_str(), DEFINITION | "PersistentVolume") {
        object["status"].take();
    }
    mask(&mut object);
    object
}

fn mask(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(mask),
        Value::Object(fields) => {
            for (name, field) in fields {
                if ALLOCATED.contains(&name.as_str()) && !field.is_object() && field != "None" {
                    *field = json!("<allocated>");
                }
                mask(field);
            }
        }
        _ => {}
    }
}

/// Returns the distinct objects in the folder, each with the name of its first file.
fn read() -> Result<Vec<(String, Value)>> {
    let folder =
        env::var(CHARTS).with_context(|| format!("set {CHARTS}; see tests/tiers/README.md"))?;
    let entries = fs::read_dir(&folder)
        .with_context(|| format!("cannot read {folder}; set {CHARTS} to an absolute path"))?;
    let paths: BTreeSet<_> = entries
        .map(|entry| Ok(entry?.path()))
        .collect::<Result<_>>()?;
    let (mut objects, mut seen) = (Vec::new(), BTreeSet::new());
    for path in paths {
        let file = path.display().to_string();
        let content = fs::read_to_string(&path).context(file.clone())?;
        // Most renders of a chart repeat its large definitions.
        for document in content
            .split("\n---\n")
            .filter(|document| seen.insert((*document).to_owned()))
        {
            // As in kubectl, the last value of a repeated key wins.
            let (parsed, _) = configurator_yaml::read::<Value>(format!("{document}\n").as_bytes())
                .context(file.clone())?;
            let items = parsed
                .into_iter()
                .flat_map(|document| configurator_yaml::list::objects(document.value));
            objects.extend(items.map(|item| (file.clone(), item)));
        }
    }
    Ok(objects)
}

/// Creates a definition unless one of its name exists, and waits until the real server serves it.
async fn install(servers: &Servers, definition: &Value) -> Result<()> {
    // A real server would call the conversion webhook of the chart.
    let mut definition = definition.clone();
    definition["spec"]["conversion"].take();
    let [real, _] = send(
        servers,
        "POST",
        "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
        &definition,
    )
    .await;
    let spec = &real.body["spec"];
    for version in spec["versions"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|version| version["served"] == true)
    {
        let api_version = format!("{}/{}", text(spec, "/group"), text(version, "/name"));
        let sample = json!({"apiVersion": api_version, "kind": spec["names"]["kind"]});
        let served = async {
            while collection(servers, &sample).await.is_none() {
                tokio::time::sleep(std::time::Duration::from_millis(50)).await;
            }
        };
        tokio::time::timeout(TIMEOUT, served)
            .await
            .with_context(|| format!("{sample} is not served"))?;
    }
    Ok(())
}

/// Returns the path at which the real server creates an object, or `None` if it does not serve the kind.
pub(super) async fn collection(servers: &Servers, object: &Value) -> Option<String> {
    let (prefix, resources) = match text(object, "/apiVersion") {
        "v1" => (
            "/api/v1".to_owned(),
            servers.real.list_core_api_resources("v1").await,
        ),
        version => (
            format!("/apis/{version}"),
            servers.real.list_api_group_resources(version).await,
        ),
    };
    let resources = match resources {
        Err(kube::Error::Api(status)) if status.code == 404 => return None,
        listed => listed.unwrap().resources,
    };
    let resource = resources
        .iter()
        .find(|resource| object["kind"] == resource.kind && !resource.name.contains('/'))?;
    Some(match resource.namespaced {
        true => format!(
            "{prefix}/namespaces/{}/{}",
            namespace(object),
            resource.name
        ),
        false => format!("{prefix}/{}", resource.name),
    })
}

/// Returns the responses of the real server and of the embedded one.
pub(super) async fn send(
    servers: &Servers,
    verb: &'static str,
    path: &str,
    body: &Value,
) -> [RawResponse; 2] {
    let media = if verb == "PATCH" {
        "application/apply-patch+yaml"
    } else {
        "application/json"
    };
    let request = RawRequest {
        verb,
        path: path.to_owned(),
        media: media.to_owned(),
        accept: "application/json".to_owned(),
        agent: "charts".to_owned(),
        body: body.to_string().into_bytes(),
    };
    futures::join!(
        execute(&servers.real, &request),
        execute(&servers.embedded, &request)
    )
    .into()
}

pub(super) fn namespace(object: &Value) -> &str {
    match text(object, "/metadata/namespace") {
        "" => "default",
        name => name,
    }
}

pub(super) fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object
        .pointer(pointer)
        .and_then(Value::as_str)
        .unwrap_or_default()
}
