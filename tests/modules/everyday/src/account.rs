//! Handlers that keep an account on an outside server for each object.

use std::time::Duration;

use configurator_sdk::http::{self, Http};
use configurator_sdk::kubernetes::{CONFIG_MAP, SECRET};
use configurator_sdk::pods::Exec;
use configurator_sdk::{
    Cluster, DesiredEntry, DesiredSet, HandlerError, Operation, Output, Readiness, Request,
};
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
    /// True if the handler reads the setting, and writes it only if it differs.
    skips_equal: bool,
    reload: Option<Reload>,
    sign_up: SignUp,
}

/// The way to send a password and to store it.
#[derive(Default, Deserialize, PartialEq)]
enum SignUp {
    #[default]
    Plain,
    /// The write is marked as repeatable.
    Repeatable,
    /// The handler waits for the Secret.
    Awaited,
    /// The handler does not look, and takes 409 for a user that exists.
    Conflict,
    /// The password travels in a header.
    Header,
    /// The password is the input of a command.
    Command,
    /// The server gets a text that is derived from the password, like a hash.
    Reversed,
}

/// The way to send the setting, the request that makes the server use it, and a further write.
#[derive(Deserialize, PartialEq)]
enum Reload {
    Sent,
    Serial,
    Graph,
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
    cluster.send(name, request).map(drop)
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
            .send("query", query.only_reads())?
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
    let result = cluster.send("create", Http::post(url).json(json!({"at": time})))?;
    let response = result.response()?;
    let outcome = match response.status {
        202 => cluster.fetch("endpoint://api/operations/last")?.body,
        _ => response.body.clone(),
    };
    match outcome == b"failed" {
        true => Err(HandlerError::retry("the server has not created the user")),
        false => Ok(()),
    }
}

fn configure(account: &Account, cluster: &Cluster, text: &str) -> Result<Output, HandlerError> {
    let url = |collection: &str| format!("endpoint://api/{collection}/{}", account.metadata.name);
    let mut writes = Vec::new();
    if !account.spec.skips_equal || cluster.fetch(url("settings"))?.body != text.as_bytes() {
        writes.push(("setting", Http::new("PUT", url("settings")).body(text)));
    }
    if account.spec.reload.is_some() {
        writes.push(("reload", Http::post(url("reloads"))));
        writes.push(("ping", Http::new("PUT", url("pings"))));
    }
    let (mut output, mut last) = (Output::new(), None);
    for (name, write) in writes {
        match (&account.spec.reload, last.replace(name)) {
            (None | Some(Reload::Sent), _) => send(cluster, name, write)?,
            (Some(Reload::Serial), _) => {
                output = output.serial().request(Request::new(name, write))
            }
            (Some(Reload::Graph), None) => {
                output = output.graph().request(Request::new(name, write))
            }
            (Some(Reload::Graph), Some(last)) => {
                output = output.request(Request::new(name, write).depends_on(last))
            }
        }
    }
    Ok(output)
}

pub fn account(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    if !exists(&account, cluster)? {
        create(&account, cluster)?;
    }
    let namespace = &account.metadata.namespace;
    if let Some(source) = &account.spec.source {
        let source: Option<Value> = cluster.get(CONFIG_MAP, (&**namespace, &**source))?;
        let text = source
            .as_ref()
            .and_then(|source| source.pointer("/data/text")?.as_str());
        return configure(&account, cluster, text.unwrap_or_default());
    }
    Ok(Output::new())
}

fn has_user(cluster: &Cluster, user: &str) -> Result<bool, HandlerError> {
    let url = format!("endpoint://api/users/{user}");
    cluster.fetch(url)?.json()
}

fn draw() -> Result<String, HandlerError> {
    let drawn = getrandom::u64().map_err(|error| HandlerError::fatal(error.to_string()))?;
    Ok(format!("{drawn:016x}"))
}

fn register(cluster: &Cluster, user: &str, password: &str) -> Result<(), HandlerError> {
    let post = Http::post(format!("endpoint://api/users/{user}"));
    send(cluster, user, post.body(password))
}

fn secret(account: &Account, user: &str, password: &str) -> impl Into<Operation> {
    let name = (&*account.metadata.namespace, user);
    SECRET.apply(name, json!({"stringData": {"password": password}}))
}

/// Sends a password before it stores it.
pub fn sign_up(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    let user = &account.metadata.name;
    let (is_known, password) = (has_user(cluster, user)?, draw()?);
    let empty = || Http::post(format!("endpoint://api/users/{user}"));
    let post = empty().body(&*password);
    match account.spec.sign_up {
        SignUp::Conflict => drop(cluster.send_request(Request::new(user, post).catch_error())?),
        _ if is_known => {}
        SignUp::Repeatable => send(cluster, user, post.repeatable())?,
        SignUp::Plain | SignUp::Awaited => send(cluster, user, post)?,
        SignUp::Header => send(cluster, user, empty().header("x-password", &*password))?,
        SignUp::Reversed => register(cluster, user, &String::from_iter(password.chars().rev()))?,
        SignUp::Command => {
            let command = Exec::new((&account.metadata.namespace, "db"), ["adduser", user]);
            cluster.send(user, command.stdin(&*password))?;
        }
    }
    configure(&account, cluster, "1")?;
    if account.spec.sign_up == SignUp::Awaited {
        cluster.send("secret", secret(&account, user, &password))?;
        return Ok(Output::new());
    }
    Ok(Output::new().request(Request::new("secret", secret(&account, user, &password))))
}

/// Stores the password of each of two users before it sends it.
pub fn sign_up_both(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    for user in [1, 2].map(|number| format!("{}-{number}", account.metadata.name)) {
        if !has_user(cluster, &user)? {
            let password = draw()?;
            cluster.send(
                &format!("{user}-secret"),
                secret(&account, &user, &password),
            )?;
            register(cluster, &user, &password)?;
        }
    }
    Ok(Output::new())
}

pub fn close(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    let url = format!("endpoint://api/users/{}", account.metadata.name);
    send(cluster, "delete", Http::new("DELETE", url)).map(|()| Output::new())
}

/// Starts a deletion that takes time, and waits for it.
pub fn retire(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    let url = format!("endpoint://api/retirements/{}", account.metadata.name);
    send(cluster, "retire", Http::post(url))?;
    Ok(match exists(&account, cluster)? {
        true => Output::new().again_after(Duration::from_secs(10)),
        false => Output::new(),
    })
}

/// Creates a user by GET. The member that gets the answer waits forever.
pub fn login(account: Account, cluster: &Cluster) -> Result<Output, HandlerError> {
    let url = format!("endpoint://api/logins/{}", account.metadata.name);
    send(cluster, "login", Http::get(url).writes())?;
    let entry = |name: &str| {
        DesiredEntry::new(
            name,
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}}),
        )
    };
    let set = DesiredSet::new()
        .entry(entry("gate").ready_when(Readiness::Expression("false".into())))
        .entry(entry("login").depends_on("gate"));
    Ok(Output::new().desired(set))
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
