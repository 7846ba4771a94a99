//! The operators of `examples/one-file`, with nothing but the archive of a release.

use std::env::consts::{ARCH, OS};
use std::fs;
use std::process::Command;

use anyhow::Result;
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::program::{Program, WAIT_TIMEOUT, target_path, until};
use configurator_tests::world::read;
use configurator_tests::{guests, tutorial};
use tempfile::TempDir;

use super::cluster::{Cluster, file};
use super::least_privilege::Account;

/// The folder into which the archive is extracted.
struct Release(TempDir);

impl Release {
    fn extract() -> Result<Self> {
        let version = env!("CARGO_PKG_VERSION");
        let archive = format!("../rehearsal/artifacts/configurator-{version}-{OS}-{ARCH}.tar.gz");
        let prefix = TempDir::new()?;
        let mut tar = Command::new("tar");
        tar.arg("-xf").arg(target_path(&archive));
        assert!(tar.current_dir(&prefix).status()?.success());
        Ok(Self(prefix))
    }

    /// Returns a command that finds no other program, and no file of the user.
    fn program(&self, subcommand: &str) -> Program {
        let prefix = self.0.path();
        Program::at(&prefix.join("bin/configurator"), subcommand)
            .env("PATH", prefix.join("bin"))
            .env("HOME", prefix)
            .without_env("XDG_CACHE_HOME")
            .folder(prefix)
    }

    /// Returns the command of a host. Only the full tier spends the time to compile the interpreter again.
    fn host(&self) -> Result<Program> {
        let host = self.program("run");
        Ok(match configurator_tiers::is_full() {
            true => host,
            false => host.env(
                "CONFIGURATOR_MODULE_CACHE",
                guests::cache()?.join("modules"),
            ),
        })
    }
}

#[track_caller]
fn until_prints(cluster: &Cluster, arguments: &str, part: &str) {
    let mut last = Ok(String::new());
    let waited = until(arguments, WAIT_TIMEOUT * 3, || {
        last = cluster.kubectl_as(&cluster.info.kubernetes.kubeconfig, arguments, "");
        anyhow::Ok(
            last.as_ref()
                .is_ok_and(|text| text.contains(part))
                .then_some(()),
        )
    });
    assert!(waited.is_ok(), "{arguments}: {last:?} lacks {part:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_in_each_language_is_edited_live_and_rolled_back() -> Result<()> {
    let release = Release::extract()?;
    let cluster = Cluster::private(&ControlPlaneOptions::default()).await;
    let apply = |manifests: &str| cluster.kubectl("apply --server-side -f -", manifests);
    let example = |language: &str| file(&format!("examples/one-file/{language}.yaml"));
    apply(&release.program("crds").succeeds()?);
    cluster.kubectl("wait --for=condition=Established crd --all", "");
    let rbac = release
        .program("rbac")
        .args("--name host --namespace host -f");
    let roles = String::from_utf8(rbac.arg(example("python")).output()?.stdout)?;
    let account = Account::new(&cluster, "host", &roles);
    let _host = release
        .host()?
        .arg("--kubeconfig")
        .arg(&account.kubeconfig)
        .start()?;

    let greeting = "get configmap greeting -o jsonpath={.data.text}";
    let conditions = "get clusterconfigurator hello -o jsonpath={.status.conditions}";
    for (language, position) in [("javascript", ".js:4"), ("python", ".py:5")] {
        let operator = read(&example(language))?;
        apply(&operator);
        until_prints(
            &cluster,
            "get objectsets --all-namespaces -o jsonpath={.items[*].status.state}",
            "Ready",
        );
        until_prints(&cluster, greeting, "hello, default");

        apply(&operator.replace("return desired", "return return"));
        until_prints(&cluster, conditions, position);
        cluster.kubectl(&format!("create namespace {language}"), "");
        until_prints(&cluster, &format!("{greeting} -n {language}"), "hello, ");

        apply(&operator.replace("hello, ", "welcome, "));
        until_prints(&cluster, greeting, "welcome, default");
        let previous = "get clusterconfigurator hello -o jsonpath={.status.previousModuleDigest}";
        until_prints(&cluster, previous, "sha256:");

        let rollback = release.program("rollback").args("hello --kubeconfig");
        rollback
            .arg(&cluster.info.kubernetes.kubeconfig)
            .succeeds()?;
        until_prints(&cluster, greeting, "hello, default");

        cluster.kubectl("delete clusterconfigurator hello --timeout=60s", "");
        // The operator of the next language takes it back.
        assert_eq!(cluster.kubectl(greeting, ""), "hello, default");
    }
    let mut denied = account.audited_requests(&cluster);
    denied.retain(|(code, _)| *code == 403);
    assert!(denied.is_empty(), "{denied:?}");
    Ok(())
}

#[test]
fn the_readme_the_guide_and_the_module_manifests_need_no_other_file() -> Result<()> {
    let release = Release::extract()?;
    let operator = tutorial::blocks(&tutorial::page("README.md")?, "yaml");
    assert_eq!(
        operator.trim(),
        read(&file("examples/one-file/python.yaml"))?.trim()
    );
    fs::write(release.0.path().join("operator.yaml"), &operator)?;
    release
        .host()?
        .args("-f operator.yaml --until-settled")
        .succeeds()?;

    let guide = tutorial::page("docs/how-to/languages.md")?;
    let guide = tutorial::section(&guide, "An operator in one file")?;
    assert_eq!(tutorial::blocks(&guide, "yaml").trim(), operator.trim());
    let scenarios = tutorial::page("docs/how-to/scenarios.md")?;
    let scenario = tutorial::blocks(&tutorial::section(&scenarios, "Write a scenario")?, "yaml");
    fs::create_dir(release.0.path().join("scenarios"))?;
    fs::write(release.0.path().join("scenarios/greets.yaml"), scenario)?;
    let simulated = Program::new("simulate").arg(release.0.path());
    let simulated = simulated.arg("--update").succeeds()?;
    assert!(simulated.contains("1 passed"), "{simulated}");

    let manifests = file("configurators/manifests/configurator.yaml");
    release.program("validate").arg(manifests).succeeds()?;
    Ok(())
}
