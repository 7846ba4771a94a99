//! The fallbacks, which use only calls that Linux and macOS share.

use std::mem::MaybeUninit;
use std::time::Duration;
use std::{io, thread};

/// The interval between two checks of a memory limit.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The unit of `ru_maxrss`, in bytes.
const RSS_UNIT: u64 = if cfg!(target_vendor = "apple") {
    1
} else {
    1024
};

/// Returns the memory of the computer, in bytes.
#[allow(unsafe_code, reason = "rustix has no sysconf")]
pub(crate) fn physical_memory() -> Option<u64> {
    // SAFETY: sysconf takes no pointers, and returns -1 for an unknown name.
    let read = |name| u64::try_from(unsafe { libc::sysconf(name) }).ok();
    read(libc::_SC_PHYS_PAGES)?.checked_mul(read(libc::_SC_PAGESIZE)?)
}

/// Returns the peak resident memory of this process, in bytes.
#[allow(unsafe_code, reason = "rustix has no getrusage")]
pub(super) fn peak_resident_memory() -> Option<u64> {
    let mut usage = MaybeUninit::<libc::rusage>::zeroed();
    // SAFETY: the pointer is valid during the call. The structure holds only integers, so zeroes initialize it.
    let usage = unsafe {
        (libc::getrusage(libc::RUSAGE_SELF, usage.as_mut_ptr()) == 0).then(|| usage.assume_init())
    }?;
    u64::try_from(usage.ru_maxrss).ok()?.checked_mul(RSS_UNIT)
}

/// Starts a thread that calls `on_excess` when the resident memory has exceeded `limit` bytes, or cannot be measured.
pub(super) fn watch_memory(
    limit: u64,
    on_excess: impl FnOnce() + Send + 'static,
) -> io::Result<()> {
    let watch = move || {
        while peak_resident_memory().is_some_and(|peak| peak <= limit) {
            thread::sleep(POLL_INTERVAL);
        }
        on_excess();
    };
    thread::Builder::new()
        .name("memory-limit".into())
        .spawn(watch)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn physical_memory_is_in_bytes() {
        let bytes = physical_memory().unwrap();
        assert!((256 << 20..1 << 46).contains(&bytes), "{bytes}");
    }

    #[test]
    fn the_watch_reports_only_memory_above_the_limit() {
        let limit = peak_resident_memory().unwrap() + (64 << 20);
        let (report, reported) = mpsc::sync_channel(1);
        watch_memory(limit, move || report.send(()).unwrap()).unwrap();
        assert!(reported.recv_timeout(POLL_INTERVAL * 10).is_err());
        let _used = std::hint::black_box(vec![1_u8; limit as usize + (16 << 20)]);
        reported.recv_timeout(Duration::from_secs(60)).unwrap();
    }
}
