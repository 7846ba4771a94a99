//! The priority of threads.

use std::time::Duration;

use rustix::process::nice;

/// The share of a processor that a thread gets when it competes with a thread of default niceness.
///
/// A smaller share delays other threads less. On Linux, a thread that has exceeded its share does not preempt another thread when it wakes.
/// It waits until the other thread has caught up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CpuShare {
    /// About a quarter, for work with a deadline.
    Quarter,
    /// About a tenth, for work without a deadline. At the lowest priority, the thread would get a sixtieth.
    Tenth,
}

impl CpuShare {
    const fn niceness(self) -> i32 {
        match self {
            Self::Quarter => 5,
            Self::Tenth => 10,
        }
    }
}

/// Permanently lowers the priority of this thread, so that it gets this share of a processor. Has no effect if the system refuses.
///
/// On Linux 6.12 and later, this also lengthens the scheduler slice, so that a waking thread with a shorter slice preempts this thread.
/// Otherwise the waking thread may wait for the next scheduler tick, about 4 ms.
pub fn lower_priority(share: CpuShare) {
    const SLICE: Duration = Duration::from_millis(50);
    // On Linux this affects the calling thread only.
    if let Ok(niceness) = nice(share.niceness()) {
        #[cfg(target_os = "linux")]
        linux::set_policy(linux::Policy::Normal, niceness, SLICE);
    }
}

/// Permanently restricts this thread to idle processors, as far as the system allows. Every other thread preempts it immediately. If all
/// processors are busy, it makes almost no progress, so its work must be able to continue elsewhere. On systems other than Linux, this
/// calls [`lower_priority`] with [`CpuShare::Tenth`].
pub fn run_when_idle() {
    #[cfg(target_os = "linux")]
    linux::set_policy(linux::Policy::Idle, 0, Duration::ZERO);
    #[cfg(not(target_os = "linux"))]
    lower_priority(CpuShare::Tenth);
}

#[cfg(target_os = "linux")]
mod linux {
    use super::Duration;

    /// A Linux scheduling policy (`SCHED_…`).
    #[derive(Clone, Copy)]
    pub(super) enum Policy {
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
    pub(super) fn set_policy(policy: Policy, nice: i32, slice: Duration) {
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
}

#[cfg(test)]
mod tests {
    use rustix::process::getpriority_process;

    use super::*;

    #[test]
    fn lowering_the_priority_affects_only_the_calling_thread() {
        let before = getpriority_process(None).unwrap();
        let lowered = std::thread::spawn(|| {
            lower_priority(CpuShare::Quarter);
            getpriority_process(None).unwrap()
        });
        assert!(lowered.join().unwrap() > before);
        assert_eq!(getpriority_process(None).unwrap(), before);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn only_idle_priority_threads_have_the_idle_policy() {
        // The policy is the 41st field. The second field, the name, may contain spaces.
        let policy = || {
            let stat = std::fs::read_to_string("/proc/thread-self/stat").unwrap();
            let (_, fields) = stat.rsplit_once(')').unwrap();
            fields.split_whitespace().nth(38).unwrap().to_owned()
        };
        let idle = std::thread::spawn(move || {
            run_when_idle();
            policy()
        });
        assert_eq!((idle.join().unwrap(), policy()), ("5".into(), "0".into()));
    }
}
