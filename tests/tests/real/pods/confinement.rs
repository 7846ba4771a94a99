//! The cluster reaches nothing outside, and leaves nothing behind.

use std::fs;
use std::path::PathBuf;

use anyhow::{Result, ensure};

use super::node::{BUSYBOX, Node, until_ok};

/// Returns the folders in `/proc` of the processes that run this program, or have this argument.
fn processes(word: &str) -> Result<Vec<PathBuf>> {
    let all = fs::read_dir("/proc")?.flatten().map(|entry| entry.path());
    Ok(Vec::from_iter(all.filter(|process| {
        fs::read_to_string(process.join("cmdline")).is_ok_and(|line| line.contains(word))
    })))
}

#[test]
fn a_pod_has_no_privilege_no_way_out_and_ends_with_the_cluster() -> Result<()> {
    let node = Node::start()?;
    let (folder, mark) = (
        node.info().dir.clone(),
        format!("sleep\0{}\0", 900_000 + std::process::id()),
    );
    node.shell.run(&format!(
        "kubectl run sleeper --image {BUSYBOX} --privileged -- {}
        kubectl wait --for=condition=Ready pod/sleeper --timeout=2m",
        mark.replace('\0', " ")
    ))?;
    let resolved = node.shell.until_prints(
        "kubectl exec sleeper -- nslookup kubernetes.default.svc.cluster.local",
        "Name:",
    )?;
    assert!(resolved.contains("10.0.0.1"), "{resolved}");

    let [sleeper] = &processes(&mark)?[..] else {
        panic!("the Pod has not exactly one process");
    };
    let status = fs::read_to_string(sleeper.join("status"))?;
    assert!(!status.contains("Uid:\t0\t"), "{status}");
    assert_eq!(
        fs::read_to_string(sleeper.join("cgroup"))?,
        fs::read_to_string("/proc/self/cgroup")?
    );
    // One link has both ends inside, and the other leads to the Pod.
    let links = node
        .shell
        .run("ip -brief link | cut -d ' ' -f 1 | sed 's/^veth.*/veth/' | sort")?;
    assert_eq!(links, "lo\nnode@nowhere\nnowhere@node\nveth\n");

    drop(node);
    until_ok(|| {
        let left = [processes(&mark)?, processes(&folder.to_string_lossy())?].concat();
        ensure!(
            left.is_empty() && !folder.exists(),
            "{left:?} or {folder:?} is left"
        );
        Ok(())
    })
}
