//! A real cluster, and the command-line tools to access it.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use configurator_tests::controlplane::{ConnectionInfo, ControlPlane, ControlPlaneOptions};
use configurator_tests::program::{Program, until};
use configurator_tests::world::WAIT_TIMEOUT;
use configurator_tests::{guests, polling};
use expect_test::ExpectFile;
use k8s_openapi::api::core::v1::ServiceAccount;
use kube::{Api, Client};
use serde_json::json;

/// A control plane with an admin client.
pub struct Cluster {
    pub info: ConnectionInfo,
    pub client: Client,
    pub plane: Option<ControlPlane>,
}

impl Cluster {
    /// Returns the shared cluster. The test must leave the objects of other tests untouched.
    pub async fn shared() -> Self {
        let info = ControlPlane::shared().await.unwrap();
        Self {
            client: info.client().await.unwrap(),
            info,
            plane: None,
        }
    }

    /// Starts a cluster for a test that runs the program, or installs CRDs or admission policies. Each would affect other tests.
    pub async fn private(options: &ControlPlaneOptions) -> Self {
        let plane = ControlPlane::start(options).await.unwrap();
        let info = plane.info().clone();
        let cluster = Self {
            client: info.client().await.unwrap(),
            info,
            plane: Some(plane),
        };
        // Clusters with the Prometheus operator have this CRD.
        cluster.kubectl("apply --server-side -f -", SERVICE_MONITORS);
        cluster.kubectl(
            "wait --for=condition=Established crd/servicemonitors.monitoring.coreos.com",
            "",
        );
        cluster
    }

    /// Runs kubectl as admin and returns its output. Panics on any error or warning.
    #[track_caller]
    pub fn kubectl(&self, arguments: &str, input: &str) -> String {
        self.kubectl_as(&self.info.kubernetes.kubeconfig, arguments, input)
            .unwrap_or_else(|stderr| panic!("kubectl {arguments}: {stderr}"))
    }

    /// Runs kubectl with this kubeconfig and returns its output or its error.
    pub fn kubectl_as(
        &self,
        kubeconfig: &Path,
        arguments: &str,
        input: &str,
    ) -> Result<String, String> {
        let mut command = Command::new("kubectl");
        command
            .args(arguments.split_whitespace())
            .env("KUBECONFIG", kubeconfig)
            .env("HOME", &self.info.dir);
        output(command, input)
    }

    /// Creates a token for a ServiceAccount.
    pub fn token(&self, namespace: &str, account: &str) -> String {
        let token = self.kubectl(
            &format!("create token {account} --namespace {namespace}"),
            "",
        );
        token.trim().to_owned()
    }

    /// Returns a kubeconfig with this default namespace and token.
    pub fn kubeconfig(&self, namespace: &str, token: &str) -> String {
        let config = json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "it",
            "clusters": [{"name": "it", "cluster": {"server": self.info.kubernetes.url, "certificate-authority": self.info.ca}}],
            "users": [{"name": "it", "user": {"token": token}}],
            "contexts": [{"name": "it", "context": {"cluster": "it", "user": "it", "namespace": namespace}}],
        });
        config.to_string()
    }

    /// Applies manifests with strict validation, and checks that a second apply would change nothing.
    #[track_caller]
    pub fn apply_strictly(&self, manifests: &str) -> String {
        let apply = "apply --server-side --validate=strict -f -";
        let applied = self.kubectl(apply, manifests);
        // Controllers may be writing their fields during the comparison.
        until("an empty diff", WAIT_TIMEOUT, || {
            let diff = "diff --server-side -f -";
            let result = self.kubectl_as(&self.info.kubernetes.kubeconfig, diff, manifests);
            anyhow::Ok((result.as_deref() == Ok("")).then_some(()))
        })
        .unwrap();
        applied
    }

    /// Runs Helm and returns its output.
    #[track_caller]
    pub fn helm(&self, arguments: &str, values: &str) -> String {
        self.try_helm(arguments, values)
            .unwrap_or_else(|stderr| panic!("helm {arguments}: {stderr}"))
    }

    /// Runs Helm, expecting failure, and returns its error.
    #[track_caller]
    pub fn helm_fails(&self, arguments: &str, values: &str) -> String {
        self.try_helm(arguments, values)
            .expect_err("Helm should fail")
    }

    fn try_helm(&self, arguments: &str, values: &str) -> Result<String, String> {
        let path = guests::cache().unwrap().join("bin/helm");
        assert!(
            path.is_file(),
            "Helm is not installed: run the tests with `cargo xtask ci`"
        );
        let mut command = Command::new(path);
        command
            .args(arguments.split_whitespace())
            .env("KUBECONFIG", &self.info.kubernetes.kubeconfig)
            .env("HOME", &self.info.dir)
            .env_remove("XDG_CACHE_HOME");
        output(command, values)
    }

    /// Creates a namespace and waits until the API accepts Pods in it.
    pub async fn namespace(&self, name: &str) {
        self.kubectl(&format!("create namespace {name}"), "");
        let accounts: Api<ServiceAccount> = Api::namespaced(self.client.clone(), name);
        self.until("the default ServiceAccount", async || {
            accounts.get_opt("default").await.unwrap().is_some()
        })
        .await;
    }

    /// Waits until `condition` returns true.
    pub async fn until(&self, description: &str, mut condition: impl AsyncFnMut() -> bool) {
        let waiting = polling::until(description, WAIT_TIMEOUT, async || Ok(condition().await));
        waiting.await.unwrap();
    }
}

/// Runs a command and returns its output if it succeeds with an empty standard error.
fn output(mut command: Command, input: &str) -> Result<String, String> {
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stdin = child.stdin.take().unwrap();
    let input = input.to_owned();
    let writing = std::thread::spawn(move || drop(stdin.write_all(input.as_bytes())));
    let output = child.wait_with_output().unwrap();
    writing.join().unwrap();
    let stdout = String::from_utf8(output.stdout).unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    match output.status.success() && stderr.is_empty() {
        true => Ok(stdout),
        false => Err(format!("{}: {stdout}{stderr}", output.status)),
    }
}

/// Returns the path of a file in the workspace.
pub fn file(path: &str) -> PathBuf {
    guests::workspace().join(path)
}

/// Returns the standard output of `configurator rbac`.
#[track_caller]
pub fn rbac(files: &[&Path], flags: &str) -> String {
    let mut program = Program::new("rbac").args(flags);
    for file in files {
        program = program.arg("-f").arg(file);
    }
    let output = program.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Compares a committed file with its generated content.
#[track_caller]
pub fn check_generated(path: &str, text: &str) {
    let file = ExpectFile {
        path: file(path),
        position: file!(),
    };
    file.assert_eq(text);
}

const SERVICE_MONITORS: &str = "
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: servicemonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: ServiceMonitor, plural: servicemonitors}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [selector, endpoints]
            properties:
              selector:
                type: object
                properties:
                  matchLabels: {type: object, additionalProperties: {type: string}}
              endpoints:
                type: array
                items:
                  type: object
                  properties:
                    port: {type: string}
                    interval: {type: string}
";
