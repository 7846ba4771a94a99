//! The metrics of a process. The library leaves them out, because a program that embeds the host usually has its own.

use configurator_background::platform::resident_memory;
use configurator_core::time::Timestamp;
use rustix::process::{Resource, getrlimit};
use rustix::time::{ClockId, clock_gettime};

/// Returns the metrics in the OpenMetrics format, without the final line. Omits those that the system does not provide.
pub(super) fn encode(started_at: Timestamp) -> String {
    let cpu = clock_gettime(ClockId::ProcessCPUTime);
    let mut text = format!(
        "# HELP process_cpu_seconds User and system CPU time.\n# TYPE process_cpu_seconds counter\nprocess_cpu_seconds_total {}.{:09}\n",
        cpu.tv_sec, cpu.tv_nsec
    );
    let (name, omitted) = (
        "configurator_log_lines_omitted",
        crate::telemetry::omitted_lines(),
    );
    text += &format!(
        "# HELP {name} Repeated warnings that the log omits.\n# TYPE {name} counter\n{name}_total {omitted}\n"
    );
    let open = std::fs::read_dir("/dev/fd")
        .ok()
        .map(|entries| entries.count() as u64);
    let start = u64::try_from(started_at.as_millis() / 1000).ok();
    for (name, help, value) in [
        (
            "process_resident_memory_bytes",
            "Resident memory.",
            resident_memory(),
        ),
        ("process_open_fds", "Open file descriptors.", open),
        (
            "process_max_fds",
            "Limit of open file descriptors.",
            getrlimit(Resource::Nofile).current,
        ),
        (
            "process_start_time_seconds",
            "Start time since the Unix epoch.",
            start,
        ),
    ] {
        if let Some(value) = value {
            text += &format!("# HELP {name} {help}\n# TYPE {name} gauge\n{name} {value}\n");
        }
    }
    text
}
