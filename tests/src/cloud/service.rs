//! The cloud's HTTP API.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use axum::Router;
use axum::body::Bytes;
use axum::extract::{Path, Query, Request, State as Shared};
use axum::http::{HeaderMap, Method, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::network::{Instance, Interface};
use super::{APP_ID, Refusal, SECRET_ID, SECRET_KEY, State, UIN};

type Cloud = Arc<Mutex<State>>;
type ApiResult = Result<(u16, Value), Refusal>;

/// A hook that the cloud calls twice per request: with `true` before the request takes effect, and with `false` afterward. If it returns
/// false, the client gets no response.
pub(super) type RequestHook = Arc<dyn Fn(&str, bool) -> bool + Send + Sync>;

pub(super) async fn serve(listener: TcpListener, cloud: Cloud, hook: RequestHook) {
    let router = Router::new()
        .route("/account", get(account))
        .route("/vpcs/{id}", get(vpc))
        .route("/vpcs/{id}/addresses", get(used_addresses))
        .route("/instances", get(instances))
        .route("/instances/{id}/migrate", post(migrate))
        .route("/interfaces", post(create_interface))
        .route("/interfaces/{id}/detach", post(detach))
        .route("/attachments", post(attach))
        .route("/addresses/{id}/unbind", post(unbind))
        .route("/addresses/{id}/bind", post(bind))
        .route("/quotas", post(quota))
        .route("/operations/{id}", get(operation))
        .route("/reset", post(reset))
        .with_state(cloud)
        .layer(from_fn_with_state(hook, call_hook));
    // The server ends with the test.
    let _ = axum::serve(listener, router).await;
}

async fn call_hook(Shared(hook): Shared<RequestHook>, request: Request, next: Next) -> Response {
    let key = request.headers().get("idempotency-key");
    let key = key.and_then(|key| key.to_str().ok()).unwrap_or_default();
    let point = match request.method() == Method::GET {
        true => format!("GET {}", request.uri()),
        false => format!("{} {} {key}", request.method(), request.uri()),
    };
    if !hook(&point, true) {
        return aborted_response();
    }
    let response = next.run(request).await;
    match hook(&point, false) {
        true => response,
        false => aborted_response(),
    }
}

/// Returns a response whose connection closes in the middle of the body.
fn aborted_response() -> Response {
    let error = std::io::Error::other("connection aborted");
    let body = futures::stream::iter([Err::<Bytes, _>(error)]);
    Response::new(axum::body::Body::from_stream(body))
}

/// Handles a request if it has the access key and is not throttled.
fn handle(
    cloud: &Cloud,
    headers: &HeaderMap,
    action: impl FnOnce(&mut State) -> ApiResult,
) -> Response {
    let mut state = cloud.lock().unwrap_or_else(PoisonError::into_inner);
    state.requests += 1;
    let header = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    if (header("x-secret-id"), header("x-secret-key")) != (Some(SECRET_ID), Some(SECRET_KEY)) {
        return refuse(&Refusal::new(401, "AuthFailure", "the key is not accepted"));
    }
    let every = state.options.throttle_every;
    if every > 0 && state.requests.is_multiple_of(every) {
        let mut response = refuse(&Refusal::new(
            429,
            "RequestLimitExceeded",
            "too many requests",
        ));
        response.headers_mut().insert("retry-after", 1.into());
        return response;
    }
    match action(&mut state) {
        Ok((status, body)) => respond(status, &body),
        Err(refusal) => refuse(&refusal),
    }
}

/// Like [`handle`], but does not repeat a request whose idempotency key is already known.
fn handle_once(
    cloud: &Cloud,
    headers: &HeaderMap,
    action: impl FnOnce(&mut State) -> ApiResult,
) -> Response {
    let key = headers.get("idempotency-key");
    let key = key.and_then(|key| key.to_str().ok()).map(str::to_owned);
    handle(cloud, headers, |state| {
        let known = key.as_ref().and_then(|key| state.responses.get(key));
        if let Some((status, body)) = known {
            return Ok((*status, body.clone()));
        }
        let response = action(state)?;
        state
            .responses
            .extend(key.map(|key| (key, response.clone())));
        Ok(response)
    })
}

fn respond(status: u16, body: &Value) -> Response {
    let status = StatusCode::from_u16(status).unwrap_or_default();
    let json = [("content-type", "application/json")];
    (status, json, body.to_string()).into_response()
}

fn refuse(refusal: &Refusal) -> Response {
    respond(refusal.status, &refusal.body())
}

fn read<T: for<'de> Deserialize<'de>>(body: &Bytes) -> Result<T, Refusal> {
    serde_json::from_slice(body)
        .map_err(|error| Refusal::new(400, "InvalidParameter", error.to_string()))
}

fn not_found(kind: &str, id: &str) -> Refusal {
    Refusal::new(404, "ResourceNotFound", format!("there is no {kind} {id}"))
}

async fn account(Shared(cloud): Shared<Cloud>, headers: HeaderMap) -> Response {
    handle(&cloud, &headers, |_| {
        Ok((200, json!({"appId": APP_ID, "uin": UIN})))
    })
}

async fn vpc(Shared(cloud): Shared<Cloud>, Path(id): Path<String>, headers: HeaderMap) -> Response {
    handle(&cloud, &headers, |state| {
        let network = state.vpcs.get(&id).ok_or_else(|| not_found("VPC", &id))?;
        let subnets = network
            .subnets
            .iter()
            .map(|subnet| json!({"id": subnet.id, "cidr": subnet.cidr, "zone": subnet.zone}));
        let subnets: Vec<Value> = subnets.collect();
        let body = json!({
            "id": network.id, "appId": network.app_id, "region": network.region, "subnets": subnets,
        });
        Ok((200, body))
    })
}

async fn used_addresses(
    Shared(cloud): Shared<Cloud>,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Response {
    handle(&cloud, &headers, |state| {
        Ok((200, json!({"addresses": state.used_addresses(&id)})))
    })
}

#[derive(Deserialize)]
struct InstanceFilter {
    vpc: Option<String>,
    ids: Option<String>,
}

async fn instances(
    Shared(cloud): Shared<Cloud>,
    Query(filter): Query<InstanceFilter>,
    headers: HeaderMap,
) -> Response {
    handle(&cloud, &headers, |state| {
        let is_selected = |instance: &&Instance| match (&filter.ids, &filter.vpc) {
            (Some(ids), _) => ids.split(',').any(|id| id == instance.id),
            (None, Some(vpc)) => *vpc == instance.vpc,
            (None, None) => true,
        };
        let found = state.instances.values().filter(is_selected);
        let found: Vec<Value> = found
            .map(|instance| instance_as_json(state, instance))
            .collect();
        Ok((200, json!({"instances": found})))
    })
}

fn instance_as_json(state: &State, instance: &Instance) -> Value {
    let public = |interface: &Interface| {
        let mut addresses = state.addresses.values();
        let address = addresses.find(|address| address.interface.as_deref() == Some(&interface.id));
        address.map(|address| address.id.clone())
    };
    let attached = state.interfaces.values();
    let attached = attached.filter(|interface| interface.instance.as_deref() == Some(&instance.id));
    let interfaces: Vec<Value> = attached
        .map(|interface| {
            json!({
                "id": interface.id, "ip": interface.ip, "subnetId": interface.subnet,
                "isFirst": interface.is_first, "publicAddress": public(interface),
            })
        })
        .collect();
    json!({
        "id": instance.id,
        "state": if instance.is_running { "RUNNING" } else { "STOPPED" },
        "vpcId": instance.vpc,
        "subnetId": instance.subnet,
        "interfaces": interfaces,
    })
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct NewInterface {
    subnet_id: String,
    ip: Option<String>,
}

async fn create_interface(
    Shared(cloud): Shared<Cloud>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    handle_once(&cloud, &headers, |state| {
        let request: NewInterface = read(&body)?;
        let interfaces = state.interfaces.values();
        if interfaces.filter(|interface| !interface.is_first).count() >= state.options.quota {
            let message = "the quota of network interfaces is exhausted";
            return Err(Refusal::new(409, "QuotaExceeded", message));
        }
        let vpc = vpc_of(state, &request.subnet_id)?;
        let ip = match request.ip {
            Some(ip) if state.used_addresses(&vpc).contains(&ip) => {
                let message = format!("{ip} is taken in {vpc}");
                return Err(Refusal::new(409, "AddressInUse", message));
            }
            Some(ip) => ip,
            None => free_address(state, &vpc, &request.subnet_id),
        };
        let id = format!("eni-{}", ip.replace('.', "-"));
        state.effects.push(format!("make interface {ip} in {vpc}"));
        let interface = Interface {
            id: id.clone(),
            vpc,
            subnet: request.subnet_id,
            ip: ip.clone(),
            instance: None,
            is_first: false,
        };
        state.interfaces.insert(id.clone(), interface);
        Ok((202, state.start_operation(Ok(json!({"id": id, "ip": ip})))))
    })
}

/// Returns an unused address of the subnet.
fn free_address(state: &State, vpc: &str, subnet: &str) -> String {
    let used = state.used_addresses(vpc);
    let net = if subnet.ends_with('a') { 1 } else { 2 };
    let mut candidates = (100..250).map(|last| format!("10.0.{net}.{last}"));
    candidates.find(|ip| !used.contains(ip)).unwrap_or_default()
}

fn vpc_of(state: &State, subnet: &str) -> Result<String, Refusal> {
    let mut networks = state.vpcs.values();
    let network = networks.find(|network| {
        network
            .subnets
            .iter()
            .any(|candidate| candidate.id == subnet)
    });
    let network = network.ok_or_else(|| not_found("subnet", subnet))?;
    Ok(network.id.clone())
}

async fn detach(
    Shared(cloud): Shared<Cloud>,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Response {
    handle_once(&cloud, &headers, |state| {
        let interface = state.interfaces.get_mut(&id);
        let interface = interface.ok_or_else(|| not_found("interface", &id))?;
        let Some(instance) = interface.instance.take() else {
            return Ok((202, state.start_operation(Ok(json!({})))));
        };
        state.effects.push(format!("detach {id} from {instance}"));
        Ok((202, state.start_operation(Ok(json!({})))))
    })
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Migration {
    vpc_id: String,
    subnet_id: String,
    ip: Option<String>,
}

async fn migrate(
    Shared(cloud): Shared<Cloud>,
    Path(id): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    handle_once(&cloud, &headers, |state| {
        let migration: Migration = read(&body)?;
        let has_secondary = state
            .interfaces
            .values()
            .any(|interface| interface.instance.as_deref() == Some(&id) && !interface.is_first);
        if has_secondary {
            let message = format!("{id} still has secondary interfaces");
            return Err(Refusal::new(409, "HasSecondaryInterfaces", message));
        }
        let default_ip = free_address(state, &migration.vpc_id, &migration.subnet_id);
        let instance = state.instances.get_mut(&id);
        let instance = instance.ok_or_else(|| not_found("instance", &id))?;
        if instance.vpc != migration.vpc_id {
            state
                .effects
                .push(format!("migrate {id} to {}", migration.vpc_id));
        }
        instance.vpc.clone_from(&migration.vpc_id);
        instance.subnet.clone_from(&migration.subnet_id);
        let mut interfaces = state.interfaces.values_mut();
        let first = interfaces
            .find(|interface| interface.instance.as_deref() == Some(&id) && interface.is_first);
        let ip = migration.ip.unwrap_or(default_ip);
        if let Some(first) = first {
            first.vpc = migration.vpc_id;
            first.subnet = migration.subnet_id;
            first.ip.clone_from(&ip);
        }
        Ok((202, state.start_operation(Ok(json!({"ip": ip})))))
    })
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Attachments {
    instance_id: String,
    interface_ids: Vec<String>,
}

async fn attach(Shared(cloud): Shared<Cloud>, headers: HeaderMap, body: Bytes) -> Response {
    handle_once(&cloud, &headers, |state| {
        let Attachments {
            instance_id,
            interface_ids,
        } = read(&body)?;
        let instance = state.instances.get(&instance_id);
        let vpc = instance.map(|instance| instance.vpc.clone());
        let vpc = vpc.ok_or_else(|| not_found("instance", &instance_id))?;
        let stops = state.options.partial_attachments > 0;
        let mut attached = Vec::new();
        for (number, id) in interface_ids.iter().enumerate() {
            let half = interface_ids.len() / 2;
            if stops && number >= half {
                state.options.partial_attachments -= 1;
                let message = format!("{id} is busy; attached: {attached:?}");
                let refusal = Refusal::new(409, "EniBusy", message);
                return Ok((202, state.start_operation(Err(refusal))));
            }
            let interface = state.interfaces.get_mut(id);
            let interface = interface.ok_or_else(|| not_found("interface", id))?;
            if interface.vpc != vpc {
                let message = format!("{id} is in {}, {instance_id} in {vpc}", interface.vpc);
                return Err(Refusal::new(409, "VpcMismatch", message));
            }
            if interface.instance.is_none() {
                interface.instance = Some(instance_id.clone());
                let ip = interface.ip.clone();
                state.effects.push(format!("attach {ip} to {instance_id}"));
            }
            attached.push(id.clone());
        }
        Ok((
            202,
            state.start_operation(Ok(json!({"attached": attached}))),
        ))
    })
}

async fn unbind(
    Shared(cloud): Shared<Cloud>,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Response {
    handle(&cloud, &headers, |state| {
        let address = state.addresses.get_mut(&id);
        let address = address.ok_or_else(|| not_found("address", &id))?;
        if address.interface.take().is_some() {
            state.effects.push(format!("unbind {id}"));
        }
        Ok((200, json!({})))
    })
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Binding {
    interface_id: String,
}

async fn bind(
    Shared(cloud): Shared<Cloud>,
    Path(id): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    handle(&cloud, &headers, |state| {
        let Binding { interface_id } = read(&body)?;
        // Every request counts as an effect, including a duplicate.
        state.effects.push(format!("bind {id}"));
        let address = state.addresses.get_mut(&id);
        let address = address.ok_or_else(|| not_found("address", &id))?;
        if let Some(bound) = &address.interface {
            let message = format!("{id} is already bound to {bound}");
            return Err(Refusal::new(409, "AddressBound", message));
        }
        address.interface = Some(interface_id);
        Ok((200, json!({})))
    })
}

#[derive(Deserialize)]
struct Quota {
    interfaces: usize,
}

async fn quota(Shared(cloud): Shared<Cloud>, headers: HeaderMap, body: Bytes) -> Response {
    handle_once(&cloud, &headers, |state| {
        let Quota { interfaces } = read(&body)?;
        state.options.quota = interfaces;
        state.effects.push(format!("raise quota to {interfaces}"));
        Ok((200, json!({})))
    })
}

async fn operation(
    Shared(cloud): Shared<Cloud>,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Response {
    handle(&cloud, &headers, |state| {
        let operation = state.operations.get(&id);
        let operation = operation.ok_or_else(|| not_found("operation", &id))?;
        let remaining = operation.due.saturating_duration_since(Instant::now());
        if !remaining.is_zero() {
            let done = operation.duration.saturating_sub(remaining).as_millis() * 100;
            let percent = done / operation.duration.as_millis().max(1);
            return Ok((200, json!({"state": "RUNNING", "percent": percent})));
        }
        let body = match &operation.result {
            Ok(result) => json!({"state": "SUCCEEDED", "result": result}),
            Err(refusal) => {
                json!({"state": "FAILED", "code": refusal.code, "message": refusal.message})
            }
        };
        Ok((200, body))
    })
}

/// Restores the initial state, so that a test can run again.
async fn reset(Shared(cloud): Shared<Cloud>) {
    let mut state = cloud.lock().unwrap_or_else(PoisonError::into_inner);
    *state = State::new(state.instances.len(), state.options.clone());
}
