//! Decides whether a new replica may become ready, and so replace another one in a rolling update.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::request::ObjectRef;

/// The time for which a replica waits if the wait protects no other replica.
const PATIENCE: Duration = Duration::from_secs(60);

/// The facts about a replica that has not been ready yet.
#[derive(Debug, Clone, Default)]
pub struct Facts {
    /// True if the replica needs Leases, and has not shown that it can hold them. It need not hold a shard.
    pub lacks_leases: bool,
    /// The other replicas that serve, according to their Leases. `None` if this replica cannot read those.
    pub peers: Option<BTreeSet<String>>,
    /// The other replicas that hold shards, according to the statuses of the Configurators.
    pub reported_peers: BTreeSet<String>,
    /// The Configurators with webhooks that this replica has failed to load.
    pub unloaded: Vec<Unloaded>,
    /// The Configurators of which this replica runs no generation, although no rule forbids them.
    pub stopped: Vec<Unloaded>,
    /// The time since the first decision, or since the last [`Wait::WhileServed`].
    pub waited: Duration,
}

/// A Configurator that a replica has not loaded.
#[derive(Debug, Clone)]
pub struct Unloaded {
    /// The Configurator.
    pub key: ObjectRef,
    /// True if some host has ever served its webhooks.
    pub has_run: bool,
    /// The hosts that report that they run any generation of it.
    pub run_by: BTreeSet<String>,
}

/// The thing that a replica lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lack<'a> {
    /// The ability to hold Leases.
    Leases,
    /// The webhooks of a Configurator.
    Webhooks(&'a ObjectRef),
    /// Any generation of a Configurator.
    Configurator(&'a ObjectRef),
}

/// The length of a wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wait<'a> {
    /// As long as this other replica serves.
    WhileServed(&'a str),
    /// At most this much longer.
    AtMost(Duration),
}

/// Returns the reason for a replica to stay unready, if there is one.
#[must_use]
pub fn decide(facts: &Facts) -> Option<(Lack<'_>, Wait<'_>)> {
    let peers = facts.peers.as_ref().unwrap_or(&facts.reported_peers);
    let leases = facts.lacks_leases.then(|| (Lack::Leases, peers.first()));
    let webhooks = facts
        .unloaded
        .iter()
        .map(|unloaded| (Lack::Webhooks(&unloaded.key), unloaded));
    let stopped = facts
        .stopped
        .iter()
        .map(|unloaded| (Lack::Configurator(&unloaded.key), unloaded));
    let configurators = webhooks.chain(stopped).filter_map(|(lack, unloaded)| {
        let peer = peers.intersection(&unloaded.run_by).next();
        // A tenant can break its own module in ways that look like an outage.
        let may_block = unloaded.key.namespace.is_empty();
        (unloaded.has_run || peer.is_some()).then(|| (lack, peer.filter(|_| may_block)))
    });
    // Configurators come first, because a replica takes no Lease while they block it.
    match configurators
        .chain(leases)
        .min_by_key(|(_, peer)| peer.is_none())?
    {
        (lack, Some(peer)) => Some((lack, Wait::WhileServed(peer))),
        (lack, None) => Some((lack, Wait::AtMost(PATIENCE.checked_sub(facts.waited)?))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hosts(names: &str) -> BTreeSet<String> {
        names.split_whitespace().map(str::to_owned).collect()
    }

    fn outcome(mut facts: Facts) -> &'static str {
        let waits_at_first = decide(&facts).is_some();
        facts.waited = PATIENCE * 2;
        match (waits_at_first, decide(&facts).is_some()) {
            (_, true) => "blocked",
            (true, false) => "delayed",
            (false, false) => "ready",
        }
    }

    #[test]
    fn a_replica_without_leases_replaces_none_that_serves() {
        for (lacks_leases, peers, reported, expected) in [
            (false, Some("old"), "old", "ready"),
            (true, Some("old"), "", "blocked"),
            (true, Some(""), "dead", "delayed"),
            (true, None, "old", "blocked"),
            (true, None, "", "delayed"),
        ] {
            let facts = Facts {
                lacks_leases,
                peers: peers.map(hosts),
                reported_peers: hosts(reported),
                ..Facts::default()
            };
            assert_eq!(outcome(facts), expected, "{peers:?} {reported}");
        }
    }

    #[test]
    fn only_a_cluster_configurator_that_a_peer_runs_blocks() {
        for (configurators, expected) in [
            (vec![("", true, "old")], "blocked"),
            (vec![("", true, "dead")], "delayed"),
            (vec![("", false, "")], "ready"),
            (vec![("shop", true, "old")], "delayed"),
            (vec![("shop", false, "")], "ready"),
            (vec![("shop", true, "old"), ("", true, "old")], "blocked"),
        ] {
            let unloaded = configurators
                .iter()
                .map(|&(namespace, has_run, run_by)| Unloaded {
                    key: ObjectRef {
                        namespace: namespace.into(),
                        name: "a".into(),
                    },
                    has_run,
                    run_by: hosts(run_by),
                });
            let facts = Facts {
                peers: Some(hosts("old")),
                unloaded: unloaded.collect(),
                ..Facts::default()
            };
            assert_eq!(outcome(facts.clone()), expected, "{configurators:?}");
            let stopped = Facts {
                stopped: facts.unloaded,
                unloaded: Vec::new(),
                ..facts
            };
            assert_eq!(outcome(stopped), expected, "{configurators:?}");
        }
    }
}
