//! The cost of a call in each language. Measures the root handler of workload-config on a batch of one 4 KiB Deployment.

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context as _, Result};
use configurator_core::handler::{CallLimits, HandlerInput, ResourceObject};
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::log::no_log;
use configurator_guest::module::Module;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_tests::guests;

use crate::measure::median;

/// The language names that the program uses.
const LANGUAGES: [&str; 5] = ["rust", "go", "javascript", "python", "c"];
/// The number of rounds. Each round measures every language, so that a temporary load on the machine does not skew a single language.
const ROUNDS: usize = 7;
const CALLS: usize = 300;
/// The number of calls per reused instance.
const REUSE: u32 = 100;

struct Language {
    name: &'static str,
    bytes: ModuleBytes,
    module: Arc<Module>,
    fresh: Vec<f64>,
    reused: Vec<f64>,
    start: Vec<f64>,
}

struct ExtraModule {
    name: String,
    bytes: ModuleBytes,
    start: Vec<f64>,
}

/// Prints a table and one line per figure. `extras` are module files, for which the benchmark measures only the start time.
pub fn measure<'a>(extras: impl Iterator<Item = &'a str>) -> Result<()> {
    let object = std::fs::read_to_string(
        guests::workspace().join("configurators/workload-config/testdata/deployment.json"),
    )?;
    let input = HandlerInput::first(
        "root",
        ResourceObject::Batch(vec![crate::watched(object.trim_end())?]),
    );
    let cache = tempfile::tempdir()?;
    let guest = runtime(&cache)?;
    let mut languages = LANGUAGES
        .into_iter()
        .map(|name| language(&guest, name))
        .collect::<Result<Vec<Language>>>()?;
    let mut extras = extras
        .map(|file| load_extra(&guest, file))
        .collect::<Result<Vec<ExtraModule>>>()?;
    for round in 0..ROUNDS {
        eprintln!("modules: round {} of {ROUNDS}", round + 1);
        for extra in &mut extras {
            extra.start.push(start(&cache, &extra.bytes)?);
        }
        for language in &mut languages {
            language.start.push(start(&cache, &language.bytes)?);
            let fresh = CallLimits::default();
            language
                .fresh
                .push(median_call_us(&guest, &language.module, &input, fresh)?);
            let reused = CallLimits {
                instance_calls: REUSE,
                ..fresh
            };
            language
                .reused
                .push(median_call_us(&guest, &language.module, &input, reused)?);
        }
    }
    println!(
        "| language | module, KiB | start from the cache, ms | fresh instance and call, µs | call of a reused instance, µs |"
    );
    println!("|---|---|---|---|---|");
    let mut figures = Vec::new();
    for language in languages {
        let Language {
            name,
            bytes,
            fresh,
            reused,
            start,
            ..
        } = language;
        let (fresh, reused, start) = (median(fresh), median(reused), median(start));
        println!(
            "| {name} | {} | {start:.1} | {fresh:.1} | {reused:.1} |",
            bytes.len() >> 10
        );
        figures.push(format!(
            "fresh instance and call, median us, {name}: {fresh:.1}"
        ));
        figures.push(format!(
            "reused instance call, median us, {name}: {reused:.1}"
        ));
        figures.push(format!(
            "start from the cache, median ms, {name}: {start:.1}"
        ));
    }
    for ExtraModule { name, bytes, start } in extras {
        let start = median(start);
        println!("| {name} | {} | {start:.1} | | |", bytes.len() >> 10);
        figures.push(format!(
            "start from the cache, median ms, {name}: {start:.1}"
        ));
    }
    println!("\n{}", figures.join("\n"));
    Ok(())
}

fn runtime(cache: &tempfile::TempDir) -> Result<GuestRuntime> {
    Ok(GuestRuntime::new(GuestOptions {
        parallel_calls: 1,
        module_cache: Some(cache.path().to_owned()),
        ..GuestOptions::default()
    })?)
}

fn language(guest: &GuestRuntime, name: &'static str) -> Result<Language> {
    let folder = guests::folder()?;
    let folder = match name {
        "rust" => folder,
        subfolder => folder.join(subfolder),
    };
    let path = folder.join("workload_config.wasm");
    let bytes = read(&path)?;
    eprintln!("modules: compiling {name}");
    let module = guest.load_blocking(bytes.clone(), name)?;
    Ok(Language {
        name,
        bytes,
        module,
        fresh: Vec::new(),
        reused: Vec::new(),
        start: Vec::new(),
    })
}

fn load_extra(guest: &GuestRuntime, file: &str) -> Result<ExtraModule> {
    let path = Path::new(file);
    let bytes = read(path)?;
    eprintln!("modules: compiling {file}");
    guest.load_blocking(bytes.clone(), file)?;
    Ok(ExtraModule {
        name: path.file_name().unwrap_or_default().display().to_string(),
        bytes,
        start: Vec::new(),
    })
}

/// Reads a module and computes its digest, which a host normally verifies during the fetch.
fn read(path: &Path) -> Result<ModuleBytes> {
    let bytes = std::fs::read(path).with_context(|| path.display().to_string())?;
    Ok(bytes.into())
}

/// Returns the milliseconds that a new runtime needs to load a verified module from the cache and get its description.
fn start(cache: &tempfile::TempDir, bytes: &ModuleBytes) -> Result<f64> {
    let guest = runtime(cache)?;
    let started_at = Instant::now();
    guest.load_blocking(bytes.clone(), "a module")?;
    Ok(started_at.elapsed().as_secs_f64() * 1e3)
}

/// Returns the median duration of a call on this thread, in microseconds.
fn median_call_us(
    guest: &GuestRuntime,
    module: &Arc<Module>,
    input: &HandlerInput,
    limits: CallLimits,
) -> Result<f64> {
    let mut durations = Vec::with_capacity(CALLS);
    for _ in 0..CALLS {
        let started_at = Instant::now();
        let report = guest.call_blocking(module, "root", input, &limits, no_log());
        durations.push(started_at.elapsed().as_secs_f64() * 1e6);
        report.result.map_err(|fault| anyhow::anyhow!("{fault}"))?;
    }
    Ok(median(durations))
}
