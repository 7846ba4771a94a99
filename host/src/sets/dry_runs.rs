//! Finds out with dry runs what stands between a member and its entry, because a refusal does not say whose field is at fault.

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects::{WrittenObject, apply_patch};
use configurator_core::desired::admission::Deviation;
use configurator_core::desired::hand_edits::{Addition, HandEdits};
use configurator_core::fault::Fault;
use http::HeaderValue;
use http::header::CONTENT_TYPE;
use kube::api::{Patch, PatchParams};
use kube::core::Request;
use serde_json::Value;

use super::requests::{Target, document};
use super::updates::Update;

/// The maximum number of dry runs that narrow down one group of suspects.
const MAX_DRY_RUNS: usize = 64;

type Built = Result<http::Request<Vec<u8>>, kube::core::request::Error>;

impl Update<'_> {
    pub(super) fn requests(&self) -> Request {
        let (key, kind) = self.member;
        Request::new(
            kind.api(self.actions.client, key.namespace())
                .resource_url(),
        )
    }

    /// Returns `managedFields` after the set has taken the additions of others that make `body` invalid, or `None` if there are none.
    pub(super) async fn find_hand_edits(
        &self,
        body: &Value,
        live: &Value,
    ) -> Result<Option<Value>, Fault> {
        let edits = HandEdits::new(body, live, &self.manager);
        for suspects in edits.suspects() {
            let without = |additions: &[Addition<'_>]| {
                let patch = Patch::Merge(json_patch::diff(live, &edits.applied_without(additions)));
                let request = self.requests().patch(
                    self.member.0.name(),
                    &PatchParams::default().dry_run(),
                    &patch,
                );
                Ok(request.map(|mut request| {
                    request.headers_mut().insert(
                        CONTENT_TYPE,
                        HeaderValue::from_static("application/json-patch+json"),
                    );
                    request
                }))
            };
            let Some(mut pending) = self.fewest(suspects, without).await? else {
                continue;
            };
            // A part of an addition may be enough, such as one of several limits.
            let mut culprits = Vec::new();
            while let Some(addition) = pending.pop() {
                let others = [&culprits[..], &pending].concat();
                let parts = self.fewest(edits.parts(&addition), |parts| {
                    without(&[&others, parts].concat())
                });
                match parts.await? {
                    Some(parts) => pending.extend(parts),
                    None => culprits.push(addition),
                }
            }
            return Ok(edits.reclaim(&culprits));
        }
        Ok(None)
    }

    /// Returns the part of the `drift` that `body` must keep for the server to accept it, or `None` if keeping all does not help.
    pub(super) async fn find_immutable<'d>(
        &self,
        drift: Vec<Deviation<'d>>,
        body: &Value,
        live: &Value,
    ) -> Result<Option<Vec<Deviation<'d>>>, Fault> {
        let keeping = |kept: &[Deviation<'d>]| {
            let mut body = body.clone();
            kept.iter()
                .for_each(|deviation| deviation.keep(&mut body, live));
            let patch =
                apply_patch(self.marked(&document(&body)?, Target::Present(self.uid, None))?);
            let params = PatchParams::apply(&self.manager).force().dry_run();
            Ok(self.requests().patch(self.member.0.name(), &params, &patch))
        };
        self.fewest(drift, keeping).await
    }

    /// Returns the items without which the server refuses the request, or `None` if it refuses it even with all of them.
    async fn fewest<T: Clone>(
        &self,
        mut items: Vec<T>,
        request: impl Fn(&[T]) -> Result<Built, Fault>,
    ) -> Result<Option<Vec<T>>, Fault> {
        if items.is_empty() || !self.is_accepted(request(&items)?).await? {
            return Ok(None);
        }
        // Later ranges come first, so that a removal moves no pending range.
        let mut pending = vec![(0, items.len())];
        for _ in 0..MAX_DRY_RUNS {
            let Some((start, end)) = pending.pop() else {
                return Ok(Some(items));
            };
            let mut fewer = items.clone();
            fewer.drain(start..end);
            if self.is_accepted(request(&fewer)?).await? {
                items = fewer;
            } else if end - start > 1 {
                let middle = start.midpoint(end);
                pending.extend([(start, middle), (middle, end)]);
            }
        }
        Ok(None)
    }

    async fn is_accepted(&self, request: Built) -> Result<bool, Fault> {
        let response = WrittenObject::send(self.actions.client, request).await;
        match response.map_err(|error| fault_of(&self.member.0.to_string(), true, &error)) {
            Err(fault) if fault.kind.is_outage() => Err(fault),
            response => Ok(response.is_ok()),
        }
    }
}
