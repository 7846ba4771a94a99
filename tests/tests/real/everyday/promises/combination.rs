//! The features that a seed combines, and their manifests.

use serde_json::{Value, json};

use super::admission::Policy;
use super::dice::Dice;
use super::reach::Reach;
use super::restore::Restore;
use crate::everyday::stage::object;

pub const SITE: (&str, &str) = ("everyday.example/v1", "Site");
/// The time between two ticks, in milliseconds.
pub const TICK: i64 = 60_000;

#[derive(Debug, Clone, Copy)]
pub struct Combination {
    pub form: Form,
    pub cache: bool,
    pub dependencies: bool,
    pub schedule: Schedule,
    pub requeue: bool,
    pub status: bool,
    pub conditions: bool,
    pub set: bool,
    pub finalizer: bool,
    pub endpoint: bool,
    pub tenant: bool,
    pub hosts: usize,
    /// The number of Sites. Four make the cache widen its watches.
    pub sites: usize,
    pub catch_up: bool,
    /// True for `secureRandom: Stable`. Otherwise, the default of the SDK applies.
    pub stable_numbers: bool,
    pub admission: Option<Policy>,
    pub restore: Option<Restore>,
    pub reach: Option<Reach>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Form {
    StraightLine,
    Phases,
    Batch,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Schedule {
    None,
    WithEvents,
    Only,
}

impl Combination {
    /// Draws admission and restores only for the embedded API, because the seeds share a real server.
    pub fn draw(dice: &Dice, is_embedded: bool, reach: Option<Reach>) -> Self {
        let form = dice.pick(&[Form::StraightLine, Form::Phases, Form::Batch]);
        let mut combination = Self {
            form,
            cache: !dice.one_in(3),
            dependencies: !dice.one_in(3),
            schedule: dice.pick(&[
                Schedule::None,
                Schedule::None,
                Schedule::WithEvents,
                Schedule::Only,
            ]),
            requeue: dice.one_in(4),
            status: !dice.one_in(3),
            conditions: dice.one_in(2),
            set: dice.one_in(2) && form != Form::Batch,
            finalizer: dice.one_in(2),
            endpoint: dice.one_in(2),
            tenant: dice.one_in(2),
            hosts: dice.pick(&[1, 1, 2]),
            sites: dice.pick(&[1, 2, 2, 4]),
            catch_up: dice.one_in(2),
            stable_numbers: dice.one_in(6),
            admission: (is_embedded && !dice.one_in(4)).then(|| Policy::draw(dice)),
            restore: None,
            reach,
        };
        if is_embedded && dice.one_in(if combination.set { 2 } else { 6 }) {
            combination.restore = Some(Restore::draw(dice));
        }
        combination
    }

    /// Returns whether a change of something that the handler reads leads to a run, sooner or later.
    pub fn follows_reads(&self) -> bool {
        self.dependencies || self.requeue || self.schedule != Schedule::None
    }

    /// Returns whether the host keeps state for a Site. Otherwise, it runs a restored Site at once.
    pub fn has_state(&self) -> bool {
        self.set || self.endpoint || !self.finalizer
    }

    pub fn kind(&self) -> (&'static str, &'static str) {
        let kind = if self.tenant {
            "Configurator"
        } else {
            "ClusterConfigurator"
        };
        ("configurator.dev/v1alpha1", kind)
    }

    /// Returns the Configurator, which has the name of the namespace.
    pub fn configurator(&self, namespace: &str) -> Value {
        let rule = |group: &str, plural: &str, verbs: &[&str]| json!({"apiGroups": [group], "resources": [plural], "namespaces": [namespace], "verbs": verbs});
        let mut verbs = vec!["get", "list", "create", "apply", "delete"];
        verbs.extend(self.set.then_some("watch"));
        let mut rules = vec![
            rule("", "configmaps", &verbs),
            rule("everyday.example", "sites", &["list"]),
        ];
        if self.set {
            let verbs = ["get", "apply", "delete", "watch"];
            rules.extend([
                rule("apps", "deployments", &verbs),
                rule("batch", "jobs", &verbs),
            ]);
        }
        let mut spec = json!({
            "watch": {"apiVersion": SITE.0, "kind": SITE.1, "namespaces": [namespace]},
            "module": {"file": "everyday.wasm"},
            "chain": {"phases": [{"name": "read"}, {"name": "write"}]},
            "statusConditions": self.conditions,
            "deletion": {"phases": [{"name": "clean"}]},
            "parameters": {"status": self.status, "set": self.set, "endpoint": self.endpoint, "requeue": self.requeue},
            "capabilities": {"kubernetes": rules},
        });
        let endpoint = json!({
            "endpoints": [{"name": "billing", "url": "https://billing.example", "header": {"secret": {"name": "billing", "namespace": namespace}}}],
            "capabilities": {"http": [{"hosts": ["billing.example"], "methods": ["POST"]}]},
        });
        let patches = [
            (
                self.form == Form::StraightLine,
                json!({"chain": {"phases": [{"name": "reconcile"}]}}),
            ),
            (self.form == Form::Batch, json!({"chain": {"batch": {}}})),
            (self.cache, json!({"cache": {"reads": true}})),
            (self.dependencies, json!({"cache": {"dependencies": true}})),
            (
                self.schedule != Schedule::None,
                json!({"watch": {"schedule": {"cron": "* * * * *", "catchUp": self.catch_up}}}),
            ),
            (
                self.schedule == Schedule::Only,
                json!({"watch": {"events": []}}),
            ),
            (
                self.set,
                json!({"sets": {}, "capabilities": {"secretstore": [{"names": ["*-password"], "verbs": ["get", "create", "update", "delete"]}]}}),
            ),
            (
                self.finalizer || self.set,
                json!({"deletion": {"by": "Finalizer"}}),
            ),
            (self.endpoint, endpoint),
            (self.stable_numbers, json!({"secureRandom": "Stable"})),
            (self.tenant, json!({"serviceAccountName": "keeper"})),
        ];
        for (_, patch) in patches.iter().filter(|(applies, _)| *applies) {
            json_patch::merge(&mut spec, patch);
        }
        if let Some(reach) = self.reach {
            reach.extend(&mut spec, namespace);
        }
        let metadata = match self.tenant {
            true => json!({"namespace": namespace}),
            false => json!({"labels": {"team": namespace}}),
        };
        object(
            self.kind(),
            namespace,
            json!({"metadata": metadata, "spec": spec}),
        )
    }
}

/// Returns the definition of [`SITE`].
pub fn definition() -> Value {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let version = json!({"name": "v1", "served": true, "storage": true, "schema": schema, "subresources": {"status": {}}});
    let spec = json!({"group": "everyday.example", "scope": "Namespaced", "names": {"kind": "Site", "plural": "sites"}, "versions": [version]});
    object(
        ("apiextensions.k8s.io/v1", "CustomResourceDefinition"),
        "sites.everyday.example",
        json!({"spec": spec}),
    )
}
