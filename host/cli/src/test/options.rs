//! The options of a test run.

use std::num::NonZeroUsize;
use std::path::PathBuf;

use anyhow::ensure;
use clap::{Args, ValueEnum};
use configurator_network::InternalHost;

use crate::connection::ConnectionArgs;

/// The default number of simulated Nodes.
pub const DEFAULT_NODES: u16 = 3;

#[derive(Args)]
pub struct Options {
    /// Environment in which the tests run.
    #[arg(long, value_name = "ENVIRONMENT", default_value = "virtual")]
    pub on: Environment,
    /// Run only tests whose name contains this text.
    #[arg(long, value_name = "TEXT")]
    pub filter: Option<String>,
    /// Run only tests with this label. Repeatable.
    #[arg(long, short = 'l', value_name = "KEY=VALUE", value_parser = parse_pair)]
    pub selector: Vec<(String, String)>,
    /// Number of tests to run concurrently. Default: the number of cores plus one, or one on a cluster.
    #[arg(long, value_name = "N")]
    pub parallel: Option<NonZeroUsize>,
    /// Run each test this many times. Default: once, or without limit with --until-failure.
    #[arg(long, value_name = "N")]
    pub repeat: Option<NonZeroUsize>,
    /// Repeat the tests until one does not pass.
    #[arg(long)]
    pub until_failure: bool,
    /// Stop starting tests as soon as one does not pass.
    #[arg(long)]
    pub fail_fast: bool,
    /// Cancel a test after this many seconds. With --on virtual, these are virtual seconds.
    #[arg(long, value_name = "SECONDS", default_value_t = 3600)]
    pub timeout: u32,
    /// Write a JUnit report to this file.
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Write a JSON report, with the status of each test, to this file.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// Write one self-contained HTML report, with timelines, differences, artifacts and plots, to this file.
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Record each test in a subfolder of this folder, for `configurator replay`. Default: record only tests that do not pass, in the cache
    /// folder.
    #[arg(long, value_name = "DIR")]
    pub record: Option<PathBuf>,
    /// Let steps inject faults.
    #[arg(long)]
    pub allow_faults: bool,
    /// Folders with modules, in addition to the folders of the files. Repeatable. In the environment variable, separate folders with colons.
    #[arg(
        long,
        value_name = "DIR",
        env = "CONFIGURATOR_MODULES",
        value_delimiter = ':'
    )]
    pub modules: Vec<PathBuf>,
    /// Do not simulate workloads on the embedded API. Deployments then get no Pods.
    #[arg(long)]
    pub no_workloads: bool,
    /// Number of simulated Nodes.
    #[arg(
        long,
        value_name = "N",
        default_value_t = DEFAULT_NODES,
        conflicts_with = "no_workloads"
    )]
    pub nodes: u16,
    /// Put the text of a file into the secret store of each embedded host. Repeatable.
    #[arg(long, value_name = "NAME=FILE", value_parser = parse_pair)]
    pub secret: Vec<(String, String)>,
    /// Seed for uids and the order of simultaneous requests in virtual time. Default: a random seed, which the command prints with each
    /// failure.
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Host with a non-public address that tests may reach, such as 127.0.0.1:9090. Repeatable.
    #[arg(long, value_name = "HOST")]
    pub internal_host: Vec<InternalHost>,
    #[command(flatten)]
    pub connection: ConnectionArgs,
    /// With --on cluster: do not delete the tests and the objects that they own.
    #[arg(long)]
    pub keep: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Environment {
    /// Run each test on its own embedded API, in virtual time.
    Virtual,
    /// Run each test on its own embedded API, in real time.
    Embedded,
    /// Run the tests on a cluster whose host runs the test controllers.
    Cluster,
}

impl Options {
    /// Returns the arguments that set up the same sandbox in another command. Each argument starts with a space.
    pub fn sandbox_arguments(&self) -> String {
        let workloads = self.no_workloads.then(|| " --no-workloads".to_owned());
        let nodes = (self.nodes != DEFAULT_NODES).then(|| format!(" --nodes {}", self.nodes));
        let secrets = (self.secret.iter()).map(|(name, file)| format!(" --secret {name}={file}"));
        let hosts = (self.internal_host.iter()).map(|host| format!(" --internal-host {host}"));
        let modules =
            (self.modules.iter()).map(|folder| format!(" --modules {}", folder.display()));
        String::from_iter(
            workloads
                .into_iter()
                .chain(nodes)
                .chain(secrets)
                .chain(hosts)
                .chain(modules),
        )
    }

    /// Rejects options that need an embedded host when the tests run on a cluster.
    pub fn check(&self) -> anyhow::Result<()> {
        ensure!(
            self.on != Environment::Cluster || (self.record.is_none() && self.secret.is_empty()),
            "--record and --secret do not apply to a cluster, whose host has its own recordings and secret store"
        );
        Ok(())
    }
}

fn parse_pair(text: &str) -> Result<(String, String), &'static str> {
    let (key, value) = text
        .split_once('=')
        .ok_or("expected a name and a value, separated by `=`")?;
    Ok((key.to_owned(), value.to_owned()))
}
