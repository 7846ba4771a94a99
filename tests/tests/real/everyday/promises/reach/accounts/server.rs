//! A model of an outside server. It replaces the HTTP sink, so nothing reaches a network.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::Operation;
use configurator_core::result::{HttpResponse, SinkResponse};
use configurator_sinks::{Scope, Sink};
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};
use tokio::time::Instant;

use crate::everyday::pass;

pub const TOKEN: &str = "a-long-test-token";

/// What happens to a write.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Trouble {
    /// It takes effect after this many seconds, whether or not the host still waits.
    Slow(u64),
    /// It takes effect, and its response is lost.
    LostResponse,
    /// It leaves the host, and never arrives.
    LostRequest,
    /// It takes effect, and the response has this status, which does not say so.
    Unclear(u16),
    /// It takes effect, and the server responds with 503 and asks for a pause.
    Overloaded,
    /// The server responds with 500, which it replays if it honors keys.
    Error,
    /// The server refuses it with this status, and does not remember its key.
    Status(u16),
    /// The connection is refused.
    Down,
    /// A creation has no effect, and the server says so inside a 200.
    Rejected,
    /// The server responds to a creation with 202, and its operation fails.
    FailsLater,
    /// It takes effect, and the answer has this many bytes.
    Large(usize),
}

#[derive(Default)]
pub struct State {
    pub honors_keys: bool,
    /// The troubles of the next writes.
    pub troubles: VecDeque<Trouble>,
    /// The trouble of all further writes.
    pub lasting: Option<Trouble>,
    /// The number of creations of each user since its last deletion.
    pub users: BTreeMap<String, usize>,
    /// The body of each user's latest creation.
    pub bodies: BTreeMap<String, String>,
    pub settings: BTreeMap<String, String>,
    /// The setting that each user had at its last reload, and those of all reloads.
    pub live: BTreeMap<String, String>,
    pub reloads: Vec<String>,
    /// The trouble of the write that follows a reload. It has no other.
    pub ping: Option<Trouble>,
    pub refuses_settings: bool,
    pub refuses_secrets: bool,
    /// The method, the path and the key of each request, with its time.
    pub log: Vec<(String, String, Instant)>,
    /// The number of pages that a client may read in 30 seconds.
    pub quota: Option<usize>,
    pages_read: Vec<Instant>,
    replies: BTreeMap<String, Shared<BoxFuture<'static, (u16, String)>>>,
}

#[derive(Clone, Default)]
pub struct Server(Arc<Mutex<State>>);

impl Server {
    pub fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    pub fn users(&self, name: &str) -> usize {
        self.state().users.get(name).copied().unwrap_or_default()
    }

    /// Returns the keys of the requests whose method and path start with this text.
    pub fn keys(&self, start: &str) -> Vec<String> {
        let state = self.state();
        let sent = state
            .log
            .iter()
            .filter(|(line, ..)| line.starts_with(start));
        sent.map(|(_, key, _)| key.clone()).collect()
    }

    fn page(&self, collection: &str, page: usize) -> HttpResponse {
        let state = &mut *self.state();
        state.pages_read.retain(|at| at.elapsed().as_secs() < 30);
        if state
            .quota
            .is_some_and(|quota| state.pages_read.len() >= quota)
        {
            return response(429, "", &[("retry-after", "30")]);
        }
        state.pages_read.push(Instant::now());
        let next = format!("<?page={}>; rel=next", page + 1);
        let link = [("link", &*next)];
        response(
            200,
            &format!("\"{collection}{page}\""),
            &link[..usize::from(page < 4)],
        )
    }

