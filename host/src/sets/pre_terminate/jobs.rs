//! The Jobs that requests of `pre-terminate` create.
//!
//! Only the Job itself tells whether a last backup has succeeded, so the host sets its `ttlSecondsAfterFinished` only after it has stored
//! the result. A finished Job otherwise stays, unless its Pod holds a claim that must go.

use std::time::Duration;

use configurator_cluster::objects::{items, text};
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::desired::replacement::Purpose;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::graph::data::{Holding, is_claim_name};
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::graph::health::health;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::Health;
use configurator_core::request::{KubernetesVerb, Operation, Readiness, Request};
use configurator_core::result::RequestResult;
use configurator_core::run::Run;
use configurator_core::time::Timestamp;
use serde_json::{Value, json};

use super::PreTerminator;
use crate::sets::faults::invalid;
use crate::sets::job_expiry::TTL;
use crate::sets::kinds::ServedKind;
use crate::sets::live::LiveSet;
use crate::sets::requests::MemberRequests;

const CREATION: &str = "/metadata/creationTimestamp";
/// The time for which a completed Job keeps a claim, so that log collectors and `kubectl wait` see its end.
const LINGER: Duration = Duration::from_secs(10);

/// A Job as a request describes it.
struct Job {
    key: MemberKey,
    kind: ServedKind,
    body: Value,
    /// True if the deletion waits for its result.
    is_awaited: bool,
}

impl Job {
    /// Returns the Job of a request, with the name that the server has reported if there is one.
    fn of(run: &Run, request: &Request, name: &str) -> Option<Self> {
        let Operation::Kubernetes(sent) = &request.operation else {
            return None;
        };
        let creates = matches!(sent.verb, KubernetesVerb::Apply | KubernetesVerb::Create);
        if !creates || (&*sent.group, &*sent.plural) != ("batch", "jobs") {
            return None;
        }
        let body = sent.body.as_ref()?.to_value();
        let first = |texts: [&str; 3]| {
            let found = texts.into_iter().find(|text| !text.is_empty());
            found.unwrap_or_default().to_owned()
        };
        let own = &run.members().first()?.key.namespace;
        Some(Self {
            key: MemberKey::Kubernetes {
                group: sent.group.clone(),
                kind: "Job".to_owned(),
                namespace: first([&sent.namespace, text(&body, "/metadata/namespace"), own]),
                name: first([name, &sent.name, text(&body, "/metadata/name")]),
            },
            kind: ServedKind {
                group: sent.group.clone(),
                version: sent.version.clone(),
                kind: "Job".to_owned(),
                plural: sent.plural.clone(),
                is_namespaced: true,
                has_status: true,
            },
            is_awaited: matches!(
                request.ready_when,
                Some(Readiness::Healthy | Readiness::Expression(_))
            ),
            body,
        })
    }

    /// Returns the time to live that the host sets later. Without the verb `apply`, it cannot.
    fn deferred_ttl(&self, run: &Run) -> Option<&Value> {
        let ttl = self.body.get("spec")?.get(TTL)?;
        let requests = MemberRequests { run };
        (self.is_awaited && !ttl.is_null() && requests.may_apply((&self.key, &self.kind)))
            .then_some(ttl)
    }

    /// Returns the claims that the Job mounts.
    fn claims(&self) -> Vec<MemberKey> {
        let volumes = items(&self.body, "/spec/template/spec/volumes").iter();
        let names = volumes.map(|volume| text(volume, "/persistentVolumeClaim/claimName"));
        Vec::from_iter(names.map(|name| MemberKey::claim(self.key.namespace(), name)))
    }
}

/// Returns a request without the time to live that the host sets later.
pub(super) fn without_ttl(run: &Run, mut request: Request) -> Request {
    if let Some(mut job) = Job::of(run, &request, "").filter(|job| job.deferred_ttl(run).is_some())
        && let Operation::Kubernetes(sent) = &mut request.operation
    {
        json_patch::merge(&mut job.body, &json!({"spec": {TTL: null}}));
        sent.body = Document::of(&job.body).ok().or(sent.body.take());
    }
    request
}

