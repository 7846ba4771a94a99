//! Points at which a test kills a host: before a request arrives, and after it takes effect but before the response arrives. Each point
//! kills only one host, so each host gets further than the previous one.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Child;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::{Result, bail};
use http::request::Parts;
use http::{Method, Request, StatusCode};
use http_body_util::BodyExt as _;
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto;
use kube::Client;
use kube::client::Body;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// The crash points that host requests pass. Clones share state.
#[derive(Clone, Default)]
pub struct CrashPoints {
    shared: Arc<Mutex<Shared>>,
    is_alive: watch::Sender<bool>,
}

#[derive(Default)]
struct Shared {
    host: Option<Child>,
    /// The number of times the current host has passed each point.
    passed: BTreeMap<(String, KillTiming), usize>,
    /// The points that have killed a host.
    killed: BTreeSet<(String, KillTiming, usize)>,
    effects: BTreeMap<String, usize>,
}

/// The moment at which a test kills a host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum KillTiming {
    /// The request has not arrived.
    Before,
    /// The request has taken effect, but the response has not arrived.
    After,
}

/// A request to an API.
pub struct ApiRequest<'a> {
    /// The HTTP method.
    pub method: &'a Method,
    /// The path, without the query.
    pub path: &'a str,
    /// The body.
    pub body: &'a Bytes,
}

impl CrashPoints {
    /// Registers the next host to kill.
    pub fn watch(&self, host: Child) {
        let mut shared = self.shared();
        shared.host = Some(host);
        shared.passed.clear();
        self.is_alive.send_replace(true);
    }

    /// Unregisters and returns the current host.
    #[must_use]
    pub fn release(&self) -> Option<Child> {
        self.shared().host.take()
    }

    /// Returns whether the watched program was killed or has exited.
    ///
    /// # Errors
    /// Fails if its status cannot be read.
    pub fn has_ended(&self) -> Result<bool> {
        match &mut self.shared().host {
            Some(host) => Ok(host.try_wait()?.is_some()),
            None => Ok(true),
        }
    }

    /// Returns when the host has been killed.
    pub async fn until_killed(&self) {
        // The sender is part of `self`, so this cannot fail.
        let _ = self
            .is_alive
            .subscribe()
            .wait_for(|is_alive| !is_alive)
            .await;
    }

    /// Returns the number of hosts killed.
    #[must_use]
    pub fn kills(&self) -> usize {
        self.shared().killed.len()
    }

    /// Returns how often the API created or deleted an object at a point, keyed by `created PATH` and `deleted PATH`.
    #[must_use]
    pub fn effects(&self) -> BTreeMap<String, usize> {
        self.shared().effects.clone()
    }

    /// Records that the host has reached a crash point. Kills the host unless this point has killed an earlier host.
    ///
    /// # Errors
    /// Fails if this call killed the host. The caller must then send no response.
    pub fn pass(&self, point: &str, moment: KillTiming) -> Result<()> {
        let mut shared = self.shared();
        let times = shared.passed.entry((point.to_owned(), moment)).or_default();
        *times += 1;
        // Repeated reads count as a single point.
        let times = match point.starts_with("GET") {
            true => 1,
            false => *times,
        };
        let crash_point = (point.to_owned(), moment, times);
        if shared.killed.contains(&crash_point) {
            return Ok(());
        }
        let Some(mut host) = shared.host.take() else {
            return Ok(());
        };
        shared.killed.insert(crash_point);
        // On Unix this is SIGKILL.
        host.kill()?;
        host.wait()?;
        self.is_alive.send_replace(false);
        bail!("killed {moment:?} {point}")
    }

    /// Serves an API over HTTP and returns its address. `point` names the crash point of a request. Watches and requests without a point
    /// pass through.
    ///
    /// # Errors
    /// Fails if no port is free.
    pub async fn proxy_api(
        &self,
        api: Client,
        point: impl Fn(&ApiRequest<'_>) -> Option<String> + Send + Sync + 'static,
    ) -> Result<String> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?.to_string();
        let proxy = Proxy {
            points: self.clone(),
            api,
            point: Arc::new(point),
        };
        tokio::spawn(async move {
            while let Ok((connection, _)) = listener.accept().await {
                tokio::spawn(proxy.clone().serve(connection));
            }
        });
        Ok(address)
    }

    fn shared(&self) -> MutexGuard<'_, Shared> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn count(&self, request: &ApiRequest<'_>, status: StatusCode) {
        let effect = match status {
            StatusCode::CREATED => "created",
            StatusCode::OK if request.method == Method::DELETE => "deleted",
            _ => return,
        };
        let effect = format!("{effect} {}", request.path);
        *self.shared().effects.entry(effect).or_default() += 1;
    }
}

type PointNamer = dyn Fn(&ApiRequest<'_>) -> Option<String> + Send + Sync;

#[derive(Clone)]
struct Proxy {
    points: CrashPoints,
    api: Client,
    point: Arc<PointNamer>,
}

impl Proxy {
    async fn serve(self, connection: TcpStream) {
        let service = service_fn(|request: Request<Incoming>| {
            let proxy = self.clone();
            async move {
                let (parts, body) = request.into_parts();
                let body = body.collect().await?.to_bytes();
                // A request that has arrived takes effect, even if the host is dead by then.
                tokio::spawn(proxy.forward(parts, body)).await?
            }
        });
        let server = auto::Builder::new(TokioExecutor::new());
        // The connection of a killed host fails.
        let _ = server
            .serve_connection(TokioIo::new(connection), service)
            .await;
    }

    async fn forward(self, parts: Parts, body: Bytes) -> Result<http::Response<Body>> {
        let (method, path) = (parts.method.clone(), parts.uri.path().to_owned());
        let api_request = ApiRequest {
            method: &method,
            path: &path,
            body: &body,
        };
        let query = parts.uri.query().unwrap_or_default();
        let point = match query.contains("watch=") {
            true => None,
            false => (self.point)(&api_request),
        };
        let request = Request::from_parts(parts, Body::from(body.clone()));
        let Some(point) = point else {
            return Ok(self.api.send(request).await?);
        };
        self.points.pass(&point, KillTiming::Before)?;
        let response = self.api.send(request).await?;
        self.points.count(&api_request, response.status());
        self.points.pass(&point, KillTiming::After)?;
        Ok(response)
    }
}
