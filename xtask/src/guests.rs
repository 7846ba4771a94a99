//! `cargo xtask guests`: builds the handler modules (guests) as components.
//!
//! A Rust guest is a workspace member in one of [`FOLDERS`] with the crate type `cdylib`. The task builds all Rust guests together. A guest
//! in another language is a folder one or two levels below one of [`FOLDERS`]. Its name is `LANGUAGE` or starts with `LANGUAGE-`, as in
//! `configurators/workload-config/go` and `examples/go-hello`. Any other module in `examples` is an example operator.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use anyhow::{Context, Result, bail};

use crate::languages::Tools;
use crate::metadata::{Metadata, Package};
use crate::shared::language::Language;
use crate::shared::rust_toolchain::{TARGET, Toolchain};
use crate::stamp::Stamp;
use crate::{cache, cargo, chart_module, interpreters, languages, toolchain};

/// The folders that contain guests, relative to the workspace.
const FOLDERS: [&str; 3] = ["configurators", "examples", "tests/modules"];
/// The folder with the modules for released versions of the module contract (`wit/`). Each module is its own workspace.
const COMPAT: &str = "tests/compat";
/// The name that selects all modules for released versions.
const RELEASED: &str = "compat";
/// The cargo profile of the Rust guests that you ship or measure, defined in the workspace's manifest.
const OPTIMIZED: &str = "guest";
/// The cargo profile of the Rust guests for the demo and the tests.
const QUICK: &str = "guest-dev";
/// The paths that affect the build of every guest in another language.
pub const BUILD_INPUTS: [&str; 5] = [
    "Cargo.lock",
    "host/build",
    "host/cli/src/build.rs",
    "tests/modules/tools",
    "wit",
];

/// Builds handler modules to components, in the cache folder.
#[derive(clap::Args)]
pub struct Guests {
    /// The Rust packages to build, `compat`, `chart`, or `interpreters`. Default: all modules, in all languages.
    names: Vec<String>,
    /// Build Rust modules with few optimizations, as the demo and the tests do.
    #[arg(long)]
    quick: bool,
}

impl Guests {
    /// Builds the modules and prints their paths, one per line.
    pub fn run(self) -> Result<()> {
        let names: Vec<&str> = self.names.iter().map(String::as_str).collect();
        let mut paths = if names == [interpreters::NAME] {
            cargo::build_program()?;
            build_interpreters()?
        } else if names == [chart_module::NAME] {
            cargo::build_program()?;
            vec![build_chart_module()?]
        } else {
            build_with(if self.quick { QUICK } else { OPTIMIZED }, &names)?
        };
        if names.is_empty() {
            cargo::build_program()?;
            let tools = languages::tools()?;
            paths.extend(build_non_rust(&tools)?);
            paths.extend(build_interpreters()?);
            paths.push(build_chart_module()?);
            paths.extend(build_slow_operators(&tools)?);
        }
        for path in paths {
            println!("{}", path.display());
        }
        Ok(())
    }
}

/// Builds the Rust guests with these package names, or all of them if the list is empty. Returns the components in the same order.
///
/// Skips unchanged guests, and does not rewrite an identical component. Progress goes to standard error.
pub fn build(names: &[&str]) -> Result<Vec<PathBuf>> {
    build_with(QUICK, names)
}

/// Builds guests as [`build`] does and to the same files, but with all optimizations.
pub fn build_optimized(names: &[&str]) -> Result<Vec<PathBuf>> {
    build_with(OPTIMIZED, names)
}

fn build_with(profile: &str, names: &[&str]) -> Result<Vec<PathBuf>> {
    let root = cargo::workspace();
    let folder = folder()?;
    let toolchain = toolchain::find_or_install()?;
    if names == [RELEASED] {
        return build_released(&root, &toolchain, &folder);
    }
    let guests = select(guests_of(Metadata::read()?, &root), names)?;
    if guests.is_empty() {
        return Ok(Vec::new());
    }

    let start = Instant::now();
    let target = target_folder(&folder, &toolchain);
    let packages: Vec<&str> = guests.iter().map(|guest| guest.package.as_str()).collect();
    let mut command = toolchain.command(&root);
    command
        .args(["--locked", "--profile", profile])
        .env("CARGO_TARGET_DIR", &target);
    for package in &packages {
        command.args(["--package", package]);
    }
    cargo::compile(&mut command)?;
    report_step(&format!("built {}", packages.join(", ")), start);

    let target = target.join(TARGET);
    let cores = target.join(profile);
    let mut paths = guests
        .iter()
        .map(|guest| componentize(guest, &cores, &folder))
        .collect::<Result<Vec<PathBuf>>>()?;
    if names.is_empty() {
        paths.extend(build_released(&root, &toolchain, &folder)?);
    }
    Ok(paths)
}

