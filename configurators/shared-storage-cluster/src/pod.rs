//! The Pods of the database.

use configurator_sdk::kubernetes::POD;
use configurator_sdk::{HandlerError, Input};
use serde_json::{Value, json};

use crate::cluster::{Cluster, Parameters, ROLE};
use crate::ensure::DesiredObject;
use crate::plan::Plan;

/// The annotation with the class and version that a Pod had at its creation. The flow RebuildPods recreates a Pod whose value differs from
/// the plan.
pub const CREATED_FOR: &str = "db.example.org/made-for";

/// The inputs for building the Pods of a cluster.
pub struct Pods {
    /// The cluster that owns the Pods.
    pub cluster: Cluster,
    /// The target state of the Pods.
    pub plan: Plan,
    parameters: Parameters,
}

impl Pods {
    /// Reads the inputs for the current flow.
    ///
    /// # Errors
    /// Fails fatally if the object or the parameters lack a field, or no step has output a plan.
    pub fn of(input: &Input) -> Result<Pods, HandlerError> {
        Ok(Pods {
            cluster: Cluster::of(input)?,
            plan: Plan::of(input)?,
            parameters: input.parameters()?,
        })
    }

    /// Returns the name of the read-write Pod.
    pub fn rw(&self) -> Vec<String> {
        vec![self.cluster.name_of("rw")]
    }

    /// Returns the names of the read-only Pods.
    pub fn ro(&self) -> Vec<String> {
        self.cluster.ro_pods(self.plan.ro_replicas)
    }

    /// Returns the manifest of the Pod with this name.
    ///
    /// # Errors
    /// Fails fatally if the class is unknown.
    pub fn pod(&self, name: &str) -> Result<DesiredObject, HandlerError> {
        let Pods {
            cluster,
            plan,
            parameters,
        } = self;
        let resources = plan.resources(parameters)?;
        let role = match name == cluster.name_of("rw") {
            true => "rw",
            false => "ro",
        };
        let image = [&parameters.image, ":", &plan.version].concat();
        let mut metadata = cluster.metadata_of(name, json!({ ROLE: role }));
        if let Value::Object(fields) = &mut metadata {
            fields.insert(
                "annotations".to_owned(),
                json!({ CREATED_FOR: created_for(plan) }),
            );
        }
        let object = json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": metadata,
            "spec": {
                "containers": [{
                    "name": "database",
                    "image": image,
                    "args": ["--role", role],
                    "envFrom": [{"configMapRef": {"name": cluster.name_of("meta")}}],
                    "resources": resources,
                    "volumeMounts": [{"name": "data", "mountPath": "/data"}],
                }],
                "volumes": [{
                    "name": "data",
                    "persistentVolumeClaim": {"claimName": cluster.name_of("data")},
                }],
            },
        });
        Ok(DesiredObject {
            resource: POD,
            object,
        })
    }
}

/// Returns the `CREATED_FOR` value for Pods of this plan: the class and the version.
pub fn created_for(plan: &Plan) -> String {
    [&plan.class_name, " ", &plan.version].concat()
}

/// Returns the `CREATED_FOR` annotation of a Pod.
pub fn created_for_annotation(pod: &Value) -> &str {
    let annotations = pod.pointer("/metadata/annotations");
    let annotation = annotations.and_then(|annotations| annotations.get(CREATED_FOR));
    annotation.and_then(Value::as_str).unwrap_or_default()
}
