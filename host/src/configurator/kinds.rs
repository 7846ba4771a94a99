//! Watches a namespaced kind together with its cluster-scoped counterpart: Configurator and ClusterConfigurator, Flow and ClusterFlow.

use std::fmt::Debug;

use configurator_resource::Stored;
use futures::StreamExt as _;
use futures::stream::BoxStream;
use kube::api::Api;
use kube::{Client, Resource};
use serde::de::DeserializeOwned;

use crate::telemetry::metrics::Duty;
use crate::watching::informers::updates::{Update, Updates};
use crate::watching::informers::{Events, Watch, reporting_acceptance, try_map};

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

    pub(super) fn watch_duty(self) -> Duty {
        Duty::Watch {
            is_namespaced: self == Self::Namespace,
        }
    }

    /// Returns the scope of an object with this namespace.
    pub(crate) fn of(namespace: &str) -> Self {
        match namespace {
            "" => Self::Cluster,
            _ => Self::Namespace,
        }
    }
}

/// An event of either kind. The watch converts cluster-scoped objects to the namespaced type, without a namespace.
pub(crate) type KindEvent<N, L> = (Scope, Update<Stored<N>, L>);

type Collect<K, L> = fn(Events<K>) -> Updates<K, L>;

/// Watches both kinds in the whole cluster. `collect` collects the listings of each kind. `on_accepted` learns that a watch is open.
pub(crate) fn watch_both<N, C, L>(
    client: &Client,
    seed: u64,
    on_accepted: impl Fn(Scope) + Clone + Send + Sync + 'static,
    collect: Collect<Stored<N>, L>,
) -> BoxStream<'static, KindEvent<N, L>>
where
    N: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + 'static,
    C: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + 'static + Into<N>,
    L: 'static,
{
    let on_cluster = on_accepted.clone();
    let cluster = reporting_acceptance(
        client.clone(),
        move |client| Watch::new(Api::<Stored<C>>::all(client)).events(seed),
        move || on_cluster(Scope::Cluster),
    );
    let cluster =
        cluster.map(|event| try_map(event?, |Stored(object)| Ok(Stored::<N>(object.into()))));
    let namespaced = reporting_acceptance(
        client.clone(),
        move |client| Watch::new(Api::<Stored<N>>::all(client)).events(seed),
        move || on_accepted(Scope::Namespace),
    );
    futures::stream::select(
        collect(cluster.boxed()).map(|update| (Scope::Cluster, update)),
        collect(namespaced).map(|update| (Scope::Namespace, update)),
    )
    .boxed()
}
