//! Recordings of runs. A recording is a file from which you can replay a run's calls bit for bit.

mod answers;
pub(crate) mod backlog;
mod charts;
pub(crate) mod format;
mod format_1;
mod in_progress;
pub(crate) mod index;
mod masks;
mod parts;
mod placeholder;
mod random_values;
mod read_names;
pub(crate) mod recorder;
pub(crate) mod replay;
pub(crate) mod ring;
mod scenario;
mod scripts;

use self::backlog::Backlog;
use self::format::{RecordedCall, Recording, VERSION, stored_result};
pub(crate) use self::in_progress::RecordingInProgress;
use self::index::IndexEntry;
pub use self::recorder::{RecordError, Recorder};
pub(crate) use self::replay::result_as_json;
use self::ring::MODULES;
