//! Derives from the outputs of handlers which rules a scenario uses, and which of these its Configurators lack.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use configurator_cluster::objects::{self, items, text};
use configurator_core::authorization::{Caller, authorize};
use configurator_core::capability::scope::{SAME_AS_OBJECT, is_scoped};
use configurator_core::capability::{Capabilities, host_of};
use configurator_core::ceiling::Ceiling;
use configurator_core::configurator::Configurator;
use configurator_core::desired::{Content, DesiredSet};
use configurator_core::handler::{HandlerOutput, Outcome};
use configurator_core::layers::key_of;
use configurator_core::request::{Inquiry, ObjectRef, OnError, Operation, Request};
use configurator_core::run::Run;
use configurator_host::internal::declaration;
use configurator_resource as resource;
use kube::Client;
use kube::api::{ApiResource, GroupVersionKind};
use kube::discovery::Scope;
use serde_json::{Value, json};

use super::{KUBERNETES, NAMESPACES, Rule};
use crate::scenario::Scenario;

const MEMBER_VERBS: [&str; 4] = ["apply", "delete", "get", "watch"];
const STORE_VERBS: [&str; 4] = ["create", "delete", "get", "update"];

/// A rule that a Configurator lacks.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Gap {
    pub(super) basis: Basis,
    pub(super) configurator: ObjectRef,
    pub(super) rule: Rule,
}

/// The evidence that a rule is necessary.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Basis {
    /// The host refuses an output without it.
    Refused,
    /// The handler catches the refusal.
    Caught,
    /// The scenario expects the object to fail.
    Expected,
    /// The rule may make no difference, such as `get` for the response to a write.
    Possible,
}

/// The rules that outputs have used, for each generation of each Configurator.
#[derive(Default)]
pub(crate) struct Uses(Vec<(Arc<Configurator>, BTreeSet<Use>)>);

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Use {
    /// The narrowest rule that allows the request.
    rule: Rule,
    /// The kind, if the rule does not name its resource yet.
    kind: Option<String>,
    basis: Basis,
    objects: Arc<[ObjectRef]>,
}

impl Uses {
    pub(crate) fn record(&mut self, run: &Run, output: &HandlerOutput) {
        if matches!(output.outcome, Outcome::Failed(_)) {
            return;
        }
        let configurator = run.configurator();
        let mut found = Collector {
            run,
            everything: Capabilities::everything(),
            objects: run
                .members()
                .iter()
                .map(|member| member.key.clone())
                .collect(),
            uses: BTreeSet::new(),
        };
        let pre_terminate = output.desired.iter().flat_map(|set| &set.pre_terminate);
        for request in output
            .reads
            .iter()
            .chain(&output.requests.resource_requests)
            .chain(pre_terminate)
        {
            let is_caught =
                request.effective_on_error(output.requests.batch_error_strategy) != OnError::Fail;
            found.request(
                request,
                if is_caught {
                    Basis::Caught
                } else {
                    Basis::Refused
                },
            );
        }
        if let Some(set) = &output.desired {
            found.set(set);
        }
        if let Outcome::Wait(wake) = &output.outcome {
            for key in &wake.objects {
                let rule = object_rule(&key.group, &key.namespace, &key.name)
                    .with("resources", [&key.plural]);
                found.add(rule.with("verbs", ["watch"]), None, Basis::Refused);
            }
        }
        match self
            .0
            .iter_mut()
            .find(|(known, _)| Arc::ptr_eq(known, configurator))
        {
            Some((_, uses)) => uses.extend(found.uses),
            None => self.0.push((configurator.clone(), found.uses)),
        }
    }

