//! Reads the data for one page, and collects what it could not read. A page shows the rest.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use configurator_core::companion::companion_namespace;
use configurator_core::evidence::{Doubt, Evidence};
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_host::internal::declaration::FlowSet;
use configurator_resource::flow::{ClusterFlow, Flow};
use configurator_resource::object_set::ObjectSet;
use configurator_resource::{ClusterConfigurator, Configurator, Stored};
use configurator_tasks::clock::{Clock as _, SystemClock};
use k8s_openapi::api::core::v1::Event;
use kube::Resource;
use kube::api::DynamicObject;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use tokio::sync::OnceCell;

use crate::Error;
use crate::mirror::{Freshness, Items, Reduce, Selection};
use crate::queries::hosts;
use crate::route::{Query, Route};
use crate::server::App;
use crate::survey::Survey;
use crate::widgets::Tone;

/// The context of one page.
pub(crate) struct Reader {
    pub app: Arc<App>,
    pub route: Route,
    pub query: Query,
    pub now: Timestamp,
    pub user: String,
    /// The namespace that the console shows. Empty means all.
    pub namespace: String,
    /// The Configurators and ClusterConfigurators that the user can see.
    pub configurators: BTreeMap<ObjectRef, Arc<Configurator>>,
    pub survey: Survey,
    /// The reason why the cluster is unreachable. It is read once, so that the banner and the buttons agree.
    pub outage: Option<String>,
    evidence: Evidence,
    /// True if a listing has failed or is still in progress.
    is_behind: AtomicBool,
    flows: OnceCell<FlowSet>,
    gaps: Mutex<BTreeSet<String>>,
}

impl Reader {
    pub(crate) async fn new(app: Arc<App>, route: Route, query: Query) -> Self {
        let mut reader = Self {
            user: app.cluster.user().await,
            namespace: shown_namespace(&app).await,
            evidence: app.cluster.evidence(&app.options).await,
            survey: Survey::default(),
            outage: app.cluster.outage(),
            is_behind: AtomicBool::new(false),
            app,
            route,
            query,
            now: SystemClock.now(),
            configurators: BTreeMap::new(),
            flows: OnceCell::new(),
            gaps: Mutex::default(),
        };
        let selection = Selection::of::<Configurator>(&reader.namespace);
        let namespaced = reader
            .list(selection, stored::<Configurator, Configurator>())
            .await;
        let selection = Selection::of::<ClusterConfigurator>("");
        let cluster = reader
            .list_if_allowed(selection, stored::<ClusterConfigurator, Configurator>())
            .await;
        reader.configurators.extend(Arc::unwrap_or_clone(cluster));
        reader
            .configurators
            .extend(Arc::unwrap_or_clone(namespaced));
        let (gaps, is_behind) = (reader.gaps(), *reader.is_behind.get_mut());
        reader.survey = Box::pin(Survey::of(&reader)).await;
        // Another page reports only the gaps in what it reads itself.
        if reader.route != Route::Overview {
            (reader.gaps, reader.is_behind, reader.flows) =
                (gaps.into(), is_behind.into(), OnceCell::new());
        }
        reader
    }

    /// Returns the reasons to distrust what the hosts of a Configurator have written.
    pub(crate) fn doubts(&self, key: &ObjectRef) -> Vec<Doubt> {
        hosts::doubts(&self.evidence, self.configurator(key).ok())
    }

    /// Returns the doubts about everything that this page shows.
    pub(crate) fn page_doubts(&self) -> BTreeSet<Doubt> {
        match self.route.configurator() {
            Some(key) => BTreeSet::from_iter(self.doubts(key)),
            None if self.configurators.is_empty() => {
                BTreeSet::from_iter(hosts::doubts(&self.evidence, None))
            }
            None => self
                .configurators
                .keys()
                .flat_map(|key| self.doubts(key))
                .collect(),
        }
    }

    /// Returns why the Configurator of this page does no work.
    pub(crate) fn standstill(&self) -> Option<String> {
        hosts::standstill(self.configurator(self.route.configurator()?).ok()?)
    }

    /// Returns the tone for a state that a host has reported. It is green only with evidence.
    pub(crate) fn reported(&self, tone: Tone) -> Tone {
        match tone {
            Tone::Good if !self.page_doubts().is_empty() || self.standstill().is_some() => {
                Tone::Idle
            }
            tone => tone,
        }
    }

    /// Returns whether the page may lack changes of the cluster.
    pub(crate) fn is_behind(&self) -> bool {
        self.is_behind.load(Ordering::Relaxed) || self.app.cluster.outage().is_some()
    }

    /// Returns the URL of this page with another value for one parameter.
    pub(crate) fn link(&self, name: &str, value: impl ToString) -> String {
        format!("{}{}", self.route, self.query.with(name, value))
    }

    /// Returns whether an object lies in the namespaces that the console shows.
    pub(crate) fn shows(&self, object: &ObjectRef) -> bool {
        self.namespace.is_empty()
            || object.namespace.is_empty()
            || object.namespace == self.namespace
    }

