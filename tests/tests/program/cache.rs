//! `configurator cache`: listing, verifying and removing compiled modules.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::Result;
use configurator_guest::digest::Digest;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_tests::guests;
use configurator_tests::program::Program;
use expect_test::expect;
use tempfile::TempDir;

/// A cache with two modules, as a host leaves it.
struct Cache {
    folder: TempDir,
    /// The modules' digests, in the order of compilation.
    modules: Vec<(Digest, &'static str)>,
}

impl Cache {
    fn new() -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let guest = GuestRuntime::new(GuestOptions {
            parallel_calls: 1,
            module_cache: Some(folder.path().to_owned()),
            ..GuestOptions::default()
        })?;
        let mut modules = Vec::new();
        for (file, name) in [("nothing.wasm", "NOTHING"), ("scripted.wasm", "SCRIPTED")] {
            let bytes = fs::read(guests::folder()?.join(file))?;
            modules.push((Digest::of(&bytes), name));
            guest.load_blocking(bytes, file)?;
        }
        Ok(Self { folder, modules })
    }

    fn path(&self) -> &Path {
        self.folder.path()
    }

    /// Returns the cache file of a module.
    fn file(&self, name: &str) -> Result<PathBuf> {
        let digest = self.modules.iter().find(|(_, other)| *other == name);
        let hex = digest.map(|(digest, _)| digest.hex()).unwrap_or_default();
        for entry in fs::read_dir(self.path())? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with(&hex) {
                return Ok(entry.path());
            }
        }
        anyhow::bail!("{name} is not in the cache")
    }

    fn program(&self, arguments: &str) -> Program {
        Program::new("cache")
            .args(arguments)
            .arg("--module-cache")
            .arg(self.path())
    }

    /// Masks the parts of the output that differ between builds.
    fn masked(&self, text: &str) -> String {
        let mut text = text.replace(&self.path().display().to_string(), "CACHE");
        for (digest, name) in &self.modules {
            text = text.replace(&digest.to_string(), name);
        }
        let mask = |word: &str| match word {
            word if word.parse::<u64>().is_ok_and(|number| number > 1000) => "SIZE".to_owned(),
            word if word.starts_with("20") && word.ends_with('Z') => "TIME".to_owned(),
            word => word.to_owned(),
        };
        let lines = text.lines().map(|line| {
            let words = line.split_whitespace().map(mask);
            words.collect::<Vec<String>>().join(" ") + "\n"
        });
        lines.collect()
    }

    /// Returns the output of `verify`, sorted by name. The program sorts by digest, which varies with the compiler.
    fn verdicts(&self, text: &str) -> String {
        let masked = self.masked(text);
        let mut lines: Vec<&str> = masked.lines().collect();
        lines.sort_by_key(|line| line.split_once(' ').map(|(_, name)| name));
        lines
            .into_iter()
            .map(|line| line.to_owned() + "\n")
            .collect()
    }
}

#[test]
fn the_settings_of_a_pod_name_the_cache() -> Result<()> {
    let (cache, other) = (Cache::new()?, tempfile::tempdir()?);
    let settings = tempfile::NamedTempFile::new()?;
    fs::write(
        &settings,
        format!("module_cache = '{}'", cache.path().display()),
    )?;
    let list = || {
        Program::new("cache")
            .arg("list")
            .without_env("CONFIGURATOR_MODULE_CACHE")
            .env("CONFIGURATOR_CONFIG", settings.path())
    };
    assert_eq!(list().succeeds()?, cache.program("list").succeeds()?);
    let printed = list().arg("--module-cache").arg(other.path()).succeeds()?;
    assert!(printed.contains("0 files, 0 bytes"), "{printed}");
    Ok(())
}

