//! The memory available to the process, and the shares of its subsystems.

use std::path::{Path, PathBuf};

use crate::platform;

/// The memory size to assume if neither a limit nor the computer's memory is known, in bytes.
const FALLBACK_MEMORY: u64 = 1 << 30;
/// The mount point of control groups.
const MOUNT: &str = "/sys/fs/cgroup";
/// The size in bytes at or above which a limit means "no limit" in version 1 of control groups.
const NO_LIMIT: u64 = 1 << 60;

/// A share of the memory available to the process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Share {
    /// The divisor. The share is `1 / parts` of the total.
    parts: u64,
    /// The minimum size, in bytes.
    min_bytes: u64,
}

/// The share for module instances. It is a quarter of the total, but at least the default memory limit of one call.
pub const GUEST_MEMORY: Share = Share {
    parts: 4,
    min_bytes: 64 << 20,
};

impl Share {
    /// Creates a share of `1 / parts`, with a minimum of `min_bytes` bytes.
    #[must_use]
    pub const fn new(parts: u64, min_bytes: u64) -> Self {
        Self { parts, min_bytes }
    }

    /// Returns this share of a total, in bytes.
    #[must_use]
    pub fn of(self, bytes: u64) -> u64 {
        (bytes / self.parts.max(1)).max(self.min_bytes)
    }
}

/// Returns the memory available to this process, in bytes. That is the smallest limit of its control group and that group's ancestors, or
/// the computer's memory if that is less. Returns 1 GiB if the system reports neither.
#[must_use]
pub fn available_memory() -> u64 {
    let read = |path: &Path| std::fs::read_to_string(path).ok();
    available(&read, platform::physical_memory())
}

/// Works like [`available_memory`], but reads the system's files through `read`. `fallback` is the computer's memory if no file has it.
fn available(read: &impl Fn(&Path) -> Option<String>, fallback: Option<u64>) -> u64 {
    let groups = read(Path::new("/proc/self/cgroup")).unwrap_or_default();
    let limit = groups
        .lines()
        .filter_map(|group| limit_of(group, read))
        .min();
    let physical = read(Path::new("/proc/meminfo")).and_then(|text| physical_memory(&text));
    [limit, physical.or(fallback)]
        .into_iter()
        .flatten()
        .min()
        .unwrap_or(FALLBACK_MEMORY)
}

/// Returns the smallest limit of a control group and its ancestors. `group` is a line such as `0::/pod/container` or
/// `4:memory:/pod/container`.
fn limit_of(group: &str, read: &impl Fn(&Path) -> Option<String>) -> Option<u64> {
    let mut parts = group.splitn(3, ':').skip(1);
    let (controllers, path) = (parts.next()?, parts.next()?);
    let (mount, file) = if controllers.is_empty() {
        (PathBuf::from(MOUNT), "memory.max")
    } else if controllers.split(',').any(|name| name == "memory") {
        (Path::new(MOUNT).join("memory"), "memory.limit_in_bytes")
    } else {
        return None;
    };
    // A container sees its own group at the mount point, regardless of the path.
    let folders = Path::new(path.trim_start_matches('/')).ancestors();
    let limits = folders.filter_map(|folder| {
        let limit = read(&mount.join(folder).join(file))?;
        limit.trim().parse::<u64>().ok()
    });
    limits.filter(|limit| *limit < NO_LIMIT).min()
}

/// Returns the total memory in `/proc/meminfo`, in bytes.
fn physical_memory(text: &str) -> Option<u64> {
    let total = text
        .lines()
        .find_map(|line| line.strip_prefix("MemTotal:"))?;
    let kibibytes: u64 = total.trim().strip_suffix("kB")?.trim().parse().ok()?;
    kibibytes.checked_mul(1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    const GIB: u64 = 1 << 30;

    /// Returns the memory available on a system with these files, in MiB.
    fn mebibytes(files: &[(&str, &str)]) -> u64 {
        let read = |path: &Path| {
            let path = path.to_str().unwrap().trim_end_matches('/');
            let file = files.iter().find(|(name, _)| *name == path);
            file.map(|(_, text)| (*text).to_owned())
        };
        available(&read, None) >> 20
    }

    #[test]
    fn the_smallest_limit_applies() {
        let physical = (
            "/proc/meminfo",
            "MemTotal:       8388608 kB\nMemFree: 1 kB\n",
        );
        let v2 = ("/proc/self/cgroup", "0::/pod/app\n");
        let container = ("/proc/self/cgroup", "0::/\n");
        let v1 = (
            "/proc/self/cgroup",
            "5:cpu,cpuacct:/pod\n4:memory:/pod\n0::/\n",
        );
        let group_limit = "/sys/fs/cgroup/pod/app/memory.max";
        let parent_limit = "/sys/fs/cgroup/pod/memory.max";
        let mount = "/sys/fs/cgroup/memory.max";
        let v1_limit = "/sys/fs/cgroup/memory/pod/memory.limit_in_bytes";
        let v1_mount = "/sys/fs/cgroup/memory/memory.limit_in_bytes";
        let table: &[(&[(&str, &str)], u64)] = &[
            (&[], 1024),
            (&[physical], 8192),
            (&[physical, v2], 8192),
            (&[physical, v2, (group_limit, "1073741824\n")], 1024),
            (&[physical, v2, (group_limit, "max\n")], 8192),
            (
                &[
                    physical,
                    v2,
                    (group_limit, "max\n"),
                    (parent_limit, "536870912\n"),
                ],
                512,
            ),
            (
                &[
                    physical,
                    v2,
                    (group_limit, "268435456\n"),
                    (parent_limit, "536870912\n"),
                ],
                256,
            ),
            (&[physical, v2, (group_limit, "99999999999999\n")], 8192),
            // The path names the group as the node sees it, but only the container's own group is mounted.
            (&[physical, v2, (mount, "1073741824\n")], 1024),
            (&[physical, container, (mount, "1073741824\n")], 1024),
            (&[physical, v1, (v1_limit, "1073741824\n")], 1024),
            (&[physical, v1, (v1_mount, "1073741824\n")], 1024),
            (&[physical, v1, (v1_limit, "9223372036854771712\n")], 8192),
            (&[v1, (v1_limit, "9223372036854771712\n")], 1024),
            (&[physical, ("/proc/self/cgroup", "nonsense\n")], 8192),
            (&[("/proc/meminfo", "MemTotal: much\n")], 1024),
        ];
        for (files, expected) in table {
            assert_eq!(mebibytes(files), *expected, "{files:?}");
        }
    }

    #[test]
    fn a_system_without_proc_has_the_memory_of_the_computer() {
        assert_eq!(available(&|_| None, Some(16 * GIB)), 16 * GIB);
    }

    #[test]
    fn a_share_has_a_minimum_size() {
        assert_eq!(GUEST_MEMORY.of(2 * GIB), GIB / 2);
        assert_eq!(GUEST_MEMORY.of(GIB / 8), 64 << 20);
    }
}
