//! Handles GET requests for one object or a paginated list.

use std::cell::Cell;
use std::collections::{BTreeMap, HashMap};
use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;
use configurator_schema::FieldError;
use configurator_store::Read;
use http::StatusCode;
use serde_json::{Value, json};

use crate::call::Call;
use crate::chunks::Chunks;
use crate::continuation::Continuation;
use crate::history::ChangeKind;
use crate::keys;
use crate::object::{self, SelectableFields};
use crate::output::{ListMeta, Output, selectable_fields_of};
use crate::query::Query;
use crate::request::ResourcePath;
use crate::resource::Resource;
use crate::selector::Selector;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::target::Target;

/// Returns one object in its stored form.
pub(crate) fn get(
    server: &Inner,
    resource: &Resource,
    namespace: &str,
    name: &str,
) -> Result<Bytes> {
    let key = keys::object(&resource.storage, namespace, name);
    server
        .store
        .get(key.as_bytes())?
        .ok_or_else(|| Status::not_found(resource, name))
}

/// Returns all selected objects and the current revision.
pub(crate) fn list_all(
    server: &Inner,
    resource: &Resource,
    path: &ResourcePath,
    selector: &Selector,
) -> Result<(u64, Vec<Bytes>)> {
    let scope = Scope {
        resource,
        namespace: path.namespace.as_deref(),
        name: path.name.as_deref(),
        selector,
        remaining_bytes: Cell::new(usize::MAX),
    };
    server.store.read(|state| {
        let mut items = Vec::new();
        scope.scan(state, None, &mut |_, value| {
            items.push(Bytes::copy_from_slice(value));
            true
        })?;
        Ok((state.revision(), items))
    })?
}

/// Returns one page of a list.
///
/// Later pages list the objects that existed at the revision of the first page. An object that has changed since then appears in its
/// current state, and a watch from the list's revision repeats that change. After [`continue_age`](crate::ApiServerOptions::continue_age),
/// or when the history no longer covers that revision, the server refuses a later page with a token that continues from the newest state.
///
/// Returns `None` if the scan would read at least `limit` bytes of objects.
pub(crate) fn list(
    server: &Inner,
    resource: &Arc<Resource>,
    path: &ResourcePath,
    query: &Query,
    output: &Output,
    limit: usize,
) -> Result<Option<Chunks>> {
    let selector = Selector::parse(&query.label_selector, &query.field_selector, resource)?;
    let start = Start::from_query(query)?;
    let now = server.now();
    let started_at = match &start.page {
        Some(page) => {
            page.check_age(now, server.options.continue_age)?;
            page.started_at().unwrap_or(now)
        }
        None => now,
    };
    let scope = Scope {
        resource,
        namespace: path.namespace.as_deref(),
        name: None,
        selector: &selector,
        remaining_bytes: Cell::new(limit),
    };
    let channel = server.history.channel(&resource.storage);
    let (items, meta) = server.store.read(|state| {
        let current = state.revision();
        let revision = start.revision(current)?;
        let past = if revision == current {
            ChangesSinceRevision::default()
        } else {
            let expired = || match &start.page {
                Some(page) => page.expired(),
                None => Status::expired(EXPIRED),
            };
            ChangesSinceRevision::between(
                channel.since(revision, usize::MAX).map_err(|_| expired())?,
                current,
                &scope,
            )?
        };
        collect(&scope, state, &start, query.limit, past).map(|(items, next, remaining)| {
            let continue_token =
                next.map(|after| Continuation::new(revision, after, started_at).encode());
            let remaining = (selector.is_empty() && continue_token.is_some()).then_some(remaining);
            (
                items,
                ListMeta {
                    revision,
                    continue_token,
                    remaining,
                },
            )
        })
    })??;
    match scope.remaining_bytes.get() {
        0 => Ok(None),
        _ => output.list(resource, &items, &meta).map(Some),
    }
}

const EXPIRED: &str = "The resourceVersion for the provided list is too old.";

/// The part of the store that a list covers.
struct Scope<'a> {
    resource: &'a Resource,
    namespace: Option<&'a str>,
    name: Option<&'a str>,
    selector: &'a Selector,
    /// The number of object bytes that the scan may still read. The scan stops at 0.
    remaining_bytes: Cell<usize>,
}

