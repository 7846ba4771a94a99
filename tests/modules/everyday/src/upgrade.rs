//! An operator whose parameters are its revision. The `habit` of each owner says how an upgrade reaches its Deployment.

use std::time::Duration;

use configurator_sdk::http::Http;
use configurator_sdk::kubernetes::{CONFIG_MAP, POD};
use configurator_sdk::{
    Cluster, DesiredEntry, DesiredSet, HandlerError, OnImmutable, Output, Trigger,
};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
struct Revision {
    image: String,
    setting: String,
    replicas: u8,
}

fn text(object: Option<&Value>, pointer: &str) -> Option<String> {
    Some(object?.pointer(pointer)?.as_str()?.to_owned())
}

fn job(name: &str, image: &str) -> DesiredEntry {
    labeled_job(name, image, "")
}

fn labeled_job(name: &str, image: &str, next: &str) -> DesiredEntry {
    let pod = json!({"restartPolicy": "Never", "containers": [{"name": "main", "image": image}]});
    let spec = json!({"template": {"spec": pod}});
    let metadata = json!({"name": name, "labels": {"next": next}});
    let job = json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec});
    DesiredEntry::new("migrate", job)
}

pub fn upgrade(owner: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    let field = |pointer: &str| text(Some(&owner), pointer).unwrap_or_default();
    let (namespace, name) = (field("/metadata/namespace"), field("/metadata/name"));
    let (revision, habit) = (
        cluster.input().parameters::<Revision>()?,
        field("/data/habit") + &field("/spec/habit"),
    );
    let (mut set, mut output, page) = (DesiredSet::new(), Output::new(), format!("{name}-page"));
    let (mut image, mut stamp) = (revision.image.clone(), String::new());
    let mut data = json!({"setting": revision.setting});
    match &*habit {
        "hashes" => {
            let stored: Option<Value> = cluster.get(CONFIG_MAP, (&*namespace, &*page))?;
            stamp = text(stored.as_ref(), "/data/setting").unwrap_or(revision.setting);
        }
        "waits" => {
            let job_name = format!("{name}-{}", image.replace(':', "-"));
            let (last, web) = (cluster.member("migrate")?, cluster.member("web")?);
            let is_done = text(last.as_ref(), "/metadata/name").as_ref() == Some(&job_name)
                && text(last.as_ref(), "/status/completionTime").is_some();
            set.push(job(&job_name, "migrate"));
            let running = text(web.as_ref(), "/spec/template/spec/containers/0/image");
            image = running.filter(|_| !is_done).unwrap_or(image);
        }
        "requeues" => {
            let stored = cluster.member("page")?;
            data = json!({"setting": revision.setting, "next": image});
            image = text(stored.as_ref(), "/data/next").unwrap_or(image);
            if image != revision.image {
                output = output.again_after(Duration::from_secs(2));
            }
        }
        "recreates" => {
            let migration = job(&format!("{name}-migrate"), &image);
            set.push(migration.on_immutable(OnImmutable::Recreate));
        }
        "renews" => {
            let stored = cluster.member("migrate")?;
            let next = text(stored.as_ref(), "/metadata/labels/next");
            let label = image.replace(':', "-");
            let name = format!("{name}-migrate");
            let migration = labeled_job(&name, next.as_ref().unwrap_or(&label), &label);
            set.push(migration.on_immutable(OnImmutable::Recreate));
        }
        "versions" => {
            let stored = cluster.member("page")?;
            stamp = text(stored.as_ref(), "/metadata/resourceVersion").unwrap_or_default();
        }
        "follows" => {
            let other: Option<Value> = cluster.get(CONFIG_MAP, (&*namespace, "a0-page"))?;
            data = json!({});
            stamp = text(other.as_ref(), "/data/setting").unwrap_or_default();
        }
        // `ticks` and `polls` run every five seconds, whether or not they wait for something. `idles` leaves its next run to others.
        "drains" | "ticks" | "polls" | "idles" => {
            let stored = cluster.member("page")?;
            let now = &cluster.input().context.now;
            let minute = now.get(..16).unwrap_or_default().to_owned();
            let is_known = text(stored.as_ref(), "/data/next").as_ref() == Some(&image);
            let since = text(stored.as_ref(), "/data/since").filter(|_| is_known);
            let since = since.unwrap_or(minute.clone());
            data = json!({"setting": revision.setting, "next": image, "since": since});
            let is_done = match &*habit {
                "polls" => cluster.fetch("https://api.example/version")?.body == image.as_bytes(),
                _ => since != minute,
            };
            let web = cluster.member("web")?;
            let running = text(web.as_ref(), "/spec/template/spec/containers/0/image");
            image = running.filter(|_| !is_done).unwrap_or(image);
            if habit != "idles" && (image != revision.image || habit != "drains") {
                output = output.again_after(Duration::from_secs(5));
            }
        }
        "lists" => {
            set.push(job(&format!("{name}-{}", revision.setting), "migrate"));
            let pod: Option<Value> = cluster.get(POD, (&*namespace, &*name))?;
            stamp = text(pod.as_ref(), "/status/phase").unwrap_or_default();
        }
        "sleeps" if revision.setting != "0" => output = output.again_after(Duration::from_hours(1)),
        "expires"
            if revision.setting != "0" && cluster.input().context.now.as_str() > "2026-01-02" =>
        {
            return Err(HandlerError::fatal("the license has expired"));
        }
        "objects" => {
            let status = if revision.setting == "0" {
                "True"
            } else {
                "False"
            };
            let gate =
                json!({"type": "configurator.dev/Ready", "status": status, "reason": "Migrating"});
            output = output.status(json!({"conditions": [gate]}));
        }
        "nightly" => {
            data = json!({});
            if matches!(cluster.trigger(), Trigger::Tick { .. }) && revision.setting != "0" {
                data = json!({"night": "yes"});
            }
        }
        "recurs" => output = output.again_after(Duration::from_mins(5)),
        "queries" => {
            drop(cluster.send("find", Http::post("https://api.example/find").only_reads())?)
        }
        "mints" => drop(cluster.send("mint", Http::get("https://api.example/user").writes())?),
        "asks" => drop(cluster.fetch("https://api.example/version")?),
        "copies" => drop(cluster.member::<Value>("web")?),
        _ => {}
    }
    let labels = json!({"app": name});
    let template = json!({
        "metadata": {"labels": labels, "annotations": {"stamp": stamp}},
        "spec": {"containers": [{"name": "main", "image": image}]},
    });
    let spec = json!({"replicas": revision.replicas, "selector": {"matchLabels": labels}, "template": template});
    let web = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": format!("{name}-web")}, "spec": spec});
    let web = DesiredEntry::new("web", web);
    set.push(match habit == "recreates" {
        true => web.depends_on("migrate"),
        false => web,
    });
    let page =
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": page}, "data": data});
    Ok(output.desired(set.entry(DesiredEntry::new("page", page))))
}

/// The step of a machine that installs the revision.
pub fn install(owner: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    let image = cluster.input().parameters::<Revision>()?.image;
    let visits = owner.pointer("/status/visits").and_then(Value::as_u64);
    let status = json!({"have": image, "want": image, "visits": visits.unwrap_or(0) + 1});
    Ok(upgrade(owner, cluster)?.status(status))
}

/// The upkeep of that machine, which only says that an upgrade is due.
pub fn notice(_: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    Ok(Output::new().status(json!({"want": cluster.input().parameters::<Revision>()?.image})))
}

/// An upkeep that is never content. It gives up after ten visits, so that a test ends.
pub fn doubt(owner: Value, _: &Cluster) -> Result<Output, HandlerError> {
    let visits = owner.pointer("/status/visits").and_then(Value::as_u64);
    Ok(match visits < Some(10) {
        true => Output::new().status(json!({"want": "more"})),
        false => Output::new(),
    })
}
