//! `cargo xtask test` and `cargo xtask ci`. `tests/tiers/README.md` explains the tiers.

mod catalog;
mod costs;
mod need;
mod runner;
mod setup;

use std::ops::RangeInclusive;

use anyhow::{Result, ensure};

use self::catalog::{Catalog, Selection};
pub use self::costs::Measure;
use self::need::{Need, Tier};
use crate::controlplane::versions;
use crate::prerequisites::{
    CC, CURL, CXX, GIT, GO, JAVA, MAVEN, NODE, PYTHON, SHELLCHECK, SKOPEO, UMOCI, require,
};
use crate::release::Release;
use crate::stages::Stages;
use crate::{cargo, cross, fuzz, languages, lint, packages};

type Check = fn() -> Result<()>;

/// The areas of the full tier that are not a single run of Rust tests.
const CHECKS: [(&str, Check); 6] = [
    ("sdks", test_sdks),
    ("features", check_features),
    ("fuzz", fuzz::run),
    ("packaging", rehearse_release),
    ("platforms", cross::check),
    ("versions", test_versions),
];

/// Runs the quick tier or the full tier.
#[derive(clap::Args)]
pub struct Test {
    /// Run the full tier: every test, with full counts and a new seed.
    #[arg(long)]
    full: bool,
    /// Run only one area, or one module of tests such as `sets::kills`. Separate several with commas. CONTRIBUTING.md lists the areas.
    area: Option<String>,
}

impl Test {
    /// Runs the tests.
    pub fn run(self) -> Result<()> {
        let mut stages = Stages::default();
        let area = self.area.as_deref();
        if let Some((name, check)) = CHECKS.into_iter().find(|check| Some(check.0) == area) {
            return stages.run(name, check);
        }
        let is_everything = self.full && area.is_none();
        require(match is_everything {
            true => &[
                CC, CURL, CXX, GIT, GO, JAVA, MAVEN, NODE, PYTHON, SHELLCHECK, SKOPEO, UMOCI,
            ],
            false => &[CC],
        })?;
        let tier = if self.full { Tier::Full } else { Tier::Quick };
        run_tests(Tier::Quick..=tier, area, Options::default(), &mut stages)?;
        if is_everything {
            for (name, check) in CHECKS {
                stages.run(name, check)?;
            }
        }
        Ok(())
    }
}

/// Runs every check that a change must pass.
#[derive(clap::Args)]
pub struct Ci {
    /// Leave out the tests of `cargo xtask test`.
    #[arg(long)]
    skip_quick: bool,
    /// Run only the checks of format, lints and documentation.
    #[arg(long, conflicts_with_all = ["skip_quick", "area"])]
    lint: bool,
    /// Run only the tests of one area or module, and no other check.
    area: Option<String>,
}

impl Ci {
    /// Runs the checks.
    pub fn run(self) -> Result<()> {
        require(&[CC, CURL, GIT, GO, NODE, PYTHON])?;
        let mut stages = Stages::default();
        if self.area.is_none() {
            lint::run(&mut stages)?;
            if self.lint {
                return Ok(());
            }
            stages.run("sdks", test_sdks)?;
        }
        let first = if self.skip_quick {
            Tier::Ci
        } else {
            Tier::Quick
        };
        run_tests(
            first..=Tier::Ci,
            self.area.as_deref(),
            Options::default(),
            &mut stages,
        )
    }
}

/// Runs the tests of an area so that they rewrite the files that they otherwise check.
pub fn update(area: &str, stages: &mut Stages) -> Result<()> {
    let options = Options {
        updates: true,
        ..Options::default()
    };
    run_tests(Tier::Quick..=Tier::Full, Some(area), options, stages)
}

/// The ways in which a run of tests differs from the usual one.
#[derive(Default)]
struct Options {
    /// Other versions of the servers.
    servers: Option<setup::InstallServers>,
    /// Whether tests accept their output as the expected one.
    updates: bool,
}

/// Runs the Rust tests whose first tier is one of `tiers`.
fn run_tests(
    tiers: RangeInclusive<Tier>,
    area: Option<&str>,
    Options { servers, updates }: Options,
    stages: &mut Stages,
) -> Result<()> {
    let mut variables = setup::variables(*tiers.end())?;
    variables.extend(updates.then(|| ("UPDATE_EXPECT".into(), "1".into())));
    let catalog = Catalog::read()?;
    let tests = stages.run("build", runner::build)?;
    // Other systems do not compile every test.
    if cfg!(target_os = "linux") {
        catalog.check(&tests)?;
    }
    let selection = catalog.select(&tests, &tiers, area, &Need::unavailable());
    let left_out = describe_left_out(&selection, *tiers.end());
    ensure!(
        !selection.tests.is_empty(),
        "the area has no tests to run; name a module of tests, or one of: {}\n{left_out}",
        Vec::from_iter(catalog.areas().chain(CHECKS.map(|check| check.0))).join(", ")
    );
    let tools = selection.needs.iter().flat_map(|need| need.tools());
    require(&Vec::from_iter(tools.copied()))?;
    let servers = setup::prepare(&selection.needs, servers, &mut variables, stages)?;
    if area.is_none() && tiers.contains(&Tier::Ci) {
        stages.run("documentation tests", || {
            cargo::run(&["test", "--quiet", "--workspace", "--doc"])
        })?;
    }
    let result = stages.run("tests", || {
        let shared = servers.map(|servers| servers.start(1)).transpose()?;
        variables.extend(shared.iter().flat_map(|shared| shared.variables()));
        runner::run(&selection.tests, &variables)
    });
    println!("\n{left_out}");
    result?;
    let passed = selection.tests.len();
    println!(
        "{passed} passed, 0 failed, {} skipped",
        tests.len() - passed
    );
    Ok(())
}

fn describe_left_out(selection: &Selection, tier: Tier) -> String {
    let mut text = "Left out:\n".to_owned();
    for (reason, count) in &selection.skipped {
        text += &format!("  {count} tests that {reason}\n");
    }
    if tier != Tier::Ci {
        text += &format!(
            "  format, lints and documentation: `{}`\n",
            Tier::Ci.command()
        );
    }
    if tier != Tier::Full {
        let command = Tier::Full.command();
        text += &format!("  full counts, fuzzing, packaging and other platforms: `{command}`\n");
    }
    text
}

/// Runs the area `portable` on the oldest and on the newest supported servers.
fn test_versions() -> Result<()> {
    let run = |name: &str, servers: setup::InstallServers| {
        eprintln!("xtask: testing on the {name} supported servers");
        run_tests(
            Tier::Quick..=Tier::Full,
            Some("portable"),
            Options {
                servers: Some(servers),
                ..Options::default()
            },
            &mut Stages::default(),
        )
    };
    run("oldest", versions::oldest).and(run("newest", versions::newest))
}

fn test_sdks() -> Result<()> {
    languages::test(&languages::tools()?)
}

/// Checks the host with the features that an embedder may choose instead of the default ones.
fn check_features() -> Result<()> {
    for features in ["", "http", "oci", "http,oci", "test-support"] {
        cargo::run(&[
            "check",
            "--package=configurator-host",
            "--no-default-features",
            &format!("--features={features}"),
        ])?;
    }
    Ok(())
}

fn rehearse_release() -> Result<()> {
    require(&[CC, CURL, GO, NODE, PYTHON, SHELLCHECK, SKOPEO, UMOCI])?;
    cargo::build_program()?;
    packages::check(&languages::tools()?)?;
    Release::rehearsal().run()
}
