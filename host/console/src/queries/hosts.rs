//! Gathers the evidence that hosts are alive, and puts its doubts into words.

use std::time::Duration;

use axum::http::{StatusCode, header};
use configurator_cluster::objects::describe_error;
use configurator_core::evidence::{Doubt, Evidence, Report, Role, SeenLease, Server};
use configurator_core::request::ObjectRef;
use configurator_host::internal::shards::leases::{
    GROUP_LABEL, UNSHARDED_LABEL, UNWATCHED, UNWRITTEN, profile_of, shard_of,
};
use configurator_resource::Configurator;
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;
use k8s_openapi::api::coordination::v1::Lease;
use kube::api::{ListParams, ObjectList, ObjectMeta};
use kube::client::Body;
use kube::core::Request;
use kube::{Client, Resource as _, ResourceExt as _};
use tokio::time::timeout;

use crate::Error;

const DEFAULT_NAMESPACE: &str = "configurator";
const MAX_LEASES: u32 = 5000;
const TIMEOUT: Duration = Duration::from_secs(8);

/// Reads the Leases of all hosts. If the user may not list them cluster-wide, reads those in `namespace`, or else in the chart's default.
pub async fn gather(client: &Client, namespace: Option<&str>) -> Evidence {
    let gathered = timeout(
        TIMEOUT,
        Box::pin(read(client, namespace.unwrap_or(DEFAULT_NAMESPACE))),
    )
    .await;
    let reason = match gathered {
        Ok(Ok(evidence)) => return evidence,
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("no response within {TIMEOUT:?}"),
    };
    Evidence {
        gap: Some(format!("cannot list leases: {reason}")),
        ..Evidence::default()
    }
}

async fn read(client: &Client, namespace: &str) -> Result<Evidence, Error> {
    let mut evidence = Evidence::default();
    for namespace in [None, Some(namespace)] {
        match tokio::try_join!(
            list(client, namespace, GROUP_LABEL),
            list(client, namespace, UNSHARDED_LABEL)
        ) {
            Ok((grouped, unsharded)) => {
                evidence.leases = [grouped, unsharded].concat();
                break;
            }
            Err(error) if error.status == StatusCode::FORBIDDEN => {
                let place = namespace.map_or("cluster-wide".to_owned(), |name| {
                    format!("in the namespace {name}")
                });
                evidence.gap = Some(format!(
                    "you may not list leases.coordination.k8s.io {place}; ask for the permission, or set CONFIGURATOR_SHARDING__NAMESPACE to the namespace of the hosts"
                ));
            }
            Err(error) => return Err(error),
        }
    }
    if evidence.leases.is_empty()
        && evidence.gap.is_none()
        && client
            .apiserver_version()
            .await?
            .git_version
            .ends_with("+configurator")
    {
        evidence.server = Server::Embedded;
    }
    Ok(evidence)
}

async fn list(
    client: &Client,
    namespace: Option<&str>,
    label: &str,
) -> Result<Vec<SeenLease>, Error> {
    let params = ListParams::default().labels(label).limit(MAX_LEASES);
    let request = Request::new(Lease::url_path(&(), namespace))
        .list(&params)
        .map_err(Error::unavailable)?;
    let (head, body) = client.send(request.map(Body::from)).await?.into_parts();
    let body = body.collect_bytes().await?;
    if !head.status.is_success() {
        return Err(Error::new(head.status, head.status));
    }
    let list: ObjectList<Lease> = serde_json::from_slice(&body)
        .map_err(|error| Error::unavailable(describe_error(&error)))?;
    if list
        .metadata
        .continue_
        .as_ref()
        .is_some_and(|token| !token.is_empty())
    {
        return Err(Error::unavailable(format!(
            "there are more than {MAX_LEASES}"
        )));
    }
    let now = head
        .headers
        .get(header::DATE)
        .and_then(|date| DateTimeParser::new().parse_timestamp(date).ok());
    let seen = list.iter().map(|lease| Some(seen(lease, now?)));
    seen.collect::<Option<_>>().ok_or_else(|| {
        Error::unavailable("the response has no Date header; check whether a proxy removes it")
    })
}