/// Builds the modules for released versions of the contract, each with its own lock file.
fn build_released(root: &Path, toolchain: &Toolchain, folder: &Path) -> Result<Vec<PathBuf>> {
    let mut sources = folders(&root.join(COMPAT))?;
    sources.retain(|source| source.join("wit").is_dir() && source.join("Cargo.lock").is_file());
    sources.sort();
    let mut paths = Vec::new();
    for source in sources {
        let start = Instant::now();
        let version = source.file_name().unwrap_or_default().to_string_lossy();
        let target = target_folder(folder, toolchain);
        let mut command = toolchain.command(&source);
        command
            .args(["--locked", "--profile", QUICK])
            // With the profile name of the other guests, this guest reuses their macros and build scripts.
            .args(["--config", "profile.guest-dev.inherits='release'"])
            .env("CARGO_TARGET_DIR", &target);
        cargo::compile(&mut command)?;
        report_step(&format!("built {COMPAT}/{version}"), start);
        let guest = Guest {
            package: format!("compat-{version}"),
            stem: format!("compat_{version}"),
        };
        let cores = target.join(TARGET).join(QUICK);
        paths.push(componentize(&guest, &cores, folder)?);
    }
    Ok(paths)
}

/// Builds the guests in other languages, each into the output folder for its language, and returns their components. The program
/// `configurator` does the work, so you must build it first.
///
/// Skips unchanged guests. Rebuilding a Python guest changes its digest, which forces hosts to compile the module again.
///
/// # Errors
/// Fails if the program is missing, or a guest does not compile.
pub fn build_non_rust(tools: &Tools) -> Result<Vec<PathBuf>> {
    let mut guests = operators()?;
    guests.retain(|(_, language)| *language == Language::JavaScript);
    guests.extend(non_rust_guests(&cargo::workspace())?);
    build_folders(guests, tools)
}

/// Builds the interpreters with the debug program, and adds their machine code to the user's module cache.
pub fn build_interpreters() -> Result<Vec<PathBuf>> {
    let files = interpreters::build(&cache::target()?.join("debug/configurator"))?;
    for language in interpreters::LANGUAGES {
        let example = cargo::workspace().join(format!("examples/one-file/{language}.yaml"));
        languages::run(program()?.arg("validate").arg(example))?;
    }
    Ok(files)
}

/// Builds the interpreter of charts with the debug program, and adds its machine code to the user's module cache.
pub fn build_chart_module() -> Result<PathBuf> {
    let [module, _] = chart_module::build(&cache::target()?.join("debug/configurator"))?;
    precompile(std::slice::from_ref(&module))?;
    Ok(module)
}

/// Builds the example operators that [`build_non_rust`] omits, because each takes a minute or more to compile.
pub fn build_slow_operators(tools: &Tools) -> Result<Vec<PathBuf>> {
    let mut guests = operators()?;
    guests.retain(|(_, language)| *language != Language::JavaScript);
    build_folders(guests, tools)
}

/// Returns the sorted folders of the example operators in languages other than Rust.
pub fn operators() -> Result<Vec<(PathBuf, Language)>> {
    let mut examples = folders(&cargo::workspace().join("examples"))?;
    examples.retain(|folder| !folder.to_string_lossy().ends_with("-hello"));
    examples.sort();
    let modules = examples.into_iter().filter_map(|folder| {
        Language::of(&folder)
            .ok()
            .map(|language| (folder, language))
    });
    Ok(modules
        .filter(|(_, language)| *language != Language::Rust)
        .collect())
}

