//! The program of the latest release beside today's. `cargo xtask test --full upgrade` builds it.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use configurator_cluster::objects;
use configurator_sinks::secretstore::SecretStore as _;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::guests;
use configurator_tests::polling::until;
use configurator_tests::program::{Running, target_path};
use k8s_openapi::api::coordination::v1::Lease;
use kube::api::{ListParams, PatchParams};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};

use super::data::{get, stop, until_released};
use super::fixture::{Fixture, LATEST};
use super::servers::Stores;

/// The released program is unoptimized, so it compiles its module slowly.
const TIMEOUT: Duration = Duration::from_secs(600);
const SHARDS: usize = 2;

fn released_program() -> Result<PathBuf> {
    let program = guests::cache()?.join(format!("released-{LATEST}/configurator"));
    ensure!(
        program.is_file(),
        "the released program is not built: run `cargo xtask test --full upgrade`"
    );
    Ok(program)
}

/// Returns a command that runs in the fixture's folder, without the user's settings.
fn command(program: &Path, fixture: &Fixture, arguments: &str) -> Command {
    let mut command = Command::new(program);
    command
        .args(arguments.split_whitespace())
        .current_dir(fixture.path(""))
        .env_clear()
        .env("HOME", fixture.path(""))
        .env(
            "CONFIGURATOR_MODULE_CACHE",
            program.with_file_name("compiled"),
        );
    command
}

fn succeed(command: Command) -> Result<String> {
    let mut running = Running::start(command)?;
    let status = running.wait_for_exit_within(TIMEOUT)?;
    ensure!(status.success(), "{}{}", running.stdout(), running.stderr());
    Ok(running.stdout())
}

/// Returns whether a host has printed a successful run for the set of an owner.
fn has_reconciled(printed: &str, name: &str) -> bool {
    printed.contains(&format!("✓ shops default/{name} "))
}

/// A group of hosts on their own servers.
struct Group {
    plane: ControlPlane,
    client: Client,
    stores: Stores,
    fixture: Fixture,
}

impl Group {
    fn start_host(&self, program: &Path, name: &str) -> Result<Running> {
        let arguments = format!(
            "run --shards {SHARDS} --modules modules -f manifests/flow.yaml -f manifests/set.yaml --kubeconfig"
        );
        let mut host = command(program, &self.fixture, &arguments);
        host.arg(&self.plane.info().kubernetes.kubeconfig)
            .envs(self.stores.variables())
            .env(
                "CONFIGURATOR_COMPILE_SECONDS",
                TIMEOUT.as_secs().to_string(),
            )
            .env("CONFIGURATOR_SHARDING__NAMESPACE", "default")
            .env("CONFIGURATOR_SHARDING__HOST", name);
        let host = Running::start(host)?;
        host.until_printed("objects applied")?;
        Ok(host)
    }

    async fn until_each_host_has_a_shard(&self) -> Result<()> {
        let leases = Api::<Lease>::namespaced(self.client.clone(), "default");
        until("each host has a shard", TIMEOUT, async || {
            let leases = leases.list(&ListParams::default()).await?;
            let shards = leases
                .into_iter()
                .filter(|lease| lease.name_any().contains("-shard-"));
            let holders = Vec::from_iter(shards.filter_map(|lease| lease.spec?.holder_identity));
            Ok(["old", "new"]
                .iter()
                .all(|host| holders.iter().any(|holder| holder.starts_with(host))))
        })
        .await
    }

    /// Creates a set and a flow for each name. Waits until the set is complete and the flow needs its approval.
    async fn create(&self, names: &[String]) -> Result<()> {
        for name in names {
            let text = self
                .fixture
                .read("manifests/objects.yaml")?
                .replace("books", name);
            for object in configurator_yaml::from_multiple::<Value>(&text)? {
                objects::apply(&self.client, &object, &PatchParams::apply("test")).await?;
            }
        }
        for name in names {
            until(&format!("{name} waits"), TIMEOUT, async || {
                let release = get(&self.client, "Release", name).await?;
                let page = get(&self.client, "ConfigMap", &format!("{name}-page")).await?;
                Ok(!page.is_null() && release["status"].to_string().contains("approved"))
            })
            .await?;
        }
        Ok(())
    }

    async fn finish_flows(&self, names: &[String]) -> Result<()> {
        for name in names {
            let approve = self
                .fixture
                .program("flow")
                .args(&format!("approve releases default/{name} --kubeconfig"));
            approve
                .arg(&self.plane.info().kubernetes.kubeconfig)
                .succeeds()?;
            until_released(&self.client, name).await?;
        }
        Ok(())
    }

