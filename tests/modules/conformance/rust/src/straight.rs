//! Straight-line handlers.

use std::time::Duration;

use configurator_sdk::configstore::{Basic, Entry, TwoLayers};
use configurator_sdk::http::Http;
use configurator_sdk::kubernetes::{CONFIG_MAP, DEPLOYMENT, SECRET};
use configurator_sdk::{Cluster, HandlerError, Operation, Output, Request, Trigger, desired, log};
use serde_json::{Value, json};

const USER: &str = "https://api.example/users/ada";

pub fn members(app: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    let settings: Value = cluster
        .get(CONFIG_MAP, ("default", "settings"))?
        .unwrap_or_default();
    let web: Value = cluster.member("web")?.unwrap_or_default();
    let status = json!({"level": settings["data"]["level"].as_str().unwrap_or_default(), "ready": web["status"]["readyReplicas"].as_u64().unwrap_or(0)});
    Ok(desired([("web", app["spec"]["web"].clone())]).status(status))
}

pub fn account(_: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    let (zone, token) = (cluster.config("zone")?, cluster.secret::<String>("token")?);
    let mut user = cluster.fetch(USER)?;
    if user.status == 404 {
        user = cluster
            .send("create", Http::post(USER))?
            .response()?
            .clone();
    }
    let status = json!({"id": user.json::<Value>()?["id"], "token": token.unwrap_or_default().len(), "zone": zone});
    Ok(Output::new()
        .status(status)
        .again_after(Duration::from_secs(3600)))
}

pub fn cleanup(_: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    cluster.send("delete", Http::new("DELETE", USER))?;
    Ok(Output::new())
}

pub fn edges(_: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    log::info("before the reads");
    let Ok(login) = cluster.get::<Value>(SECRET, ("default", "login")) else {
        log::warn("swallowed");
        let _ = cluster.send("wrong", Http::post(USER));
        return Ok(Output::new().status(json!({"wrong": true})));
    };
    let reads: [Operation; 6] = [
        SECRET.get(("default", "login")).into(),
        Basic::new(
            login.unwrap_or_default()["data"]["key"]
                .as_str()
                .unwrap_or_default(),
        )
        .get()
        .into(),
        Basic::new("é".repeat(101)).get().into(),
        TwoLayers::new("a", "b").get().into(),
        Entry::workload("default", "Deployment", "web").get().into(),
        DEPLOYMENT.get(("default", "absent")).into(),
    ];
    let found = cluster
        .read_all(reads)?
        .iter()
        .filter(|result| result.error.is_none())
        .count();
    let listed: Vec<Value> = cluster.list(SECRET.list("default").labels("app=web"))?;
    log::info("after the reads");
    Ok(Output::new().status(json!({"found": found, "listed": listed.len()})))
}

pub fn step(_: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    let Some(last) = &cluster.input().last else {
        cluster.send("start", Http::post(USER))?;
        let output = Output::new().request(Request::new("note", Basic::new("zone").get()));
        return Ok(output.again_after(Duration::from_secs(60)));
    };
    let status =
        json!({"earlier": last.request_results.len(), "polled": cluster.fetch(USER)?.status});
    Ok(Output::new().status(status))
}

pub fn origin(_: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    cluster.get_with::<Value>(
        CONFIG_MAP
            .get(("default", "settings"))
            .follow(&[".data.level"]),
    )?;
    let listed: Vec<Value> = cluster.list(SECRET.list("default").metadata_only().follow(&[]))?;
    let detail = match cluster.trigger() {
        Trigger::Tick { time } => {
            let mut bytes = [0; 8];
            getrandom::fill(&mut bytes).map_err(|error| HandlerError::fatal(error.to_string()))?;
            format!("{time} {:016x}", u64::from_be_bytes(bytes))
        }
        Trigger::Dependency { object: Some(key) } => format!("{} {}", key.plural, key.name),
        _ => String::new(),
    };
    let (args, has_data) = (
        cluster.input().pass_through_args.len(),
        listed.iter().any(|secret| secret.get("data").is_some()),
    );
    Ok(Output::new().status(json!({"args": args, "detail": detail, "hasData": has_data, "kind": cluster.trigger().kind()})))
}

/// Stores a secure number in both rounds of both attempts, and requeues once. It tests the host, so the other languages lack it.
pub fn token(_: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    let token = getrandom::u64().map_err(|error| HandlerError::fatal(error.to_string()))?;
    let (trigger, attempt) = (cluster.trigger(), cluster.input().context.attempt);
    for round in ["first", "second"] {
        let key = format!("{}-{attempt}-{round}", trigger.kind());
        cluster.send(round, Basic::new(key).put(format!("{token:020}")))?;
    }
    match (attempt, trigger) {
        (1, _) => Err(HandlerError::retry("once more")),
        (_, Trigger::Change) => Ok(Output::new().again_after(Duration::from_secs(1))),
        _ => Ok(Output::new()),
    }
}

/// Posts a secure number to the URL in the object, and then stores it. Like [`token`], it tests the host.
pub fn password(map: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    let password = getrandom::u64().map_err(|error| HandlerError::fatal(error.to_string()))?;
    let url = map["data"]["value"].as_str().unwrap_or_default();
    cluster.send("post", Http::post(url).body(password.to_string()))?;
    cluster.send("save", Basic::new("password").put(password.to_string()))?;
    Ok(Output::new())
}

/// Reads the ConfigMaps that `spec.reads` names, one by one. `-` stands for a read that no cache answers.
pub fn reads(app: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
    let mut seen = String::new();
    for name in app["spec"]["reads"].as_str().unwrap_or_default().split(' ') {
        if name == "-" {
            cluster.config("zone")?;
        } else {
            let map: Value = cluster
                .get(CONFIG_MAP, ("default", name))?
                .unwrap_or_default();
            seen.push_str(map["data"]["text"].as_str().unwrap_or_default());
        }
        log::info(&format!("has read {name}"));
    }
    let number = getrandom::u64().map_err(|error| HandlerError::fatal(error.to_string()))?;
    Ok(Output::new().status(json!({"number": number.to_string(), "seen": seen})))
}