/// Fails a request whose Job is older than the owner, or had completed before the deletion. An earlier owner may have had the same name.
pub(super) fn refuse_stale(
    run: &Run,
    (request, result): (&Request, &mut RequestResult),
    owner: &Value,
) {
    let time = |object: &Value, path: &str| text(object, path).parse::<Timestamp>().ok();
    let is_before = |job: &Value, own: &str, owners: &str| {
        (time(job, own).zip(time(owner, owners))).is_some_and(|(own, owners)| own < owners)
    };
    if let Some(job) = Job::of(run, request, "")
        && let Some(live) = result.query_objects.first().map(Document::to_value)
        && (is_before(&live, CREATION, CREATION)
            || is_before(
                &live,
                "/status/completionTime",
                "/metadata/deletionTimestamp",
            ))
    {
        result.error = Some(invalid(format!(
            "{} has run before this deletion; delete that Job, so that the next attempt creates it again",
            job.key
        )));
    }
}

impl PreTerminator<'_> {
    /// Lets go of the Jobs whose results no longer matter. Returns whether the host must look again, because one may still hold a claim.
    ///
    /// # Errors
    /// Fails in an outage. Any other fault is an Event, because the deletion can go on.
    pub(in crate::sets) async fn end_jobs(
        &self,
        set: &LiveSet,
        (policy, now): (TerminationPolicy, Timestamp),
    ) -> Result<bool, Fault> {
        let (stored, mut is_running) = (&set.stored.pre_terminate, false);
        for request in stored.requests.iter().filter(|_| self.journal.is_none()) {
            let sent = stored.sent.get(&request.name);
            let Some(job) = sent.and_then(|sent| Job::of(self.run, request, &sent.object)) else {
                continue;
            };
            let deleted = || {
                let all = set.members.inventory();
                all.filter(|(key, member)| !set.members.retains(key, member, policy))
                    .map(|(key, _)| key)
            };
            let mut claim = None;
            for mounted in job.claims() {
                // The garbage collector takes the claims of a StatefulSet, and no watch of the set shows that.
                let may_follow = deleted().any(|key| {
                    Holding::of(key) == Holding::Claims && is_claim_name(mounted.name(), key.name())
                });
                is_running |= may_follow;
                if deleted().any(|key| *key == mounted)
                    || may_follow && self.actions.is_going(&mounted).await
                {
                    claim = Some(mounted);
                }
            }
            match self.end_job(&job, claim.is_some(), now).await {
                Ok(runs) => is_running |= runs,
                Err(fault) if fault.kind.is_outage() => return Err(fault),
                Err(fault) => self.events.warn(
                    "JobRemains",
                    match claim {
                        Some(claim) => format!("the Pod of {} holds {claim}; delete the Job when it has finished, because the host cannot: {fault}", job.key),
                        None => format!("the host cannot set {TTL} of {}, so delete it yourself: {fault}", job.key),
                    },
                ),
            }
        }
        Ok(is_running)
    }

    async fn end_job(&self, job: &Job, holds_claim: bool, now: Timestamp) -> Result<bool, Fault> {
        let (member, ttl) = ((&job.key, &job.kind), job.deferred_ttl(self.run));
        if !holds_claim && ttl.is_none() {
            return Ok(false);
        }
        let live = self.actions.read(member).await?;
        let Some(live) = live.filter(|live| live.pointer("/metadata/deletionTimestamp").is_none())
        else {
            return Ok(false);
        };
        let (requests, uid) = (
            MemberRequests { run: self.run },
            text(&live, "/metadata/uid"),
        );
        let end = text(&live, "/status/completionTime").parse::<Timestamp>();
        let has_finished = !matches!(health(&live, false), Health::Waiting(_))
            && !end.is_ok_and(|end| now < end.after(LINGER));
        let lacks_ttl = live.get("spec").and_then(|spec| spec.get(TTL)).is_none();
        let operation: AuthorizedOperation = match ttl {
            _ if holds_claim && has_finished => {
                requests.delete(member, uid, None, Purpose::Removal)?
            }
            Some(ttl) if lacks_ttl => requests.amend(member, &json!({"spec": {TTL: ttl}}), uid)?,
            _ => return Ok(holds_claim),
        };
        crate::sets::stores::if_found(self.actions.send(&job.key, &operation).await)?;
        Ok(holds_claim && !has_finished)
    }
}
