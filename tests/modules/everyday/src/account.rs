//! Handlers that keep an account on an outside server for each object.

use configurator_sdk::http::{self, Http};
use configurator_sdk::kubernetes::CONFIG_MAP;
use configurator_sdk::{Cluster, HandlerError, Output};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
pub struct Account {
    metadata: Metadata,
    #[serde(default)]
    spec: Spec,
}

#[derive(Deserialize)]
struct Metadata {
    namespace: String,
    name: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    look_up: LookUp,
    /// True if the body of the creation has the time.
    has_time: bool,
    /// The ConfigMap whose text is the account's setting.
    source: Option<String>,
}

#[derive(Default, Deserialize)]
enum LookUp {
    #[default]
    Get,
    Post,
    MarkedPost,
    None,
}

fn send(cluster: &Cluster, name: &str, request: Http) -> Result<(), HandlerError> {
    let result = cluster.send(name, request)?;
    result.response()?.error_for_status().map(drop)
}

fn exists(account: &Account, cluster: &Cluster) -> Result<bool, HandlerError> {
    let name = &account.metadata.name;
    let query = Http::post(format!("endpoint://api/queries/{name}"));
    match account.spec.look_up {
        LookUp::Get => cluster
            .fetch(format!("endpoint://api/users/{name}"))?
            .json(),
        LookUp::Post => cluster.send("query", query)?.response()?.json(),
        LookUp::MarkedPost => cluster
            .send("query", query.repeatable())?
            .response()?
            .json(),
        LookUp::None => Ok(false),
    }
}

fn create(account: &Account, cluster: &Cluster) -> Result<(), HandlerError> {
    let time = account
        .spec
        .has_time
        .then_some(&cluster.input().context.now);
    let url = format!("endpoint://api/users/{}", account.metadata.name);
    send(cluster, "create", Http::post(url).json(json!({"at": time})))
}

pub fn account(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    if !exists(&account, cluster)? {
        create(&account, cluster)?;
    }
    let Metadata { namespace, name } = &account.metadata;
    if let Some(source) = &account.spec.source {
        let source: Option<Value> = cluster.get(CONFIG_MAP, (&**namespace, &**source))?;
        let text = source
            .as_ref()
            .and_then(|source| source.pointer("/data/text")?.as_str());
        let put = Http::new("PUT", format!("endpoint://api/settings/{name}"));
        send(cluster, "setting", put.body(text.unwrap_or_default()))?;
    }
    Ok(Output::new())
}

pub fn close(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    let url = format!("endpoint://api/users/{}", account.metadata.name);
    send(cluster, "delete", Http::new("DELETE", url)).map(|()| Output::new())
}

/// The first of two phases. It also writes a line with the time to a log.
pub fn look(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    let line = Http::post("endpoint://api/lines/log").body(&*cluster.input().context.now);
    send(cluster, "log", line)?;
    Output::new().pass("exists", &exists(&account, cluster)?)
}

pub fn make(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    if !cluster.input().arg::<bool>("exists")? {
        create(&account, cluster)?;
    }
    Ok(Output::new())
}

/// Reads all pages of two collections.
pub fn listing(_: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    let mut items = Vec::new();
    for collection in ["a", "b"] {
        let mut next = Some(format!("endpoint://api/pages/{collection}?page=1"));
        while let Some(url) = next {
            let page = cluster.fetch(url)?;
            items.push(page.error_for_status()?.json::<String>()?);
            next = page.link("next").map(|link| http::follow("api", link));
        }
    }
    Ok(Output::new().status(json!({"items": items.join(" ")})))
}

/// Reads a client, and puts it back.
pub fn rewrite(_: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    let client = cluster.fetch("endpoint://api/clients/operator")?.body;
    let put = Http::new("PUT", "endpoint://api/settings/operator");
    send(cluster, "update", put.body(client)).map(|()| Output::new())
}