impl Scope<'_> {
    fn prefix(&self) -> String {
        match self.namespace {
            Some(namespace) => keys::namespace_prefix(&self.resource.storage, namespace),
            None => keys::resource_prefix(&self.resource.storage),
        }
    }

    fn selects(&self, namespace: &str, name: &str, value: &[u8]) -> Result<bool> {
        if self.name.is_some_and(|only| only != name)
            || !self.selector.matches_key(namespace, name)
            || !self.selector.may_match(value)
        {
            return Ok(false);
        }
        if !self.selector.needs_content() {
            return Ok(true);
        }
        let fields = if self.selector.needs_labels_only() {
            SelectableFields::labels_of(value)?
        } else {
            selectable_fields_of(value, self.resource)?
        };
        Ok(self.selector.matches(namespace, name, &fields))
    }

    /// Visits the selected objects after a key, until `visit` returns false.
    fn scan(
        &self,
        state: &dyn Read,
        after: Option<&str>,
        visit: &mut dyn FnMut(&str, &[u8]) -> bool,
    ) -> Result<()> {
        let prefix = self.prefix();
        // Look up a single object directly, without a scan.
        let only = self.name.or_else(|| self.selector.only_name());
        if let (Some(name), Some(namespace)) = (
            only,
            if self.resource.namespaced {
                self.namespace
            } else {
                Some("")
            },
        ) {
            let key = keys::object(&self.resource.storage, namespace, name);
            if let Some(value) = state.get(key.as_bytes())?
                && after.is_none_or(|after| key.as_str() > after)
                && self.selects(namespace, name, &value)?
            {
                visit(&key, &value);
            }
            return Ok(());
        }
        let mut error = None;
        state.scan(
            prefix.as_bytes(),
            after.map(str::as_bytes),
            &mut |key, value| {
                self.remaining_bytes
                    .set(self.remaining_bytes.get().saturating_sub(value.len()));
                if self.remaining_bytes.get() == 0 {
                    return ControlFlow::Break(());
                }
                let Some((namespace, name)) = keys::namespace_and_name(key) else {
                    return ControlFlow::Continue(());
                };
                match self.selects(namespace, name, value) {
                    Ok(false) => ControlFlow::Continue(()),
                    Ok(true) => match std::str::from_utf8(key) {
                        Ok(key) if !visit(key, value) => ControlFlow::Break(()),
                        _ => ControlFlow::Continue(()),
                    },
                    Err(status) => {
                        error = Some(status);
                        ControlFlow::Break(())
                    }
                }
            },
        )?;
        error.map_or(Ok(()), Err)
    }
}

/// The objects that were created or deleted since the revision of a list.
#[derive(Default)]
struct ChangesSinceRevision {
    /// The keys of objects that did not exist at that revision.
    added: HashMap<String, ()>,
    /// The objects that existed at that revision and have been deleted since.
    deleted: BTreeMap<String, Bytes>,
}

impl ChangesSinceRevision {
    fn between(
        changes: Vec<Arc<crate::history::Change>>,
        current: u64,
        scope: &Scope<'_>,
    ) -> Result<Self> {
        let mut past = Self::default();
        let mut existed: HashMap<String, bool> = HashMap::new();
        let prefix = scope.prefix();
        for change in changes {
            let key = keys::object(&change.storage, &change.namespace, &change.name);
            if change.revision > current || !key.starts_with(&prefix) {
                continue;
            }
            let existed = *existed
                .entry(key.clone())
                .or_insert(change.kind != ChangeKind::Added);
            match change.kind {
                ChangeKind::Added if !existed => {
                    past.added.insert(key, ());
                }
                ChangeKind::Deleted if existed => {
                    if scope.selects(&change.namespace, &change.name, &change.object)? {
                        past.deleted.insert(key, change.object.clone());
                    }
                }
                // The object was recreated with another uid. List only the old object, once.
                ChangeKind::Added => {
                    past.added.insert(key, ());
                }
                ChangeKind::Modified | ChangeKind::Deleted => {}
            }
        }
        Ok(past)
    }
}

type Page = (Vec<Bytes>, Option<String>, usize);

/// Collects a page. Returns its objects, the key to continue after, and the number of remaining objects.
fn collect(
    scope: &Scope<'_>,
    state: &dyn Read,
    start: &Start,
    limit: usize,
    mut past: ChangesSinceRevision,
) -> Result<Page> {
    let limit = if limit == 0 { usize::MAX } else { limit };
    let mut items: Vec<Bytes> = Vec::new();
    let mut last = String::new();
    let (mut has_more, mut remaining) = (false, 0usize);
    let after = start.page.as_ref().map(Continuation::after);
    if let Some(after) = after {
        past.deleted.retain(|key, _| key.as_str() > after);
    }
    let counts_remaining = scope.selector.is_empty();
    let mut take = |key: &str, value: Bytes| {
        if items.len() < limit {
            items.push(value);
            key.clone_into(&mut last);
            true
        } else {
            has_more = true;
            remaining += 1;
            counts_remaining
        }
    };
    let mut deleted = std::mem::take(&mut past.deleted).into_iter().peekable();
    let mut stopped = false;
    scope.scan(state, after, &mut |key, value| {
        while let Some((old, bytes)) = deleted.next_if(|(old, _)| old.as_str() <= key) {
            if !take(&old, bytes) {
                stopped = true;
                return false;
            }
        }
        if past.added.contains_key(key) {
            return true;
        }
        stopped = !take(key, Bytes::copy_from_slice(value));
        !stopped
    })?;
    if !stopped {
        for (old, bytes) in deleted {
            if !take(&old, bytes) {
                break;
            }
        }
    }
    Ok((items, has_more.then_some(last), remaining))
}

