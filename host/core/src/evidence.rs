//! Decides whether a status still counts as evidence. A status outlasts the hosts that wrote it, so only their Leases show that it holds.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::request::ObjectRef;
use crate::ring::MAX_SHARDS;

/// The size limit of the list of Configurators in a Lease, in bytes.
const MAX_LIST_SIZE: usize = 4096;
const ALL: &str = "*";

/// The facts about the hosts of a cluster.
#[derive(Debug, Clone, Default)]
pub struct Evidence {
    /// The Leases of hosts that the user can see.
    pub leases: Vec<SeenLease>,
    /// The reason why there may be more Leases.
    pub gap: Option<String>,
    /// The API server that responded.
    pub server: Server,
}

/// The relation between an API server and the hosts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Server {
    /// The server runs with or without hosts.
    #[default]
    Cluster,
    /// The server is part of a host, which needs no Lease.
    Embedded,
    /// The server has a copy of the data of a stopped host.
    Snapshot,
}

/// A Lease of a host.
#[derive(Debug, Clone)]
pub struct SeenLease {
    /// The namespace and the name of the group of hosts.
    pub group: (String, String),
    /// The purpose.
    pub role: Role,
    /// The name of the host, or `None` if the Lease is released.
    pub holder: Option<String>,
    /// The time since the last renewal or release, on the API server's clock.
    pub age: Duration,
    /// The time for which a renewal lasts.
    pub duration: Duration,
    /// The Configurators whose status the holder cannot write, as [`bounded_list`] returns them.
    pub unwritten: String,
    /// True if the holder cannot watch the Configurators.
    pub is_unwatched: bool,
}

/// Lists Configurators by name. If that is too long, the list covers their whole namespaces, or else all Configurators.
#[must_use]
pub fn bounded_list(keys: &BTreeSet<ObjectRef>) -> String {
    let forms: [fn(&ObjectRef) -> String; 2] = [ObjectRef::to_string, whole_namespace];
    let mut lists = forms
        .into_iter()
        .map(|form| Vec::from_iter(BTreeSet::from_iter(keys.iter().map(form))).join(","));
    lists
        .find(|list| list.len() <= MAX_LIST_SIZE)
        .unwrap_or_else(|| ALL.to_owned())
}

fn whole_namespace(key: &ObjectRef) -> String {
    format!("{}/{ALL}", key.namespace)
}

/// The purpose of a Lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// The Lease of a host without shards, which runs every Configurator.
    Unsharded,
    /// The Lease of a host in a group, with the number of shards if the Lease states it.
    Host(Option<u16>),
    /// The Lease of this shard.
    Shard(u16),
}

/// The facts about one status.
#[derive(Debug, Clone, Default)]
pub struct Report<'a> {
    /// The Configurator, if it is known.
    pub key: Option<ObjectRef>,
    /// The hosts with shards that run the Configurator. `None` means that any host may run it.
    pub hosts: Option<Vec<&'a str>>,
    /// The generation of the spec.
    pub generation: Option<i64>,
    /// The generation that the status describes.
    pub observed_generation: Option<i64>,
}

/// A reason to distrust a status.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Doubt {
    /// No host renews a Lease.
    NoHost,
    /// A live host cannot watch the Configurators.
    Unwatched,
    /// A live host cannot write this status.
    Unwritten,
    /// Some hosts renew their Leases, but none of them runs the Configurator.
    OnlyOtherHosts,
    /// The first number of shards, out of the second number, have no holder.
    UnheldShards(u16, u16),
    /// The status describes another generation of the spec.
    Outdated,
    /// The Leases are unreadable for this reason.
    Unreadable(String),
    /// No host has left a Lease, so a host may run without one.
    NoLease,
}

impl Doubt {
    /// Returns whether the facts show a problem, as opposed to being incomplete.
    #[must_use]
    pub const fn is_proven(&self) -> bool {
        !matches!(self, Self::Unreadable(_) | Self::NoLease)
    }
}

