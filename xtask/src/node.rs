//! The programs and images of a cluster that runs real Pods. The launcher in `tests/servers/launcher` starts it.

mod images;

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use nix::unistd::Uid;
use xshell::{Shell, cmd};

pub use self::images::postgres as postgres_image;
use crate::conda::Package;
use crate::controlplane::{ETCD, KUBERNETES_PACKAGE, LAUNCHER, REGISTRY, VAULT_PACKAGE};
use crate::go::Optimize;
use crate::prerequisites::{
    APT, GO, IP, MICROMAMBA, NFT, NODE, NSENTER, PYTHON, Tool, UIDMAP, UMOCI, USER_NAMESPACES,
    require,
};
use crate::{cache, debian, helm, kubectl, release};

/// The programs that the user must provide.
pub const TOOLS: [Tool; 10] = [
    APT,
    GO,
    IP,
    MICROMAMBA,
    NFT,
    NODE,
    NSENTER,
    PYTHON,
    UMOCI,
    USER_NAMESPACES,
];
/// The address of the node's registry, inside the cluster's network.
pub const REGISTRY_ADDRESS: &str = "10.200.0.1";

const COREDNS: Package = Package {
    name: "coredns",
    version: "1.8.4",
    program: "coredns",
};
const KUBERNETES_PROGRAMS: [&str; 5] = [
    "kube-apiserver",
    "kube-controller-manager",
    "kube-proxy",
    "kube-scheduler",
    "kubelet",
];
const DEBIAN_PACKAGES: [&str; 4] = [
    "busybox-static",
    "containerd",
    "containernetworking-plugins",
    "runc",
];
const DEBIAN_PROGRAMS: [&str; 7] = [
    "containerd",
    "containerd-shim-runc-v2",
    "ctr",
    "runc",
    "host-local",
    "loopback",
    "ptp",
];

/// Fails with a list of everything that this computer lacks.
pub fn check_prerequisites() -> Result<()> {
    ensure!(
        cfg!(target_os = "linux"),
        "a cluster with real Pods needs Linux"
    );
    let mapping = (!Uid::effective().is_root()).then_some(UIDMAP);
    require(&Vec::from_iter(TOOLS.into_iter().chain(mapping)))
}

/// Installs the programs and builds the images. Returns the command line that starts the cluster.
///
/// `image` is the OCI archive of a release. Without it, the hosts run the debug program, which you must have built.
pub fn install(image: Option<&Path>) -> Result<Vec<String>> {
    check_prerequisites()?;
    let unpacked = cache::install(
        "node-packages",
        &[],
        &["echo", &DEBIAN_PACKAGES.join(" ")],
        |folder| debian::unpack(&DEBIAN_PACKAGES, folder),
    )?;
    let kubernetes = KUBERNETES_PACKAGE.download()?;
    let launcher = LAUNCHER.build(Optimize::HotPackages)?;
    let mut servers = vec![
        launcher.clone(),
        ETCD.build(Optimize::HotPackages)?,
        REGISTRY.build(Optimize::HotPackages)?,
        COREDNS.download()?,
        VAULT_PACKAGE.download()?,
    ];
    servers.extend(KUBERNETES_PROGRAMS.map(|name| kubernetes.with_file_name(name)));
    for name in DEBIAN_PROGRAMS {
        servers.push(find(&unpacked, name)?);
    }
    let folder = cache::dir()?.join("node");
    link(&servers, &folder.join("servers"))?;
    link(
        &[kubectl::PACKAGE.download()?, helm::install()?],
        &folder.join("bin"),
    )?;

    let host = match image {
        Some(file) => file
            .canonicalize()
            .with_context(|| format!("cannot read the image {}", file.display()))?,
        None => release::debug_image()?,
    };
    let busybox = images::busybox(&find(&unpacked, "busybox")?)?;
    let version = env!("CARGO_PKG_VERSION");
    Ok(vec![
        launcher.display().to_string(),
        format!("-node={}", folder.display()),
        format!("-image=local.test/busybox:1={}", busybox.display()),
        format!(
            "-image={REGISTRY_ADDRESS}/configurator:{version}={}",
            host.display()
        ),
    ])
}

/// Returns a program of the unpacked packages. Its folder differs between distributions.
fn find(unpacked: &Path, name: &str) -> Result<PathBuf> {
    let shell = Shell::new()?;
    let found = cmd!(
        shell,
        "find {unpacked} -type f -executable -name {name} -print -quit"
    )
    .read()?;
    ensure!(
        !found.is_empty(),
        "the packages in {} have no program {name}",
        unpacked.display()
    );
    Ok(found.into())
}

/// Gives a folder a link to each program. Another task may be reading the links that are already right.
fn link(programs: &[PathBuf], folder: &Path) -> Result<()> {
    fs::create_dir_all(folder)?;
    for program in programs {
        let link = folder.join(program.file_name().unwrap_or_default());
        if !link.read_link().is_ok_and(|target| target == *program) {
            let _ = fs::remove_file(&link);
            symlink(program, &link).with_context(|| format!("cannot link {}", link.display()))?;
        }
    }
    Ok(())
}
