//! The programs that tasks need on the PATH. Tasks install everything else into the cache folder.

use std::process::Command;

use anyhow::{Result, bail};

use crate::debian;

/// A program that must be on the PATH.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tool {
    name: &'static str,
    /// A shell command that prints the version, and fails if the tool is unusable.
    probe: &'static str,
    /// The oldest supported version. Empty if any version works.
    oldest: &'static [u32],
    /// The names of its Debian packages, separated by spaces. Empty if Debian has none.
    packages: &'static str,
}

pub const APT: Tool = Tool::new(
    "apt-get and dpkg-deb",
    "apt-get --version && dpkg-deb --version",
    "apt",
);
pub const CC: Tool = Tool::new("a C compiler", "${CC:-cc} --version", "gcc libc6-dev");
pub const CHROMIUM: Tool = Tool::new("Chromium", "chromium --version", "chromium");
pub const CURL: Tool = Tool::new("curl", "curl --version", "curl");
pub const CXX: Tool = Tool::new("a C++ compiler", "${CXX:-c++} --version", "g++");
pub const GIT: Tool = Tool::new("git", "git --version", "git");
pub const GO: Tool = Tool::new("Go", "go version", "golang").since(&[1, 27]);
pub const OPENSSL: Tool = Tool::new("OpenSSL", "openssl version", "openssl");
pub const IP: Tool = Tool::new(
    "ip",
    "PATH=/usr/sbin:/usr/bin:/sbin:/bin ip -Version",
    "iproute2",
);
pub const JAVA: Tool = Tool::new("a JDK", "javac -version", "default-jdk-headless").since(&[25]);
pub const KUBECTL: Tool = Tool::new("kubectl", "kubectl version --client", "kubernetes-client");
pub const MAVEN: Tool = Tool::new("Maven", "mvn --version", "maven").since(&[3, 10]);
pub const MICROMAMBA: Tool = Tool::new("micromamba", "micromamba --version", "");
pub const NFT: Tool =
    Tool::new("nft", "PATH=/usr/sbin:/sbin nft --version", "nftables").since(&[1, 0, 1]);
pub const NODE: Tool =
    Tool::new("Node.js with npm", "node -v && npm -v", "nodejs npm").since(&[26]);
pub const NSENTER: Tool = Tool::new("nsenter", "nsenter --version", "util-linux");
/// The package on conda-forge lacks promtool.
pub const PROMETHEUS: Tool = Tool::new(
    "Prometheus with promtool",
    "prometheus --version 2>&1 && promtool --version",
    "prometheus",
)
.since(&[2, 42]);
pub const PYTHON: Tool = Tool::new(
    "Python with pip and venv",
    "python3 -V && python3 -c 'import ensurepip, pip'",
    "python3 python3-pip python3-venv",
)
.since(&[3, 15]);
pub const SHELLCHECK: Tool = Tool::new("ShellCheck", "shellcheck --version", "shellcheck");
pub const SKOPEO: Tool = Tool::new("skopeo", "skopeo --version", "skopeo");
pub const UIDMAP: Tool = Tool::new("newuidmap", "command -v newuidmap", "uidmap");
pub const USER_NAMESPACES: Tool = Tool::new(
    "unshare, and permission to create user namespaces",
    "unshare --map-root-user --net true",
    "util-linux",
);
pub const UMOCI: Tool = Tool::new("umoci", "umoci --version", "umoci");

/// Checks the tools. With `--apt`, first installs those that are missing.
///
/// # Errors
/// Fails with a list of all tools that are missing or too old.
pub fn require(tools: &[Tool]) -> Result<()> {
    let mut missing = tools.to_vec();
    missing.sort();
    missing.dedup();
    missing.retain(|tool| tool.problem().is_some());
    let mut remedy = "Put them on the PATH, and run this task again.".to_owned();
    if !debian::is_allowed() {
        remedy += " As root on Debian, `--apt` installs Debian's versions.";
    } else if !missing.is_empty() {
        let packages = missing
            .iter()
            .flat_map(|tool| tool.packages.split_whitespace());
        debian::install(&Vec::from_iter(packages), &remedy)?;
    }
    let problems = String::from_iter(missing.iter().filter_map(Tool::problem));
    if problems.is_empty() {
        return Ok(());
    }
    bail!("this task needs these tools:\n{problems}{remedy}")
}

impl Tool {
    const fn new(name: &'static str, probe: &'static str, packages: &'static str) -> Self {
        Self {
            name,
            probe,
            oldest: &[],
            packages,
        }
    }

    const fn since(self, oldest: &'static [u32]) -> Self {
        Self { oldest, ..self }
    }

    /// Returns a line for the user if the tool is missing or too old.
    fn problem(&self) -> Option<String> {
        let found = match self.version() {
            Some(version) if version.as_slice() >= self.oldest => return None,
            Some(version) => format!("found {}", dotted(&version)),
            None => "not found".to_owned(),
        };
        let wanted = match self.oldest {
            [] => "any version".to_owned(),
            oldest => format!("{} or later", dotted(oldest)),
        };
        Some(format!("  {}, {wanted}: {found}\n", self.name))
    }

    fn version(&self) -> Option<Vec<u32>> {
        let output = Command::new("/bin/sh").args(["-c", self.probe]).output();
        let output = output.ok().filter(|output| output.status.success())?;
        let text = String::from_utf8_lossy(&output.stdout);
        let mut numbers = text.split(|c: char| !c.is_ascii_digit() && c != '.');
        let version = numbers.find(|number| !number.is_empty()).unwrap_or("");
        Some(version.split('.').flat_map(str::parse).collect())
    }
}

fn dotted(version: &[u32]) -> String {
    Vec::from_iter(version.iter().map(u32::to_string)).join(".")
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn one_error_lists_every_missing_or_old_tool() {
        let with = |tool, probe| Tool { probe, ..tool };
        let tools = [
            with(GO, "echo go version go1.9.8 linux/amd64"),
            with(NODE, "echo v100.0.1"),
            with(PYTHON, "echo Python 3.15.1; false"),
            with(CC, "false"),
            with(CC, "false"),
        ];
        expect![[r#"
            this task needs these tools:
              Go, 1.27 or later: found 1.9.8
              Python with pip and venv, 3.15 or later: not found
              a C compiler, any version: not found
            Put them on the PATH, and run this task again. As root on Debian, `--apt` installs Debian's versions."#]]
        .assert_eq(&require(&tools).unwrap_err().to_string());
    }
}
