//! A layer between the hosts and their API. It delays requests, responses and events so that they interleave, and fails writes on command.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

use anyhow::Result;
use futures::StreamExt as _;
use http::request::Parts;
use http::{Request, Response};
use http_body_util::{BodyStream, StreamBody};
use kube::Client;
use kube::client::Body;
use serde_json::{Value, json};

use super::always::Repeats;
use super::combination::Combination;
use super::dice::Dice;
use super::journal::Journal;
use super::oracles::Promise;
use super::reach::token_response;
use super::roles::{Access, Roles};

/// The delays, in milliseconds. None is zero, because a loop that writes the time would end if a run took no time.
const DELAYS: &[u64] = &[1, 1, 2, 3, 10, 40];

pub struct Wire {
    /// The API, which a restore replaces.
    pub server: Mutex<Client>,
    /// `None` if the server enforces the roles.
    pub roles: Option<Roles>,
    pub combination: Combination,
    pub dice: Dice,
    pub journal: Journal,
    /// One bit for each of the next writes. If it is set, the write takes effect and its response is an error.
    pub losses: AtomicU32,
    /// True while admission refuses all writes of ConfigMaps.
    pub refuses: AtomicBool,
    pub repeats: Repeats,
}

impl Wire {
    pub fn client(self: Arc<Self>) -> Client {
        let service = tower::service_fn(move |request| {
            let wire = self.clone();
            async move {
                wire.dice.pause(DELAYS).await;
                let (parts, body) = wire.send(request).await?.into_parts();
                let frames = BodyStream::new(body).then(move |frame| {
                    let dice = wire.dice.clone();
                    async move {
                        dice.pause(DELAYS).await;
                        frame
                    }
                });
                anyhow::Ok(Response::from_parts(parts, StreamBody::new(frames.boxed())))
            }
        });
        Client::new(service, "default")
    }

    fn server(&self) -> Client {
        self.server.lock().unwrap().clone()
    }

    async fn send(&self, request: Request<Body>) -> Result<Response<Body>> {
        let (parts, mut body) = request.into_parts();
        let Some(access) = Access::of(&parts) else {
            return Ok(self.server().send(Request::from_parts(parts, body)).await?);
        };
        self.repeats
            .check(&access, body.try_clone(), &self.journal)
            .await;
        let Access {
            verb,
            resource,
            name,
            subresource,
            ..
        } = &access;
        let is_write =
            !parts.method.is_safe() && resource != "leases" && !resource.ends_with("reviews");
        let is_dry_run = parts
            .uri
            .query()
            .is_some_and(|query| query.contains("dryRun"));
        if is_write && resource == "configmaps" && self.refuses.load(Relaxed) {
            return failure(403, "Forbidden", "exceeded quota: full");
        }
        if is_write && (resource == "events" || subresource == "status") {
            let bytes = body.collect_bytes().await?;
            self.journal
                .lock()
                .published
                .extend([str::from_utf8(&bytes)?, "\n"]);
            body = bytes.into();
        }
        let response = match &self.roles {
            Some(roles) => self.send_under(roles, &access, parts, body).await?,
            None => self.server().send(Request::from_parts(parts, body)).await?,
        };
        let code = response.status();
        self.journal.check(
            Promise::PrintedRolesSuffice,
            code != 403 || self.is_probe(&access),
            || format!("{access:?}"),
        );
        if is_write {
            let mode = if is_dry_run { " (dry run)" } else { "" };
            self.journal.note(format!(
                "  {verb} {resource} {name} {subresource}: {code}{mode}"
            ));
            if !is_dry_run && ["deployments", "jobs"].contains(&&**resource) {
                self.journal
                    .lock()
                    .workload_writes
                    .push((name.clone(), code.as_u16()));
            }
            self.journal.lock().writes += 1;
            let losses = self
                .losses
                .try_update(Relaxed, Relaxed, |bits| Some(bits >> 1));
            if losses.is_ok_and(|bits| bits & 1 == 1) {
                self.journal.note("  the response is lost".into());
                return failure(504, "Timeout", "the response is lost");
            }
        }
        Ok(response)
    }

    /// Returns whether the host expects that the roles may forbid this request.
    fn is_probe(&self, access: &Access) -> bool {
        let Combination { set, finalizer, .. } = self.combination;
        match (&*access.verb, &*access.resource) {
            // The host looks for the sets of an earlier generation.
            ("list", "objectsets") => !set,
            // The host checks that an object is gone, and falls back to a list.
            ("get", "sites") => !set && !finalizer,
            _ => false,
        }
    }

    async fn send_under(
        &self,
        roles: &Roles,
        access: &Access,
        mut parts: Parts,
        body: Body,
    ) -> Result<Response<Body>> {
        let forbidden = || failure(403, "Forbidden", "the printed roles do not allow this");
        let review = |status| respond(201, &json!({"metadata": {}, "spec": {}, "status": status}));
        let user = parts.headers.remove("impersonate-user");
        let user = user
            .as_ref()
            .map_or(Ok(&*roles.host), |user| user.to_str())?;
        match &*access.resource {
            _ if !roles.let_host_act_as(user) => forbidden(),
            "selfsubjectreviews" => review(json!({"userInfo": {"username": user}})),
            "selfsubjectaccessreviews" => {
                let mut body: Value = serde_json::from_slice(&body.collect_bytes().await?)?;
                let asked = serde_json::from_value(body["spec"]["resourceAttributes"].take())?;
                review(json!({"allowed": roles.allow(user, &asked)}))
            }
            _ if !roles.allow(user, access) => forbidden(),
            "serviceaccounts" if access.subresource == "token" => {
                let request = serde_json::from_slice(&body.collect_bytes().await?)?;
                respond(201, &token_response(&request))
            }
            _ => {
                let response = self.server().send(Request::from_parts(parts, body)).await?;
                // An apply that creates its object needs both verbs.
                let create = Access {
                    verb: "create".into(),
                    ..access.clone()
                };
                if response.status() == 201 && !roles.allow(user, &create) {
                    return forbidden();
                }
                Ok(response)
            }
        }
    }
}

pub fn failure(code: u16, reason: &str, message: &str) -> Result<Response<Body>> {
    respond(
        code,
        &json!({"kind": "Status", "status": "Failure", "code": code, "reason": reason, "message": message}),
    )
}

fn respond(code: u16, body: &Value) -> Result<Response<Body>> {
    Ok(Response::builder()
        .status(code)
        .body(Body::from(body.to_string().into_bytes()))?)
}
