//! Remembers the credentials that each server has received. It can echo one after a rotation, or in the response to another request.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::capability::host_of;
use configurator_core::endpoint::Endpoint;
use configurator_core::partition::Partition;
use configurator_core::request::ObjectRef;
use configurator_sinks::Scope;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::echo::{EchoFilter, Spellings};

/// The number of credentials that one response is searched for.
const MAX_PER_RESPONSE: usize = 16;
/// The memory for one group, in bytes, so that no namespace displaces the credentials of another.
const MAX_SIZE: usize = 1 << 20;
/// The memory of an entry without its spellings, rounded up.
const ENTRY_SIZE: usize = 1 << 10;
/// The time without a login after which a group may be dropped. Its namespace may no longer exist.
const MAX_IDLE: Duration = Duration::from_secs(7 * 24 * 3600);

/// A partition, and the namespace of the objects that have named the Secrets, if any. Such a credential is never searched for in the
/// responses of another namespace, because its owner could then alter them, and a redaction would confirm a guess.
type Group = (Partition, Option<String>);

/// The credentials of each group, with the most recently used one first.
#[derive(Default)]
pub(super) struct CredentialHistory(Mutex<BTreeMap<Group, VecDeque<Entry>>>);

struct Entry {
    configurator: ObjectRef,
    host: Option<String>,
    spellings: Arc<Spellings>,
    used: Instant,
}

impl Entry {
    fn is_for(&self, scope: &Scope, host: Option<&str>) -> bool {
        self.configurator == scope.configurator && self.host.as_deref() == host
    }
}

impl CredentialHistory {
    /// Records a credential before a request to this URL carries it.
    pub(super) fn record(
        &self,
        scope: &Scope,
        url: &str,
        spellings: &Arc<Spellings>,
        endpoint: &Endpoint,
    ) {
        let choice = endpoint
            .choice
            .as_ref()
            .filter(|choice| choice.secret || choice.account);
        let group = (
            scope.partition.clone(),
            choice.map(|choice| choice.namespace.clone()),
        );
        let host = host_of(url);
        let mut groups = self.0.lock();
        if !groups.contains_key(&group) {
            groups.retain(|_, entries| entries.iter().any(|entry| entry.used.elapsed() < MAX_IDLE));
        }
        let entries = groups.entry(group).or_default();
        let mut size = spellings.size();
        entries.retain(|entry| {
            if entry.is_for(scope, host.as_deref()) && entry.spellings == *spellings {
                return false;
            }
            size += ENTRY_SIZE + entry.spellings.size();
            size <= MAX_SIZE
        });
        entries.push_front(Entry {
            configurator: scope.configurator.clone(),
            host,
            spellings: spellings.clone(),
            used: Instant::now(),
        });
    }

    /// Returns the filter for a response from this URL. It always has the request's `own` credential. It has none of another Configurator,
    /// because a redaction would confirm a guess.
    pub(super) fn filter(
        &self,
        scope: &Scope,
        url: &str,
        own: Option<&Arc<Spellings>>,
    ) -> EchoFilter {
        let mut credentials = Vec::from_iter(own.cloned());
        let namespace = scope.object.split_once('/').unwrap_or_default().0;
        let visible = [None, Some(namespace.to_owned())]
            .map(|namespace| (scope.partition.clone(), namespace));
        let groups = self.0.lock();
        for entries in visible.iter().filter_map(|group| groups.get(group)) {
            let host = host_of(url);
            let earlier = entries
                .iter()
                .filter(|entry| entry.is_for(scope, host.as_deref()))
                .take(MAX_PER_RESPONSE)
                .filter(|entry| Some(&entry.spellings) != own);
            credentials.extend(earlier.map(|entry| entry.spellings.clone()));
        }
        EchoFilter(credentials)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const URL: &str = "https://api.example/v1";

    fn spellings(token: &str) -> Arc<Spellings> {
        Arc::new(Spellings::of(&[token.to_owned()]))
    }

    fn scope(namespace: &str, name: &str) -> Scope {
        Scope {
            configurator: ObjectRef {
                namespace: namespace.into(),
                name: name.into(),
            },
            partition: Partition::of_namespace(namespace, "uid"),
            ..Scope::default()
        }
    }

    #[test]
    fn an_earlier_credential_is_redacted_only_for_its_configurator_and_server() {
        let history = CredentialHistory::default();
        history.record(
            &scope("shop", "a"),
            URL,
            &spellings("first"),
            &Endpoint::default(),
        );
        for _ in 0..=MAX_PER_RESPONSE {
            history.record(
                &scope("shop", "a"),
                URL,
                &spellings("second"),
                &Endpoint::default(),
            );
        }
        for (name, url, expected) in [
            ("a", "https://api.example/audit", "[redacted] [redacted]"),
            ("a", "https://other.example/v1", "first second"),
            ("b", URL, "first second"),
        ] {
            let filter = history.filter(&scope("shop", name), url, None);
            assert_eq!(filter.redact_text("first second"), expected);
        }
    }

    #[test]
    fn the_credential_of_an_object_is_redacted_only_in_its_namespace() {
        let (history, mut endpoint) = (CredentialHistory::default(), Endpoint::default());
        let choice = endpoint.choice.get_or_insert_default();
        (choice.namespace, choice.secret) = ("shop".into(), true);
        history.record(&Scope::default(), URL, &spellings("first"), &endpoint);
        for (object, expected) in [("shop/db", "[redacted]"), ("bank/db", "first")] {
            let scope = Scope {
                object: object.into(),
                ..Scope::default()
            };
            assert_eq!(
                history.filter(&scope, URL, None).redact_text("first"),
                expected
            );
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_memory_of_each_namespace_is_bounded_and_freed() {
        let (history, token) = (CredentialHistory::default(), spellings("token"));
        let is_known =
            |namespace: &str| !history.filter(&scope(namespace, "a"), URL, None).is_empty();
        history.record(&scope("shop", "a"), URL, &token, &Endpoint::default());
        history.record(&scope("bank", "a"), URL, &token, &Endpoint::default());
        for index in 0..=MAX_SIZE / ENTRY_SIZE {
            history.record(
                &scope("shop", &index.to_string()),
                URL,
                &token,
                &Endpoint::default(),
            );
        }
        assert_eq!([is_known("shop"), is_known("bank")], [false, true]);
        assert!(
            !history
                .filter(&scope("shop", "a"), URL, Some(&token))
                .is_empty()
        );
        tokio::time::advance(MAX_IDLE).await;
        history.record(&scope("new", "a"), URL, &token, &Endpoint::default());
        assert!(!is_known("bank"));
    }
}
