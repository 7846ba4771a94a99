//! An operator of Apps that combines the recipes: a generated password, a claim, a Deployment, a nightly Job, a last backup, a deadline and
//! a cleanup. Its parameters choose among the ways in which users write them.

use std::time::Duration;

use configurator_sdk::kubernetes::{CONFIG_MAP, JOB, SECRET};
use configurator_sdk::{
    Cluster, DesiredEntry, DesiredSet, HandlerError, OnDelete, OnExisting, Output, Readiness,
    Request, TerminationPolicy,
};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
pub struct App {
    metadata: Metadata,
    /// A ledger keeps no spec for the cleanup.
    #[serde(default)]
    spec: Spec,
}

#[derive(Deserialize)]
struct Metadata {
    namespace: String,
    name: String,
    #[serde(default)]
    labels: Value,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    image: String,
    /// The name of the password's entry.
    entry: String,
    keep_data: bool,
    /// True to leave out the entry of the claim.
    is_stateless: bool,
    backup: bool,
    /// The second of the month at which the status must change.
    wake_at: u64,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Parameters {
    has_set: bool,
    /// True to keep the claim by the set's policy, instead of by its entry.
    keeps_by_policy: bool,
    /// True to read the password with `member`, and to adopt its Secret.
    reads_member: bool,
    backup_ttl: Option<u32>,
}

pub fn app(app: App, cluster: &Cluster) -> Result<Output, HandlerError> {
    let parameters: Parameters = cluster.input().parameters()?;
    let Metadata {
        namespace, name, ..
    } = &app.metadata;
    let stored: Option<Value> = match parameters.reads_member && parameters.has_set {
        true => cluster.member(&app.spec.entry)?,
        false => cluster.get(SECRET, (namespace, name))?,
    };
    let left = (app.spec.wake_at).saturating_sub(second_of(&cluster.input().context.now));
    let mut output = Output::new()
        .status(json!({"tick": cluster.last_tick().unwrap_or_default(), "isAwake": left == 0}));
    if left > 0 {
        output = output.again_after(Duration::from_secs(left));
    }
    Ok(match parameters.has_set {
        true => output.desired(app.set(&parameters, stored.as_ref(), cluster.last_tick())?),
        false => output,
    })
}

pub fn farewell(app: App, _: &Cluster) -> Result<Output, HandlerError> {
    let note = CONFIG_MAP.create(("default", app.metadata.name), json!({}));
    Ok(Output::new().request(Request::new("note", note)))
}

impl App {
    fn set(
        &self,
        parameters: &Parameters,
        stored: Option<&Value>,
        tick: Option<String>,
    ) -> Result<DesiredSet, HandlerError> {
        let (
            Metadata {
                namespace,
                name,
                labels,
            },
            spec,
        ) = (&self.metadata, &self.spec);
        let object = |api_version: &str, kind: &str, name: &str, (field, value): (&str, Value)| json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, field: value});
        let template = |image: &str, restart: &str| {
            let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": name}}]);
            let pod = json!({"restartPolicy": restart, "containers": [{"name": "main", "image": image}], "volumes": volumes});
            json!({"metadata": {"labels": {"app": name}}, "spec": pod})
        };
        // Sixteen hexadecimal digits are also Base64.
        let drawn = getrandom::u64().map_err(|error| HandlerError::fatal(error.to_string()))?;
        let password = (stored.and_then(|secret| secret.get("data")).cloned())
            .unwrap_or_else(|| json!({"password": format!("{drawn:016x}")}));
        let login = DesiredEntry::new(
            &spec.entry,
            object("v1", "Secret", name, ("data", password)),
        )
        .on_existing(match parameters.reads_member {
            true => OnExisting::Adopt,
            false => OnExisting::CreateOnly,
        });
        let size = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
        let mut claim = DesiredEntry::new(
            "data",
            object("v1", "PersistentVolumeClaim", name, ("spec", size)),
        )
        .ready_when(Readiness::Exists);
        let web = json!({"selector": {"matchLabels": {"app": name}}, "template": template(&spec.image, "Always")});
        let web = DesiredEntry::new("web", object("apps/v1", "Deployment", name, ("spec", web)));
        let mut set = DesiredSet::new();
        match (
            spec.keep_data || labels.get("keep").is_some(),
            parameters.keeps_by_policy,
        ) {
            (true, true) => set = set.termination_policy(TerminationPolicy::KeepVolumes),
            (true, false) => claim = claim.on_delete(OnDelete::Retain),
            (false, _) => {}
        }
        if let Some(tick) = tick {
            let job = json!({"template": template(&spec.image, "Never")});
            let job = object(
                "batch/v1",
                "Job",
                &format!("night-{}", second_of(&tick)),
                ("spec", job),
            );
            set.push(DesiredEntry::new("night", job).on_existing(OnExisting::CreateOnly));
        }
        if spec.backup {
            let job = json!({"spec": {"template": template("backup", "Never"), "ttlSecondsAfterFinished": parameters.backup_ttl}});
            let backup = Request::new("backup", JOB.apply((namespace, "last"), job));
            set = set.pre_terminate(backup.ready_when(Readiness::Healthy));
        }
        let claim = (!spec.is_stateless).then_some(claim);
        Ok(set.with_entries([Some(login), claim, Some(web)].into_iter().flatten()))
    }
}

/// Returns the second of its month at which a time lies.
fn second_of(time: &str) -> u64 {
    let part = |start: usize| {
        time.get(start..start + 2)
            .and_then(|digits| digits.parse::<u64>().ok())
            .unwrap_or(0)
    };
    ((part(8).saturating_sub(1) * 24 + part(11)) * 60 + part(14)) * 60 + part(17)
}
