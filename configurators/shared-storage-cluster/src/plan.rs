//! The target state of a flow.

use configurator_sdk::{HandlerError, Input, Output};
use serde::{Deserialize, Serialize};

use crate::check_version::reject_downgrade;
use crate::cluster::{Cluster, Parameters};

/// The state that the cluster must have when the flow is done. The flow's first step records it, so that all steps work toward the same
/// state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Plan {
    /// The size class of the Pods.
    pub class_name: String,
    /// The version of the database.
    pub version: String,
    /// The number of read-only Pods.
    pub ro_replicas: u32,
    /// The size of the storage.
    pub storage: String,
}

impl Plan {
    /// Returns the plan for a new cluster, which takes every value from the spec.
    pub fn from_spec(cluster: &Cluster) -> Plan {
        Plan {
            class_name: cluster.spec.class_info.class_name.clone(),
            version: cluster.spec.version.clone(),
            ro_replicas: cluster.spec.ro_replicas,
            storage: cluster.spec.storage.size.clone(),
        }
    }

    /// Returns the current flow's plan, which is the output of its first step.
    ///
    /// # Errors
    /// Fails fatally if no step has output a plan.
    pub fn of(input: &Input) -> Result<Plan, HandlerError> {
        let is_planning_step =
            |path: &str| matches!(path.rsplit('/').next(), Some("InitMeta" | "Plan"));
        let latest = input
            .outputs
            .iter()
            .rev()
            .find(|(path, _)| is_planning_step(path));
        match latest {
            Some((path, _)) => input.output_of(path),
            None => input.output_of("Plan"),
        }
    }

    /// Returns the resources of a Pod of the planned class.
    ///
    /// # Errors
    /// Fails fatally with the code `UNKNOWN_CLASS` if the Configurator does not define the class.
    pub fn resources<'a>(
        &self,
        parameters: &'a Parameters,
    ) -> Result<&'a serde_json::Value, HandlerError> {
        parameters.classes.get(&self.class_name).ok_or_else(|| {
            let known: Vec<&str> = parameters.classes.keys().map(String::as_str).collect();
            let message = format!(
                "unknown class {:?}; use one of {}",
                self.class_name,
                known.join(", ")
            );
            HandlerError::fatal(message).code("UNKNOWN_CLASS")
        })
    }
}

/// Plans a change. The fields listed in the node's parameter `changes` take their values from the spec. All other fields keep their values
/// from the status.
///
/// # Errors
/// Fails fatally if the status does not describe the cluster yet, the desired class is unknown, or the planned version is a downgrade.
pub fn plan(input: &Input) -> Result<Output, HandlerError> {
    let cluster = Cluster::of(input)?;
    let parameters: Parameters = input.parameters()?;
    let Plan {
        class_name,
        version,
        ro_replicas,
        storage,
    } = Plan::from_spec(&cluster);
    let is_changed = |field: &str| parameters.changes.iter().any(|change| change == field);
    let status = cluster.status;
    let never_created = || {
        HandlerError::fatal("the status does not describe the cluster; create the cluster first")
    };
    let class_info = status.class_info.ok_or_else(never_created)?;
    let plan = Plan {
        class_name: if is_changed("classInfo") {
            class_name
        } else {
            class_info.class_name
        },
        version: if is_changed("version") {
            // The spec may have changed since the step CheckVersion.
            reject_downgrade(&status.version.ok_or_else(never_created)?, &version)?;
            version
        } else {
            status.version.ok_or_else(never_created)?
        },
        ro_replicas: if is_changed("roReplicas") {
            ro_replicas
        } else {
            status.ro_replicas.ok_or_else(never_created)?
        },
        storage: if is_changed("storage") {
            storage
        } else {
            status.storage.ok_or_else(never_created)?.size
        },
    };
    plan.resources(&parameters)?;
    Ok(Output::new().output(serde_json::to_string(&plan)?))
}
