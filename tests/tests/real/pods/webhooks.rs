//! Webhooks while their hosts come and go.

use std::fs;

use anyhow::{Result, ensure};
use configurator_tests::tutorial::{blocks, page, section};

use super::node::{INSTALL, Node, Shell, until_ok};

const OPERATOR: &str = include_str!("webhooks.yaml");
const HOSTS: &str = "--namespace configurator --selector app.kubernetes.io/name=configurator";
/// Waits until exactly two hosts are left, and both are ready.
const SETTLE: &str = r#"until [ "$(kubectl get pods --namespace configurator --no-headers | awk '{print $2 $3}' | xargs)" = "1/1Running 1/1Running" ]; do sleep 1; done"#;

/// Sends a valid and an invalid write a few times a second while `disturb` runs. Notes the outcome of each in the file `writes`.
const TRICKLE: &str = r#"
server=$(kubectl config view --minify -o 'jsonpath={..server}') token=$(kubectl config view --raw -o 'jsonpath={..token}')
write() {
  curl --silent --noproxy '*' --cacert "$NODE/ca.crt" --header "Authorization: Bearer $token" --header 'Content-Type: application/json' \
    --data '{"apiVersion": "example.com/v1", "kind": "App", "metadata": {"generateName": "a-"}, "spec": {"valid": '"$1"'}}' \
    "$server/apis/example.com/v1/namespaces/default/apps?dryRun=All" | tr -d ' \n' | sed "s/^/$1 /; s/$/\n/" >> writes
}
rm -f writes stop
(for _ in $(seq 3000); do [ ! -e stop ] || break; write true; write false; sleep 0.1; done) &
disturb
touch stop
wait $!
"#;

/// Returns the number of writes that the API refused because no host answered, and the number of all writes.
fn trickle(shell: &Shell, disturbance: &str) -> Result<(usize, usize)> {
    shell.run(&format!(
        "disturb() {{\n{disturbance}\n{SETTLE}\n}}{TRICKLE}"
    ))?;
    let writes = fs::read_to_string(shell.folder().join("writes"))?;
    let mut unanswered = Vec::new();
    for line in writes.lines() {
        match line.split_once(' ') {
            Some(("true", response))
                if response.contains(r#""spec":{"checked":true,"valid":true}"#) => {}
            Some(("false", response)) if response.contains("spec.validmustbetrue") => {}
            _ => {
                ensure!(
                    line.contains("failedcallingwebhook"),
                    "a write has passed unchecked: {line}"
                );
                unanswered.push(line);
            }
        }
    }
    let all = writes.lines().count();
    println!(
        "{} of {all} writes were refused; the first: {:?}",
        unanswered.len(),
        unanswered.first()
    );
    ensure!(all >= 20, "only {all} writes");
    Ok((unanswered.len(), all))
}

#[test]
fn no_write_passes_unchecked_while_hosts_restart_are_evicted_and_are_killed() -> Result<()> {
    let node = start()?;
    node.explain(disturb(&node.shell))
}

fn start() -> Result<Node> {
    let node = Node::start()?;
    node.shell
        .run(&format!("{INSTALL} --set webhooks.enabled=true"))?;
    node.explain(node.deploy(OPERATOR))?;
    Ok(node)
}

fn disturb(shell: &Shell) -> Result<()> {
    let restart = "kubectl rollout restart deployment/configurator --namespace configurator
        kubectl rollout status deployment/configurator --namespace configurator";
    // The budget refuses the second eviction until the first host has a successor.
    let evict = format!(
        r#"for pod in $(kubectl get pods {HOSTS} -o 'jsonpath={{..metadata.name}}'); do
          until echo '{{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {{"name": "'$pod'"}}}}' |
            kubectl create --raw /api/v1/namespaces/configurator/pods/$pod/eviction -f - > /dev/null 2>&1; do sleep 1; done
        done"#
    );
    for orderly in [restart, &evict] {
        let (refused, all) = trickle(shell, orderly)?;
        ensure!(
            refused == 0,
            "{refused} of {all} writes were refused during: {orderly}"
        );
    }
    for (victims, restarts) in [("0", "1"), ("*", "3")] {
        let kill = format!(
            r#"for id in $(kubectl get pods {HOSTS} -o 'jsonpath={{.items[{victims}].status.containerStatuses[0].containerID}}'); do
              "$NODE/servers/ctr" --address "$NODE/containerd.sock" --namespace k8s.io tasks kill --signal KILL "${{id##*/}}"
            done
            until [ $(($(kubectl get pods {HOSTS} -o 'jsonpath={{range ..restartCount}}{{@}}+{{end}}0'))) = {restarts} ]; do sleep 1; done
            sleep 5"#
        );
        trickle(shell, &kill)?;
    }
    until_ok(|| {
        let (refused, _) = trickle(shell, "sleep 5")?;
        ensure!(refused == 0, "the webhooks have not recovered");
        Ok(())
    })
}

#[test]
fn helm_removes_the_hosts_and_installs_them_again() -> Result<()> {
    let node = start()?;
    node.explain(reinstall(&node.shell))
}

fn reinstall(shell: &Shell) -> Result<()> {
    let app = |name: &str, valid: bool| serde_json::json!({"apiVersion": "example.com/v1", "kind": "App", "metadata": {"name": name}, "spec": {"valid": valid}});
    let uid = "kubectl get secret before -o 'jsonpath={.kind} {.metadata.uid}'";
    shell.apply(&[app("before", true)])?;
    let member = shell.until_prints(uid, "Secret")?;
    // These roles outlive the release, and allow a stopping host to restore everything.
    shell.run("configurator rbac --separate --webhooks -f operator.yaml | kubectl apply --server-side -f -")?;

    let uninstall = blocks(
        &section(&page("docs/how-to/operate.md")?, "Remove the hosts")?,
        "sh",
    );
    shell.run(&format!("{} --timeout 1m", uninstall.trim()))?;
    shell.until_prints(&format!("kubectl get pods {HOSTS}"), "No resources found")?;
    let left = shell.run("kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations -o name
        kubectl get secret configurator-webhooks --namespace configurator --ignore-not-found -o name")?;
    ensure!(left.is_empty(), "the hosts have restored {left}");

    shell.run(&format!("{INSTALL} --set webhooks.enabled=true"))?;
    until_ok(|| {
        shell.run("kubectl delete app invalid --ignore-not-found")?;
        let refusal = shell
            .apply(&[app("invalid", false)])
            .err()
            .map(|error| format!("{error:#}"));
        ensure!(
            refusal
                .as_ref()
                .is_some_and(|text| text.contains("spec.valid must be true")),
            "{refusal:?}"
        );
        Ok(())
    })?;
    shell.apply(&[app("after", true)])?;
    shell.until_prints("kubectl get secret after -o name", "secret/after")?;
    assert_eq!(shell.run(uid)?, member);
    Ok(())
}