/// Uses the time at which the server stored the renewal, so that the clocks of the user and of the host do not matter.
fn seen(lease: &Lease, now: Timestamp) -> SeenLease {
    let spec = lease.spec.clone().unwrap_or_default();
    let renewals = lease.managed_fields().iter().filter_map(|entry| {
        entry.fields_v1.as_ref()?.0.pointer("/f:spec/f:renewTime")?;
        Some(entry.time.as_ref()?.0)
    });
    let renewed = renewals.max().or(spec.renew_time.map(|time| time.0));
    let group = lease.labels().get(GROUP_LABEL).cloned().unwrap_or_default();
    let role = match shard_of(&group, &lease.name_any()) {
        _ if group.is_empty() => Role::Unsharded,
        Some(shard) => Role::Shard(shard),
        None => Role::Host(profile_of(lease).map(|profile| profile.shards)),
    };
    SeenLease {
        group: (lease.namespace().unwrap_or_default(), group),
        role,
        unwritten: lease
            .annotations()
            .get(UNWRITTEN)
            .cloned()
            .unwrap_or_default(),
        is_unwatched: lease
            .annotations()
            .get(UNWATCHED)
            .is_some_and(|value| value == "true"),
        holder: spec.holder_identity.filter(|holder| !holder.is_empty()),
        // A time in the distant future is no evidence either.
        age: renewed.map_or(Duration::MAX, |time| {
            now.duration_since(time).unsigned_abs()
        }),
        duration: Duration::from_secs(
            spec.lease_duration_seconds
                .unwrap_or(0)
                .try_into()
                .unwrap_or(0),
        ),
    }
}

/// Returns the facts about a status that names these hosts.
#[must_use]
pub fn report<'a>(
    metadata: &ObjectMeta,
    observed_generation: Option<i64>,
    hosts: Vec<&'a str>,
) -> Report<'a> {
    let observed_generation =
        observed_generation.filter(|seen| *seen != configurator_core::unreported::GENERATION);
    // Hosts do not add their names during a deletion.
    let is_named = (observed_generation.is_some() || !hosts.is_empty())
        && metadata.deletion_timestamp.is_none();
    Report {
        key: metadata.name.clone().map(|name| ObjectRef {
            namespace: metadata.namespace.clone().unwrap_or_default(),
            name,
        }),
        hosts: is_named.then_some(hosts),
        generation: metadata.generation,
        observed_generation,
    }
}

/// Returns the reasons to distrust what the hosts of a Configurator have written. `None` stands for one that the user cannot see.
#[must_use]
pub fn doubts(evidence: &Evidence, configurator: Option<&Configurator>) -> Vec<Doubt> {
    let report = configurator.map(|configurator| {
        let status = configurator.status.as_ref();
        let hosts = status
            .into_iter()
            .flat_map(|status| &status.hosts)
            .map(|host| host.name.as_str());
        report(
            &configurator.metadata,
            status.and_then(|status| status.observed_generation),
            hosts.collect(),
        )
    });
    evidence.doubts(&report.unwrap_or_default())
}

/// Returns why even live hosts may not keep the sets and flows of a Configurator current.
#[must_use]
pub fn standstill(configurator: &Configurator) -> Option<String> {
    if configurator.spec.suspend {
        return Some("the Configurator is suspended".to_owned());
    }
    let conditions = &configurator.status.as_ref()?.conditions;
    let ready = conditions
        .iter()
        .find(|condition| condition.type_ == "Ready")?;
    let is_stopped = match ready.reason.as_str() {
        "Loading" => true,
        "RunningPrevious" | "RolloutHeld" | "RolloutHalted" | "RegistrationFailed"
        | "CertificateInvalid" => false,
        _ => ready.status == "False",
    };
    is_stopped.then(|| format!("the Configurator is not ready ({})", ready.reason))
}

/// Returns the reason of a doubt, as a condition has it.
#[must_use]
pub const fn reason(doubt: &Doubt) -> &'static str {
    match doubt {
        Doubt::NoHost | Doubt::OnlyOtherHosts => "NoHost",
        Doubt::Unwatched => "ConfiguratorsNotWatched",
        Doubt::Unwritten => "StatusNotWritten",
        Doubt::UnheldShards(..) => "ShardsWithoutHolder",
        Doubt::Outdated => "StatusOutdated",
        Doubt::Unreadable(_) | Doubt::NoLease => "HostsUnknown",
    }
}

/// Returns the message of a doubt.
#[must_use]
pub fn message(doubt: &Doubt) -> String {
    match doubt {
        Doubt::NoHost => "no host is alive, or none can renew its Lease; check the hosts' Pods, logs and permissions".to_owned(),
        Doubt::Unwatched => "a host cannot watch the Configurators, so it misses their changes; check the hosts' logs and permissions".to_owned(),
        Doubt::Unwritten => "a host cannot write the status or the Lease that claims this Configurator; check the hosts' logs and the quota on Leases, and compare their roles with the output of `configurator rbac`".to_owned(),
        Doubt::OnlyOtherHosts => "no host runs this Configurator, although other hosts are alive; check the Pods and the scope of its hosts".to_owned(),
        Doubt::UnheldShards(unheld, total) => format!("{unheld} of {total} shards have no holder, so their objects wait; check the hosts' logs"),
        Doubt::Outdated => "the status is older than the spec, and does not reflect the latest change yet".to_owned(),
        Doubt::Unreadable(reason) => format!("it is unknown whether a host is alive: {reason}"),
        Doubt::NoLease => "it is unknown whether a host is alive: no host has a Lease; check that a host runs and may write Leases".to_owned(),
    }
}
