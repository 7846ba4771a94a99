//! The program on a real API server, with the incidents of `tests/incidents`.

use std::path::PathBuf;

use anyhow::{Context as _, Result};

use crate::controlplane::{ControlPlane, ControlPlaneOptions, ServerAction};
use crate::program::{Program, Running};
use crate::{guests, shell};

/// The names of the incidents.
pub const ALL: &[&str] = &[
    "permission",
    "quota",
    "exception",
    "member",
    "approval",
    "store",
];

/// A host and its servers. Dropping this value stops them.
pub struct Incidents {
    /// The host.
    pub host: Running,
    /// The servers. Their folder also holds the host's `data` and `recordings`.
    pub plane: ControlPlane,
}

impl Incidents {
    /// Starts the host, and causes the named incidents.
    ///
    /// # Errors
    /// Fails if a program does not start, or the host does not report an incident.
    pub async fn start(names: &[&str]) -> Result<Self> {
        let vault = names.contains(&"store");
        let plane = ControlPlane::start(&ControlPlaneOptions {
            vault,
            ..ControlPlaneOptions::API
        })
        .await?;
        let info = plane.info();
        let mut host = Program::new("run")
            .folder(&info.dir)
            .args("--data-dir data --metrics-listen 127.0.0.1:0 --kubeconfig")
            .arg(&info.kubernetes.kubeconfig)
            .arg("--modules")
            .arg(guests::folder()?);
        if vault {
            host = host.envs(info.vault_variables());
        }
        if !names.is_empty() {
            let address = crate::webhooks::free_address()?;
            host = crate::webhooks::serving(host.args("--record recordings"), address, address);
        }
        let incidents = Self {
            host: host.start()?,
            plane,
        };
        // The host needs the secret store to start the other incidents.
        let others =
            Vec::from_iter(names.iter().copied().filter(|name| *name != "store")).join(" ");
        incidents.run(&format!(r#""$INCIDENTS/cause.sh" "$KUBECONFIG" {others}"#))?;
        if vault {
            incidents.plane.command(ServerAction::Kill, "vault").await?;
            incidents.run(r#""$INCIDENTS/cause.sh" "$KUBECONFIG" store"#)?;
        }
        Ok(incidents)
    }

    /// Runs a script in the folder of the servers, with the variables `KUBECONFIG`, `INCIDENTS` and `MODULES`.
    ///
    /// # Errors
    /// Fails if the script fails.
    pub fn run(&self, script: &str) -> Result<String> {
        let info = self.plane.info();
        let (kubeconfig, incidents, modules) =
            (&info.kubernetes.kubeconfig, folder(), guests::folder()?);
        let script = format!(
            "export KUBECONFIG={kubeconfig:?} INCIDENTS={incidents:?} MODULES={modules:?}\n{script}"
        );
        shell::run(&info.dir, &script)
            .with_context(|| format!("the host logged: {}", self.host.stderr()))
    }
}

/// Returns the folder with the manifests and scripts.
#[must_use]
pub fn folder() -> PathBuf {
    guests::workspace().join("tests/incidents")
}
