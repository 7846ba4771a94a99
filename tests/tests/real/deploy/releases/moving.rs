//! Releases that another tool has installed keep their passwords, claims and Pods.

use std::fs;

use anyhow::{Result, ensure};
use configurator_tests::program::Program;
use configurator_tests::world::read;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::scene::{OWNERS, Scene, condition, helm};

const OBJECTS: &str = r#"
{{- $old := dig "data" "password" "" (lookup "v1" "Secret" .Release.Namespace .Release.Name) }}
{{- $session := randAlphaNum 24 }}
apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }}}
data:
  password: {{ $old | default (randAlphaNum 16 | b64enc) }}
  url: {{ printf "db://%s:%s@db" .Values.user $session | b64enc }}
  key: {{ genPrivateKey "ecdsa" | b64enc }}
{{- if .Values.admin }}
---
apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }}-admin}
stringData: {password: {{ .Values.admin }}}
{{- end }}
{{- if .Values.persistence }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ .Release.Name }}
  annotations: {{ toJson .Values.annotations }}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Release.Name }}}
spec:
  minReadySeconds: {{ .Values.delay }}
  selector: {matchLabels: {app: {{ .Release.Name }}}}
  template:
    metadata:
      labels: {app: {{ .Release.Name }}}
      annotations: {sum: {{ print "session: " $session | sha256sum }}}
    spec:
      containers: [{name: web, image: web}]
      {{- if .Values.persistence }}
      volumes: [{name: data, persistentVolumeClaim: {claimName: {{ .Release.Name }}}}]
      {{- end }}
---
apiVersion: batch/v1
kind: Job
metadata: {name: {{ .Release.Name }}-seed, annotations: {helm.sh/hook: post-install}}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: seed, image: web}]}}}
"#;

async fn scene(rules: Value) -> Result<(Scene, TempDir)> {
    let folder = tempfile::tempdir()?;
    fs::create_dir(folder.path().join("templates"))?;
    for (name, text) in [
        ("Chart.yaml", "{apiVersion: v2, name: web, version: 1.0.0}"),
        (
            "values.yaml",
            "{user: ann, persistence: true, annotations: {}, delay: 0, admin: ''}",
        ),
        ("templates/all.yaml", OBJECTS),
    ] {
        fs::write(folder.path().join(name), text)?;
    }
    let scene = Scene::new(folder.path().to_owned(), |_, configurator| {
        configurator["spec"]["parameters"]["rules"] = rules;
        Ok(())
    });
    Ok((scene.await?, folder))
}

/// Returns what an adoption must leave as it is.
fn essence(scene: &Scene, name: &str) -> String {
    let fields = "{.items[*].metadata.uid}{.items[*].data}{.items[*].spec.template}";
    scene.kubectl(&format!(
        "get secret/{name} pvc/{name} deployment/{name} -o jsonpath={fields}"
    ))
}

async fn until_adopted(scene: &Scene, name: &str) -> Result<()> {
    scene.deployed(name, 1).await?;
    let path = format!(
        "/api/v1/namespaces/shop/events?fieldSelector=reason=Adopted,involvedObject.name={name}"
    );
    (scene.until(&path, |events| events["items"][0].is_object())).await?;
    Ok(())
}

