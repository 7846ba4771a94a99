//! A cluster with a kubelet, and a shell that reaches it.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane};
use configurator_tests::{guests, shell, tutorial};
use serde_json::Value;
use tempfile::TempDir;
use tokio::runtime::Runtime;

/// The limit of a wait. A new host compiles an interpreter first.
const TIMEOUT: Duration = Duration::from_secs(120);
/// The pause between two checks, each of which starts several processes.
const PAUSE: Duration = Duration::from_millis(500);
pub const BUSYBOX: &str = "local.test/busybox:1";
/// Installs or upgrades the hosts, and waits for them. Append further flags.
pub const INSTALL: &str = r#"helm upgrade --install configurator "$CHART" --namespace configurator --create-namespace --reuse-values --wait --timeout 4m --set image.repository="$REGISTRY/configurator""#;

/// A folder in which scripts run against one cluster.
pub struct Shell {
    folder: TempDir,
    /// The lines that precede each script.
    pub setup: String,
}

/// A cluster that ends with the test.
pub struct Node {
    pub shell: Shell,
    plane: ControlPlane,
    _runtime: Runtime,
}

impl Node {
    pub fn start() -> Result<Self> {
        let runtime = Runtime::new()?;
        let plane = runtime.block_on(ControlPlane::with_node())?;
        let (folder, workspace) = (&plane.info().dir, guests::workspace());
        let setup = format!(
            r#"[ -n "${{NODE:-}}" ] || NODE={folder:?} exec {folder:?}/enter bash -ec "$BASH_EXECUTION_STRING"
            CLONE={workspace:?}; CHART=$CLONE/deploy/helm/configurator"#
        );
        Ok(Self {
            shell: Shell::new(setup)?,
            plane,
            _runtime: runtime,
        })
    }

    /// Starts a cluster in which one host runs an operator for the kind App.
    pub fn with_operator(manifest: &str) -> Result<Self> {
        let node = Self::start()?;
        node.shell.run(&format!("{INSTALL} --set replicas=1"))?;
        node.deploy(manifest)?;
        Ok(node)
    }

    pub fn info(&self) -> &ConnectionInfo {
        self.plane.info()
    }

    /// Applies the kind App, the printed roles and the operator, and waits until it runs.
    pub fn deploy(&self, manifest: &str) -> Result<()> {
        self.shell.write("operator.yaml", &with_app(manifest)?)?;
        self.shell.run(
            "configurator rbac --separate -f operator.yaml | kubectl apply --server-side -f -
            kubectl apply --server-side -f operator.yaml
            kubectl wait --for=condition=Ready clusterconfigurators --all --timeout=4m",
        )?;
        Ok(())
    }

    /// Adds the state of the cluster to a failure.
    pub fn explain(&self, result: Result<()>) -> Result<()> {
        result.with_context(|| {
            let state = "kubectl get pods,clusterconfigurators,configurators --all-namespaces
                kubectl logs --namespace configurator --selector app.kubernetes.io/name=configurator --tail 10 --prefix";
            self.shell.run(state).unwrap_or_else(|error| error.to_string())
        })
    }
}

/// Adds the CRD of the manual's examples to a manifest.
pub fn with_app(manifest: &str) -> Result<String> {
    let start = tutorial::section(
        &tutorial::page("docs/how-to/recipes.md")?,
        "Before you start",
    )?;
    Ok(format!(
        "{}---\n{manifest}",
        tutorial::blocks(&start, "yaml")
    ))
}

impl Shell {
    pub fn new(setup: String) -> Result<Self> {
        Ok(Self {
            folder: TempDir::new()?,
            setup,
        })
    }

    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    pub fn write(&self, name: &str, text: &str) -> Result<PathBuf> {
        let path = self.folder().join(name);
        fs::write(&path, text)?;
        Ok(path)
    }

    pub fn run(&self, script: &str) -> Result<String> {
        let whole = format!("{}\nset -o pipefail\n{script}", self.setup);
        shell::run(self.folder(), &whole).with_context(|| script.to_owned())
    }

    pub fn apply(&self, objects: &[Value]) -> Result<()> {
        let list = serde_json::json!({"apiVersion": "v1", "kind": "List", "items": objects});
        self.write("objects.json", &list.to_string())?;
        self.run("kubectl apply --server-side -f objects.json")
            .map(drop)
    }

    /// Returns the result of `kubectl get`.
    pub fn get(&self, arguments: &str) -> Result<Value> {
        Ok(serde_json::from_str(
            &self.run(&format!("kubectl get {arguments} --output json"))?,
        )?)
    }

    /// Repeats a script until its output contains `part`, and returns that output.
    pub fn until_prints(&self, script: &str, part: &str) -> Result<String> {
        until_ok(|| {
            let printed = self.run(script)?;
            anyhow::ensure!(
                printed.contains(part),
                "{script}: `{part}` is missing from: {printed}"
            );
            Ok(printed)
        })
    }
}

/// Repeats a check until it succeeds, and otherwise returns its last error.
pub fn until_ok<T>(mut check: impl FnMut() -> Result<T>) -> Result<T> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match check() {
            Err(_) if Instant::now() < deadline => thread::sleep(PAUSE),
            result => return result,
        }
    }
}
