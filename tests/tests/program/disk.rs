//! The program on a full disk. Committed data persists. A write that does not fit waits until space is available, so nothing is lost.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::{ChildStdin, Command, Output, Stdio};

use anyhow::{Context as _, Result, ensure};
use configurator_sinks::configstore::{ConfigStore as _, EmbeddedConfigStore};
use configurator_tests::program::{Program, Running, SECRET_KEY};
use expect_test::expect;

use crate::sandbox::{Sandbox, mask_durations};

const PODS: usize = 40;

/// Returns Pods with enough configuration to need about 800 KiB in the API and another 800 KiB in the config store.
fn shop_manifest() -> String {
    let value = "x".repeat(20_000);
    let mut text = "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n".to_owned();
    for pod in 0..PODS {
        text += &format!(
            "---\napiVersion: v1\nkind: Pod\nmetadata: {{name: web-{pod}, namespace: shop, annotations: {{config.configurator.dev/own: {value}}}}}\n\
             spec: {{containers: [{{name: c, image: \"web:1\"}}]}}\n"
        );
    }
    text
}

/// Returns the number of Pods whose configuration is complete.
fn count_configured(sandbox: &Sandbox) -> Result<usize> {
    let runtime = tokio::runtime::Runtime::new()?;
    runtime.block_on(async {
        let store = EmbeddedConfigStore::open(&sandbox.path("data/config.redb"))?;
        let keys = store.scan("").await?;
        let number = |prefix: &str| {
            keys.iter()
                .filter(|(key, _)| key.starts_with(prefix))
                .count()
        };
        assert_eq!(
            number("resources/pod/"),
            number("appconf/"),
            "a Pod's configuration is incomplete"
        );
        assert_eq!(
            number("resources/pod/"),
            number("two/") / 2,
            "a Pod's configuration is incomplete"
        );
        Ok(number("resources/pod/"))
    })
}

/// Runs the program with a file size limit of `kib` KiB. Writing more fails, as on a full disk.
fn run_with_size_limit(sandbox: &Sandbox, kib: u32) -> Result<Output> {
    let output =
        Program::with_shell_setup(&format!("trap '' XFSZ; ulimit -f {kib} || exit 9"), "run")
            .folder(sandbox.folder())
            .args(
                "--data-dir data --modules modules -f pod-config.yaml -f shop.yaml --until-settled",
            )
            .env("CONFIGURATOR_SECRET_KEY", SECRET_KEY)
            .output()?;
    ensure!(
        output.status.code() != Some(9),
        "the shell cannot limit files"
    );
    Ok(output)
}