async fn until_message(scene: &Scene, name: &str, part: &str) -> Result<String> {
    let message = |owner: &Value| condition(owner, "Ready")["message"].to_string();
    let path = format!("{OWNERS}/{name}");
    let owner = scene.until(&path, |owner| message(owner).contains(part));
    Ok(message(&owner.await?))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn objects_without_the_metadata_of_helm_move_in_and_a_person_controls_them() -> Result<()> {
    let (mut scene, _chart) = scene(json!([{"match": {}, "onExisting": "Adopt"}])).await?;
    let rendered = helm(&scene.cluster, "template", "--no-hooks argo", &scene.chart)?;
    let apply = "apply -n shop --server-side --field-manager argocd-controller -f -";
    scene.cluster.kubectl(apply, &rendered);
    let before = essence(&scene, "argo");
    scene.apply("argo", &json!({}));
    until_adopted(&scene, "argo").await?;
    assert_eq!(essence(&scene, "argo"), before);
    assert_eq!(scene.kubectl("get jobs -o name"), "");

    let edit = r#"{"stringData":{"password":"revoked","url":"edited"}}"#;
    let url = scene.kubectl("get secret argo -o jsonpath={.data.url}");
    scene.kubectl(&format!("patch secret argo -p {edit}"));
    let path = "/api/v1/namespaces/shop/secrets/argo";
    let secret = scene.until(path, |secret| secret["data"]["url"] == url);
    assert_eq!(secret.await?["data"]["password"], "cmV2b2tlZA==");

    scene.kubectl("annotate pvc argo helm.sh/resource-policy=keep");
    scene.apply("argo", &json!({"persistence": false}));
    scene.deployed("argo", 2).await?;
    let claim = scene.kubectl("get pvc argo -o jsonpath={.metadata}");
    ensure!(
        !claim.contains("deletionTimestamp") && !claim.contains("part-of"),
        "{claim}"
    );
    scene.kubectl("annotate secret argo helm.sh/resource-policy=keep");
    scene.kubectl("delete app argo");
    let left = scene.kubectl("get secrets,deployments,pvc -o name");
    assert_eq!(left, "secret/argo\npersistentvolumeclaim/argo\n");

    scene.apply("slow", &json!({"delay": 500}));
    until_message(&scene, "slow", "post-install hook Job.batch shop/slow-seed").await?;
    scene.stop("TERM")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_releases_of_other_operators_move_in() -> Result<()> {
    let (mut scene, _chart) = scene(json!([])).await?;
    scene.stop("TERM")?;
    // Operator SDK makes the custom resource the controller of each object.
    let values = json!({"annotations": {"helm.sh/resource-policy": "keep"}});
    for name in ["sdk", "other"] {
        let arguments = format!("-n shop --set-json {values} {name}");
        helm(&scene.cluster, "install", &arguments, &scene.chart)?;
        scene.apply(name, &values);
    }
    let uid = scene.kubectl("get app sdk -o jsonpath={.metadata.uid}");
    let reference = json!({"apiVersion": "charts.example.org/v1alpha1", "kind": "App", "name": "sdk", "uid": uid, "controller": true});
    let patch = json!({"metadata": {"ownerReferences": [reference]}});
    scene.kubectl(&format!(
        "patch secret/sdk pvc/sdk deployment/sdk secret/other --field-manager helm-operator --type merge -p {patch}"
    ));
    let arguments = "-n shop --set user=bob flux";
    helm(&scene.cluster, "install", arguments, &scene.chart)?;
    scene.kubectl("create configmap users --from-literal=values.yaml={} --from-literal=production.yaml={\"user\":\"bob\"}");
    let source = json!({"kind": "ConfigMap", "name": "users", "valuesKey": "production.yaml"});
    scene.apply("flux", &json!({"valuesFrom": [source]}));
    let before = ["sdk", "flux", "other"].map(|name| essence(&scene, name));

    scene.start()?;
    let message = until_message(&scene, "other", "has the App sdk as its controller").await?;
    ensure!(message.starts_with("\"web/templates"), "{message}");
    until_adopted(&scene, "sdk").await?;
    until_adopted(&scene, "flux").await?;
    ensure!(
        !(scene.kubectl("get events --field-selector involvedObject.name=other"))
            .contains("Adopted")
    );
    scene.kubectl(r#"patch secret other --type merge -p {"metadata":{"ownerReferences":null}}"#);
    until_message(&scene, "other", "\"\"").await?;
    until_adopted(&scene, "other").await?;
    assert_eq!(
        ["sdk", "flux", "other"].map(|name| essence(&scene, name)),
        before
    );
    scene.kubectl("delete app sdk --cascade=foreground");
    let claim = scene.kubectl("get pvc sdk -o jsonpath={.metadata.deletionTimestamp}");
    assert_eq!(claim, "");

    let source = json!({"kind": "ConfigMap", "name": "users", "literal": true});
    scene.apply("flux", &json!({"valuesFrom": [source]}));
    until_message(&scene, "flux", "literal").await?;
    scene.stop("TERM")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_returning_configurator_keeps_the_passwords_that_changed_without_it() -> Result<()> {
    let (mut scene, _chart) = scene(json!([])).await?;
    let edits = [
        ("books", json!({"password": "rotated"})),
        ("films", json!({"url": "db://ann:rotated@db"})),
    ];
    for (name, _) in &edits {
        scene.apply(name, &json!({}));
        scene.deployed(name, 1).await?;
    }
    let manifest = read(&scene.cluster.info.dir.join("app/configurator.yaml"))?;
    let orphan = r#"patch -f - --type merge -p {"spec":{"deletion":{"sets":"Orphan"}}}"#;
    scene.cluster.kubectl(orphan, &manifest);
    scene.cluster.kubectl("delete -f -", &manifest);
    for (name, data) in &edits {
        let patch = json!({"stringData": data});
        scene.kubectl(&format!("patch secret {name} -p {patch}"));
    }
    let data = || scene.kubectl("get secret books films -o jsonpath={.items[*].data}");
    let before = data();

    scene.cluster.kubectl("apply --server-side -f -", &manifest);
    scene.deployed("books", 1).await?;
    let message = until_message(&scene, "films", "films/url was changed").await?;
    assert_eq!(data(), before);
    let mut words = message.split([' ', ';']);
    let rebuild = words.find(|word| word.contains("/rebuild=")).unwrap();
    scene.kubectl(&format!("annotate app films {rebuild}"));
    let path = format!("{OWNERS}/films");
    (scene.until(&path, |owner| condition(owner, "Ready")["status"] == "True")).await?;
    assert_eq!(data(), before);
    scene.stop("TERM")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_password_stays_with_its_claim_for_the_next_release() -> Result<()> {
    let (mut scene, _chart) = scene(json!([])).await?;
    let kept = json!({"annotations": {"helm.sh/resource-policy": "keep"}});
    let mut secrets = Vec::new();
    for _ in 0..2 {
        scene.apply("db", &kept);
        scene.deployed("db", 1).await?;
        assert_eq!(scene.kubectl("get jobs -o name"), "job.batch/db-seed\n");
        scene.kubectl("delete app db");
        secrets.push(scene.kubectl("get secret db -o jsonpath={.data.password}{.data.url}"));
    }
    assert_eq!(secrets[0], secrets[1]);
    let admin = &scene.cluster.info.kubernetes.kubeconfig;
    let listing = Program::new("sets").args("kept -n shop");
    let listed = listing.env("KUBECONFIG", admin).succeeds()?;
    ensure!(listed.contains("shop/db  Secret"), "{listed}");

    scene.kubectl("delete pvc db");
    scene.apply("db", &json!({}));
    scene.deployed("db", 1).await?;
    scene.kubectl("delete app db");
    assert_eq!(scene.kubectl("get secrets,pvc -o name"), "");
    scene.stop("TERM")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_secret_that_the_chart_drops_stays_with_its_claim() -> Result<()> {
    let (mut scene, _chart) = scene(json!([])).await?;
    for (revision, admin) in [(1, "sesame"), (2, "")] {
        scene.apply("db", &json!({"admin": admin}));
        scene.deployed("db", revision).await?;
    }
    let password = scene.kubectl("get secret db-admin -o jsonpath={.data.password}");
    assert_eq!(password, "c2VzYW1l");
    scene.stop("TERM")
}
