//! The time from an edit to a scenario's result, and the cost of source. Measures the program from outside, on new projects.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use configurator_tests::program::{Program, target_path, until};
use configurator_tests::shell;
use serde_json::{Value, json};

use crate::measure::median;

const ROUNDS: usize = 3;
/// The time between a result and the next edit. It lets `dev` start its build in the background.
const PAUSE: Duration = Duration::from_secs(3);
const TIMEOUT: Duration = Duration::from_secs(600);
const NAMESPACES: usize = 500;

/// Prints a table for each kind of part, and one line per figure.
pub fn measure(arguments: &[String]) -> Result<()> {
    let program = arguments
        .iter()
        .find_map(|word| word.strip_prefix("program="));
    let program = program.map_or_else(|| target_path("configurator"), PathBuf::from);
    let is_named = |part: &&str| arguments.iter().any(|word| word == part);
    let mut figures = Vec::new();
    println!("| language | from an edit to the result, s | slowest, s |\n|---|---|---|");
    for language in ["typescript", "python", "go"].into_iter().filter(is_named) {
        let times = Project::new(&program, language)?.edit_seconds()?;
        let slowest = times.iter().copied().fold(0.0, f64::max);
        let time = median(times);
        println!("| {language} | {time:.2} | {slowest:.2} |");
        figures.push(format!("edit to result, median s, {language}: {time:.2}"));
    }
    if is_named(&"source") {
        println!(
            "\n| module | load with an empty cache, s | load from the cache, ms | fresh instance and call, µs | call of a reused instance, µs |\n|---|---|---|---|---|"
        );
        for language in ["javascript", "python"] {
            compare_forms(&Project::new(&program, language)?, language, &mut figures)?;
        }
    }
    println!("\n{}", figures.join("\n"));
    Ok(())
}

fn compare_forms(project: &Project, language: &str, figures: &mut Vec<String>) -> Result<()> {
    project.command("build").succeeds()?;
    let source = json!({"language": language, "inline": fs::read_to_string(&project.handler)?});
    for (form, module) in [
        ("built", json!({"file": "greeter.wasm"})),
        ("source", json!({"source": source})),
    ] {
        let cache = tempfile::tempdir()?;
        let run = |policy| project.load_and_call_seconds(&module, policy, cache.path());
        let (first, _) = run("Fresh")?;
        let (mut loads, mut fresh, mut reused) = (Vec::new(), Vec::new(), Vec::new());
        for _ in 0..ROUNDS {
            let (load, call) = run("Fresh")?;
            loads.push(load * 1e3);
            fresh.push(call * 1e6);
            reused.push(run("Reuse")?.1 * 1e6);
        }
        let [load, fresh, reused] = [loads, fresh, reused].map(median);
        let name = format!("{language}, {form}");
        println!("| {name} | {first:.1} | {load:.0} | {fresh:.0} | {reused:.0} |");
        figures.extend([
            format!("load with an empty cache, s, {name}: {first:.1}"),
            format!("load from the cache, ms, {name}: {load:.0}"),
            format!("fresh instance and call, us, {name}: {fresh:.0}"),
            format!("reused instance call, us, {name}: {reused:.0}"),
        ]);
    }
    Ok(())
}

struct Project {
    program: PathBuf,
    folder: PathBuf,
    handler: PathBuf,
}

impl Project {
    fn new(program: &Path, language: &str) -> Result<Self> {
        let (handler, setup) = match language {
            "typescript" => ("index.ts", "npm install"),
            "javascript" => ("index.js", "npm install"),
            "python" => ("greeter.py", "python3 -m venv .venv"),
            _ => ("hello.go", ""),
        };
        let folder = shell::empty_folder(&format!("authoring-{language}"))?;
        let new = Program::at(program, "new").arg(language);
        new.args("greeter --template chain --folder")
            .arg(&folder)
            .succeeds()?;
        shell::run(&folder, setup)?;
        Ok(Self {
            program: program.to_owned(),
            handler: folder.join(handler),
            folder,
        })
    }

    fn command(&self, subcommand: &str) -> Program {
        Program::at(&self.program, subcommand).folder(&self.folder)
    }

    /// Returns the time of each edit. Its greeting is new, so no cache has the result, and the scenario fails.
    fn edit_seconds(&self) -> Result<Vec<f64>> {
        let text = fs::read_to_string(&self.handler)?;
        let mut dev = self.command("dev").start()?;
        dev.until_stdout_within("a run", TIMEOUT, |text| text.contains("kube-public"))?;
        ensure!(dev.stdout().contains("✓ 1 scenario"), "{}", dev.stdout());
        let mut times = Vec::new();
        for round in 1..=ROUNDS {
            std::thread::sleep(PAUSE);
            let greeting = format!("hello {} {}, ", dev.id(), "again".repeat(round));
            let started_at = Instant::now();
            fs::write(&self.handler, text.replace("hello, ", &greeting))?;
            dev.until_stdout_within("the result", TIMEOUT, |text| {
                let after = text.split_once(&greeting);
                after.is_some_and(|(_, after)| after.contains("scenarios failed"))
            })?;
            times.push(started_at.elapsed().as_secs_f64());
        }
        dev.signal("TERM")?;
        dev.wait_for_exit()?;
        Ok(times)
    }

    /// Runs a host until it has handled the Namespaces. Returns the time of the load, and the mean CPU time of a call.
    fn load_and_call_seconds(
        &self,
        module: &Value,
        policy: &str,
        cache: &Path,
    ) -> Result<(f64, f64)> {
        let text = fs::read_to_string(self.folder.join("configurator.yaml"))?;
        let mut configurator: Value = configurator_yaml::from_str(&text)?;
        configurator["spec"]["module"] = module.clone();
        configurator["spec"]["instancePolicy"] = policy.into();
        let namespace = |n| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": format!("n{n}")}});
        let items = Vec::from_iter((0..NAMESPACES).map(namespace).chain([configurator]));
        let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
        fs::write(self.folder.join("all.yaml"), list.to_string())?;
        let host = self
            .command("run")
            .args("-f all.yaml --metrics-listen 127.0.0.1:0")
            .env("CONFIGURATOR_MODULE_CACHE", cache.join("modules"))
            .start()?;
        let printed =
            host.until_stdout_within("a run", TIMEOUT, |text| text.contains("kube-public"))?;
        let address = printed
            .split("http://")
            .nth(1)
            .and_then(|url| url.split('/').next());
        let address = address.context("the host printed no address")?;
        until("all calls", TIMEOUT, || {
            std::thread::sleep(Duration::from_millis(200));
            let mut stream = TcpStream::connect(address)?;
            stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n")?;
            let mut metrics = String::new();
            stream.read_to_string(&mut metrics)?;
            let sum = |name: &str, label: &str| -> f64 {
                let lines = metrics
                    .lines()
                    .filter(|line| line.starts_with(name) && line.contains(label));
                lines
                    .filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok())
                    .sum()
            };
            let load = sum("configurator_module_load_seconds_sum", "");
            let call = sum("configurator_call_cpu_seconds_sum", "")
                / sum("configurator_call_cpu_seconds_count", "");
            let is_done = sum("configurator_calls_total", "\"ok\"") >= NAMESPACES as f64;
            anyhow::Ok(is_done.then_some((load, call)))
        })
    }
}
