//! Omits repeated warnings and errors. During an outage, every loop of the host fails in the same way at each attempt.

use std::collections::HashMap;
use std::fmt::Debug;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tracing::field::Field;
use tracing::level_filters::LevelFilter;
use tracing::subscriber::Interest;
use tracing::{Event, Level, Metadata};
use tracing_subscriber::layer::{Context, Filter};

const WINDOW: Duration = Duration::from_secs(60);
/// The number of equal lines in a window.
const MAX_EQUAL: u8 = 2;
/// The number of different lines that the filter remembers. Further ones pass.
const MAX_LINES: usize = 4096;
/// The fields that only number the parts of one failure.
const IGNORED_FIELDS: [&str; 2] = ["lease", "shard"];

static OMITTED: AtomicU64 = AtomicU64::new(0);

/// Returns the number of lines that this process has omitted.
pub(crate) fn omitted_lines() -> u64 {
    OMITTED.load(Ordering::Relaxed)
}

/// A filter for the lines of the log.
#[derive(Default)]
pub(super) struct Repeats(Mutex<Window>);

#[derive(Default)]
struct Window {
    start: Option<Instant>,
    counts: HashMap<u64, u8>,
}

impl Window {
    fn admits(&mut self, line: u64, now: Instant) -> bool {
        if self
            .start
            .is_none_or(|start| now.duration_since(start) >= WINDOW)
        {
            self.start = Some(now);
            self.counts.clear();
        }
        if self.counts.len() >= MAX_LINES && !self.counts.contains_key(&line) {
            return true;
        }
        let count = self.counts.entry(line).or_default();
        *count = count.saturating_add(1);
        *count <= MAX_EQUAL
    }
}

impl<S> Filter<S> for Repeats {
    fn enabled(&self, _: &Metadata<'_>, _: &Context<'_, S>) -> bool {
        true
    }

    fn callsite_enabled(&self, _: &'static Metadata<'static>) -> Interest {
        Interest::always()
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(LevelFilter::TRACE)
    }

    fn event_enabled(&self, event: &Event<'_>, _: &Context<'_, S>) -> bool {
        let metadata = event.metadata();
        // The log of a run is complete, and has its own limit.
        if *metadata.level() > Level::WARN || metadata.fields().field("run").is_some() {
            return true;
        }
        let mut line = DefaultHasher::new();
        metadata.callsite().hash(&mut line);
        event.record(&mut |field: &Field, value: &dyn Debug| {
            if !IGNORED_FIELDS.contains(&field.name()) {
                format!("{value:?}").hash(&mut line);
            }
        });
        let is_admitted = self.0.lock().admits(line.finish(), Instant::now());
        OMITTED.fetch_add(u64::from(!is_admitted), Ordering::Relaxed);
        is_admitted
    }
}

#[cfg(test)]
mod tests {
    use tracing_subscriber::Layer as _;
    use tracing_subscriber::layer::SubscriberExt as _;

    use super::*;

    #[test]
    fn only_equal_warnings_outside_runs_are_omitted() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let lines = tracing_subscriber::fmt::layer().with_writer(file.reopen().unwrap());
        let subscriber = tracing_subscriber::registry().with(lines.with_filter(Repeats::default()));
        tracing::subscriber::with_default(subscriber, || {
            for number in 0..5 {
                tracing::warn!(lease = number, "outage");
                tracing::warn!(configurator = number, "distinct");
                tracing::warn!(run = 1, "handler");
                tracing::info!("progress");
            }
        });
        let log = std::fs::read_to_string(file.path()).unwrap();
        let counts =
            ["outage", "distinct", "handler", "progress"].map(|word| log.matches(word).count());
        assert_eq!(counts, [2, 5, 5, 5]);
        assert_eq!(omitted_lines(), 3);
    }

    #[test]
    fn a_lasting_problem_appears_in_every_window() {
        let (mut window, start) = (Window::default(), Instant::now());
        let admitted =
            [0, 1, 59, 60].map(|second| window.admits(7, start + Duration::from_secs(second)));
        assert_eq!(admitted, [true, true, false, true]);
    }
}
