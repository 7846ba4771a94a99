//! A folder with everything that a run of the program needs, so that its messages contain no machine-specific paths.

use std::path::{Path, PathBuf};

use anyhow::Result;
use configurator_store::{Store, StoreOptions};
use configurator_tests::guests;
pub use configurator_tests::program::mask_durations;
use configurator_tests::program::{Program, SECRET_KEY};
use tempfile::TempDir;

/// The file names of the embedded stores.
pub const STORES: [&str; 3] = ["cluster.redb", "config.redb", "secrets.redb"];

/// A Namespace with two Pods that have one configuration value each.
const SHOP: &str = r#"
apiVersion: v1
kind: Namespace
metadata: {name: shop, annotations: {config.configurator.dev/region: north}}
---
apiVersion: v1
kind: Pod
metadata: {name: web-1, namespace: shop, annotations: {config.configurator.dev/level: high}}
spec: {containers: [{name: c, image: "web:1"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: web-2, namespace: shop, annotations: {config.configurator.dev/level: low}}
spec: {containers: [{name: c, image: "web:1"}]}
"#;

/// A folder with `modules`, `pod-config.yaml` and `shop.yaml`.
pub struct Sandbox {
    folder: TempDir,
}

impl Sandbox {
    pub fn new() -> Result<Self> {
        let folder = tempfile::tempdir()?;
        std::os::unix::fs::symlink(guests::folder()?, folder.path().join("modules"))?;
        let sandbox = Self { folder };
        let manifest = guests::workspace().join("configurators/pod-config/configurator.yaml");
        std::fs::copy(manifest, sandbox.path("pod-config.yaml"))?;
        sandbox.write("shop.yaml", SHOP)?;
        Ok(sandbox)
    }

    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder().join(name)
    }

    pub fn write(&self, name: &str, text: &str) -> Result<()> {
        Ok(std::fs::write(self.path(name), text)?)
    }

    /// Writes the file `kubeconfig` for a server that needs no credentials.
    pub fn write_kubeconfig(&self, server: &str) -> Result<()> {
        let kubeconfig = serde_json::json!({
            "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "c"}}],
            "clusters": [{"name": "c", "cluster": {"server": server}}],
        });
        self.write("kubeconfig", &kubeconfig.to_string())
    }

    pub fn read(&self, name: &str) -> Result<String> {
        Ok(std::fs::read_to_string(self.path(name))?)
    }

    /// Returns the program in this folder, with these arguments.
    pub fn program(&self, subcommand: &str, arguments: &str) -> Program {
        Program::new(subcommand)
            .folder(self.folder())
            .args(arguments)
    }

    /// Returns a host on the data folder `data`, with these additional arguments.
    pub fn host(&self, arguments: &str) -> Program {
        self.program("run", "--data-dir data --modules modules")
            .args(arguments)
            .env("CONFIGURATOR_SECRET_KEY", SECRET_KEY)
    }

    /// Runs a host until it has configured the Pods of `shop.yaml`, and returns its output.
    pub fn settle(&self) -> Result<String> {
        self.host("-f pod-config.yaml -f shop.yaml --until-settled")
            .succeeds()
    }

    /// Returns the number of writes to each store.
    pub fn revisions(&self) -> Result<Vec<u64>> {
        let revision = |file: &&str| {
            let file = self.path("data").join(file);
            Ok(Store::open(&file, StoreOptions::default())?.revision()?)
        };
        STORES.iter().map(revision).collect()
    }
}

/// Returns a Configurator whose runs send a request to a web server and wait for the response.
pub fn http_configurator(server: std::net::SocketAddr) -> String {
    format!(
        r#"
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {{name: asking}}
spec:
  watch: {{apiVersion: v1, kind: Namespace, fieldSelector: metadata.name=default}}
  module: {{file: scripted.wasm}}
  chain: {{phases: [{{name: root}}]}}
  parameters: {{root: {{requests: [{{name: ask, http: {{method: PUT, url: "http://{server}/"}}}}]}}}}
  capabilities: {{http: [{{hosts: ["{server}"], methods: [PUT]}}]}}
"#
    )
}

/// Masks the abbreviated digests in a text, which change with each build of the module.
pub fn mask_digests(text: &str) -> String {
    let words = text.split_inclusive([' ', '\n']).map(|word| {
        if word.starts_with("sha256:") {
            word.replace(word.trim_end(), "DIGEST")
        } else {
            word.to_owned()
        }
    });
    words.collect()
}
