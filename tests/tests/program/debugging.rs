//! The commands of `docs/how-to/debug-a-handler.md`, from a status to a fix.

use std::fs;

use anyhow::Result;
use configurator_tests::guests::workspace;
use configurator_tests::{shell, tutorial};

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

/// Waits for the failure. The host has no Pod and the module has no sources, so `logs` and `build` only check their arguments.
/// `pod_logs.rs` and the tutorials run these two commands.
const SETUP: &str = r#"
export POD=host RUN=1 KUBECONFIG=kubeconfig CONFIGURATOR_MODULES=modules
mkdir scenarios
cp modules/disruption_budget.wasm budget.wasm
add_required_fields() {
  sed -i 's/^    replicas: 1$/    selector: {matchLabels: {app: web}}\n    template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}/' scenarios/web.yaml
}
configurator() {
  case $1 in
    logs | build) command configurator "$@" --help > /dev/null ;;
    simulate) add_required_fields; command configurator "$@" ;;
    *) command configurator "$@" ;;
  esac
}
until configurator status shop/budget | grep -q 'shop/web .*watch Deployments'; do sleep 0.2; done
until configurator recordings list recordings/host --filter failed | grep -q shop/web; do sleep 0.2; done
"#;

const UNTIL_FIXED: &str = "
grep -q 'name: web' scenarios/web.yaml
until kubectl get poddisruptionbudget web -n shop; do sleep 0.2; done
until configurator status shop/budget | grep -q '(0 failed, 0 delayed)'; do sleep 0.2; done
";

#[test]
fn a_failure_is_found_replayed_and_fixed() -> Result<()> {
    let manifest = workspace().join("configurators/disruption-budget/configurator.yaml");
    let manifest = fs::read_to_string(manifest)?
        .replace("team-a", "shop")
        .replace("name: disruption-budget", "name: budget")
        .replace("[.spec.selector]", "[.spec.replicas]");
    let sandbox = Sandbox::new()?;
    sandbox.write("configurator.yaml", &manifest)?;
    sandbox.write("web.yaml", DEPLOYMENT)?;
    let arguments = "-f shop.yaml -f web.yaml -f configurator.yaml --record recordings/host";
    let cluster = Cluster::start_in(sandbox, arguments)?;
    let page = tutorial::page("docs/how-to/debug-a-handler.md")?;
    let script = [SETUP, &tutorial::blocks(&page, "sh"), UNTIL_FIXED].concat();
    tutorial::check_output(&page, &shell::run(cluster.sandbox.folder(), &script)?)
}