#[test]
fn a_manifest_that_hits_a_full_disk_is_reported_and_resumes_where_it_stopped() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.write("shop.yaml", &shop_manifest())?;
    // A new store needs 72 KiB.
    let output = run_with_size_limit(&sandbox, 40)?;
    expect![[r#"
        error: cannot open data/config.redb: File too large (os error 27). Check that its folder exists, is writable and has space left
    "#]].assert_eq(&String::from_utf8(output.stderr)?);
    let output = run_with_size_limit(&sandbox, 1200)?;
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let error_output = String::from_utf8(output.stderr)?;
    let error = error_output.lines().last().unwrap_or_default();
    let (before, rest) = error.split_once("web-").context("no Pod is named")?;
    let (number, after) = rest.split_once('"').context("no Pod is named")?;
    expect![[r#"error: cannot apply Pod "web-N" of shop.yaml: no space is left for data/cluster.redb: File too large (os error 27). Nothing was written; free some space and try again"#]].assert_eq(&format!("{before}web-N\"{after}"));
    // The API stored the Pods before the failing one.
    let number: usize = number.parse()?;
    assert!((1..PODS).contains(&number), "{number}");
    let listed = sandbox
        .host("--until-settled -f pod-config.yaml")
        .succeeds()?;
    assert_eq!(listed.matches('✓').count(), number, "{listed}");
    assert_eq!(count_configured(&sandbox)?, number);
    // With enough space, everything completes.
    sandbox.settle()?;
    assert_eq!(count_configured(&sandbox)?, PODS);
    Ok(())
}

/// An in-memory disk, mounted by a shell in its own mount namespace. It disappears when the shell exits.
struct Disk {
    shell: Running,
    commands: ChildStdin,
    /// The mount point, as the shell sees it.
    mount_point: PathBuf,
}

impl Disk {
    /// Creates a disk of `kib` KiB. Fails if this user may not mount one.
    fn create(sandbox: &Sandbox, kib: u32) -> Result<Self> {
        let mount_point = sandbox.path("disk");
        std::fs::create_dir(&mount_point)?;
        let mut shell = Command::new("unshare");
        shell
            .args(["--map-root-user", "--mount", "sh"])
            .stdin(Stdio::piped());
        let mut shell = Running::start(shell)?;
        let commands = shell.stdin().context("the shell has no stdin")?;
        let mut disk = Self {
            shell,
            commands,
            mount_point,
        };
        disk.mount(&format!("-t tmpfs -o size={kib}k disk"), "mounted")?;
        Ok(disk)
    }

    /// Resizes the disk to `kib` KiB.
    fn grow(&mut self, kib: u32) -> Result<()> {
        // By default, mount repeats the present options. Unless you are root, they name a user that the namespace lacks.
        let options = format!("--options-mode ignore -o remount,size={kib}k");
        self.mount(&options, "grown")
    }

    fn mount(&mut self, options: &str, marker: &str) -> Result<()> {
        let folder = self.mount_point.display();
        writeln!(
            self.commands,
            "mount {options} {folder} && echo {marker} || exit"
        )?;
        self.shell.until_printed(marker)?;
        Ok(())
    }

    /// Returns the path of a file on the disk. Only the shell sees the mount, so other processes reach it through the shell's `/proc` entry.
    fn path(&self, name: &str) -> PathBuf {
        let folder = self.mount_point.display();
        PathBuf::from(format!("/proc/{}/root{folder}/{name}", self.shell.id()))
    }
}

#[test]
fn runs_wait_for_disk_space_and_resume_automatically() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.write("shop.yaml", &shop_manifest())?;
    let mut disk = Disk::create(&sandbox, 400)?;
    // Only the config store is on the small disk, so the API has space for every Pod.
    std::fs::create_dir(sandbox.path("data"))?;
    std::os::unix::fs::symlink(disk.path("config.redb"), sandbox.path("data/config.redb"))?;
    let mut host = sandbox
        .host("-f pod-config.yaml -f shop.yaml --metrics-listen 127.0.0.1:0 --log-format text")
        .start()?;
    let printed = host.until_printed("‖ pod-config")?;
    let line = printed
        .lines()
        .find(|line| line.starts_with('‖'))
        .unwrap_or_default();
    let (_, reason) = line
        .split_once("ConfigstoreUnavailable: ")
        .context("no reason")?;
    // Depending on where the space runs out, the transaction either writes nothing or has an unknown outcome.
    const KNOWN: &str = "the config store: no space is left for data/config.redb: No space left on device (os error 28). Nothing was written; free some space and try again; waits for the configstore sink TIME";
    const UNKNOWN: &str = "the config store: the outcome of the write to data/config.redb is unknown: No space left on device (os error 28). Free some space or check the disk, and read before writing again; the store opens the file again by itself; waits for the configstore sink TIME";
    assert!(
        [KNOWN, UNKNOWN].contains(&mask_durations(reason).as_str()),
        "{reason}"
    );
    let done = |text: &str| text.matches('✓').count();
    // Several runs write at once, so the first one that reports may already have found the disk full.
    assert!(done(&printed) < PODS, "{printed}");

    disk.grow(64 << 10)?;
    host.until_stdout("every Pod is configured", |text| done(text) == PODS)?;
    host.signal("TERM")?;
    assert!(host.wait_for_exit()?.success());
    assert_eq!(count_configured(&sandbox)?, PODS);
    Ok(())
}
