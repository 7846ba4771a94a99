//! The official Java client, as a client of the API in tests.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use crate::languages::run;
use crate::prerequisites::{JAVA, MAVEN, require};
use crate::{cache, cargo};

/// The project whose dependencies Maven installs, relative to the workspace.
const PROJECT: &str = "tests/servers/java/pom.xml";
/// The Maven goal that copies a project's dependencies. The plugin version is pinned, because its default depends on the Maven version.
const COPY_GOAL: &str = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies";

/// Installs the client and its dependencies into the cache folder, unless they are already installed. Returns the folder for the class
/// path.
///
/// # Errors
/// Fails if a JDK or Maven is missing and the task cannot install it, or if Maven fails.
pub fn install() -> Result<PathBuf> {
    require(&[JAVA, MAVEN])?;
    let project = cargo::workspace().join(PROJECT);
    let files = [project.clone()];
    cache::install("java", &files, &[], |folder| {
        let repository = cache::dir()?.join("maven");
        let mut maven = Command::new("mvn");
        maven
            .args(["--batch-mode", "--quiet", "--file"])
            .arg(&project)
            .arg(COPY_GOAL)
            .arg("-DincludeScope=runtime")
            .arg(format!("-DoutputDirectory={}", folder.display()))
            .arg(format!("-Dmaven.repo.local={}", repository.display()));
        run(&mut maven)
    })
}
