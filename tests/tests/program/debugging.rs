//! The commands of `docs/how-to/debug-a-handler.md`, from a status to a fix.

use std::fs;
use std::sync::OnceLock;

use anyhow::Result;
use configurator_tests::guests::workspace;
use configurator_tests::{endpoint, shell, tutorial};
use serde_json::{Value, json};

use crate::kubectl::Cluster;
use crate::pod_logs::http_response;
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

const MANIFESTS: &str = "-f shop.yaml -f web.yaml -f configurator.yaml";

/// Waits for the failure. The host has no Pod, so `logs` connects to a scripted API. The module has no sources here, so `build` changes
/// one letter of the error message in the compiled module. The tutorials run the real `build`.
const SETUP: &str = r#"
export POD=host KUBECONFIG=kubeconfig CONFIGURATOR_MODULES=modules
mkdir scenarios
RUN=$(grep -m 1 'a run ended' pod.log | sed 's/.*"run":"\([^"]*\)".*/\1/')
add_required_fields() {
  sed -i 's/^    replicas: 1$/    selector: {matchLabels: {app: web}}\n    template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}/' scenarios/web.yaml
}
configurator() {
  case $* in
    logs*) command configurator "$@" --kubeconfig pod-kubeconfig | grep 'a run ended' ;;
    build) LC_ALL=C sed 's/has no namespace/has no Namespace/' modules/disruption_budget.wasm > budget.wasm ;;
    replay*--module*) code=0; command configurator "$@" || code=$?; [ $code = 1 ] ;;
    simulate*) add_required_fields; command configurator "$@" ;;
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

/// The JSON log of a host on which the run failed.
static LOG: OnceLock<String> = OnceLock::new();

/// Returns the page's Configurator, which watches the wrong field.
fn manifest() -> String {
    let file = workspace().join("configurators/disruption-budget/configurator.yaml");
    fs::read_to_string(file)
        .unwrap()
        .replace("team-a", "shop")
        .replace("name: disruption-budget", "name: budget")
        .replace("[.spec.selector]", "[.spec.replicas]")
}

/// Responds like a Kubernetes API with the Configurator and the Pod of one host.
fn respond(url: &str) -> Option<Vec<u8>> {
    let body = match url.split('?').next()?.rsplit('/').next()? {
        "budget" => configurator_yaml::from_str::<Value>(&manifest())
            .unwrap()
            .to_string(),
        "pods" => json!({"metadata": {}, "items": [{"metadata": {"name": "host"}}]}).to_string(),
        "log" => LOG.get().unwrap().clone(),
        _ => return Some(http_response(404, "")),
    };
    Some(http_response(200, &body))
}

/// Runs a host that logs JSON, and serves its log. Writes the files `pod.log` and `pod-kubeconfig`.
fn serve_log(sandbox: &Sandbox) -> Result<()> {
    let host = sandbox.program("run", "--modules modules --log-format json --until-settled");
    let printed = host.args(MANIFESTS).fails()?;
    let (log, _) = printed.split_once("error: some objects").unwrap();
    let log = log.to_owned();
    sandbox.write("pod.log", LOG.get_or_init(|| log))?;
    sandbox.write_kubeconfig(&endpoint::serve_raw(respond))?;
    fs::rename(sandbox.path("kubeconfig"), sandbox.path("pod-kubeconfig"))?;
    Ok(())
}

#[test]
fn a_failure_is_found_replayed_and_fixed() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.write("configurator.yaml", &manifest())?;
    sandbox.write("web.yaml", DEPLOYMENT)?;
    serve_log(&sandbox)?;
    let cluster = Cluster::start_in(sandbox, &format!("{MANIFESTS} --record recordings/host"))?;
    let page = tutorial::page("docs/how-to/debug-a-handler.md")?;
    let script = [SETUP, &tutorial::blocks(&page, "sh"), UNTIL_FIXED].concat();
    tutorial::check_output(&page, &shell::run(cluster.sandbox.folder(), &script)?)
}