impl Evidence {
    /// Returns the reasons to distrust a status, worst first.
    #[must_use]
    pub fn doubts(&self, report: &Report<'_>) -> Vec<Doubt> {
        let mut doubts = Vec::from_iter(self.doubt_about(report.hosts.as_deref()));
        if report.observed_generation.is_some() && report.observed_generation != report.generation {
            doubts.push(Doubt::Outdated);
        }
        let is_orphaned = doubts.contains(&Doubt::OnlyOtherHosts);
        let names = Vec::from_iter(
            report
                .key
                .iter()
                .flat_map(|key| [key.to_string(), whole_namespace(key)]),
        );
        for lease in self.leases.iter().filter(|lease| lease.is_live()) {
            // Either problem keeps a new host from adding its name to the status.
            let is_theirs = is_orphaned
                || lease.role == Role::Unsharded
                || lease.is_held_by(report.hosts.as_deref());
            let is_listed = lease
                .unwritten
                .split(',')
                .any(|item| names.iter().any(|name| name == item));
            doubts.extend((is_theirs && lease.is_unwatched).then_some(Doubt::Unwatched));
            doubts.extend(
                (is_listed || is_theirs && lease.unwritten == ALL).then_some(Doubt::Unwritten),
            );
        }
        doubts.sort();
        doubts.dedup();
        doubts
    }

    fn doubt_about(&self, hosts: Option<&[&str]>) -> Option<Doubt> {
        if self.server == Server::Snapshot {
            return Some(Doubt::NoHost);
        }
        let live = || self.leases.iter().filter(|lease| lease.is_live());
        if live().any(|lease| lease.role == Role::Unsharded) {
            return None;
        }
        let is_theirs = |lease: &SeenLease| lease.is_held_by(hosts);
        let groups = BTreeSet::from_iter(
            live()
                .filter(|lease| is_theirs(lease))
                .map(|lease| &lease.group),
        );
        if !groups.is_empty() {
            // A group that holds all its shards does the work, even if another one stands by.
            return groups
                .into_iter()
                .map(|group| self.unheld_shards(group))
                .min()
                .flatten();
        }
        let names_hosts = hosts.is_some_and(|hosts| !hosts.is_empty());
        let has_trace = self
            .leases
            .iter()
            .any(|lease| !names_hosts || is_theirs(lease));
        match &self.gap {
            Some(reason) if !has_trace => Some(Doubt::Unreadable(reason.clone())),
            _ if live().next().is_some() => Some(Doubt::OnlyOtherHosts),
            _ if has_trace || names_hosts => Some(Doubt::NoHost),
            _ => (self.server == Server::Cluster).then_some(Doubt::NoLease),
        }
    }

    fn unheld_shards(&self, group: &(String, String)) -> Option<Doubt> {
        let (mut declared, mut claimed, mut covered) = ((false, None), 1, BTreeSet::new());
        for lease in self.leases.iter().filter(|lease| lease.group == *group) {
            match lease.role {
                Role::Host(count) if lease.is_live() => {
                    // While the number changes, that of the hosts with shards applies.
                    let is_own_shard = |other: &SeenLease| {
                        matches!(other.role, Role::Shard(_)) && other.holder == lease.holder
                    };
                    declared = declared.max((self.leases.iter().any(is_own_shard), count));
                }
                Role::Shard(shard) => {
                    // A shard that was just released is on its way to another host.
                    covered.extend(lease.is_recent().then_some(shard));
                    // Released Leases remain when a group gets fewer shards.
                    if lease.holder.is_some() {
                        claimed = shard.saturating_add(1).max(claimed);
                    }
                }
                Role::Host(_) | Role::Unsharded => {}
            }
        }
        let total = declared.1.unwrap_or(claimed).clamp(1, MAX_SHARDS);
        let unheld = (0..total)
            .map(|shard| u16::from(!covered.contains(&shard)))
            .sum();
        (unheld > 0).then_some(Doubt::UnheldShards(unheld, total))
    }
}

impl SeenLease {
    fn is_held_by(&self, hosts: Option<&[&str]>) -> bool {
        hosts.is_none_or(|hosts| {
            self.holder
                .as_deref()
                .is_some_and(|host| hosts.contains(&host))
        })
    }

    fn is_recent(&self) -> bool {
        self.age <= self.duration
    }

    fn is_live(&self) -> bool {
        self.holder.is_some() && self.is_recent()
    }
}

#[cfg(test)]
mod tests {
    use super::Doubt::*;
    use super::Role::*;
    use super::*;

    /// Returns Leases of 15 s from roles, holders and ages. The host `z` is in a group of its own.
    fn evidence(leases: &[(Role, &str, u64)]) -> Evidence {
        let leases = leases.iter().map(|&(role, holder, age)| SeenLease {
            group: (String::new(), (holder == "z").to_string()),
            role,
            holder: (!holder.is_empty()).then(|| holder.to_owned()),
            age: Duration::from_secs(age),
            duration: Duration::from_secs(15),
            unwritten: String::new(),
            is_unwatched: false,
        });
        Evidence {
            leases: leases.collect(),
            ..Evidence::default()
        }
    }

