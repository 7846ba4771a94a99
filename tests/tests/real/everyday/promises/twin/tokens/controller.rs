//! The controller of StatefulSets. Like the real one, it does not reach the claims of unready or missing Pods.

use anyhow::Result;
use configurator_cluster::objects::{if_exists, text};
use kube::api::{Patch, PatchParams, PostParams};
use serde_json::json;

use super::play::CLAIM;
use crate::everyday::promises::twin::kubernetes::Kubernetes;

const STATEFUL_SET: (&str, &str) = ("apps/v1", "StatefulSet");

pub async fn work(kubernetes: &Kubernetes) -> Result<()> {
    for workload in kubernetes.list(STATEFUL_SET).await? {
        let (metadata, spec) = (&workload["metadata"], &workload["spec"]);
        if metadata["deletionTimestamp"].is_string()
            || workload["status"]["observedGeneration"] == metadata["generation"]
        {
            continue;
        }
        let (namespace, name) = (text(metadata, "/namespace"), text(metadata, "/name"));
        let (claims, claim) = (kubernetes.api(CLAIM, namespace), format!("data-{name}-0"));
        if spec["replicas"] != 0 && text(spec, "/template/spec/containers/0/image") != "broken" {
            if claims.get_opt(&claim).await?.is_none() {
                let new = json!({"apiVersion": CLAIM.0, "kind": CLAIM.1, "metadata": {"name": claim}, "spec": spec["volumeClaimTemplates"][0]["spec"]});
                let new = serde_json::from_value(new)?;
                claims.create(&PostParams::default(), &new).await?;
            }
            let owner = json!({"apiVersion": STATEFUL_SET.0, "kind": STATEFUL_SET.1, "name": name, "uid": metadata["uid"], "blockOwnerDeletion": true});
            let owners = (spec["persistentVolumeClaimRetentionPolicy"]["whenDeleted"] == "Delete")
                .then_some([owner]);
            let patch = Patch::Merge(json!({"metadata": {"ownerReferences": owners}}));
            if_exists(claims.patch(&claim, &PatchParams::default(), &patch).await)?;
        }
        let status =
            json!({"status": {"observedGeneration": metadata["generation"], "replicas": 0}});
        let workloads = kubernetes.api(STATEFUL_SET, namespace);
        let (params, patch) = (PatchParams::default(), Patch::Merge(status));
        if_exists(workloads.patch_status(name, &params, &patch).await)?;
    }
    Ok(())
}