    /// Returns the rules that were used but not granted.
    pub(crate) async fn gaps(self, scenario: &Scenario, kinds: &mut Kinds<'_>) -> BTreeSet<Gap> {
        let mut gaps = BTreeSet::new();
        for (configurator, uses) in self.0 {
            for Use {
                rule,
                kind,
                basis,
                objects,
            } in uses
            {
                let rule = match kind {
                    Some(kind) => kinds.complete(rule, kind).await,
                    None => Some(rule),
                };
                let scoped = configurator.capabilities_of(&objects);
                let granted = scoped.as_ref().unwrap_or(&configurator.capabilities);
                let Some(mut rule) = rule.and_then(|rule| rule.missing_in(granted)) else {
                    continue;
                };
                // An author who uses the scope wants it for a new rule too.
                if let (Some(_), [object]) = (&scoped, &*objects)
                    && matches!(&*rule.sink, KUBERNETES | "exec")
                    && rule.list(NAMESPACES).eq([configurator.scope_of(object)])
                {
                    rule = rule.with(NAMESPACES, [SAME_AS_OBJECT]);
                }
                let given = scenario
                    .objects
                    .iter()
                    .map(|object| text(object, "/metadata/name"));
                let names = objects
                    .iter()
                    .flat_map(|key| [&*key.namespace, &*key.name])
                    .chain(given);
                let is_expected = objects
                    .iter()
                    .any(|key| scenario.expect.failures.contains(&key.to_string()));
                gaps.insert(Gap {
                    basis: if is_expected {
                        basis.max(Basis::Expected)
                    } else {
                        basis
                    },
                    configurator: configurator.key.clone(),
                    rule: rule
                        .within(&configurator.key)
                        .generalized(&configurator.watch.namespaces, &names.collect()),
                });
            }
        }
        gaps
    }
}

/// Collects the uses of one output.
struct Collector<'a> {
    run: &'a Run,
    everything: Capabilities,
    objects: Arc<[ObjectRef]>,
    uses: BTreeSet<Use>,
}

