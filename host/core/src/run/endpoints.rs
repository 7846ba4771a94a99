//! Gives each request the endpoint of its own object, and confines the failures of that endpoint to the object.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value;

use super::{Run, RunMember};
use crate::authorization::AuthorizationError;
use crate::configurator::DeletionDetection;
use crate::endpoint::{Endpoint, SCHEME};
use crate::fault::{Fault, FaultKind, Reaction};
use crate::glob;
use crate::handler::WatchEvent;
use crate::plan::{Conclusion, Plan, ResolvedEndpoint};
use crate::request::{Operation, Request};

impl Run {
    /// Returns the complete endpoint of a request, or `None` if the request uses no endpoint with `fromObject`.
    ///
    /// # Errors
    /// Fails if a field of the object is invalid, or if a request of a batch names no object.
    pub fn resolve_endpoint(&self, request: &Request) -> ResolvedEndpoint {
        let Some(endpoint) = self.incomplete_endpoint(request) else {
            return Ok(None);
        };
        let name = &endpoint.name;
        let member = self.owner_of(request).ok_or_else(|| {
            AuthorizationError::Invalid(format!(
                "the endpoint {name} depends on the object, so a request of a batch must name its object in `of`"
            ))
        })?;
        let resolved = endpoint.resolve(&member.object.to_value(), &member.key.namespace);
        let resolved = resolved.map_err(|problem| {
            let hint = match self.is_gone(member) {
                true => "; the object no longer exists, and only `deletion.by: Finalizer` keeps its fields",
                false => "",
            };
            Fault::new(FaultKind::ResourceGeneric, format!("the endpoint {name}: {problem}{hint}"))
        })?;
        Ok(Some(Arc::new(resolved)))
    }

    /// Returns a [`resolve_endpoint`](Self::resolve_endpoint) that parses an object only once for each endpoint.
    pub(super) fn endpoint_resolver(&self) -> impl FnMut(&Request) -> ResolvedEndpoint {
        let mut known = BTreeMap::new();
        move |request: &Request| match self.incomplete_endpoint(request) {
            None => Ok(None),
            Some(endpoint) => known
                .entry((&endpoint.name, request.of.clone()))
                .or_insert_with(|| self.resolve_endpoint(request))
                .clone(),
        }
    }

    /// Returns whether a request's object answers for its failure. A method that no rule allows remains the module's fault.
    #[must_use]
    pub fn is_up_to_object(&self, request: &Request) -> bool {
        let Operation::Http(http) = &request.operation else {
            return false;
        };
        let rules = self.configurator.capabilities.http.iter();
        let mut methods = rules.flat_map(|rule| &rule.methods);
        self.incomplete_endpoint(request).is_some()
            && methods.any(|pattern| glob::matches(pattern, &http.method))
    }

    /// Keeps the failures of an object's endpoint from counting against the module, and from delaying other objects.
    #[must_use]
    pub fn confine_failures(&self, plan: &Plan, mut concluded: Conclusion) -> Conclusion {
        let of_run = concluded
            .failure
            .iter_mut()
            .map(|failure| (failure, self.members.len() > 1));
        let of_objects = concluded
            .object_failures
            .values_mut()
            .map(|failure| (failure, false));
        for (failure, is_shared) in of_run.chain(of_objects) {
            let mut requests = plan.steps.iter().map(|step| &step.request);
            let request = requests.find(|request| request.name == failure.request_name);
            let Some(request) = request.filter(|request| self.is_up_to_object(request)) else {
                continue;
            };
            failure.is_caused_by_module = false;
            failure.server = None;
            if self.leaf.is_some() {
                // A change of the object restarts a failed chain, but not a failed phase.
                if self.resolve_endpoint(request).is_err() {
                    failure.reaction = Reaction::Park;
                }
            } else if failure.reaction == Reaction::Park
                && (is_shared
                    || self
                        .owner_of(request)
                        .is_some_and(|member| self.is_gone(member)))
            {
                // An unlimited wait would hold up the rest of the batch, or a new object with this name.
                failure.reaction = Reaction::Restart;
            }
        }
        concluded
    }

    /// Returns whether this version of the run's object has other endpoints than the run uses.
    #[must_use]
    pub fn has_outdated_endpoints(&self, object: &Value) -> bool {
        let values = |object: &Value| self.configurator.capabilities.endpoint_values(object);
        let current = values(object);
        let differs = |member: &RunMember| values(&member.object.to_value()) != current;
        !current.is_empty() && self.members.iter().any(differs)
    }

    fn incomplete_endpoint(&self, request: &Request) -> Option<&Arc<Endpoint>> {
        let Operation::Http(http) = &request.operation else {
            return None;
        };
        let name = http
            .url
            .strip_prefix(SCHEME)?
            .split(['/', '?', '#', '@'])
            .next()?;
        let mut endpoints = self.configurator.capabilities.endpoints.iter();
        endpoints.find(|endpoint| endpoint.name == name && endpoint.from_object.is_some())
    }

    fn owner_of(&self, request: &Request) -> Option<&RunMember> {
        match &request.of {
            Some(key) => self.members.iter().find(|member| member.key == *key),
            None => self.members.first().filter(|_| !self.is_batch()),
        }
    }

    /// Returns whether nobody can correct the object anymore.
    fn is_gone(&self, member: &RunMember) -> bool {
        member.event == WatchEvent::Deleted
            && self.configurator.deletion.detection != DeletionDetection::Finalizer
    }
}
