//! Progress indicators. They draw on standard error, only if it is a terminal, and disappear when dropped.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};

use crate::escape::Escaped;

/// The interval between two frames.
const FRAME: Duration = Duration::from_millis(100);

/// Shows work of unknown length.
pub fn spinner(message: String) -> ProgressBar {
    start(None, "{spinner} {elapsed} {wide_msg}", message)
}

/// Shows work on a known number of items.
pub fn bar(message: String, items: usize) -> ProgressBar {
    let template = "{msg} {wide_bar} {pos}/{len}, {eta} left";
    start(Some(items as u64), template, message)
}

/// Shows the download of a known number of bytes.
pub fn download(message: String, bytes: u64) -> ProgressBar {
    let template = "{msg} {wide_bar} {bytes}/{total_bytes}, {eta} left";
    start(Some(bytes), template, message)
}

/// Shows a transfer of unknown size. The position counts bytes.
pub fn transfer(message: String) -> ProgressBar {
    start(None, "{spinner} {msg} {bytes}, {bytes_per_sec}", message)
}

fn start(length: Option<u64>, template: &str, message: String) -> ProgressBar {
    let style = ProgressStyle::with_template(template);
    let bar = length
        .map_or_else(ProgressBar::no_length, ProgressBar::new)
        .with_style(style.unwrap_or_else(|_| ProgressStyle::default_spinner()))
        .with_message(Escaped(message).to_string())
        .with_finish(ProgressFinish::AndClear);
    if !bar.is_hidden() {
        bar.tick();
        bar.enable_steady_tick(FRAME);
    }
    bar
}
