//! The implementation of each Kubernetes verb.

use configurator_background::owners::Owner;
use configurator_cluster::faults::{classify, is_mismatch};
use configurator_cluster::identification::identify;
use configurator_cluster::impersonation::impersonate;
use configurator_cluster::mended_apply::mend;
use configurator_cluster::race::Race;
use configurator_core::document::Document;
use configurator_core::document::yaml_safe::for_yaml;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::field;
use configurator_core::kubernetes_call::KubernetesCall;
use configurator_core::request::{
    Inquiry, KubernetesRequest, KubernetesVerb, ObjectRef, api_version,
};
use configurator_core::result::SinkResponse;
use configurator_core::service_account::ServiceAccount;
use http::{Request, StatusCode, header};
use kube::client::Body;
use serde_json::{Map, Value};

use super::chunks::Chunks;
use super::discovery::{Unserved, check_review, find_kind};
use super::page::read_page;
use super::versions::version_of;
use super::{KubernetesSink, document, generic, metadata, requested_part};
use crate::response_budget::{MAX_RESPONSE_SIZE, ResponseReservation};

/// The text that replaces the server's message about an object that the handler may not read.
const WITHHELD_MESSAGE: &str =
    "the server's message is withheld, because no rule grants `get` on the object";

/// Sends one call to the Kubernetes API.
pub(super) struct Sender<'a> {
    pub(super) sink: &'a KubernetesSink,
    pub(super) call: &'a KubernetesCall,
    /// True if the handler may see the object's content.
    pub(super) may_read: bool,
    /// True if the server must refuse an unknown field of a patch, instead of dropping it.
    pub(super) is_strict: bool,
    /// The memory reservation for the response.
    pub(super) reservation: &'a ResponseReservation,
    /// Receives the server's warnings.
    pub(super) warnings: &'a crate::warnings::WarningHandler,
    pub(super) unserved: Option<&'a Unserved>,
    /// The owner whose CPU time the background work counts against.
    pub(super) owner: Owner,
    /// The ServiceAccount to impersonate. `None` sends the call as the host.
    pub(super) service_account: Option<&'a ServiceAccount>,
    /// The Configurator to identify in the `x-configurator` header.
    pub(super) configurator: Option<&'a ObjectRef>,
}

/// An unsuccessful response.
struct Refusal {
    fault: Fault,
    race: Option<Race>,
    /// The fields of a custom object that the server has refused because they were null.
    nulls: Vec<String>,
}

impl From<Fault> for Refusal {
    fn from(fault: Fault) -> Self {
        Self {
            fault,
            race: None,
            nulls: Vec::new(),
        }
    }
}

