//! Thread priorities on Linux.

use std::time::Duration;

use rustix::process::nice;

use super::ThreadPriority;
use crate::priority::CpuShare;

/// The scheduler slice of a thread with a lowered priority.
const SLICE: Duration = Duration::from_millis(50);

/// Sets the priority of this thread. Has no effect if the system refuses.
pub(crate) fn set_thread_priority(priority: ThreadPriority) {
    let increment = match priority {
        ThreadPriority::Share(CpuShare::Quarter) => 5,
        ThreadPriority::Share(CpuShare::Tenth) => 10,
        ThreadPriority::Idle => return set_policy(Policy::Idle, 0, Duration::ZERO),
    };
    // On Linux this affects the calling thread only.
    if let Ok(niceness) = nice(increment) {
        set_policy(Policy::Normal, niceness, SLICE);
    }
}

/// A Linux scheduling policy (`SCHED_…`).
#[derive(Clone, Copy)]
enum Policy {
    Normal = 0,
    Idle = 5,
}

/// `struct sched_attr` of the kernel, in its first version.
#[repr(C)]
#[derive(Default)]
struct Attributes {
    size: u32,
    policy: u32,
    flags: u64,
    nice: i32,
    priority: u32,
    /// The slice in nanoseconds, or 0 for the scheduler's default. Kernels before 6.12 ignore it.
    runtime: u64,
    deadline: u64,
    period: u64,
}

/// Sets the scheduler policy, the niceness and the slice of this thread. A slice of zero is the scheduler's default. Has no effect if
/// the system refuses.
#[allow(unsafe_code, reason = "libc has no safe interface to sched_setattr")]
fn set_policy(policy: Policy, nice: i32, slice: Duration) {
    let attributes = Attributes {
        size: size_of::<Attributes>() as u32,
        policy: policy as u32,
        nice,
        runtime: u64::try_from(slice.as_nanos()).unwrap_or(u64::MAX),
        ..Attributes::default()
    };
    // SAFETY: the kernel reads `size` bytes from a pointer that is valid during the call. 0 is the calling thread.
    unsafe { libc::syscall(libc::SYS_sched_setattr, 0, &raw const attributes, 0) };
}
