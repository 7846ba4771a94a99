//! Builds and starts what the selected tests need.

use std::collections::BTreeSet;
use std::env;
use std::hash::{BuildHasher as _, RandomState};
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use configurator_tiers::{DATA, FULL, SEED};

use super::need::{Need, Tier};
use crate::controlplane::{self, Servers};
use crate::go::Optimize;
use crate::stages::Stages;
use crate::{
    chainsaw, guests, helm, kubectl, languages, last_release, node, registry_tools, release,
};

/// The paths that the folder of third-party manifests must contain.
const MANIFESTS: [&str; 2] = ["online-boutique.yaml", "kube-prometheus/manifests"];

/// The variable that names the image of a release, for the tests with real Pods.
const IMAGE: &str = "CONFIGURATOR_TEST_IMAGE";

/// Returns the variables that set the counts, the seed and the data of a tier.
pub fn variables(tier: Tier) -> Result<Vec<(String, String)>> {
    let is_full = tier == Tier::Full;
    let seed = match env::var(SEED) {
        Ok(text) => (text.parse()).with_context(|| {
            format!("{SEED} is `{text}`; set it to the seed that a run printed")
        })?,
        Err(_) if is_full => RandomState::new().hash_one(()) as u32,
        Err(_) => 0,
    };
    eprintln!("xtask: {SEED}={seed}");
    let mut variables = vec![
        (FULL.into(), u8::from(is_full).to_string()),
        (SEED.into(), seed.to_string()),
        ("PROPTEST_RNG_SEED".into(), seed.to_string()),
        // Go compilers and clients run briefly, and spend much of that time collecting garbage.
        ("GOGC".into(), "400".into()),
    ];
    if is_full {
        variables.push(("NEXTEST_PROFILE".into(), "full".into()));
    }
    if let Some(folder) = env::var_os(DATA) {
        // Each test runs in the folder of its crate.
        let folder = env::current_dir()?.join(folder);
        for path in MANIFESTS.map(|name| folder.join(name)) {
            ensure!(
                path.exists(),
                "{} is missing; correct or unset {DATA}, as tests/tiers/README.md describes",
                path.display()
            );
        }
        variables.push((DATA.into(), folder.display().to_string()));
    }
    Ok(variables)
}

/// A function that installs a set of servers.
pub type InstallServers = fn() -> Result<Servers>;

/// Builds the modules and meets the needs. Returns the server programs, if a test needs them. `servers` overrides their usual versions.
pub fn prepare(
    needs: &BTreeSet<Need>,
    servers: Option<InstallServers>,
    variables: &mut Vec<(String, String)>,
    stages: &mut Stages,
) -> Result<Option<Servers>> {
    stages.run("Rust modules", || guests::precompile(&guests::build(&[])?))?;
    if needs.iter().any(|need| need.tier() > Tier::Quick) {
        variables.push(("PATH".into(), registry_tools::install(kubectl::install()?)?));
        helm::install()?;
    }
    if needs.contains(&Need::Languages) {
        stages.run("other modules", || {
            guests::precompile(&guests::build_non_rust(&languages::tools()?)?)
        })?;
    }
    if needs.contains(&Need::Languages) || needs.contains(&Need::Archive) {
        stages.run("interpreters", guests::build_interpreters)?;
    }
    if needs.contains(&Need::ChartModule) {
        stages.run("chart module", guests::build_chart_module)?;
    }
    if needs.contains(&Need::Archive) {
        stages.run("archive", release::rehearse_archive)?;
    }
    if needs.contains(&Need::Examples) {
        stages.run("example operators", || {
            guests::precompile(&guests::build_slow_operators(&languages::tools()?)?)
        })?;
    }
    if needs.contains(&Need::Browser) {
        languages::install_npm_packages("browser", "tests/incidents")?;
    }
    if needs.contains(&Need::Vendors) {
        stages.run("vendors", languages::install_vendors)?;
    }
    if needs.contains(&Need::Clients) {
        stages.run("clients", || {
            controlplane::build_clients()?;
            chainsaw::source()
        })?;
    }
    if needs.contains(&Need::Release) {
        stages.run("released program", last_release::build)?;
        languages::released_python_venv()?;
    }
    if needs.contains(&Need::Postgres) {
        variables.extend(stages.run("PostgreSQL", controlplane::install_postgres)?);
    }
    if needs.contains(&Need::Node) {
        variables.extend(stages.run("node", install_node)?);
    }
    if needs.contains(&Need::Node) && needs.contains(&Need::Release) {
        let image = stages.run("released image", release::released_image)?;
        variables.push(("TEST_RELEASED_IMAGE".into(), image.display().to_string()));
    }
    if !needs.contains(&Need::Servers) && !needs.contains(&Need::Upstream) {
        return Ok(None);
    }
    stages.run("servers", || {
        controlplane::build_registry()?;
        Ok(Some(match servers {
            Some(install) => install()?,
            None if needs.contains(&Need::Upstream) => controlplane::build(Optimize::HotPackages)?,
            None => controlplane::packaged()?,
        }))
    })
}

/// Returns the variables with which a test starts a cluster with real Pods.
fn install_node() -> Result<[(String, String); 2]> {
    let image = env::var_os(IMAGE).map(PathBuf::from);
    let command = serde_json::to_string(&node::install(image.as_deref())?)?;
    let postgres = node::postgres_image()?.display().to_string();
    Ok([
        ("TEST_NODE_COMMAND".into(), command),
        ("TEST_POSTGRES_IMAGE".into(), postgres),
    ])
}
