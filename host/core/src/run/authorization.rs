//! Checks operations against the capabilities of a run.

use serde_json::Value;

use super::Run;
use crate::authorization::{
    AuthorizationError, AuthorizedOperation, Caller, authorize, authorize_field_transfer,
    authorize_metadata_patch, check_all_rules, with_reach,
};
use crate::capability::Capabilities;
use crate::fault::Fault;
use crate::handler::Wake;
use crate::plan::{
    EarlierSuccesses, EntryId, InvalidRequest, Plan, PlanRules, PlannedAction, PlannedStep,
};
use crate::request::{KubernetesRequest, KubernetesVerb, ObjectKey, Operation, Request, Requests};

impl Run {
    fn capabilities(&self) -> &Capabilities {
        self.scoped
            .as_deref()
            .unwrap_or(&self.configurator.capabilities)
    }

    pub(super) fn plan_rules(&self) -> PlanRules<'_> {
        let first = self.members.first();
        PlanRules {
            configurator: &self.configurator.key,
            capabilities: self.capabilities(),
            ceiling: &self.ceiling,
            namespace: first.map_or("", |member| &member.key.namespace),
            entry: self.entry_id(),
        }
    }

    /// Plans the requests that precede the deletion of an object's set. They execute concurrently.
    ///
    /// # Errors
    /// Fails if a request is invalid regardless of the rules.
    pub fn plan_pre_terminate(&self, requests: Vec<Request>) -> Result<Plan, InvalidRequest> {
        let first = self.members.first();
        let entry = EntryId {
            run: first.map_or("", |member| &member.uid),
            phase: "pre-terminate",
            number: 0,
        };
        let rules = PlanRules {
            entry,
            ..self.plan_rules()
        };
        let requests = Requests {
            resource_requests: requests,
            ..Requests::default()
        };
        Plan::with_names(
            requests,
            &EarlierSuccesses::default(),
            rules,
            &entry,
            &mut self.endpoint_resolver(),
        )
    }

    /// Returns a copy of the step with a different operation. Authorizes the new operation like any other request.
    #[must_use]
    pub fn with_operation(&self, step: &PlannedStep, operation: Operation) -> PlannedStep {
        let rules = self.plan_rules();
        let request = Request {
            operation,
            ..step.request.clone()
        };
        let action = match rules.authorize(&request, self.resolve_endpoint(&request)) {
            Ok(authorized) => PlannedAction::Send(Box::new(authorized)),
            Err(denied) => PlannedAction::Refuse(denied.into_fault()),
        };
        PlannedStep {
            request,
            action,
            on_error: step.on_error,
        }
    }

    /// Authorizes an operation that `field_manager` sends for a member of the object's set.
    ///
    /// # Errors
    /// Fails like [`authorize`].
    pub fn authorize_member(
        &self,
        operation: &Operation,
        field_manager: &str,
    ) -> Result<AuthorizedOperation, AuthorizationError> {
        let caller = self.caller_of_members(field_manager);
        let capabilities = self.capabilities();
        authorize(operation, caller, capabilities, &self.ceiling)
    }

    /// Authorizes a patch from `field_manager` that changes only the field ownership of a member. See [`authorize_field_transfer`].
    ///
    /// # Errors
    /// Fails like [`authorize`].
    pub fn authorize_field_transfer(
        &self,
        target: &KubernetesRequest,
        managed_fields: &Value,
        field_manager: &str,
    ) -> Result<AuthorizedOperation, AuthorizationError> {
        let caller = self.caller_of_members(field_manager);
        let capabilities = self.capabilities();
        authorize_field_transfer(target, managed_fields, caller, capabilities, &self.ceiling)
    }

    /// Authorizes a merge patch from `field_manager` that removes the set's marks from the metadata of a member.
    ///
    /// # Errors
    /// Fails like [`authorize`].
    pub fn authorize_unmarking(
        &self,
        target: &KubernetesRequest,
        metadata: &Value,
        field_manager: &str,
    ) -> Result<AuthorizedOperation, AuthorizationError> {
        let caller = self.caller_of_members(field_manager);
        authorize_metadata_patch(target, metadata, caller, self.capabilities(), &self.ceiling)
    }

    fn caller_of_members<'a>(&'a self, field_manager: &'a str) -> Caller<'a> {
        let first = self.members.first();
        Caller {
            field_manager,
            namespace: first.map_or("", |member| &member.key.namespace),
            partition: &self.configurator.key.namespace,
            effect: &self.id,
        }
    }

    /// Checks that the rules allow a verb on a member of a set. This authorizes nothing. The host checks each request again when it sends
    /// the request.
    ///
    /// # Errors
    /// Fails like [`check_watch`](Self::check_watch).
    pub fn check_member(&self, key: &ObjectKey, verb: KubernetesVerb) -> Result<(), Fault> {
        check_all_rules(self.capabilities(), &self.ceiling, |rules| {
            rules.check_object(key, verb)
        })
        .map_err(|fault| {
            with_reach(
                fault,
                &self.configurator.key.namespace,
                Some(&key.namespace),
            )
        })
    }

    /// Checks that the rules allow watching set members with the same kind and namespace as this object.
    ///
    /// # Errors
    /// Fails with [`ResourcePermission`](crate::fault::FaultKind::ResourcePermission). The message names the rule set that is missing the
    /// permission.
    pub fn check_watch(&self, key: &ObjectKey) -> Result<(), Fault> {
        check_all_rules(self.capabilities(), &self.ceiling, |rules| {
            rules.check_wait(key)
        })
        .map_err(|fault| {
            with_reach(
                fault,
                &self.configurator.key.namespace,
                Some(&key.namespace),
            )
        })
    }

    /// Checks that the handler may wait for these objects.
    pub(super) fn check_wait(&self, wake: &Wake) -> Result<(), Fault> {
        wake.objects
            .iter()
            .try_for_each(|key| self.check_watch(key))
    }
}
