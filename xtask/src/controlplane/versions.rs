//! The oldest and the newest servers that `docs/versioning.md` supports. A version without a package is built from source.

use anyhow::Result;

use super::{ETCD, KUBERNETES, KUBERNETES_PACKAGE, KWOK, LAUNCHER, Servers, VAULT_PACKAGE};
use crate::conda::Package;
use crate::go::{Optimize, Program};

const OPTIMIZE: Optimize = Optimize::HotPackages;
const OLDEST_KUBERNETES: Package = Package {
    version: "1.30.3",
    ..KUBERNETES_PACKAGE
};
const OLDEST_ETCD: Package = Package {
    name: "etcd",
    version: "3.4.16",
    program: "etcd",
};

/// Installs the oldest servers.
///
/// # Errors
/// Fails if a download or a build fails.
pub fn oldest() -> Result<Servers> {
    let api_server = OLDEST_KUBERNETES.download()?;
    Ok(Servers {
        launcher: LAUNCHER.build(OPTIMIZE)?,
        etcd: OLDEST_ETCD.download()?,
        controller_manager: api_server.with_file_name("kube-controller-manager"),
        api_server,
        kwok: KWOK.build(OPTIMIZE)?,
        vault: Program::main("vault").build(OPTIMIZE)?,
        is_packaged: false,
    })
}

/// Installs the newest servers.
///
/// # Errors
/// Fails if a download or a build fails.
pub fn newest() -> Result<Servers> {
    let kubernetes = KUBERNETES.build(OPTIMIZE)?;
    Ok(Servers {
        launcher: LAUNCHER.build(OPTIMIZE)?,
        etcd: ETCD.build(OPTIMIZE)?,
        api_server: kubernetes.clone(),
        controller_manager: kubernetes,
        kwok: KWOK.build(OPTIMIZE)?,
        vault: VAULT_PACKAGE.download()?,
        is_packaged: true,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_and_the_chart_state_the_tested_versions() {
        let read =
            |path: &str| std::fs::read_to_string(crate::cargo::workspace().join(path)).unwrap();
        let minor = |version: &str| Vec::from_iter(version.split('.').take(2)).join(".");
        let source = |folder: &str, module: &str| {
            let text = read(&format!("tests/servers/{folder}/go.mod"));
            minor(text.split_once(&format!("{module} v")).unwrap().1)
        };
        let kubernetes = minor(OLDEST_KUBERNETES.version);
        assert!(
            read("deploy/helm/configurator/Chart.yaml").contains(&format!(">={kubernetes}.0-0"))
        );
        for (oldest, newest) in [
            (kubernetes, source("controlplane", "k8s.io/kubernetes")),
            (
                minor(OLDEST_ETCD.version),
                source("controlplane", "etcd/server/v3"),
            ),
            (
                source("vault", "hashicorp/vault"),
                minor(VAULT_PACKAGE.version),
            ),
        ] {
            let cells = format!("| {oldest} | {newest} |");
            assert!(read("docs/versioning.md").contains(&cells), "{cells}");
        }
    }
}
