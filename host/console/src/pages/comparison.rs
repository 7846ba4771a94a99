//! Replays a run with another module, and shows the difference. A replay sends no request.

use std::path::{Path, PathBuf};
use std::time::Duration;

use configurator_core::count::counted;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::internal::recording::{
    Difference, MatchMode, RecordedCall, Recording, ReplayOutcome, module_path,
};
use configurator_modules::chart;
use maud::{Markup, html};
use similar::TextDiff;
use tokio::task::spawn_blocking;

use super::runs;
use crate::Error;
use crate::reader::Reader;
use crate::widgets::{card, forms};

/// The time after which a diff becomes coarser.
const DIFF_TIME: Duration = Duration::from_millis(200);

pub(super) async fn comparison(reader: &Reader, recording: &Recording) -> Result<Markup, Error> {
    let folder = runs::folder(reader)?;
    let modules = candidates(reader, recording, &folder);
    let mut result = html! { p.empty { "To compare with a module file, start the console with " code { "--module FILE" } "." } };
    if let Some(file) = chosen_module(reader, &modules)? {
        let permit = reader
            .app
            .replays
            .clone()
            .acquire_owned()
            .await
            .map_err(Error::unavailable)?;
        let (options, recording) = (reader.app.options.guest.clone(), recording.clone());
        let replaying = spawn_blocking(move || {
            let _permit = permit;
            replay(options, &recording, &folder, &file).map(|outcome| differences(&outcome))
        });
        result = replaying
            .await
            .map_err(Error::unavailable)?
            .unwrap_or_else(|error| html! { p.error { (error) } });
    }
    let names = Vec::from_iter(modules.iter().map(|(name, _)| name.as_str()));
    let body = html! {
        form.toolbar id="comparison" action={ (reader.route) "#comparison" } {
            (forms::select(reader, "Module", "Choose a module", &names))
            button { "Compare" }
        }
        (result)
    };
    Ok(card(
        "Under another module",
        "A replay sends no request.",
        body,
    ))
}

/// Returns the file that the parameter `module` selects. A URL can name no file outside the list.
pub(super) fn chosen_module(
    reader: &Reader,
    modules: &[(String, PathBuf)],
) -> Result<Option<PathBuf>, Error> {
    let chosen = reader.query.get("module");
    match modules.iter().find(|(name, _)| name == chosen) {
        None if !chosen.is_empty() => Err(Error::not_found(
            "The console does not have this module. Start it with --module FILE.",
        )),
        found => Ok(found.map(|(_, file)| file.clone())),
    }
}

pub(super) fn read_module(file: &Path) -> Result<Vec<u8>, Error> {
    if chart::is_folder(file) {
        return Ok(chart::read(file).map_err(Error::unavailable)?.to_vec());
    }
    configurator_files::read(file, configurator_modules::MAX_MODULE_SIZE).map_err(|error| {
        Error::unavailable(format!(
            "Cannot read the module {}: {error}",
            file.display()
        ))
    })
}

/// Returns the user's files, and the Configurator's modules that the folder of recordings has.
fn candidates(reader: &Reader, recording: &Recording, folder: &Path) -> Vec<(String, PathBuf)> {
    let status = reader
        .configurators
        .get(&recording.configurator)
        .and_then(|found| found.status.clone())
        .unwrap_or_default();
    let digests = [
        ("running", status.module_digest),
        ("canary", status.canary.map(|canary| canary.digest)),
        ("previous", status.previous_module_digest),
        (
            "rolled back",
            status.rolled_back.map(|canary| canary.digest),
        ),
    ];
    let stored = digests.into_iter().filter_map(|(role, digest)| {
        let file = module_path(folder, &digest.filter(|digest| !digest.contains('/'))?);
        file.is_file().then(|| (role.to_owned(), file))
    });
    reader
        .app
        .options
        .named_modules()
        .into_iter()
        .chain(stored)
        .collect()
}

fn replay(
    options: GuestOptions,
    recording: &Recording,
    folder: &Path,
    file: &Path,
) -> Result<ReplayOutcome, Error> {
    if recording
        .calls
        .iter()
        .any(RecordedCall::lacks_release_record)
    {
        return Err(Error::unavailable(
            "This run cannot be replayed, because recordings omit the secret record of a release. Compare charts with a plan.",
        ));
    }
    let guest = GuestRuntime::new(options).map_err(Error::unavailable)?;
    let load = |file: &Path| {
        let (bytes, name) = (read_module(file)?, file.display().to_string());
        (guest.load_blocking(bytes.as_slice(), &name)).map_err(Error::unavailable)
    };
    // The masks cover what any module of the run writes into a secret.
    let steps = recording.step_modules().into_iter();
    let steps = steps.filter(|digest| !digest.contains('/'));
    let steps = steps.map(|digest| load(&module_path(folder, digest)));
    let steps = steps.collect::<Result<Vec<_>, _>>()?;
    Ok(recording.replay(&guest, &load(file)?, MatchMode::Values, &steps))
}

fn differences(outcome: &ReplayOutcome) -> Markup {
    html! {
        @if outcome.differences.is_empty() { p.empty { "No compared call differs." } }
        @if outcome.not_compared > 0 { p.empty { "Not compared: " (counted(outcome.not_compared, "call")) " that exceeded a resource limit." } }
        @for difference in &outcome.differences {
            h3 { "Call " (difference.call + 1) " of " (difference.node) " differs" }
            (diff(difference))
        }
    }
}

fn diff(difference: &Difference) -> Markup {
    let diff = TextDiff::configure()
        .timeout(DIFF_TIME)
        .diff_lines(difference.recorded.as_str(), difference.found.as_str());
    let text = diff
        .unified_diff()
        .header("recorded", "this module")
        .to_string();
    html! {
        pre.document.diff tabindex="0" {
            @for line in text.lines() {
                @if line.starts_with('-') { del { (line) } } @else if line.starts_with('+') { ins { (line) } } @else { span { (line) } }
            }
        }
    }
}