/// Builds the guests in these folders, as [`build_non_rust`] does.
pub fn build_folders(guests: Vec<(PathBuf, Language)>, tools: &Tools) -> Result<Vec<PathBuf>> {
    let root = cargo::workspace();
    let go_version = Command::new("go").arg("version").output()?.stdout;
    let go_version = String::from_utf8_lossy(&go_version);
    let mut paths = Vec::new();
    for (source, language) in guests {
        let output = folder()?.join(language.name());
        fs::create_dir_all(&output)?;
        let component = output.join(component_name(&source, language));
        let mut inputs = Vec::from(BUILD_INPUTS.map(|input| root.join(input)));
        inputs.extend([root.join("guest-sdk").join(language.name()), source.clone()]);
        let stamp = Stamp::new(component.with_extension("digest"), &go_version, &inputs)?;
        stamp.build(&component, || {
            let start = Instant::now();
            let name = source.strip_prefix(&root).unwrap_or(&source).display();
            let mut build = program()?;
            build
                // Omit the revision, so that the digest depends only on the sources and hosts reuse cached machine code.
                .args(["build", "--no-revision", "--language", language.name()])
                .arg("--output")
                .args([&output, &source])
                .envs(tools.variables());
            languages::run(&mut build).with_context(|| format!("cannot build {name}"))?;
            report_step(&format!("built {name}"), start);
            Ok(())
        })?;
        paths.push(component);
    }
    Ok(paths)
}

/// Returns the file name of a guest's component: `go_hello.wasm` for the folder `go-hello`, and `conformance.wasm` for `conformance/go`.
fn component_name(source: &Path, language: Language) -> String {
    let name = source.iter().rfind(|folder| *folder != language.name());
    name.unwrap_or_default().to_string_lossy().replace('-', "_") + ".wasm"
}

/// Adds the machine code of components to the user's module cache. Tests then do not compile them while a timeout runs.
///
/// # Errors
/// Fails if the program `configurator` is missing, or refuses a component.
pub fn precompile(components: &[PathBuf]) -> Result<()> {
    for component in components {
        let start = Instant::now();
        languages::run(program()?.arg("inspect").arg(component))?;
        report_step(&format!("compiled {}", component.display()), start);
    }
    Ok(())
}

/// Returns a command for the program `configurator` that shows only its standard error.
fn program() -> Result<Command> {
    let mut command = Command::new(cache::target()?.join("debug/configurator"));
    command.stdout(Stdio::null());
    Ok(command)
}

/// Returns cargo's target folder for all Rust guests.
fn target_folder(folder: &Path, toolchain: &Toolchain) -> PathBuf {
    folder.join(format!("target-{}", toolchain.version()))
}

/// Returns the output folder.
pub fn folder() -> Result<PathBuf> {
    let folder = cache::dir()?.join("guests");
    fs::create_dir_all(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
    Ok(folder)
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Guest {
    package: String,
    /// The file name without its extension, as cargo derives it from the library's name.
    stem: String,
}

fn componentize(guest: &Guest, cores: &Path, folder: &Path) -> Result<PathBuf> {
    let core = cores.join(format!("{}.wasm", guest.stem));
    let unreadable = || {
        format!(
            "cannot read {}, which cargo should have built",
            core.display()
        )
    };
    let built_at = fs::metadata(&core).with_context(unreadable)?.modified()?;
    let path = folder.join(format!("{}.wasm", guest.stem));
    let inputs =
        ["Cargo.lock", "host/build/src/component.rs"].map(|input| cargo::workspace().join(input));
    let stamp = Stamp::new(
        path.with_extension("digest"),
        &format!("{core:?} {built_at:?}"),
        &inputs,
    )?;
    stamp.build(&path, || {
        let mut encode = Command::new(encoder()?);
        languages::run(encode.args([&core, &path]))
            .with_context(|| format!("cannot convert {} to a component", guest.package))
    })?;
    Ok(path)
}

/// Returns the program that encodes components, and builds it at the first call.
fn encoder() -> Result<PathBuf> {
    static IS_BUILT: AtomicBool = AtomicBool::new(false);
    if !IS_BUILT.swap(true, Ordering::Relaxed) {
        cargo::build(&["--example=componentize"])?;
    }
    Ok(cache::target()?.join("debug/examples/componentize"))
}

/// Returns the sorted folders of guests in languages other than Rust.
fn non_rust_guests(root: &Path) -> Result<Vec<(PathBuf, Language)>> {
    let mut found = Vec::new();
    for folder in FOLDERS.map(|folder| root.join(folder)) {
        for inner in folders(&folder)? {
            found.extend(language_of(&inner).map(|language| (inner.clone(), language)));
            for innermost in folders(&inner)? {
                found.extend(language_of(&innermost).map(|language| (innermost, language)));
            }
        }
    }
    found.retain(|(folder, language)| {
        *language != Language::Rust && folder.join(language.manifest()).is_file()
    });
    found.sort();
    Ok(found)
}

/// Returns the language of a folder named `LANGUAGE` or `LANGUAGE-*`.
fn language_of(folder: &Path) -> Option<Language> {
    let name = folder.file_name()?.to_str()?;
    let name = name.split_once('-').map_or(name, |(language, _)| language);
    Language::ALL
        .into_iter()
        .find(|language| language.name() == name)
}

fn folders(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries =
        fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))?;
    let paths = entries.flatten().map(|entry| entry.path());
    Ok(paths.filter(|path| path.is_dir()).collect())
}

