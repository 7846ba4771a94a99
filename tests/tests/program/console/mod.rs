//! `configurator console` on a data folder, over HTTP. `incidents::browser` tests it in a browser.

mod actions;
mod details;
mod guards;
mod hosts;
mod pages;

use anyhow::Result;
use configurator_tests::console::ConsoleClient;
use configurator_tests::program::Running;

use crate::sandbox::Sandbox;

/// The page of the Configurator of [`manifests`].
const APP: &str = "configurators/-/app";
/// The page of its object.
const WEB: &str = "configurators/-/app/objects/default/web";
const CHAIN: &str = "chain: {phases: [{name: root}]}";

/// Returns the Configurator `app` with these further fields, and the Secret `web` that it watches.
fn manifests(spec: &str) -> String {
    format!(
        r#"
apiVersion: v1
kind: Secret
metadata: {{name: web, namespace: default}}
stringData: {{password: correct-horse-battery}}
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {{name: app}}
spec:
  watch: {{apiVersion: v1, kind: Secret, namespaces: [default]}}
  module: {{file: app.wasm}}
  capabilities:
    kubernetes: [{{apiGroups: [""], resources: [configmaps], namespaces: [default], verbs: [apply, get, delete, watch]}}]
  {spec}
"#
    )
}

/// A host and its console.
struct Scene {
    client: ConsoleClient,
    console: Running,
    host: Running,
    sandbox: Sandbox,
}

impl Scene {
    fn start(manifests: &str, host_flags: &str, console_flags: &str) -> Result<Self> {
        let sandbox = Sandbox::new()?;
        sandbox.write("app.yaml", manifests)?;
        std::fs::copy(
            sandbox.path("modules/scripted.wasm"),
            sandbox.path("app.wasm"),
        )?;
        let host = sandbox
            .host("-f app.yaml --listen 127.0.0.1:0")
            .args(host_flags)
            .start()?;
        host.until_printed(" applied")?;
        let console = sandbox
            .program("console", "--data-dir data")
            .args(console_flags)
            .start()?;
        Ok(Self {
            client: ConsoleClient::of(&console)?,
            console,
            host,
            sandbox,
        })
    }

    /// Runs a command against the host's API.
    fn command(&self, name: &str, arguments: &str) -> Result<String> {
        self.sandbox
            .program(name, arguments)
            .args("--kubeconfig data/kubeconfig")
            .succeeds()
    }
}