    /// Returns the reasons why the page is incomplete.
    pub(crate) fn gaps(&self) -> BTreeSet<String> {
        self.gaps.lock().clone()
    }

    pub(crate) fn report_gap(&self, reason: String) {
        self.gaps.lock().insert(reason);
    }

    pub(crate) fn configurator(&self, key: &ObjectRef) -> Result<&Configurator, Error> {
        let found = self.configurators.get(key).map(|found| &**found);
        found.ok_or_else(|| {
            Error::not_found(format!(
                "The Configurator {key} does not exist, or this console cannot see it."
            ))
        })
    }

    /// Returns objects. Reports a gap unless they are current.
    pub(crate) async fn list<T: Send + Sync + 'static>(
        &self,
        selection: Selection,
        reduce: Reduce<T>,
    ) -> Items<T> {
        let (items, freshness) = self.app.cluster.mirrors.read(&selection, reduce).await;
        self.report(&selection, &freshness);
        items
    }

    /// Works like [`list`](Self::list), for kinds that a tenant usually may not read.
    async fn list_if_allowed<T: Send + Sync + 'static>(
        &self,
        selection: Selection,
        reduce: Reduce<T>,
    ) -> Items<T> {
        let (items, freshness) = self.app.cluster.mirrors.read(&selection, reduce).await;
        if freshness != Freshness::Denied || self.namespace.is_empty() {
            self.report(&selection, &freshness);
        }
        items
    }

    fn report(&self, selection: &Selection, freshness: &Freshness) {
        let (plural, namespace) = (&selection.resource.plural, &selection.namespace);
        if matches!(freshness, Freshness::Loading | Freshness::Failed(_)) {
            self.is_behind.store(true, Ordering::Relaxed);
        }
        self.report_gap(match freshness {
            Freshness::Current => return,
            Freshness::Loading => format!("The console is still loading {plural}."),
            Freshness::Denied if namespace.is_empty() => format!("You may not list {plural} cluster-wide. Ask for the permission, or pass --namespace."),
            Freshness::Denied => format!("You may not list {plural} in the namespace {namespace}."),
            Freshness::NotServed => format!("The cluster does not serve {plural}. Install their CustomResourceDefinition."),
            Freshness::Failed(reason) => format!("The console cannot list {plural}, and retries: {reason}"),
        });
    }

    pub(crate) async fn flows(&self) -> &FlowSet {
        self.flows.get_or_init(|| self.list_flows()).await
    }

    async fn list_flows(&self) -> FlowSet {
        let cluster = self
            .list_if_allowed(
                Selection::of::<ClusterFlow>(""),
                stored::<ClusterFlow, Flow>(),
            )
            .await;
        let namespaced = self
            .list_if_allowed(
                Selection::of::<Flow>(&self.namespace),
                stored::<Flow, Flow>(),
            )
            .await;
        cluster
            .values()
            .chain(namespaced.values())
            .map(|flow| Flow::clone(flow))
            .collect()
    }

    /// Returns the pages of all inventories.
    pub(crate) async fn set_pages(&self) -> Items<ObjectSet> {
        let (selection, reduce) = (
            Selection::of::<ObjectSet>(&self.namespace),
            typed::<ObjectSet>(),
        );
        let has_sets = self
            .configurators
            .values()
            .any(|found| found.spec.sets.is_some());
        match has_sets {
            true => self.list(selection, reduce).await,
            // A ClusterConfigurator that the user cannot see may have sets here.
            false => self.list_if_allowed(selection, reduce).await,
        }
    }

    /// Returns the Events about an object.
    pub(crate) async fn events(&self, namespace: &str, uid: &str) -> Items<Event> {
        let mut selection = Selection::of::<Event>(companion_namespace(namespace));
        selection.fields = format!("involvedObject.uid={uid}");
        self.list(selection, typed::<Event>()).await
    }
}

async fn shown_namespace(app: &App) -> String {
    if let Some(namespace) = &app.options.namespace {
        return namespace.clone();
    }
    let everywhere = Selection::of::<Configurator>("");
    match app
        .cluster
        .mirrors
        .read(&everywhere, stored::<Configurator, Configurator>())
        .await
        .1
    {
        Freshness::Denied => app.options.client.default_namespace().to_owned(),
        _ => String::new(),
    }
}

fn parse<K: DeserializeOwned>(mut object: DynamicObject) -> Option<K> {
    object.metadata.managed_fields = None;
    serde_json::from_value(serde_json::to_value(object).ok()?).ok()
}

fn typed<K: DeserializeOwned + 'static>() -> Reduce<K> {
    Arc::new(parse::<K>)
}

/// Reads a resource without the fields that this version cannot read.
fn stored<K: Resource<DynamicType = ()> + DeserializeOwned + Into<T> + 'static, T: 'static>()
-> Reduce<T> {
    Arc::new(|object| Some(parse::<Stored<K>>(object)?.0.into()))
}
