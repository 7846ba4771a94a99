//! Runs an operator of `examples/` in the simulator, or on a real cluster with the permissions that `configurator rbac` prints.

use std::path::PathBuf;

use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::guests;
use configurator_tests::program::{Program, Running, WAIT_TIMEOUT, until};
use configurator_tests::world::read;

use super::cluster::{Cluster, file, rbac};
use super::least_privilege::Account;

/// An example whose module `cargo xtask` has built.
pub struct Example {
    folder: PathBuf,
    modules: PathBuf,
}

impl Example {
    pub fn new(name: &str, language: &str) -> Self {
        Self {
            folder: file("examples").join(name),
            modules: guests::folder().unwrap().join(language),
        }
    }

    /// Returns the text of a file of the example.
    pub fn read(&self, name: &str) -> String {
        read(&self.folder.join(name)).unwrap()
    }

    /// Runs the scenarios.
    pub fn simulate(&self) {
        let program = Program::new("simulate").arg(&self.folder);
        let output = program
            .arg("--modules")
            .arg(&self.modules)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
    }

    /// Starts a cluster, and applies the printed roles, the definitions, the policy and the Configurator.
    pub async fn install(&self, rbac_flags: &str) -> Installed {
        let cluster = Cluster::private(&ControlPlaneOptions::default()).await;
        let present = |names: [&str; 2]| {
            let paths = names.map(|name| self.folder.join(name)).into_iter();
            Vec::from_iter(paths.filter(|path| path.exists()))
        };
        let apply = |paths: &[PathBuf]| {
            for path in paths {
                cluster.kubectl(&format!("apply --server-side -f {}", path.display()), "");
            }
        };
        apply(&present(["namespace.yaml", "definition.yaml"]));
        cluster.kubectl(
            "apply --server-side -f -",
            &Program::new("crds").succeeds().unwrap(),
        );
        let manifests = present(["configurator.yaml", "definition.yaml"]);
        let permissions = rbac(
            &Vec::from_iter(manifests.iter().map(PathBuf::as_path)),
            &format!("--name host --namespace host {rbac_flags}"),
        );
        let account = Account::new(&cluster, "host", &permissions);
        cluster.kubectl("wait --for=condition=Established crd --all", "");
        apply(&present(["policy.yaml", "configurator.yaml"]));
        Installed {
            host: None,
            cluster,
            account,
            modules: self.modules.clone(),
            counted: 0,
        }
    }
}

/// An example on a cluster of its own.
pub struct Installed {
    host: Option<Running>,
    pub cluster: Cluster,
    account: Account,
    modules: PathBuf,
    /// The number of audited requests that `requests` has seen.
    counted: usize,
}

impl Installed {
    /// Starts the host, and waits until the Configurator is ready.
    pub fn start(&mut self, configure: impl FnOnce(Program) -> Program) {
        let program = Program::new("run")
            .arg("--kubeconfig")
            .arg(&self.account.kubeconfig)
            .arg("--modules")
            .arg(&self.modules)
            .args("--log-format json --log info --cluster-store=false");
        self.host = Some(configure(program).start().unwrap());
        self.kubectl(
            "wait --for=condition=Ready configurators,clusterconfigurators --all --timeout=180s",
        );
    }

    #[track_caller]
    pub fn apply(&self, manifests: &str) {
        self.cluster.kubectl("apply --server-side -f -", manifests);
    }

    #[track_caller]
    pub fn kubectl(&self, arguments: &str) -> String {
        self.cluster.kubectl(arguments, "")
    }

    /// Waits until kubectl prints this text.
    #[track_caller]
    pub fn until(&self, arguments: &str, expected: &str) {
        let mut last = Ok(String::new());
        let result = until(arguments, WAIT_TIMEOUT, || {
            last = self
                .cluster
                .kubectl_as(&self.cluster.info.kubernetes.kubeconfig, arguments, "");
            anyhow::Ok((last.as_deref() == Ok(expected)).then_some(()))
        });
        assert!(
            result.is_ok(),
            "kubectl {arguments}: {last:?}, not {expected:?}"
        );
    }

    /// Returns the host's requests since the last call. Omits watches, heartbeats, and those for the Configurator's own status and permissions.
    pub fn requests(&mut self) -> Vec<String> {
        let new = self
            .account
            .audited_requests(&self.cluster)
            .split_off(self.counted);
        self.counted += new.len();
        let omitted = [
            "watch ",
            "configurators",
            "authorization.k8s.io",
            " leases ",
        ];
        let requests = new.into_iter().map(|(_, request)| request);
        requests
            .filter(|request| !omitted.iter().any(|part| request.contains(part)))
            .collect()
    }

    /// Stops the host, and checks that the cluster denied none of its requests.
    pub fn stop(&mut self) {
        let host = self.host.as_mut().unwrap();
        host.signal("TERM").unwrap();
        assert!(host.wait_for_exit().unwrap().success());
        let mut denied = self.account.audited_requests(&self.cluster);
        denied.retain(|(code, _)| *code == 403);
        assert!(denied.is_empty(), "{denied:?}");
    }
}

impl Drop for Installed {
    fn drop(&mut self) {
        if let Some(host) = self.host.as_ref().filter(|_| std::thread::panicking()) {
            eprintln!("{}{}", host.stdout(), host.stderr());
        }
    }
}
