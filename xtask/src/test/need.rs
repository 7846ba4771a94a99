//! The tiers, and the needs that put a test into one.

use std::env;
use std::process::Command;

use serde::Deserialize;

use crate::node;
use crate::prerequisites::{
    CHROMIUM, CURL, GIT, GO, JAVA, MAVEN, NODE, OPENSSL, PROMETHEUS, PYTHON, Tool,
};

/// A set of tests. Each tier includes the tiers before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tier {
    Quick,
    Ci,
    Full,
}

impl Tier {
    /// Returns the command that runs the tier.
    pub fn command(self) -> &'static str {
        match self {
            Self::Quick => "cargo xtask test",
            Self::Ci => "cargo xtask ci",
            Self::Full => "cargo xtask test --full",
        }
    }
}

/// Something that a test needs besides Rust, in the order of the tiers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Need {
    Data,
    Linux,
    Mount,
    Tools,
    Servers,
    Languages,
    #[serde(rename = "chart-module")]
    ChartModule,
    Archive,
    Browser,
    Prometheus,
    Cpu,
    Slow,
    Examples,
    Upstream,
    Clients,
    Release,
    Charts,
    Postgres,
    Node,
    Vendors,
}

impl Need {
    /// Returns the first tier that meets the need.
    pub fn tier(self) -> Tier {
        match self {
            Self::Data | Self::Linux | Self::Mount => Tier::Quick,
            Self::Tools
            | Self::Servers
            | Self::Languages
            | Self::ChartModule
            | Self::Archive
            | Self::Browser
            | Self::Prometheus
            | Self::Cpu => Tier::Ci,
            Self::Slow
            | Self::Examples
            | Self::Upstream
            | Self::Clients
            | Self::Release
            | Self::Charts
            | Self::Postgres
            | Self::Vendors
            | Self::Node => Tier::Full,
        }
    }

    /// Returns the words that follow "these tests need".
    pub fn description(self) -> &'static str {
        match self {
            Self::Data => "CONFIGURATOR_TEST_DATA (see tests/tiers/README.md)",
            Self::Charts => "CONFIGURATOR_TEST_CHARTS (see tests/tiers/README.md)",
            Self::Postgres => "PostgreSQL and SeaweedFS, which need micromamba",
            Self::Node => "a cluster with real Pods",
            Self::Vendors => {
                "the clients of cloud vendors, an OpenID provider and a server that plays AWS"
            }
            Self::Linux => "Linux",
            Self::Mount => "permission to mount a file system",
            Self::Tools => "kubectl, Helm or other tools",
            Self::Servers => "real servers",
            Self::Languages => "Go, Node.js and Python",
            Self::ChartModule => "chart.wasm, which needs Go",
            Self::Archive => "the archive of a release, which needs Go, Node.js and Python",
            Self::Browser => "Chromium and Node.js",
            Self::Prometheus => "Prometheus",
            Self::Cpu => "several seconds of CPU time",
            Self::Slow => "much time",
            Self::Examples => "the example operators in Go and Python",
            Self::Upstream => "servers built from source",
            Self::Clients => "the clients and suites of other projects",
            Self::Release => "the program of the last release",
        }
    }

    /// Returns the programs that the user must provide.
    pub fn tools(self) -> &'static [Tool] {
        match self {
            Self::Data | Self::Linux | Self::Mount | Self::Cpu | Self::Slow | Self::Charts => &[],
            Self::Tools => &[CURL, GIT, OPENSSL],
            Self::Vendors => &[NODE, PYTHON],
            Self::Servers | Self::Upstream | Self::ChartModule => &[GO],
            Self::Languages | Self::Examples | Self::Archive => &[GO, NODE, PYTHON],
            Self::Browser => &[CHROMIUM, NODE],
            Self::Prometheus => &[PROMETHEUS],
            Self::Clients => &[GO, JAVA, MAVEN, PYTHON],
            Self::Release => &[GIT, PYTHON],
            Self::Postgres => &[CURL],
            Self::Node => &node::TOOLS,
        }
    }

    /// Returns the needs that no task can meet on this computer.
    pub fn unavailable() -> Vec<Self> {
        let mount = Command::new("unshare")
            .args([
                "--map-root-user",
                "--mount",
                "mount",
                "-t",
                "tmpfs",
                "probe",
            ])
            .arg(env::temp_dir())
            .output();
        let probes = [
            (Self::Data, env::var_os(configurator_tiers::DATA).is_some()),
            (
                Self::Charts,
                env::var_os(configurator_tiers::CHARTS).is_some(),
            ),
            (Self::Linux, cfg!(target_os = "linux")),
            (Self::Mount, mount.is_ok_and(|mount| mount.status.success())),
        ];
        let failed = probes.into_iter().filter(|(_, is_met)| !is_met);
        failed.map(|(need, _)| need).collect()
    }
}