impl Collector<'_> {
    fn add(&mut self, rule: Rule, kind: Option<&str>, basis: Basis) {
        // A later step of a pipeline may remove the request.
        let basis = if self.run.pipeline_step().is_some() {
            Basis::Possible
        } else {
            basis
        };
        self.uses.insert(Use {
            rule,
            kind: kind.map(str::to_owned),
            basis,
            objects: self.objects.clone(),
        });
    }

    /// Adds a verb, and the `get` without which the host withholds the response to a write.
    fn add_verb(&mut self, rule: Rule, verb: &str, basis: Basis) {
        if !matches!(verb, "get" | "list") {
            self.add(rule.clone().with("verbs", ["get"]), None, Basis::Possible);
        }
        self.add(rule.with("verbs", [verb]), None, basis);
    }

    fn request(&mut self, request: &Request, basis: Basis) {
        let object = request.of.as_ref().or(self.objects.first());
        let caller = Caller {
            field_manager: "simulator",
            namespace: object.map_or("", |key| &key.namespace),
            partition: &self.run.configurator().key.namespace,
            effect: self.run.id(),
        };
        if let Operation::Http(_) = request.operation {
            self.everything.endpoints = match self.run.resolve_endpoint(request) {
                Ok(Some(endpoint)) => vec![endpoint],
                _ => self.run.configurator().capabilities.endpoints.clone(),
            };
        }
        // This gives the request its final form. No rule helps a request that fails here.
        let Ok(sent) = authorize(
            &request.operation,
            caller,
            &self.everything,
            &Ceiling::unlimited(),
        ) else {
            return;
        };
        match sent.operation() {
            Operation::Exec(exec) => {
                let rule = Rule::new("exec")
                    .with(NAMESPACES, [&exec.pod.namespace])
                    .with("pods", [&exec.pod.name])
                    .with("containers", &exec.container);
                self.add(rule.with("programs", [exec.program()]), None, basis);
            }
            Operation::Kubernetes(read)
                if matches!(read.inquiry(), Some(Inquiry::Kinds | Inquiry::Version)) =>
            {
                if self.run.authorize_member(&request.operation, "").is_err() {
                    let rule = object_rule(Inquiry::DISCOVERY_GROUP, caller.partition, "")
                        .with("resources", [Inquiry::DISCOVERY_RESOURCE]);
                    self.add(rule.with("verbs", ["list"]), None, basis);
                }
            }
            Operation::Kubernetes(lookup) if lookup.plural.is_empty() => {
                if self.run.authorize_member(&request.operation, "").is_err() {
                    // Any rule for the group allows the lookup, also if the API lacks the kind.
                    let plural =
                        ApiResource::from_gvk(&GroupVersionKind::gvk("", "", &lookup.kind)).plural;
                    let rule = object_rule(&lookup.group, caller.partition, "")
                        .with("resources", [plural]);
                    self.add(rule.with("verbs", ["get"]), None, Basis::Possible);
                }
            }
            Operation::Kubernetes(_) => {
                let Some(call) = sent.kubernetes() else {
                    return;
                };
                let target = call.request();
                let name = if call.is_name_generated() {
                    ""
                } else {
                    &target.name
                };
                let rule = object_rule(&target.group, &target.namespace, name)
                    .with("resources", [&target.plural]);
                if target.inquiry().is_some() {
                    let rule = rule.with("subresources", &target.subresource);
                    return self.add(rule.with("verbs", [target.verb.name()]), None, basis);
                }
                if target.subresource.is_some() {
                    // The host reads the object itself to see whether it is ready.
                    self.add_verb(rule.clone(), "get", Basis::Possible);
                }
                self.add_verb(
                    rule.with("subresources", &target.subresource),
                    target.verb.name(),
                    basis,
                );
            }
            Operation::Config(config) => {
                for operation in &config.operations {
                    let rule = Rule::new("configstore")
                        .with("prefixes", key_of(operation, sent.namespace()));
                    self.add_verb(
                        rule.with(NAMESPACES, &config.partition),
                        operation.verb().name(),
                        basis,
                    );
                }
            }
            Operation::Secret(secret) => {
                let rule = Rule::new("secretstore").with("names", [&secret.name]);
                self.add_verb(
                    rule.with(NAMESPACES, &secret.partition),
                    secret.verb.name(),
                    basis,
                );
            }
            Operation::Http(http) => {
                let endpoint = sent.endpoint().map(|call| &call.endpoint);
                for server in endpoint
                    .iter()
                    .flat_map(|endpoint| endpoint.token_servers())
                {
                    let rule = Rule::new("http").with("hosts", host_of(&server.url));
                    self.add(rule.with("methods", ["POST"]), None, basis);
                }
                let host = host_of(sent.endpoint().map_or(&http.url, |call| &call.url));
                self.add(
                    Rule::new("http")
                        .with("hosts", host)
                        .with("methods", [&http.method]),
                    None,
                    basis,
                );
            }
            // The host itself answers reads of members and reports of metrics.
            Operation::Extension(call) if call.extension.starts_with("configurator.dev/") => {}
            Operation::Extension(call) => {
                let rule = Rule::new("extension")
                    .with("extensions", [&call.extension])
                    .with("targets", [&call.target]);
                self.add(rule.with("verbs", [&call.verb]), None, basis);
            }
        }
    }

    fn set(&mut self, set: &DesiredSet) {
        let run = self.run;
        let namespace = run
            .members()
            .first()
            .map_or("", |owner| &owner.key.namespace);
        let mut members = Vec::new();
        for entry in &set.entries {
            let (rule, partition) = match &entry.content {
                Content::Kubernetes(object) => {
                    members.push(object.to_value());
                    continue;
                }
                Content::Config(config) => (
                    Rule::new("configstore").with("prefixes", key_of(&config.write, namespace)),
                    &config.partition,
                ),
                Content::Secret(secret) => (
                    Rule::new("secretstore").with("names", [&secret.name]),
                    &secret.partition,
                ),
            };
            let rule = rule
                .with(NAMESPACES, partition)
                .within(&run.configurator().key);
            self.add(rule.with("verbs", STORE_VERBS), None, Basis::Refused);
        }
        let definitions = Vec::from_iter(
            members
                .iter()
                .filter(|member| text(member, "/kind") == "CustomResourceDefinition"),
        );
        // The members of a Namespace are in that Namespace by default.
        let namespace = run
            .members()
            .first()
            .map_or("", |owner| run.configurator().scope_of(&owner.key));
        for member in &members {
            let (group, kind) = (group_of(member), text(member, "/kind"));
            let namespace = member
                .pointer("/metadata/namespace")
                .and_then(Value::as_str)
                .unwrap_or(namespace);
            let rule = object_rule(group, namespace, text(member, "/metadata/name"))
                .with("verbs", MEMBER_VERBS);
            match definitions.iter().find(|found| {
                (text(found, "/spec/group"), text(found, "/spec/names/kind")) == (group, kind)
            }) {
                Some(found) => {
                    let rule = with_resource(
                        rule,
                        text(found, "/spec/names/plural"),
                        text(found, "/spec/scope") == "Namespaced",
                    );
                    self.add(rule, None, Basis::Refused);
                }
                None => self.add(rule, Some(kind), Basis::Refused),
            }
        }
    }
}