/// The starting point of a list.
struct Start {
    /// The continue token, if this page follows another.
    page: Option<Continuation>,
    revision_match: RevisionMatch,
}

enum RevisionMatch {
    Newest,
    NotOlderThan(u64),
    Exactly(u64),
}

impl Start {
    fn from_query(query: &Query) -> Result<Self> {
        let invalid = |errors: &[FieldError]| {
            Err(Status::invalid_kind(
                "meta.k8s.io",
                "ListOptions",
                "",
                errors,
            ))
        };
        let revision = parse_revision(&query.resource_version)?;
        let mut errors = Vec::new();
        if !query.resource_version_match.is_empty() && revision.is_none() {
            errors.push(FieldError::forbidden(
                "resourceVersionMatch",
                "resourceVersionMatch is forbidden unless resourceVersion is provided",
            ));
        }
        if query.send_initial_events.is_some() {
            errors.push(FieldError::forbidden(
                "sendInitialEvents",
                "sendInitialEvents is forbidden for list",
            ));
        }
        if !errors.is_empty() {
            return invalid(&errors);
        }
        if !query.continue_token.is_empty() {
            if revision.is_some_and(|revision| revision != 0) {
                return Err(Status::bad_request(
                    "specifying resource version is not allowed when using continue",
                ));
            }
            let page = Continuation::decode(&query.continue_token)?;
            return Ok(Self {
                revision_match: page
                    .revision()
                    .map_or(RevisionMatch::Newest, RevisionMatch::Exactly),
                page: Some(page),
            });
        }
        let revision_match = match (query.resource_version_match.as_str(), revision) {
            (_, None) => RevisionMatch::Newest,
            ("Exact", Some(0)) => {
                return invalid(&[FieldError::forbidden(
                    "resourceVersionMatch",
                    "resourceVersionMatch \"exact\" is forbidden for resourceVersion \"0\"",
                )]);
            }
            ("Exact", Some(revision)) => RevisionMatch::Exactly(revision),
            ("" | "NotOlderThan", Some(revision)) => RevisionMatch::NotOlderThan(revision),
            (other, Some(_)) => {
                return invalid(&[FieldError::not_supported(
                    "resourceVersionMatch",
                    &json!(other),
                    ["Exact", "NotOlderThan", ""],
                )]);
            }
        };
        Ok(Self {
            page: None,
            revision_match,
        })
    }

    fn revision(&self, current: u64) -> Result<u64> {
        match self.revision_match {
            RevisionMatch::Newest => Ok(current),
            RevisionMatch::NotOlderThan(requested) | RevisionMatch::Exactly(requested)
                if requested > current =>
            {
                let mut status = Status::new(
                    StatusCode::GATEWAY_TIMEOUT,
                    "Timeout",
                    format!("Too large resource version: {requested}, current: {current}"),
                );
                status.details = Some(
                    json!({"causes": [{"reason": "ResourceVersionTooLarge", "message": "Too large resource version"}], "retryAfterSeconds": 1}),
                );
                Err(status)
            }
            RevisionMatch::NotOlderThan(_) => Ok(current),
            RevisionMatch::Exactly(requested) => Ok(requested),
        }
    }
}

/// Parses a `resourceVersion` parameter. Returns `None` if it is empty.
pub(crate) fn parse_revision(text: &str) -> Result<Option<u64>> {
    if text.is_empty() {
        return Ok(None);
    }
    text.parse().map(Some).map_err(|_| {
        Status::bad_request(format!(
            "invalid resource version: resourceVersion: Invalid value: {text:?}: strconv.ParseUint: parsing {text:?}: invalid syntax"
        ))
    })
}

/// Returns the objects of another kind in the namespace of a request.
pub(crate) fn list_in_namespace(
    server: &Inner,
    call: &Call,
    api_version: &str,
    kind: &str,
) -> Result<Vec<(Target, Value)>> {
    let Some(resource) = server.registry().by_kind(api_version, kind) else {
        return Ok(Vec::new());
    };
    let path = ResourcePath {
        name: None,
        ..call.path.clone()
    };
    let (_, items) = list_all(
        server,
        &resource,
        &path,
        &Selector::parse("", "", &resource)?,
    )?;
    let objects = items.iter().map(|item| {
        let value = object::parse_stored(item)?;
        let target = Target {
            resource: resource.clone(),
            ..call.target(object::name(&value))
        };
        Ok((target, value))
    });
    objects.collect()
}
