//! The calls that differ between operating systems.
//!
//! Each function uses a facility of Linux if it is available. Otherwise it falls back to calls that Linux and macOS share. The fallbacks
//! are compiled and tested on every system.

#[cfg(target_os = "linux")]
mod linux;
mod portable;

use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd as _;
use std::path::{Path, PathBuf};

use rustix::process::{Resource, Rlimit, setrlimit};

#[cfg(target_os = "linux")]
pub(crate) use self::linux::set_thread_priority;
pub(crate) use self::portable::physical_memory;

/// The folder in which Linux describes this process.
const PROCESS: &str = "/proc/self";

/// The priority of a thread.
#[derive(Clone, Copy)]
pub(crate) enum ThreadPriority {
    /// The thread gets a share of a contended processor.
    #[cfg_attr(
        not(target_os = "linux"),
        allow(dead_code, reason = "only Linux applies the share")
    )]
    Share(crate::priority::CpuShare),
    /// The thread runs only on idle processors.
    Idle,
}

/// Leaves the priority unchanged. Outside Linux, `nice` would slow down the whole process.
#[cfg(not(target_os = "linux"))]
pub(crate) fn set_thread_priority(_: ThreadPriority) {}

/// Returns a path that starts this program again. On Linux, the path stays valid after another version replaces the file.
///
/// # Errors
/// Fails if the system cannot locate the program.
pub fn own_program() -> io::Result<PathBuf> {
    own_program_in(Path::new(PROCESS))
}

fn own_program_in(process: &Path) -> io::Result<PathBuf> {
    let link = process.join("exe");
    match link.exists() {
        true => Ok(link),
        false => std::env::current_exe(),
    }
}

/// Returns a path that refers to this open file, even after another file takes its name. Returns `None` if the system has no such paths.
#[must_use]
pub fn descriptor_path(file: &File) -> Option<PathBuf> {
    let path = PathBuf::from(format!("{PROCESS}/fd/{}", file.as_raw_fd()));
    (cfg!(target_os = "linux") && path.exists()).then_some(path)
}

/// Returns the resident memory of this process, in bytes. Outside Linux, returns the peak since the process started.
#[must_use]
pub fn resident_memory() -> Option<u64> {
    resident_memory_in(Path::new(PROCESS))
}

fn resident_memory_in(process: &Path) -> Option<u64> {
    let Ok(status) = fs::read_to_string(process.join("status")) else {
        return portable::peak_resident_memory();
    };
    let size = status
        .lines()
        .find_map(|line| line.strip_prefix("VmRSS:"))?;
    Some(size.split_whitespace().next()?.parse::<u64>().ok()? << 10)
}

/// Makes this process abort when it needs more than `bytes` of memory. Linux refuses the allocation. Elsewhere, a thread polls the resident
/// memory, so the process can exceed the limit briefly.
///
/// # Errors
/// Fails if the system refuses the limit or the thread.
pub fn limit_memory(bytes: u64) -> io::Result<()> {
    if !cfg!(target_os = "linux") {
        return portable::watch_memory(bytes, || std::process::abort());
    }
    let limit = Rlimit {
        current: Some(bytes),
        maximum: Some(bytes),
    };
    Ok(setrlimit(Resource::Data, limit)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_program_is_found_with_and_without_proc() {
        let expected = std::env::current_exe().unwrap().canonicalize().unwrap();
        for process in [PROCESS, "/nonexistent"] {
            let program = own_program_in(Path::new(process)).unwrap();
            assert_eq!(program.canonicalize().unwrap(), expected);
        }
    }

    #[test]
    fn resident_memory_is_in_bytes_with_and_without_proc() {
        let used = std::hint::black_box(vec![1_u8; 16 << 20]);
        for process in [PROCESS, "/nonexistent"] {
            let bytes = resident_memory_in(Path::new(process)).unwrap();
            assert!((used.len() as u64..8 << 30).contains(&bytes), "{bytes}");
        }
    }
}