/// Returns the rules that a Configurator may lack to start: those for its related kinds, for its defaulting webhook, and those that its
/// handlers have `declared`.
pub(crate) async fn gaps_at_start(
    configurator: &resource::Configurator,
    declared: Vec<Value>,
    kinds: &mut Kinds<'_>,
) -> Vec<Gap> {
    let (key, spec) = (configurator.key(), json!(configurator.spec));
    let own = Some(&key.namespace).filter(|namespace| !namespace.is_empty());
    let mut granted =
        declaration::capabilities(&configurator.spec.capabilities).unwrap_or_default();
    granted
        .kubernetes
        .iter_mut()
        .for_each(|rule| rule.namespaces.extend(own.cloned()));
    let mut namespaces = Vec::from_iter(
        configurator
            .spec
            .watch
            .namespaces
            .iter()
            .chain(own)
            .map(String::as_str),
    );
    if namespaces.is_empty() {
        namespaces.push("*");
    }
    for rule in granted
        .kubernetes
        .iter_mut()
        .filter(|rule| is_scoped(&rule.namespaces))
    {
        rule.namespaces
            .extend(namespaces.iter().map(ToString::to_string));
    }
    let related = items(&spec, "/watch/related")
        .iter()
        .map(|kind| (kind, "watch"));
    let defaulted = own
        .and(spec.pointer("/webhooks/default"))
        .and(spec.get("watch"));
    let mut rules = Vec::new();
    for (kind, verb) in related.chain(defaulted.map(|kind| (kind, "patch"))) {
        let rule = Rule::new(KUBERNETES)
            .with("apiGroups", [group_of(kind)])
            .with(NAMESPACES, namespaces.clone());
        let rule = kinds
            .complete(rule.with("verbs", [verb]), text(kind, "/kind").to_owned())
            .await;
        rules.extend(rule.map(|rule| (Basis::Refused, rule)));
    }
    for capabilities in declared {
        for (sink, all) in
            serde_json::from_value::<BTreeMap<String, Vec<_>>>(capabilities).unwrap_or_default()
        {
            for lists in all {
                let mut rule = Rule {
                    sink: sink.clone(),
                    lists,
                };
                if own.is_some() && rule.list(NAMESPACES).eq(["*"]) {
                    rule = rule.with(NAMESPACES, own);
                }
                // The Configurator may not use this handler.
                rules.push((Basis::Possible, rule));
            }
        }
    }
    let gap = |(basis, rule): (Basis, Rule)| {
        Some(Gap {
            basis,
            configurator: key.clone(),
            rule: rule.missing_in(&granted)?.within(&key),
        })
    };
    rules.into_iter().filter_map(gap).collect()
}

/// The kinds of a scenario's API.
pub(crate) struct Kinds<'a> {
    client: &'a Client,
    /// The plural of each group and kind, and whether it is namespaced.
    known: BTreeMap<(String, String), (String, bool)>,
}

impl<'a> Kinds<'a> {
    pub(crate) const fn new(client: &'a Client) -> Self {
        Self {
            client,
            known: BTreeMap::new(),
        }
    }

    /// Adds the resource of a kind to a rule for its group. Returns `None` if the API has no such kind.
    async fn complete(&mut self, rule: Rule, kind: String) -> Option<Rule> {
        let key = (rule.list("apiGroups").next()?.to_owned(), kind);
        if !self.known.contains_key(&key) {
            let (resource, served) = objects::preferred_kind(self.client, &key.0, &key.1)
                .await
                .ok()??;
            self.known.insert(
                key.clone(),
                (resource.plural, served.scope == Scope::Namespaced),
            );
        }
        let (plural, is_namespaced) = self.known.get(&key)?;
        Some(with_resource(rule, plural, *is_namespaced))
    }
}

fn with_resource(rule: Rule, plural: &str, is_namespaced: bool) -> Rule {
    let rule = rule.with("resources", [plural]);
    if is_namespaced {
        rule
    } else {
        rule.with(NAMESPACES, ["*"])
    }
}

fn object_rule(group: &str, namespace: &str, name: &str) -> Rule {
    let [namespace, name] = [namespace, name].map(|text| if text.is_empty() { "*" } else { text });
    Rule::new(KUBERNETES)
        .with("apiGroups", [group])
        .with(NAMESPACES, [namespace])
        .with("names", [name])
}

fn group_of(object: &Value) -> &str {
    text(object, "/apiVersion")
        .split_once('/')
        .map_or("", |(group, _)| group)
}
