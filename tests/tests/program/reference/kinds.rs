//! The SDKs' constants for built-in kinds are generated from the discovery of a real control plane.

use std::collections::BTreeMap;

use anyhow::Result;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use kube::api::ApiResource;
use kube::discovery::{Discovery, Scope};
use regex::Regex;

use crate::reference::check_generated;

/// Each file below `guest-sdk`, with its comment marker and the template of one constant.
const FILES: [(&str, &str, &str); 7] = [
    (
        "c/include/configurator/kubernetes.h",
        "//",
        "extern const cfgr_resource CFGR_$NAME;\n",
    ),
    (
        "c/src/kubernetes.c",
        "//",
        "const cfgr_resource CFGR_$NAME = {$FIELDS};\n",
    ),
    (
        "go/kubernetes/builtin.go",
        "//",
        "// $KIND is the $ABOUT.\nvar $KIND = Resource{$FIELDS}\n\n",
    ),
    (
        "javascript/src/kubernetes.d.ts",
        "//",
        "export const $NAME: Resource;\n",
    ),
    (
        "javascript/src/kubernetes.js",
        "//",
        "export const $NAME = /* @__PURE__ */ new Resource($SINGLE_QUOTED);\n",
    ),
    (
        "python/configurator_sdk/kubernetes.py",
        "#",
        "$NAME = Resource($FIELDS)\n",
    ),
    (
        "rust/src/kubernetes/builtin.rs",
        "//",
        "/// The $ABOUT.\npub const $NAME: Resource = Resource::new($FIELDS);\n",
    ),
];

#[tokio::test(flavor = "multi_thread")]
async fn each_sdk_has_a_constant_for_each_built_in_kind() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::API).await?;
    let discovery = Discovery::new(plane.info().client().await?).run().await?;
    let mut kinds = BTreeMap::new();
    // Two groups have the kind Event. The core group comes first, and wins.
    for group in discovery.groups_alphabetical() {
        for (resource, capabilities) in group.recommended_resources() {
            kinds
                .entry(resource.kind.clone())
                .or_insert((resource, capabilities.scope));
        }
    }
    for (file, comment, template) in FILES {
        let constants = String::from_iter(kinds.values().map(|kind| constant(template, kind)));
        let begin = "Built-in kinds: begin. A test generates this list from the discovery of Kubernetes.\n\n";
        let end = format!("\n\n{comment} Built-in kinds: end.");
        check_generated(
            &format!("guest-sdk/{file}"),
            [begin, &end],
            constants.trim_end(),
        );
    }
    let names = String::from_iter(
        kinds
            .values()
            .map(|kind| constant("    \"$NAME\",\n", kind)),
    );
    check_generated(
        "guest-sdk/python/configurator_sdk/kubernetes.py",
        ["__all__ += [\n", "\n]"],
        names.trim_end(),
    );
    Ok(())
}

fn constant(template: &str, (resource, scope): &(ApiResource, Scope)) -> String {
    let ApiResource {
        group,
        version,
        api_version,
        kind,
        plural,
    } = resource;
    let scope = match scope {
        Scope::Cluster => "cluster-scoped",
        Scope::Namespaced => "namespaced",
    };
    let fields = format!("{group:?}, {version:?}, {plural:?}, {kind:?}");
    // `CSIDriver` becomes `CSI_DRIVER`, and `ServiceCIDR` becomes `SERVICE_CIDR`.
    let boundary = Regex::new("([a-z])([A-Z])|([A-Z])([A-Z][a-z])").unwrap();
    template
        .replace(
            "$NAME",
            &boundary
                .replace_all(kind, "${1}${3}_${2}${4}")
                .to_uppercase(),
        )
        .replace("$KIND", kind)
        .replace("$FIELDS", &fields)
        .replace("$SINGLE_QUOTED", &fields.replace('"', "'"))
        .replace("$ABOUT", &format!("{scope} kind {kind} of `{api_version}`"))
}
