//! `configurator replay`: repeats the handler calls of recorded runs.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::Context as _;
use clap::Args;
use configurator_core::count::counted;
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::internal::recording::{
    Difference, MatchMode, RecordedCall, Recording, ReplayOutcome, module_path,
};
use configurator_resource::segment_of;
use similar::TextDiff;

use crate::style::{BAD, FAINT, GOOD, WAITING};
use crate::{guest, progress};

/// Replay recorded runs.
#[derive(Args)]
pub struct ReplayArgs {
    /// Folder of recordings written by `run --record`, or one file in it.
    recordings: PathBuf,
    /// Use this module instead of the recorded ones, and show how its requests differ.
    #[arg(long, value_name = "FILE")]
    module: Option<PathBuf>,
}

/// Replays the recorded calls. Returns a failure exit code if a call produces different output or cannot be replayed.
///
/// # Errors
/// Fails if the command cannot read the folder or the specified module.
pub fn replay(args: &ReplayArgs) -> anyhow::Result<ExitCode> {
    let found = find(&args.recordings)?;
    let guest = guest::runtime()?;
    let other = match &args.module {
        None => None,
        Some(file) => Some(load(&guest, file)?),
    };
    let mut modules = HashMap::new();
    let mut totals = ReplayTotals::default();
    let bar = progress::bar("replaying".into(), found.len());
    for path in bar.wrap_iter(found.iter()) {
        let recording = match Recording::read(path) {
            Ok(recording) => recording,
            Err(error) => {
                totals.unreadable += 1;
                bar.suspend(|| outln!("{BAD}✗{BAD:#} {error}"));
                continue;
            }
        };
        if recording
            .calls
            .iter()
            .any(RecordedCall::lacks_release_record)
        {
            totals.releases += 1;
            continue;
        }
        let recorded = |digest: &str| {
            let file = module_path(&folder_of(path, &recording), digest);
            let known = modules
                .entry(file)
                .or_insert_with_key(|file| bar.suspend(|| load_recorded(&guest, file, digest)));
            known.clone()
        };
        match replay_run(&guest, &recording, other.as_ref(), recorded) {
            Ok(replayed) => {
                totals.runs += 1;
                totals.calls += recording.calls.len();
                totals.diverged +=
                    usize::from(recording.calls.iter().any(RecordedCall::has_diverged));
                totals.not_compared += replayed.not_compared;
                if !replayed.differences.is_empty() {
                    totals.differing += 1;
                    bar.suspend(|| print_differences(&recording, path, &replayed.differences));
                }
            }
            Err(error) => {
                totals.unreadable += 1;
                bar.suspend(|| {
                    out!(
                        "{BAD}✗{BAD:#} {} {FAINT}{}{FAINT:#}\n  {error}\n",
                        recording.configurator,
                        path.display()
                    )
                });
            }
        }
    }
    totals.print();
    Ok(match totals.is_success() {
        true => ExitCode::SUCCESS,
        false => ExitCode::FAILURE,
    })
}

/// Returns the recording files in a folder. Fails if the folder has no recordings.
pub(super) fn find(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let found = Recording::find(folder)?;
    anyhow::ensure!(
        !found.is_empty(),
        "there are no recordings in {}; create them with `configurator run --record DIR`",
        folder.display()
    );
    Ok(found)
}

/// Repeats the calls of all modules of a run. `other` replaces the main module.
fn replay_run(
    guest: &GuestRuntime,
    recording: &Recording,
    other: Option<&Arc<Module>>,
    mut recorded: impl FnMut(&str) -> Result<Arc<Module>, String>,
) -> Result<ReplayOutcome, String> {
    let (main, match_mode) = match other {
        Some(module) => (module.clone(), MatchMode::Values),
        None => (recorded(&recording.module)?, MatchMode::Bytes),
    };
    let steps = recording.step_modules().into_iter().map(recorded);
    let steps = steps.collect::<Result<Vec<_>, _>>()?;
    Ok(recording.replay(guest, &main, match_mode, &steps))
}

