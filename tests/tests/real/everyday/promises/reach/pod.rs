//! The Pod in which the Sites run their commands. On a real cluster, KWOK runs them.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{ExecRequest, Operation};
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink};

use crate::everyday::promises::oracles::Promise;
use crate::everyday::promises::roles::{Access, Roles};
use crate::everyday::promises::wire::Wire;

/// The only program that a rule allows. It echoes its input. Its argument is the *subject*, `SITE/REVISION`.
pub const PROGRAM: &str = "psql";

#[derive(Default)]
pub struct PodState {
    /// For each command of a subject, the number of its run.
    pub commands: BTreeMap<String, Vec<usize>>,
    /// The next command whose subject has this prefix loses its response.
    pub loses: Option<String>,
    /// The number of further commands that exit with 1.
    pub failures: usize,
    pub is_revoked: bool,
}

impl PodState {
    pub fn heal(&mut self) {
        (self.loses, self.failures) = (None, 0);
    }
}

/// A wrapper of the Kubernetes sink.
pub struct Pod {
    pub wire: Arc<Wire>,
    pub inner: Arc<dyn Sink>,
}

impl Pod {
    /// Records a command, and returns its exit code unless the response is lost.
    fn receive(&self, exec: &ExecRequest, stdin: &str) -> Option<i32> {
        let (journal, subject) = (&self.wire.journal, &exec.command[1]);
        let is_granted = exec.program() == PROGRAM && !journal.lock().pod.is_revoked;
        journal.check(Promise::CommandNeedsGrant, is_granted, || {
            format!("{exec} ran for {subject}")
        });
        let mut records = journal.lock();
        records
            .secrets
            .insert(stdin.split('\'').nth(1).unwrap().into());
        let (site, _) = subject.split_once('/').unwrap();
        let runs = records.run_numbers.get(site).copied().unwrap_or(0);
        let pod = &mut records.pod;
        pod.commands.entry(subject.clone()).or_default().push(runs);
        let exit_code = i32::from(pod.failures > 0);
        pod.failures = pod.failures.saturating_sub(1);
        let loss = pod.loses.take_if(|prefix| subject.starts_with(&**prefix));
        loss.is_none().then_some(exit_code)
    }

    fn check_roles(&self, roles: &Roles, exec: &ExecRequest, scope: &Scope) {
        let user = scope
            .service_account
            .as_ref()
            .map_or(roles.host.clone(), |account| account.user());
        for verb in ["get", "create"] {
            let access = Access {
                verb: verb.into(),
                group: String::new(),
                resource: "pods".into(),
                subresource: "exec".into(),
                namespace: exec.pod.namespace.clone(),
                name: exec.pod.name.clone(),
            };
            self.wire.journal.check(
                Promise::PrintedRolesSuffice,
                roles.allow(&user, &access),
                || format!("{access:?}"),
            );
        }
    }
}

#[async_trait]
impl Sink for Pod {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Operation::Exec(exec) = operation.operation() else {
            return self.inner.execute(operation, scope).await;
        };
        let stdin = exec.stdin.as_deref().unwrap();
        let exit_code = self.receive(exec, str::from_utf8(stdin).unwrap());
        self.wire
            .journal
            .note(format!("  exec {}: {exit_code:?}", exec.command[1]));
        self.wire.dice.pause(&[1, 40, 900]).await;
        match &self.wire.roles {
            Some(roles) => self.check_roles(roles, exec, scope),
            None => drop(self.inner.execute(operation, scope).await?),
        }
        let lost = || Fault::new(FaultKind::OutcomeUnknown, "the response is lost");
        exec.respond(exit_code.ok_or_else(lost)?, stdin, stdin)
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}