#[test]
fn an_operator_can_list_verify_and_remove_damaged_cache_files() -> Result<()> {
    let cache = Cache::new()?;
    expect![[r#"
        MODULE BYTES LAST USED NOTE
        SCRIPTED SIZE TIME
        NOTHING SIZE TIME
        2 files, SIZE bytes
    "#]]
    .assert_eq(&cache.masked(&cache.program("list").succeeds()?));
    expect![[r#"
        ✓ NOTHING
        ✓ SCRIPTED
    "#]]
    .assert_eq(&cache.verdicts(&cache.program("verify").succeeds()?));

    // `prune` lists the least recently used file first. It sorts ties by name.
    fs::write(cache.path().join(".half.cwasm.1.0"), "half")?;
    let damaged = cache.file("NOTHING")?;
    let mut bytes = fs::read(&damaged)?;
    bytes.truncate(bytes.len() / 2);
    fs::write(&damaged, bytes)?;
    let doctor = Program::new("doctor").args("--no-cluster --module-cache");
    let printed = doctor.arg(cache.path()).env("PATH", "").fails()?;
    let advice = "compiled modules are unusable; run `configurator cache prune`";
    assert!(printed.contains(advice), "{printed}");
    let failed = cache.program("verify").output()?;
    assert_eq!(failed.status.code(), Some(1));
    expect![[r#"
        ✗ .half.cwasm.1.0: it was left behind by a crash
        ✗ NOTHING: it is damaged: its end is missing
        ✓ SCRIPTED
    "#]]
    .assert_eq(&cache.verdicts(&String::from_utf8(failed.stdout)?));
    expect![[r#"
        .half.cwasm.1.0 4 TIME removed
        NOTHING SIZE TIME removed
        remaining: 1 file, SIZE bytes
    "#]]
    .assert_eq(&cache.masked(&cache.program("prune").succeeds()?));
    expect![[r#"
        ✓ SCRIPTED
    "#]]
    .assert_eq(&cache.verdicts(&cache.program("verify").succeeds()?));
    Ok(())
}

#[test]
fn a_cache_file_of_another_build_passes_verification() -> Result<()> {
    let cache = Cache::new()?;
    let file = cache.file("NOTHING")?;
    let hex = cache.modules[0].0.hex();
    // The content of another build's file is opaque.
    fs::write(
        cache.path().join(format!("{hex}-0000000000000000.cwasm")),
        "other",
    )?;
    fs::remove_file(file)?;
    expect![[r#"
        - NOTHING: not usable by this host
        ✓ SCRIPTED
    "#]]
    .assert_eq(&cache.verdicts(&cache.program("verify").succeeds()?));
    expect![[r#"
        NOTHING 5 TIME removed
        remaining: 1 file, SIZE bytes
    "#]]
    .assert_eq(&cache.masked(&cache.program("prune").succeeds()?));
    Ok(())
}

#[test]
fn prune_removes_files_over_the_size_or_age_limit() -> Result<()> {
    let cache = Cache::new()?;
    let size = fs::metadata(cache.file("SCRIPTED")?)?.len();
    let prune = format!("prune --unused-for 1h --max-size {size}");
    expect![[r#"
        NOTHING SIZE TIME removed
        remaining: 1 file, SIZE bytes
    "#]]
    .assert_eq(&cache.masked(&cache.program(&prune).succeeds()?));
    let file = fs::File::open(cache.file("SCRIPTED")?)?;
    file.set_modified(std::time::UNIX_EPOCH)?;
    let prune = "prune --unused-for 1h";
    expect![[r#"
        SCRIPTED SIZE 1970-01-01T00:00:00Z removed
        remaining: 0 files, 0 bytes
    "#]]
    .assert_eq(&cache.masked(&cache.program(prune).succeeds()?));

    let cache = Cache::new()?;
    cache.program("prune --all").succeeds()?;
    expect![[r#"
        MODULE BYTES LAST USED NOTE
        0 files, 0 bytes
    "#]]
    .assert_eq(&cache.masked(&cache.program("list").succeeds()?));
    Ok(())
}

#[test]
fn a_folder_that_others_can_write_to_is_not_touched() -> Result<()> {
    let cache = Cache::new()?;
    fs::set_permissions(cache.path(), Permissions::from_mode(0o777))?;
    for arguments in ["list", "verify", "prune --all"] {
        let stderr = cache.program(arguments).fails()?;
        assert!(
            stderr.contains("is not safe to use"),
            "{arguments}: {stderr}"
        );
    }
    fs::set_permissions(cache.path(), Permissions::from_mode(0o700))?;
    cache.program("verify").succeeds()?;
    Ok(())
}
