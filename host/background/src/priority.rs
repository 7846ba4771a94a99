//! The priority of threads. Outside Linux, all threads keep the priority of the process.

use crate::platform::{ThreadPriority, set_thread_priority};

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

/// Permanently lowers the priority of this thread, so that it gets this share of a processor. Has no effect if the system refuses.
///
/// On Linux 6.12 and later, this also lengthens the scheduler slice, so that a waking thread with a shorter slice preempts this thread.
/// Otherwise the waking thread may wait for the next scheduler tick, about 4 ms.
pub fn lower_priority(share: CpuShare) {
    set_thread_priority(ThreadPriority::Share(share));
}

/// Permanently restricts this thread to idle processors, as far as the system allows. Every other thread preempts it immediately. If all
/// processors are busy, it makes almost no progress, so its work must be able to continue elsewhere.
pub fn run_when_idle() {
    set_thread_priority(ThreadPriority::Idle);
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
        assert_eq!(lowered.join().unwrap() > before, cfg!(target_os = "linux"));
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
