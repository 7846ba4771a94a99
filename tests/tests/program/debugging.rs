//! The steps of `docs/how-to/debug-a-handler.md`, from a status to a fix. `pod_logs.rs` covers the step that reads the logs of Pods.

use std::fs;

use anyhow::Result;
use configurator_tests::guests::workspace;
use configurator_tests::shell;
use expect_test::expect;

use crate::kubectl::Cluster;
use crate::sandbox::Sandbox;

const DEPLOYMENT: &str = "
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: shop, name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: web}]}
";

const SCRIPT: &str = r#"
export KUBECONFIG=kubeconfig
name=shop/disruption-budget
until configurator status $name | grep -o 'shop/web .*watch Deployments.*'; do sleep 0.2; done
until run=$(configurator recordings list runs --filter shop/web --filter failed -o name) && [ -n "$run" ]; do sleep 0.2; done
configurator replay "$run"
mkdir scenarios
configurator recordings to-scenario "$run" -o scenarios/web.yaml > /dev/null
grep -q 'name: web' scenarios/web.yaml
sed -i 's/\[.spec.replicas\]/[.spec.selector]/' configurator.yaml
kubectl apply --server-side --force-conflicts -f configurator.yaml
until kubectl get poddisruptionbudget web -n shop -o name 2> /dev/null; do sleep 0.2; done
until configurator status $name | grep -o '(0 failed, 0 delayed)'; do sleep 0.2; done
"#;

#[test]
fn a_failure_is_found_replayed_and_fixed() -> Result<()> {
    let manifest = workspace().join("configurators/disruption-budget/configurator.yaml");
    let manifest = fs::read_to_string(manifest)?
        .replace("team-a", "shop")
        .replace("[.spec.selector]", "[.spec.replicas]");
    let sandbox = Sandbox::new()?;
    sandbox.write("configurator.yaml", &manifest)?;
    sandbox.write("web.yaml", DEPLOYMENT)?;
    let arguments = "-f shop.yaml -f web.yaml -f configurator.yaml --record runs";
    let cluster = Cluster::start_in(sandbox, arguments)?;
    expect![[r#"
        shop/web  ResourceGeneric           1         phase "root": the handler returned an error: the object has no namespace, name, uid or spec.selector: watch Deployments with the field .spec.selector
        ✓ 1 run with 1 call, 0 different
        configurator.configurator.dev/disruption-budget serverside-applied
        poddisruptionbudget.policy/web
        (0 failed, 0 delayed)
    "#]].assert_eq(&shell::run(cluster.sandbox.folder(), SCRIPT)?);
    Ok(())
}