    #[test]
    fn a_status_needs_the_leases_of_its_own_hosts() {
        let (host, old, first) = (
            (Host(Some(2)), "a", 1),
            (Host(None), "a", 1),
            (Shard(0), "a", 1),
        );
        #[rustfmt::skip]
        let cases = [
            ("working", "a", vec![host, first, (Shard(1), "a", 15)], None),
            ("killed", "a", vec![(Host(None), "a", 16), (Shard(0), "a", 16)], Some(NoHost)),
            ("stopped", "", vec![(Shard(0), "", 0)], Some(NoHost)),
            ("Leases deleted", "a", vec![], Some(NoHost)),
            ("no trace", "", vec![], Some(NoLease)),
            ("one of two killed", "a b", vec![host, first, (Shard(1), "b", 16)], Some(UnheldShards(1, 2))),
            ("never claimed", "a", vec![host], Some(UnheldShards(2, 2))),
            ("hand-over", "a", vec![host, first, (Shard(1), "", 1)], None),
            ("stuck hand-over", "a", vec![host, first, (Shard(1), "", 16)], Some(UnheldShards(1, 2))),
            ("being resized", "a b", vec![old, first, (Host(Some(4)), "b", 1)], None),
            ("no number, resized", "a", vec![old, first, (Shard(1), "", 99)], None),
            ("no number, one killed", "a", vec![old, first, (Shard(1), "b", 16)], Some(UnheldShards(1, 2))),
            ("other installation", "a", vec![(Shard(0), "a", 16), (Shard(0), "z", 1)], Some(OnlyOtherHosts)),
            ("other installation killed", "a", vec![first, (Shard(1), "z", 16)], None),
            ("shards turned off", "a", vec![(Shard(0), "a", 99), (Unsharded, "b", 1)], None),
            ("unsharded, killed", "", vec![(Unsharded, "a", 16)], Some(NoHost)),
        ];
        for (case, hosts, leases, expected) in cases {
            let hosts = Vec::from_iter(hosts.split_whitespace());
            assert_eq!(
                evidence(&leases).doubt_about(Some(&hosts)),
                expected,
                "{case}"
            );
        }
    }

    #[test]
    fn a_live_host_names_the_statuses_that_it_cannot_keep_current() {
        let key = |namespace: u32, name: u32| ObjectRef {
            namespace: namespace.to_string(),
            name: name.to_string(),
        };
        let report = Report {
            key: Some(key(0, 0)),
            hosts: Some(vec!["a", "b"]),
            ..Report::default()
        };
        let many_in = |namespace| Vec::from_iter((1..2000).map(|name| key(namespace, name)));
        let spread = Vec::from_iter((1..2000).map(|namespace| key(namespace, 0)));
        #[rustfmt::skip]
        let cases = [
            ("named", "b", 1, vec![key(0, 0), key(0, 1)], false, vec![Unwritten]),
            ("a neighbor", "b", 1, vec![key(0, 1)], false, vec![]),
            ("its namespace", "b", 1, many_in(0), false, vec![Unwritten]),
            ("another namespace", "b", 1, many_in(1), false, vec![]),
            ("all", "b", 1, spread.clone(), true, vec![Unwatched, Unwritten]),
            ("other installation", "z", 1, spread, true, vec![]),
            ("killed", "b", 16, vec![key(0, 0)], true, vec![]),
        ];
        for (case, holder, age, keys, is_unwatched, expected) in cases {
            let mut evidence = evidence(&[(Host(None), holder, age), (Shard(0), "a", 1)]);
            let lease = evidence.leases.first_mut().unwrap();
            lease.unwritten = bounded_list(&BTreeSet::from_iter(keys));
            lease.is_unwatched = is_unwatched;
            assert!(lease.unwritten.len() <= MAX_LIST_SIZE, "{case}");
            assert_eq!(evidence.doubts(&report), expected, "{case}");
        }
    }

    #[test]
    fn missing_facts_prove_neither_health_nor_failure() {
        let report = Report {
            key: None,
            hosts: Some(vec!["a"]),
            generation: Some(2),
            observed_generation: Some(1),
        };
        for (holder, expected) in [
            ("z", [Outdated, Unreadable(String::new())]),
            ("a", [NoHost, Outdated]),
        ] {
            let partial = Evidence {
                gap: Some(String::new()),
                ..evidence(&[(Shard(0), holder, 16)])
            };
            assert_eq!(partial.doubts(&report), expected);
        }
        for (server, expected) in [(Server::Embedded, None), (Server::Snapshot, Some(NoHost))] {
            assert_eq!(
                Evidence {
                    server,
                    ..evidence(&[])
                }
                .doubt_about(None),
                expected
            );
        }
    }
}
