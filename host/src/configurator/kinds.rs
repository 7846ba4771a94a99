//! Watches a namespaced kind together with its cluster-scoped counterpart: Configurator and ClusterConfigurator, Flow and ClusterFlow.

use std::fmt::Debug;

use futures::{Stream, StreamExt as _};
use kube::api::Api;
use kube::runtime::watcher::{self, Event};
use kube::runtime::{WatchStreamExt as _, watcher as watch_kind};
use kube::{Client, Resource};
use serde::de::DeserializeOwned;

use crate::cluster::WatchBackoff;
use crate::resource::Stored;

/// The kind that an event belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Scope {
    /// The cluster-scoped kind.
    Cluster,
    /// The namespaced kind.
    Namespace,
}

impl Scope {
    pub(crate) const ALL: [Self; 2] = [Self::Cluster, Self::Namespace];

    /// Returns the scope of an object with this namespace.
    pub(crate) fn of(namespace: &str) -> Self {
        match namespace {
            "" => Self::Cluster,
            _ => Self::Namespace,
        }
    }
}

/// An event of either kind. The watch converts cluster-scoped objects to the namespaced type, without a namespace.
pub(crate) type KindEvent<N> = (Scope, watcher::Result<Event<Stored<N>>>);

/// Watches both kinds in the whole cluster.
pub(crate) fn watch_both<N, C>(
    client: &Client,
    seed: u64,
) -> impl Stream<Item = KindEvent<N>> + use<N, C>
where
    N: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + 'static,
    C: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + 'static + Into<N>,
{
    let cluster = watch_one::<C>(client, seed).map(|event| {
        let event =
            event.map(|event| map_event(event, |stored: Stored<C>| Stored(stored.0.into())));
        (Scope::Cluster, event)
    });
    let namespaces = watch_one::<N>(client, seed).map(|event| (Scope::Namespace, event));
    futures::stream::select(cluster, namespaces)
}

fn watch_one<K>(
    client: &Client,
    seed: u64,
) -> impl Stream<Item = watcher::Result<Event<Stored<K>>>> + use<K>
where
    K: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + 'static,
{
    let api: Api<Stored<K>> = Api::all(client.clone());
    watch_kind(api, watcher::Config::default()).backoff(WatchBackoff::new(seed))
}

fn map_event<A, B>(event: Event<A>, convert: impl Fn(A) -> B) -> Event<B> {
    match event {
        Event::Apply(object) => Event::Apply(convert(object)),
        Event::Delete(object) => Event::Delete(convert(object)),
        Event::Init => Event::Init,
        Event::InitApply(object) => Event::InitApply(convert(object)),
        Event::InitDone => Event::InitDone,
    }
}