    /// Returns the versions of the members in all three servers, and of the object that the first step of each flow wrote.
    async fn versions(&self, names: &[String]) -> Result<Vec<Value>> {
        let secrets = self.stores.secrets()?;
        let mut versions = Vec::new();
        for name in names {
            for object in ["page", "staged"] {
                versions.push(get(&self.client, "ConfigMap", &format!("{name}-{object}")).await?);
            }
            for secret in ["password", "token"] {
                let found = secrets.get(&format!("{name}-{secret}")).await?;
                versions.push(json!([name, secret, found.context(secret)?.version]));
            }
            let revisions = self.stores.revisions(&format!("basic/{name}-")).await?;
            versions.push(json!([name, revisions.first().context("no key")?]));
        }
        Ok(versions)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn flows_finish_and_no_member_is_rewritten_in_an_upgrade_and_a_rollback() -> Result<()> {
    let (released, current) = (released_program()?, target_path("configurator"));
    // A host runs every Configurator of its cluster, so the test cannot share one.
    let plane = ControlPlane::start(&ControlPlaneOptions::default()).await?;
    let group = Group {
        client: plane.info().client().await?,
        stores: Stores::new(plane.info().clone(), "upgrade"),
        fixture: Fixture::latest(&["embedded"])?,
        plane,
    };
    let names = Vec::from_iter((0..20).map(|number| format!("shop-{number:02}")));
    let (by_old, by_both, by_new) = (&names[..8], &names[8..16], &names[16..]);
    let until_reconciled = |host: &Running| {
        host.until_stdout_within("a run of each set", TIMEOUT, |printed| {
            names.iter().all(|name| has_reconciled(printed, name))
        })
    };

    let old = group.start_host(&released, "old")?;
    group.create(by_old).await?;
    let mut versions = group.versions(by_old).await?;

    let new = group.start_host(&current, "new")?;
    group.until_each_host_has_a_shard().await?;
    group.create(by_both).await?;
    versions.extend(group.versions(by_both).await?);
    new.until_stdout("a share of the sets", |printed| {
        names.iter().any(|name| has_reconciled(printed, name))
    })?;
    group.finish_flows(&by_old[..4]).await?;

    stop(old)?;
    group.create(by_new).await?;
    versions.extend(group.versions(by_new).await?);
    until_reconciled(&new)?;
    group.finish_flows(&by_old[4..]).await?;
    assert_eq!(group.versions(&names).await?, versions, "after the upgrade");

    let old = group.start_host(&released, "old")?;
    group.until_each_host_has_a_shard().await?;
    group.finish_flows(by_both).await?;
    stop(new)?;
    until_reconciled(&old)?;
    group.finish_flows(by_new).await?;
    stop(old)?;
    assert_eq!(
        group.versions(&names).await?,
        versions,
        "after the rollback"
    );
    Ok(())
}

#[test]
fn the_released_program_reads_a_new_data_folder_and_new_recordings() -> Result<()> {
    let released = released_program()?;
    let fixture = Fixture::latest(&["embedded"])?;
    let arguments = "--until-settled --data-dir new -f manifests";
    fixture
        .host()
        .args(arguments)
        .args("--record runs")
        .succeeds()?;
    let run = format!("run --config settings/local.toml {arguments}");
    let printed = succeed(command(&released, &fixture, &run))?;
    assert!(
        has_reconciled(&printed, "books") && !printed.contains('✗'),
        "{printed}"
    );
    let listed = succeed(command(&released, &fixture, "recordings list runs"))?;
    assert!(listed.contains("shops"), "{listed}");
    Ok(())
}

#[test]
fn a_python_project_builds_with_its_own_sdk_and_python() -> Result<()> {
    let install = r#"ln -s "$TOOLS/released-venv" .venv"#;
    super::projects::check_unchanged("own-python", "python-set", install)
}

mod every_project_builds_with_the_new_sdk {
    use anyhow::Result;

    use crate::released::projects;

    fn check(language: &str, script: &str) -> Result<()> {
        let operator = (!matches!(language, "javascript" | "c")).then_some("operator");
        let set = (language != "c").then_some("set");
        for template in ["chain", "machine", "batch", "graph"]
            .into_iter()
            .chain(set)
            .chain(operator)
        {
            let project = format!("{language}-{template}");
            projects::check(&project, &project, script)?;
        }
        Ok(())
    }

    #[test]
    fn rust() -> Result<()> {
        let _target = configurator_tests::shell::lock_cargo_target()?;
        check("rust", "cargo test --tests")
    }

    #[test]
    fn go() -> Result<()> {
        check("go", "go test ./...")
    }

    #[test]
    fn javascript() -> Result<()> {
        check("javascript", "npm install; npm test")
    }

    #[test]
    fn typescript() -> Result<()> {
        check("typescript", "npm install; npm test")
    }

    #[test]
    fn python() -> Result<()> {
        check(
            "python",
            "python3 -m venv .venv; PYTHONPATH=sdk .venv/bin/python -m unittest",
        )
    }

    #[test]
    fn c() -> Result<()> {
        check("c", "python3 -m venv .venv; sh sdk/test.sh .")
    }
}