fn guests_of(metadata: Metadata, root: &Path) -> Vec<Guest> {
    let is_guest = |package: &Package| {
        FOLDERS
            .iter()
            .chain([&COMPAT])
            .any(|folder| package.manifest_path.starts_with(root.join(folder)))
    };
    let guest = |package: Package| {
        let mut targets = package.targets.into_iter();
        let library =
            targets.find(|target| target.crate_types.iter().any(|kind| kind == "cdylib"))?;
        Some(Guest {
            package: package.name,
            stem: library.name.replace('-', "_"),
        })
    };
    let mut guests: Vec<Guest> = metadata
        .packages
        .into_iter()
        .filter(is_guest)
        .filter_map(guest)
        .collect();
    guests.sort_by(|a, b| a.package.cmp(&b.package));
    guests
}

fn select(known: Vec<Guest>, names: &[&str]) -> Result<Vec<Guest>> {
    if names.is_empty() {
        return Ok(known);
    }
    let choose = |name: &&str| match known
        .iter()
        .find(|guest| guest.package == *name || guest.stem == *name)
    {
        Some(guest) => Ok(guest.clone()),
        None => {
            let known: Vec<&str> = known.iter().map(|guest| guest.package.as_str()).collect();
            bail!(
                "unknown guest `{name}`; available guests: {}",
                known.join(", ")
            )
        }
    };
    names.iter().map(choose).collect()
}

fn report_step(description: &str, start: Instant) {
    eprintln!(
        "guests: {description} ({:.1} s)",
        start.elapsed().as_secs_f32()
    );
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use serde_json::json;

    use super::*;

    fn metadata() -> Metadata {
        let package = |name: &str, manifest: &str, kind: &str| {
            json!({
                "name": name,
                "manifest_path": manifest,
                "targets": [{"name": name.replace('-', "_"), "kind": [kind], "crate_types": [kind, "rlib"]}],
            })
        };
        let packages = json!({"packages": [
            package("configurator-host", "/w/host/Cargo.toml", "lib"),
            package("workload-config", "/w/configurators/workload-config/Cargo.toml", "cdylib"),
            package("embed", "/w/examples/embed/Cargo.toml", "bin"),
            package("hostile", "/w/tests/modules/hostile/Cargo.toml", "cdylib"),
        ]});
        serde_json::from_value(packages).unwrap()
    }

    #[test]
    fn guests_are_the_cdylib_members_of_the_guest_folders() {
        let guests = guests_of(metadata(), Path::new("/w"));
        let found: Vec<_> = guests
            .iter()
            .map(|guest| (guest.package.as_str(), guest.stem.as_str()))
            .collect();
        assert_eq!(
            found,
            [
                ("hostile", "hostile"),
                ("workload-config", "workload_config")
            ]
        );
    }

    #[test]
    fn the_error_for_an_unknown_name_lists_the_known_ones() {
        let guests = guests_of(metadata(), Path::new("/w"));
        assert_eq!(select(guests.clone(), &[]).unwrap().len(), 2);
        assert_eq!(
            select(guests.clone(), &["workload-config"]).unwrap().len(),
            1
        );
        let error = select(guests, &["workload"]).unwrap_err();
        expect!["unknown guest `workload`; available guests: hostile, workload-config"]
            .assert_eq(&error.to_string());
    }
}