/// The running totals of a replay.
#[derive(Default)]
struct ReplayTotals {
    runs: usize,
    calls: usize,
    differing: usize,
    not_compared: usize,
    /// The number of runs whose recording differs from what happened.
    diverged: usize,
    /// The number of runs that depend on the record of a chart's release.
    releases: usize,
    /// The number of runs that cannot be replayed.
    unreadable: usize,
}

impl ReplayTotals {
    const fn is_success(&self) -> bool {
        self.differing == 0 && self.unreadable == 0 && self.runs > 0
    }

    fn print(&self) {
        let Self {
            runs,
            calls,
            differing,
            not_compared,
            diverged,
            releases,
            unreadable,
        } = self;
        let (style, mark) = if self.is_success() {
            (GOOD, "✓")
        } else {
            (BAD, "✗")
        };
        outln!(
            "{style}{mark}{style:#} {} with {}, {differing} different",
            counted(runs, "run"),
            counted(calls, "call")
        );
        if *not_compared > 0 {
            outln!(
                "  {WAITING}not compared: {} that exceeded a resource limit{WAITING:#}",
                counted(not_compared, "call")
            );
        }
        if *diverged > 0 {
            outln!(
                "  {WAITING}partly covered: {} whose handler makes other requests with placeholders than with the real values{WAITING:#}",
                counted(diverged, "run")
            );
        }
        if *releases > 0 {
            outln!(
                "  {WAITING}not replayed: {} of a chart, because recordings omit the secret record of a release; compare charts with `configurator plan --module`{WAITING:#}",
                counted(releases, "run")
            );
        }
        if *unreadable > 0 {
            outln!(
                "  {BAD}{} could not be replayed{BAD:#}",
                counted(unreadable, "run")
            );
        }
    }
}

/// Loads the recorded module. Fails if the file is missing or its digest has changed.
pub(super) fn load_recorded(
    guest: &GuestRuntime,
    file: &Path,
    digest: &str,
) -> Result<Arc<Module>, String> {
    let module = load(guest, file).map_err(|error| format!("{error:#}"))?;
    let found = module.digest().to_string();
    match found == digest {
        true => Ok(module),
        false => Err(format!(
            "{} has the digest {found}, but the recording needs {digest}; restore the recorded module",
            file.display()
        )),
    }
}

/// Returns the root folder that holds a recording. Each Configurator's recordings are in their own subfolder, next to the modules folder.
pub(super) fn folder_of(path: &Path, recording: &Recording) -> PathBuf {
    let parent = path.parent().unwrap_or(Path::new("."));
    let segment = segment_of(&recording.configurator);
    let root = match parent.file_name().is_some_and(|name| *name == *segment) {
        true => parent.parent().unwrap_or(Path::new(".")),
        false => parent,
    };
    root.to_owned()
}

pub(super) fn load(guest: &GuestRuntime, file: &Path) -> anyhow::Result<Arc<Module>> {
    let bytes = crate::source_code::read_module(file)
        .with_context(|| format!("cannot read the module {}", file.display()))?;
    guest::load(guest, &bytes, file)
}

fn print_differences(recording: &Recording, path: &Path, differences: &[Difference]) {
    let objects = recording.objects.join(", ");
    outln!(
        "{BAD}✗{BAD:#} {} {objects} {FAINT}{}{FAINT:#}",
        recording.configurator,
        path.display()
    );
    for Difference {
        call,
        node,
        handler,
        recorded,
        found,
    } in differences
    {
        outln!("  call {} of {node}, handler {handler}", call + 1);
        let diff = TextDiff::from_lines(recorded, found);
        let diff = diff
            .unified_diff()
            .context_radius(2)
            .header("recorded", "now")
            .to_string();
        for line in diff.lines() {
            outln!("  {line}");
        }
    }
}