    /// Starts a write in a task of its own. Returns its status and its answer.
    fn start(
        &self,
        [method, collection, name, body]: [String; 4],
        trouble: Option<Trouble>,
    ) -> BoxFuture<'static, (u16, String)> {
        let server = self.clone();
        let executing = tokio::spawn(async move {
            match trouble {
                Some(Trouble::Error) => return (500, String::new()),
                Some(Trouble::Rejected) if collection == "users" => return (200, "failed".into()),
                Some(Trouble::FailsLater) if collection == "users" => return (202, String::new()),
                Some(Trouble::Slow(seconds)) => pass(seconds).await,
                _ => {}
            }
            let mut state = server.state();
            match (&*method, &*collection) {
                (_, "pings" | "retirements") => {}
                (_, "reloads") => {
                    let setting = state.settings.get(&name).cloned().unwrap_or_default();
                    state.reloads.push(setting.clone());
                    state.live.insert(name, setting);
                }
                ("POST" | "GET", _) => {
                    *state.users.entry(name.clone()).or_default() += 1;
                    state.bodies.insert(name, body);
                }
                ("DELETE", _) => drop(state.users.remove(&name)),
                _ if state.refuses_settings => return (400, String::new()),
                _ => drop(state.settings.insert(name, body)),
            }
            match trouble {
                Some(Trouble::Large(size)) => (200, "x".repeat(size)),
                _ => (200, "{}".into()),
            }
        });
        executing.map(Result::unwrap).boxed()
    }

    async fn write(&self, request: [String; 4], scope: &Scope) -> Result<HttpResponse, Fault> {
        let lost = || Err(Fault::new(FaultKind::HttpUnavailable, "no response"));
        let (trouble, reply) = {
            let state = &mut *self.state();
            let trouble = match &*request[1] {
                "lines" => None,
                "pings" => state.ping,
                _ => state.troubles.pop_front().or(state.lasting),
            };
            if let Some(Trouble::Down | Trouble::LostRequest) = trouble {
                scope
                    .exchange
                    .set_left(Some(trouble != Some(Trouble::Down)));
                return lost();
            }
            if let Some(Trouble::Status(status)) = trouble {
                return Ok(response(status, "{}", &[]));
            }
            let key = &scope.idempotency_key;
            let known = state
                .replies
                .get(key)
                .filter(|_| state.honors_keys && !key.is_empty())
                .cloned();
            let reply = known.unwrap_or_else(|| self.start(request, trouble).shared());
            state.replies.insert(key.clone(), reply.clone());
            (trouble, reply)
        };
        match (reply.await, trouble) {
            (_, Some(Trouble::LostResponse)) => lost(),
            (_, Some(Trouble::Unclear(status))) => Ok(response(status, "<html>", &[])),
            (_, Some(Trouble::Overloaded)) => Ok(response(503, "", &[("retry-after", "3")])),
            ((status, body), _) => Ok(response(status, &body, &[])),
        }
    }
}

#[async_trait]
impl Sink for Server {
    async fn execute(
        &self,
        sent: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let (Operation::Http(request), Some(call)) = (sent.operation(), sent.endpoint()) else {
            panic!("the handlers use only named endpoints");
        };
        assert!(
            request
                .headers
                .iter()
                .all(|(name, _)| name == "content-type" || name == "x-password"),
            "{request:?}"
        );
        let (host, path) = call
            .url
            .trim_start_matches("https://")
            .split_once('/')
            .unwrap();
        let entry = (
            format!("{} {path}", request.method),
            scope.idempotency_key.clone(),
            Instant::now(),
        );
        self.state().log.push(entry);
        let (collection, name) = path.split_once('/').unwrap();
        let responding = async {
            Ok(match (&*request.method, collection) {
                _ if host == "hung.example" => std::future::pending().await,
                ("GET", "users") | (_, "queries") => {
                    response(200, &(self.users(name) > 0).to_string(), &[])
                }
                ("GET", "clients") => response(200, &format!("secret={TOKEN}"), &[]),
                ("GET", "operations") => response(200, "failed", &[]),
                ("GET", "settings") => response(
                    200,
                    self.state().settings.get(name).map_or("", String::as_str),
                    &[],
                ),
                ("GET", "pages") => {
                    let (collection, page) = name.split_once("?page=").unwrap();
                    self.page(collection, page.parse().unwrap())
                }
                (method, _) => {
                    let body = str::from_utf8(request.body.as_deref().unwrap_or_default()).unwrap();
                    let password = request.headers.iter().find(|it| it.0 == "x-password");
                    let body = password.map_or(body, |it| &it.1);
                    self.write([method, collection, name, body].map(str::to_owned), scope)
                        .await?
                }
            })
        };
        let responded =
            tokio::time::timeout(scope.timeout.unwrap_or(Duration::from_secs(30)), responding)
                .await;
        let response = responded
            .unwrap_or_else(|_| Err(Fault::new(FaultKind::HttpUnavailable, "timed out")))?;
        Ok(SinkResponse {
            http_response: Some(response),
            ..SinkResponse::default()
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

/// A wrapper of the Kubernetes sink. Each command creates a user on the server, and it can refuse Secrets.
pub struct Cluster {
    pub server: Server,
    pub inner: Arc<dyn Sink>,
}

#[async_trait]
impl Sink for Cluster {
    async fn execute(
        &self,
        sent: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        match sent.operation() {
            Operation::Exec(exec) => {
                let password = String::from_utf8(exec.stdin.clone().unwrap()).unwrap();
                let request = [
                    "POST".into(),
                    "users".into(),
                    exec.command[1].clone(),
                    password,
                ];
                self.server.start(request, None).await;
                exec.respond(0, b"", b"")
            }
            Operation::Kubernetes(_) if self.server.state().refuses_secrets => {
                Err(Fault::new(FaultKind::ResourceMutation, "over the quota"))
            }
            _ => self.inner.execute(sent, scope).await,
        }
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}

fn response(status: u16, body: &str, headers: &[(&str, &str)]) -> HttpResponse {
    HttpResponse {
        status,
        headers: headers
            .iter()
            .map(|(name, value)| ((*name).into(), (*value).into()))
            .collect(),
        body: body.into(),
    }
}
