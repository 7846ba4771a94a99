//! The console of a user with one namespace, under the RBAC of a real API server.

use anyhow::Result;
use configurator_tests::console::{ConsoleClient, lacks};
use configurator_tests::incidents::Incidents;
use configurator_tests::program::{Program, Running};

const BACKUPS: &str = "configurators/shop/backups";
const NIGHTLY: &str = "configurators/shop/gate/objects/shop/nightly";

/// Creates two users who may read the namespace `shop`, but not the ClusterFlow. The approver may also approve, and change `backups`.
const USERS: &str = r#"
kubectl apply --server-side --namespace shop --filename - <<END
apiVersion: configurator.dev/v1alpha1
kind: ClusterFlow
metadata: {name: review}
spec:
  serial: [{name: sign, handler: root, parameters: {scripts: [{wait: {signals: [approved]}}, {}]}}]
---
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: gate}
spec:
  watch: {apiVersion: example.com/v1, kind: Backup}
  module: {file: scripted.wasm}
  serviceAccountName: backups
  machine:
    phases:
      - {name: Waiting, flow: review, onDone: Open}
      - {name: Open, terminal: true}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: reader}
rules: [{apiGroups: ["", configurator.dev, example.com], resources: [configurators, flows, objectsets, events, backups], verbs: [list, watch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: approver}
rules:
  - {apiGroups: [configurator.dev], resources: [commands, commands/approve], verbs: [create]}
  - {apiGroups: [configurator.dev], resources: [configurators], resourceNames: [backups], verbs: [patch]}
END
kubectl create rolebinding reader --namespace shop --role reader --user reader --user approver
kubectl create rolebinding approver --namespace shop --role approver --user approver
"#;

fn console_of(incidents: &Incidents, user: &str) -> Result<(ConsoleClient, Running)> {
    let info = incidents.plane.info();
    let mut kubeconfig: serde_json::Value =
        configurator_yaml::from_str(&std::fs::read_to_string(&info.kubernetes.kubeconfig)?)?;
    kubeconfig["users"][0]["user"]["as"] = user.into();
    kubeconfig["contexts"][0]["context"]["namespace"] = "shop".into();
    let file = info.kubernetes.kubeconfig.with_file_name(user);
    std::fs::write(&file, kubeconfig.to_string())?;
    let console = Program::new("console")
        .arg("--kubeconfig")
        .arg(file)
        .start()?;
    Ok((ConsoleClient::of(&console)?, console))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_user_with_one_namespace_sees_and_does_only_what_rbac_allows() -> Result<()> {
    let incidents = Incidents::start(&["permission", "quota", "member"]).await?;
    incidents.run(USERS)?;

    let (reader, _console) = console_of(&incidents, "reader")?;
    let overview = reader
        .until(
            "",
            &[
                "<dd>shop</dd>",
                "<dd>reader</dd>",
                "it is unknown whether a host is alive: you may not list leases",
                "Missing permission",
                NIGHTLY,
            ],
        )
        .await?;
    lacks(&overview, &["incomplete", "marketing", "Quota exceeded"])?;
    lacks(
        &reader
            .until(NIGHTLY, &["waits for approval", "<strong>sign</strong>"])
            .await?,
        &["incomplete", ">Approve<", ">Cancel<"],
    )?;
    reader
        .until("configurators/-/websites", &["cannot see it"])
        .await?;
    // The set is in the user's namespace, although its ClusterConfigurator is hidden.
    reader
        .until(
            "configurators/-/databases/objects/shop/orders",
            &["waits for postgres"],
        )
        .await?;
    let page = reader.until(BACKUPS, &["kind: RoleBinding"]).await?;
    lacks(
        &page,
        &["incomplete", ">Retry<", ">Suspend<", ">Runs<", ">Plan<"],
    )?;

    // The rule to copy ends the incident.
    let rule = page
        .split_once("<pre>")
        .unwrap()
        .1
        .split_once("</pre>")
        .unwrap()
        .0
        .replace("&quot;", "\"");
    incidents.run(&format!("kubectl apply --filename - <<'END'\n{rule}END"))?;
    reader.until(BACKUPS, &["AllAllowed", "No failure"]).await?;

    let (approver, _console) = console_of(&incidents, "approver")?;
    approver.press(BACKUPS, "retry").await?;
    lacks(
        &approver
            .until("configurators/shop/gate", &["Conditions"])
            .await?,
        &[">Retry<"],
    )?;
    lacks(
        &approver.until(NIGHTLY, &[">Approve<"]).await?,
        &[">Cancel<"],
    )?;
    approver.press(NIGHTLY, "approve").await?;
    reader.until(NIGHTLY, &["Current phase Open"]).await?;
    let commands = incidents.run("kubectl get commands --namespace shop --output yaml")?;
    assert!(commands.contains("requestedBy: approver"), "{commands}");
    Ok(())
}
