//! CPU time and memory usage of this process.

#![allow(
    unsafe_code,
    reason = "`GlobalAlloc` is an unsafe trait; this allocator forwards every call"
)]

use std::alloc::{GlobalAlloc, Layout};
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context as _, Result};
use mimalloc::MiMalloc;
use rustix::time::{ClockId, clock_gettime};

/// The program's allocator, with optional counting of allocated bytes.
pub struct CountingAllocator;

static IS_COUNTING: AtomicBool = AtomicBool::new(false);
static ALLOCATED: AtomicI64 = AtomicI64::new(0);
static ALLOCATIONS: AtomicU64 = AtomicU64::new(0);

fn count(bytes: usize, sign: i64) {
    if IS_COUNTING.load(Ordering::Relaxed) {
        ALLOCATED.fetch_add(sign * bytes as i64, Ordering::Relaxed);
        ALLOCATIONS.fetch_add(u64::from(sign > 0), Ordering::Relaxed);
    }
}

// SAFETY: this allocator forwards every call unchanged.
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(layout.size(), 1);
        // SAFETY: the inner allocator has the same contract, which the caller upholds.
        unsafe { MiMalloc.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        count(layout.size(), -1);
        // SAFETY: as above.
        unsafe { MiMalloc.dealloc(pointer, layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        count(layout.size(), 1);
        // SAFETY: as above.
        unsafe { MiMalloc.alloc_zeroed(layout) }
    }

    unsafe fn realloc(&self, pointer: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        count(layout.size(), -1);
        count(size, 1);
        // SAFETY: as above.
        unsafe { MiMalloc.realloc(pointer, layout, size) }
    }
}

/// Resets the counter and starts counting allocations.
pub fn count_allocations() {
    ALLOCATED.store(0, Ordering::Relaxed);
    ALLOCATIONS.store(0, Ordering::Relaxed);
    IS_COUNTING.store(true, Ordering::Relaxed);
}

/// Stops counting allocations.
pub fn stop_counting() {
    IS_COUNTING.store(false, Ordering::Relaxed);
}

/// Returns the bytes allocated minus the bytes freed since counting started.
pub fn allocated() -> i64 {
    ALLOCATED.load(Ordering::Relaxed)
}

/// Returns the number of allocations and reallocations since counting started.
pub fn allocations() -> u64 {
    ALLOCATIONS.load(Ordering::Relaxed)
}

/// Returns the CPU time of this process.
pub fn cpu_time() -> Duration {
    let time = clock_gettime(ClockId::ProcessCPUTime);
    Duration::new(
        time.tv_sec.unsigned_abs(),
        time.tv_nsec.unsigned_abs() as u32,
    )
}

/// Returns the CPU time of another process, with 10 ms resolution.
pub fn cpu_time_of(process: u32) -> Result<Duration> {
    ticks(process, 11)
}

/// Returns the CPU time of the exited children of this process, with 10 ms resolution.
pub fn children_cpu_time() -> Result<Duration> {
    ticks(std::process::id(), 13)
}

/// Returns the CPU time of the running descendants of this process, with 10 ms resolution.
pub fn descendants_cpu_time() -> Result<Duration> {
    cpu_time_of_descendants(|_| true)
}

/// Works like [`descendants_cpu_time`] for the processes with a matching name. Linux keeps 15 characters of a name.
pub fn cpu_time_of_descendants(is_counted: impl Fn(&str) -> bool) -> Result<Duration> {
    let (mut parents, mut total) = (vec![std::process::id()], Duration::ZERO);
    while let Some(parent) = parents.pop() {
        for thread in std::fs::read_dir(format!("/proc/{parent}/task"))? {
            // The thread may have exited in the meantime.
            let children =
                std::fs::read_to_string(thread?.path().join("children")).unwrap_or_default();
            for child in children.split_whitespace().map(str::parse) {
                let child = child?;
                if is_counted(std::fs::read_to_string(format!("/proc/{child}/comm"))?.trim()) {
                    total += cpu_time_of(child)?;
                }
                parents.push(child);
            }
        }
    }
    Ok(total)
}

/// Returns the sum of user and system time. `field` is the index of the user time, counted after the process name.
fn ticks(process: u32, field: usize) -> Result<Duration> {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat"))?;
    // The name of the program, in parentheses, may contain spaces.
    let (_, fields) = stat
        .rsplit_once(')')
        .context("the stat file of the process is malformed")?;
    let ticks = fields.split_whitespace().skip(field).take(2);
    let ticks = ticks.map(str::parse).collect::<Result<Vec<u64>, _>>()?;
    Ok(Duration::from_millis(ticks.iter().sum::<u64>() * 10))
}

/// Returns the resident memory of this process, in bytes.
pub fn resident_bytes() -> Result<u64> {
    status_bytes(std::process::id(), "VmRSS:")
}

/// Returns the peak resident memory of this process, in bytes.
pub fn peak_resident_bytes() -> Result<u64> {
    peak_resident_bytes_of(std::process::id())
}

/// Returns the peak resident memory of a process, in bytes.
pub fn peak_resident_bytes_of(process: u32) -> Result<u64> {
    status_bytes(process, "VmHWM:")
}

/// Returns the resident memory of a process that no file on a disk backs, in bytes. Other processes could share all the rest.
pub fn unshareable_bytes_of(process: u32) -> Result<u64> {
    Ok(status_bytes(process, "RssAnon:")? + status_bytes(process, "RssShmem:")?)
}

fn status_bytes(process: u32, field: &'static str) -> Result<u64> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status"))?;
    let line = status
        .lines()
        .find(|line| line.starts_with(field))
        .context(field)?;
    let kib: u64 = line.split_whitespace().nth(1).context(field)?.parse()?;
    Ok(kib * 1024)
}

/// Returns the median.
pub fn median(mut figures: Vec<f64>) -> f64 {
    figures.sort_by(f64::total_cmp);
    figures[figures.len() / 2]
}
