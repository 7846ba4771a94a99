use std::sync::Arc;

use serde_json::{Value, json};

use super::*;
use crate::declaration::{self, FlowSet};
use crate::run::object_status::merge;

/// Changes to a plain spec, and the fields that the condition then names.
const TABLE: &str = r#"
{} =>
{record: true} => record
{record: false, instancePolicy: Reuse, retry: {maxDelay: 1ms}} =>
{limits: {memory: 5Gi, instanceCalls: 5}} => limits.memory limits.instanceCalls
{instancePolicy: Reuse, limits: {instanceCalls: 1}} => instancePolicy
{retry: {initialDelay: 2m}} => retry.initialDelay
{module: {digest: rolled-back}} => module
{module: {digest: other, oci: {interval: 1m}}} => module.oci.interval
{module: {digest: other}} =>
{module: {oci: {interval: 1m}}} =>
{module: {oci: {interval: 1m}}, modules: {b: {oci: {reference: b}}}} => modules.b module.oci.interval
{suspend: true} => suspend
{watch: {kind: Node, namespaces: [a], excludeNamespaces: [b]}} => watch.namespaces watch.excludeNamespaces
{watch: {namespaces: [ab], excludeNamespaces: ["a*"]}} => watch.namespaces
{statusConditions: true} => statusConditions
{sets: {undo: {}}} =>
{sets: {undo: {}}, watch: {fields: [.data]}} =>
{deletion: {timeout: 1m}} => deletion.timeout
{deletion: {timeout: 1m, by: Finalizer}, watch: {events: [Deleted]}} =>
{deletion: {timeout: 1m, by: Finalizer}, watch: {events: [Deleted]}, sets: {}} => deletion.timeout watch.events
{chain: null, retry: {maxAttempts: 2}, machine: {phases: [{name: A, terminal: true, timeout: 1m}]}} => retry.maxAttempts machine.phases[0].timeout
{chain: null, machine: {phases: [{name: A, handler: a}], state: {in: ConfigMap, phasePath: .status.a}}} => machine.state.phasePath
{chain: null, machine: {phases: [{name: A, handler: a}], errorCodes: {E: {attempts: 2}}}} => machine.errorCodes.E.attempts
{webhooks: {validate: {handler: a}}} =>
{webhooks: {validate: {handler: a}}, watch: {namespaces: [exempt], fieldSelector: a=b}, limits: {deadline: 1m}} => webhooks.validate watch.fieldSelector limits.deadline
{parametersFrom: [{secret: {namespace: a, name: a}}]} =>
{parametersFrom: [{secret: {namespace: a, name: a}}], parameters: {key: 1}} => parametersFrom[0]
{parametersFrom: [{secret: {namespace: a, name: a}}, {secret: {namespace: a, name: b}}]} => parametersFrom[0]
{capabilities: {kubernetes: [{apiGroups: [""], resources: [pods], verbs: [get]}]}} => capabilities.kubernetes[0]
{capabilities: {http: [{hosts: [a.example], methods: [GET]}]}, endpoints: [{name: a, url: "https://a.example"}]} => capabilities.http[0]
{endpoints: [{name: a, url: "https://a.example"}]} => endpoints[0]
{capabilities: {http: [{hosts: [a.example], methods: [GET]}]}, endpoints: [{name: a, fromObject: {url: .url}}]} => capabilities.http[0]
{capabilities: {http: [{hosts: [a.example], methods: [GET]}]}, endpoints: [{name: a, fromObject: {url: .url}}], deletion: {phases: [{name: b}]}} => capabilities.http[0] endpoints[0].fromObject
{capabilities: {http: [{hosts: [a.example], methods: [GET]}]}, endpoints: [{name: a, fromObject: {url: .url}}], deletion: {phases: [{name: b}], by: Finalizer}} => capabilities.http[0]
{capabilities: {http: [{hosts: [a.example], methods: [GET]}]}, endpoints: [{name: a, fromObject: {url: .url}}], deletion: {phases: [{name: b}]}, sets: {}} => capabilities.http[0]
"#;

#[test]
fn the_condition_names_exactly_the_fields_that_do_not_apply() {
    for row in TABLE.trim().lines() {
        let (change, expected) = row.split_once(" =>").unwrap();
        let mut spec = json!({"watch": {"apiVersion": "v1", "kind": "ConfigMap"}, "module": {"oci": {"reference": "a"}}, "chain": {"phases": [{"name": "root"}]}});
        let mut parsed: Value = configurator_yaml::from_str(&format!("spec: {change}")).unwrap();
        merge(&mut spec, parsed["spec"].take());
        let metadata = json!({"name": "a", "annotations": {crate::rollout::canary::ROLLBACK_ANNOTATION: "rolled-back"}});
        let resource: resource::Configurator =
            serde_json::from_value(json!({"metadata": metadata, "spec": spec})).expect(row);
        let found = Overrides::of(&Facts {
            spec: &resource.spec,
            configurator: &declaration::check(&resource, &FlowSet::default()).expect(row),
            watched: &WatchedResource {
                plural: String::new(),
                is_namespaced: resource.spec.watch.kind != "Node",
                has_status: false,
                related: Vec::new(),
            },
            ceiling: &Ceiling::of_host(Arc::default()),
            can_record: false,
            exempt_namespaces: &["exempt".to_owned()],
            sourced: &vec![vec!["key".to_owned()]; resource.spec.parameters_from.len()],
        });
        let (_, message) = found
            .with_commands(&resource, Some(false))
            .condition()
            .unwrap_or_default();
        let fields = message
            .split("; ")
            .filter_map(|item| item.strip_prefix("spec.")?.split(':').next());
        assert_eq!(
            Vec::from_iter(fields).join(" "),
            expected.trim(),
            "{change}: {message}"
        );
    }
}