impl Sender<'_> {
    /// Sends the call, plus any requests that its verb needs before or after it.
    pub(super) async fn send_all(&self) -> Result<SinkResponse, Fault> {
        match self.request().inquiry() {
            Some(Inquiry::Review) => return Box::pin(self.review()).await,
            Some(inquiry) => return self.discover(inquiry).await,
            None => {}
        }
        if let Some(subresource) = &self.request().subresource {
            let subresources = &self.sink.subresources;
            subresources
                .check(self.sink, self.call, subresource, self.owner)
                .await
                .inspect_err(|fault| self.note_unserved(fault))?;
        }
        match self.request().verb {
            KubernetesVerb::Get if self.request().is_discovery() => Ok(SinkResponse {
                query_objects: vec![
                    find_kind(self.sink, self.call, self.owner)
                        .await
                        .inspect_err(|fault| self.note_unserved(fault))?,
                ],
                ..SinkResponse::default()
            }),
            KubernetesVerb::Get => self.get().await,
            KubernetesVerb::List => self.list().await,
            KubernetesVerb::Create => self.create().await,
            KubernetesVerb::Delete => self.delete().await,
            KubernetesVerb::Patch | KubernetesVerb::Replace => self.change().await,
            KubernetesVerb::Apply => self.apply().await,
        }
    }

    fn request(&self) -> &KubernetesRequest {
        self.call.request()
    }

    /// Tells the cache if a fault that is about the path, and not about an object, means that the server does not serve it.
    fn note_unserved(&self, fault: &Fault) {
        if let Some(unserved) = self.unserved
            && matches!(
                fault.kind,
                FaultKind::ResourceNotFound | FaultKind::UnsupportedResourceOperation
            )
        {
            unserved.set();
        }
    }

    async fn get(&self) -> Result<SinkResponse, Fault> {
        let body = self.receive(&self.call.object_url(), 0).await?;
        Ok(SinkResponse {
            query_objects: vec![requested_part(
                self.read(body, document).await?,
                self.request(),
            )?],
            ..SinkResponse::default()
        })
    }

    /// Reads a body, in the background if it is large.
    async fn read<T: Send + 'static>(
        &self,
        body: Chunks,
        read: impl FnOnce(Chunks) -> Result<T, Fault> + Send + 'static,
    ) -> Result<T, Fault> {
        self.sink.read(self.call, body, self.owner, read).await
    }

    async fn list(&self) -> Result<SinkResponse, Fault> {
        let plural = &self.request().plural;
        let mut objects = Vec::new();
        let mut token: Option<String> = None;
        let mut size = 0;
        let mut restarted = false;
        loop {
            let url = match &token {
                None => self.call.url().to_owned(),
                Some(token) => self.call.page_url(token),
            };
            let page = match self.receive(&url, size).await {
                // The continue token has expired. Restart the list once.
                Err(fault) if fault.status == Some(410) && token.is_some() && !restarted => {
                    restarted = true;
                    token = None;
                    objects.clear();
                    size = 0;
                    continue;
                }
                page => page?,
            };
            size += page.size();
            if size > MAX_RESPONSE_SIZE {
                return Err(generic(format!(
                    "the list of {plural} has more than {MAX_RESPONSE_SIZE} bytes; use a selector"
                )));
            }
            let request = self.request().clone();
            let read = self.read(page, move |page| read_page(page, &request));
            let (items, next) = read.await?;
            objects.extend(items);
            token = next;
            if token.is_none() {
                return Ok(SinkResponse {
                    query_objects: objects,
                    ..SinkResponse::default()
                });
            }
        }
    }

    /// Creates an object. Without read permission, this skips the existence check and relies on the server to report an existing object.
    async fn create(&self) -> Result<SinkResponse, Fault> {
        let keeps_existing = self.request().precheck_exist && self.request().subresource.is_none();
        if keeps_existing && self.may_read {
            match self.get().await {
                Err(fault) if fault.kind == FaultKind::ResourceNotFound => {}
                existing => return existing,
            }
        }
        match self.send().await {
            Ok(body) => self.write_response(body).await,
            Err(refusal) if keeps_existing && refusal.race == Some(Race::Created) => {
                match self.may_read {
                    true => self.get().await,
                    false => self.existing(),
                }
            }
            Err(refusal) => Err(refusal.fault),
        }
    }

    async fn review(&self) -> Result<SinkResponse, Fault> {
        check_review(self.sink, self.call, self.owner).await?;
        let body = self.send().await.map_err(|refusal| refusal.fault)?;
        Ok(SinkResponse {
            query_objects: vec![self.read(body, document).await?],
            ..SinkResponse::default()
        })
    }

    /// Returns the result for an existing object, using only the identity that the request contained.
    fn existing(&self) -> Result<SinkResponse, Fault> {
        let request = self.request();
        let non_empty = |text: &str| (!text.is_empty()).then(|| Value::from(text));
        let fields = |pairs: [(&str, Option<Value>); 2]| -> Map<String, Value> {
            let pairs = pairs.into_iter();
            pairs
                .filter_map(|(name, value)| Some((name.to_owned(), value?)))
                .collect()
        };
        let mut object = fields([
            (
                "apiVersion",
                non_empty(&api_version(&request.group, &request.version)),
            ),
            ("kind", non_empty(&request.kind)),
        ]);
        let metadata = fields([
            ("name", non_empty(&request.name)),
            ("namespace", non_empty(&request.namespace)),
        ]);
        object.insert("metadata".to_owned(), metadata.into());
        let object = Document::of(&object).map_err(|error| generic(error.to_string()))?;
        Ok(SinkResponse {
            query_objects: vec![object],
            ..SinkResponse::default()
        })
    }

    async fn change(&self) -> Result<SinkResponse, Fault> {
        match self.send().await {
            Ok(body) => self.write_response(body).await,
            Err(refusal)
                if !refusal.nulls.is_empty() && self.request().verb == KubernetesVerb::Apply =>
            {
                Box::pin(self.mend_apply(refusal)).await
            }
            Err(refusal) => Err(refusal.fault),
        }
    }

    /// Repeats an apply that the server has refused because of a null.
    async fn mend_apply(&self, refusal: Refusal) -> Result<SinkResponse, Fault> {
        let Ok(body) = serde_json::from_str(self.call.body().unwrap_or_default()) else {
            return Err(refusal.fault);
        };
        let send = |body: Value| async move {
            let response = self.send_body(body.to_string()).await?;
            Ok(self.write_response(response).await?)
        };
        let version_of = |response: &SinkResponse| {
            let object = response.query_objects.first()?.to_value();
            field::at(&object, "/metadata/resourceVersion").cloned()
        };
        let mended = mend(
            (body, refusal),
            send,
            |refusal| refusal.nulls.clone(),
            version_of,
        )
        .await;
        mended.map_err(|refusal| refusal.fault)
    }

    /// Applies an object. An apply with a resource version also requires the object's uid, so that it cannot create a new object.
    async fn apply(&self) -> Result<SinkResponse, Fault> {
        if !self.call.reads_uid() {
            return self.change().await;
        }
        let found = self.get().await.map_err(|fault| match fault.kind {
            FaultKind::ResourceNotFound => Fault::new(
                FaultKind::ResourceConflict,
                format!("{}: the object does not exist any more", self.call),
            ),
            _ => fault,
        })?;
        let object = found.query_objects.first().map(Document::to_value);
        let uid = object.as_ref().and_then(|object| {
            let uid = field::at(object, "/metadata/uid")?;
            uid.as_str()
        });
        let pinned = self
            .call
            .with_uid_precondition(uid.unwrap_or_default())
            .map_err(generic)?;
        let pinned_sender = Sender {
            call: &pinned,
            ..*self
        };
        pinned_sender.change().await
    }

    async fn delete(&self) -> Result<SinkResponse, Fault> {
        match self.send().await {
            Ok(body) => Ok(SinkResponse {
                query_objects: vec![self.read(body, document).await?],
                changed: true,
                ..SinkResponse::default()
            }),
            Err(refusal) if refusal.fault.kind == FaultKind::ResourceNotFound => {
                Ok(SinkResponse::default())
            }
            Err(refusal) => Err(refusal.fault),
        }
    }

    async fn write_response(&self, body: Chunks) -> Result<SinkResponse, Fault> {
        let read = self.read(body, |body| {
            let object = document(body)?;
            let version = version_of(object.as_str());
            Ok((object, version))
        });
        let (object, version) = read.await?;
        Ok(SinkResponse {
            query_objects: vec![object],
            changed: self.sink.versions.is_new(self.request(), version),
            ..SinkResponse::default()
        })
    }

    /// Fetches this path. `already_read` is the size of the earlier pages, in bytes.
    async fn receive(&self, url: &str, already_read: usize) -> Result<Chunks, Fault> {
        let outgoing = Request::get(url).body(Body::empty());
        let received = self.exchange(outgoing, false, already_read).await;
        received.map_err(|refusal| refusal.fault)
    }

    /// Sends the call itself.
    async fn send(&self) -> Result<Chunks, Refusal> {
        self.send_body(self.call.body().unwrap_or_default().to_owned())
            .await
    }

    async fn send_body(&self, mut body: String) -> Result<Chunks, Refusal> {
        if self.request().verb == KubernetesVerb::Apply {
            body = for_yaml(&body).unwrap_or(body);
        }
        let mut url = self.call.url().to_string();
        if self.is_strict && self.request().verb == KubernetesVerb::Patch {
            url.push(if url.contains('?') { '&' } else { '?' });
            url.push_str("fieldValidation=Strict");
        }
        let outgoing = Request::builder()
            .method(self.call.method().name())
            .uri(url)
            .header(header::CONTENT_TYPE, self.call.media_type())
            .body(Body::from(body.into_bytes()));
        self.exchange(outgoing, self.request().is_mutating(), 0)
            .await
    }

    /// Adds the accepted format, and the identity on whose behalf the sink sends the call.
    pub(super) fn with_headers(
        &self,
        outgoing: http::Result<Request<Body>>,
    ) -> Result<Request<Body>, Fault> {
        let description = self.call;
        let mut outgoing = outgoing.map_err(|error| generic(format!("{description}: {error}")))?;
        outgoing.headers_mut().insert(
            header::ACCEPT,
            header::HeaderValue::from_static("application/json"),
        );
        if self.request().metadata_only {
            metadata::prefer(&mut outgoing);
        }
        if let Some(account) = self.service_account {
            impersonate(outgoing.headers_mut(), account)
                .map_err(|error| generic(format!("{description}: {error}")))?;
        }
        if let Some(configurator) = self.configurator {
            identify(outgoing.headers_mut(), configurator);
        }
        Ok(outgoing)
    }

    async fn exchange(
        &self,
        outgoing: http::Result<Request<Body>>,
        is_mutating: bool,
        already_read: usize,
    ) -> Result<Chunks, Refusal> {
        let description = self.call.to_string();
        let outgoing = self.with_headers(outgoing)?;
        let exchange = self
            .sink
            .exchange(&description, outgoing, self.reservation, already_read);
        let (parts, body) = exchange.await?;
        let verb = self.request().verb;
        self.warnings.receive(
            &description,
            &parts.headers,
            self.may_read || verb == KubernetesVerb::Create,
        );
        if parts.status.is_success() {
            return Ok(body);
        }
        let status_body = self.sink.read_status(body, self.owner).await;
        let mut fault = classify(
            &description,
            is_mutating,
            parts.status,
            &parts.headers,
            &status_body,
        );
        let race = Race::of_response(parts.status.as_u16(), &status_body, &self.request().plural);
        if is_mutating && fault.kind == FaultKind::ResourceConflict && race.is_none() {
            fault.kind = FaultKind::ResourceMutation;
        }
        let is_unknown_path = fault.kind == FaultKind::ResourceNotFound
            && (verb == KubernetesVerb::List || !status_body.names_object());
        if is_unknown_path {
            self.note_unserved(&fault);
        }
        // These verbs take a 404 as the absence of their object.
        if is_unknown_path && matches!(verb, KubernetesVerb::Get | KubernetesVerb::Delete) {
            Box::pin(super::discovery::check_unserved(
                self.sink, self.call, self.owner,
            ))
            .await?;
        }
        if is_mismatch(self.request(), parts.status, &status_body) {
            fault.kind = FaultKind::ResourceConflict;
        }
        if is_mutating
            && !self.may_read
            && may_reveal_content(self.request().verb, parts.status)
            && !status_body.was_refused_before_reading()
        {
            fault.message = match status_body.reason.as_str() {
                "" => format!("{description}: {}; {WITHHELD_MESSAGE}", parts.status),
                reason => format!(
                    "{description}: {} ({reason}); {WITHHELD_MESSAGE}",
                    parts.status
                ),
            };
        }
        let nulls = status_body.refused_nulls();
        Err(Refusal { fault, race, nulls })
    }
}

/// Returns whether the error response to a change may reveal stored content. For a `create`, only a conflict response can reveal it.
fn may_reveal_content(verb: KubernetesVerb, status: StatusCode) -> bool {
    match verb {
        KubernetesVerb::Create => status == StatusCode::CONFLICT,
        _ => !matches!(status, StatusCode::UNAUTHORIZED | StatusCode::NOT_FOUND),
    }
}
