//! Healthy and broken workloads, with the condition that their owner gets on real Pods and on simulated ones.

use anyhow::{Result, ensure};
use configurator_tests::tutorial::{page, section};

use super::node::{Shell, until_ok};
use super::twins::{Twins, app, conditions, workload};

const PROBE: &str = "readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 2}";

struct Case {
    name: &'static str,
    kind: &'static str,
    /// See [`workload`]. `PROBE` stands for a probe that fails.
    changes: &'static str,
    /// The end of the condition with real Pods.
    real: &'static str,
    /// If simulated Pods give another condition: its end, and the words by which the guide lists the difference.
    difference: Option<(&'static str, &'static str)>,
}

const fn same(
    name: &'static str,
    kind: &'static str,
    changes: &'static str,
    real: &'static str,
) -> Case {
    Case {
        name,
        kind,
        changes,
        real,
        difference: None,
    }
}

impl Case {
    const fn but(self, simulated: &'static str, listed_as: &'static str) -> Self {
        Self {
            difference: Some((simulated, listed_as)),
            ..self
        }
    }
}

#[rustfmt::skip]
const CASES: &[Case] = &[
    same("web", "Deployment", "spec: {replicas: 2}", "Ready"),
    same("agent", "DaemonSet", "", "Ready"),
    same("db", "StatefulSet", "spec: {volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}", "Ready"),
    same("done", "Job", "container: {command: ['true']}", "Ready"),
    same("job", "Job", "container: {command: ['false']}, script: {behavior: fail}",
        "Error: the Pod job-* has the container main, which exits with code 1"),
    same("bare", "Pod", "container: {command: ['false']}, script: {behavior: fail}",
        "the Pod failed; Error: the Pod bare has the container main, which exits with code 1"),
    same("crash", "Deployment", "container: {command: ['false'], PROBE}, script: {behavior: fail}",
        "0 of 1 replicas are available; CrashLoopBackOff: the Pod crash-* has the container main, which exits with code 1"),
    same("probe", "Deployment", "container: {PROBE}, script: {behavior: unready}",
        "0 of 1 replicas are available; Unhealthy: the Pod probe-* has the container main, which has not passed its readiness probe"),
    same("start", "StatefulSet", "container: {startupProbe: {tcpSocket: {port: 80}, failureThreshold: 1000}}, script: {behavior: unready}",
        "Unhealthy: the Pod start-0 has the container main, which has not passed its startup probe").but("0 of 1 replicas are ready", "startup probe"),
    same("init", "Deployment", "pod: {initContainers: [{name: wait, image: 'local.test/busybox:1'}]}",
        "PodInitializing: the Pod init-* waits for its init container wait to finish").but("Ready", "init container"),
    same("program", "Deployment", "container: {command: [absent]}",
        "StartError: the Pod program-* cannot start the container main: its image lacks the program absent").but("Ready", "program"),
    same("folder", "Job", "container: {command: [/tmp]}",
        "StartError: the Pod folder-* cannot start the container main: it may not run the program /tmp").but("Ready", "program"),
    same("image", "Deployment", "container: {image: '10.200.0.1/absent:1'}",
        "ImagePullBackOff: the Pod image-* cannot pull the image 10.200.0.1/absent:1").but("Ready", "image"),
    same("volume", "Deployment", "container: {volumeMounts: [{name: v, mountPath: /v}]}, pod: {volumes: [{name: v, configMap: {name: absent}}]}",
        r#"FailedMount: the Pod volume-* cannot start: MountVolume.SetUp failed for volume "v" : configmap "absent" not found"#).but("Ready", "ConfigMap"),
    same("mount", "Pod", "container: {volumeMounts: [{name: v, mountPath: /v}]}, pod: {volumes: [{name: v, secret: {secretName: absent}}]}",
        r#"FailedMount: the Pod mount cannot start: MountVolume.SetUp failed for volume "v" : secret "absent" not found"#).but("Ready", "Secret"),
    same("variable", "Deployment", "container: {envFrom: [{secretRef: {name: absent}}]}",
        r#"CreateContainerConfigError: the Pod variable-* cannot start the container main: secret "absent" not found"#).but("Ready", "Secret"),
    same("account", "StatefulSet", "pod: {serviceAccountName: absent}", r#"serviceaccount "absent" not found"#).but("Ready", "ServiceAccount"),
    same("class", "StatefulSet", "spec: {volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: absent, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}",
        "pod has unbound immediate PersistentVolumeClaims. not found").but("Ready", "StorageClass"),
    same("cpu", "Deployment", "container: {resources: {requests: {cpu: '500'}}}",
        "Preemption is not helpful for scheduling.").but("Ready", "CPU"),
    same("selector", "Deployment", "pod: {nodeSelector: {disk: absent}}", "Preemption is not helpful for scheduling.")
        .but("Unschedulable: the Pod selector-* has no node: no node matches the node selector, node affinity and tolerations of the pod", "scheduler"),
];

/// Waits until the condition of each App has the expected end.
fn until_conditions(shell: &Shell, expected: &[(&str, &str)]) -> Result<()> {
    until_ok(|| {
        let found = conditions(shell)?;
        let wrong = expected
            .iter()
            .filter(|(name, end)| !found[*name].ends_with(end));
        let wrong =
            String::from_iter(wrong.map(|(name, end)| {
                format!("\n{name}: `{}` should end with `{end}`", found[*name])
            }));
        ensure!(wrong.is_empty(), "{wrong}");
        Ok(())
    })
}

#[test]
fn each_workload_has_its_cause_and_the_guide_lists_where_a_simulation_differs() -> Result<()> {
    let guide = section(&page("docs/how-to/testing.md")?, "Where real Pods differ")?;
    for (_, words) in CASES.iter().filter_map(|case| case.difference) {
        assert!(guide.contains(words), "the guide lacks `{words}`");
    }
    let twins = Twins::start()?;
    twins.node.explain(compare(&twins))
}

fn compare(twins: &Twins) -> Result<()> {
    let apply = |shell: &Shell, name: &str, kind: &str, changes: &str| {
        shell.apply(&[app(
            name,
            &[workload(kind, name, &changes.replace("PROBE", PROBE))],
        )])
    };
    for shell in twins.both() {
        // This Pod has the label of the Deployment `probe`, an earlier name, and a cause of its own.
        let mut foreign = workload(
            "Job",
            "probe",
            "container: {command: ['false']}, script: {behavior: fail}",
        );
        foreign["metadata"]["name"] = "a-migration".into();
        shell.apply(&[foreign])?;
        apply(
            shell,
            "stuck",
            "StatefulSet",
            "container: {PROBE}, script: {behavior: unready}",
        )?;
        for case in CASES {
            apply(shell, case.name, case.kind, case.changes)?;
        }
    }
    until_conditions(
        &twins.node.shell,
        &Vec::from_iter(CASES.iter().map(|case| (case.name, case.real))),
    )?;
    let simulated = CASES
        .iter()
        .map(|case| (case.name, case.difference.map_or(case.real, |(end, _)| end)));
    until_conditions(&twins.simulated, &Vec::from_iter(simulated))?;
    let [real, simulated] = twins.both().map(conditions);
    let (real, simulated) = (real?, simulated?);
    for case in CASES.iter().filter(|case| case.difference.is_none()) {
        assert_eq!(real[case.name], simulated[case.name]);
    }

    let remedy = "kubectl delete pod --namespace default stuck-0";
    for shell in twins.both() {
        apply(shell, "stuck", "StatefulSet", "")?;
    }
    for shell in twins.both() {
        until_conditions(
            shell,
            &[(
                "stuck",
                &format!(
                    "it has an older template, and blocks the update: if it does not recover, run `{remedy}`"
                ),
            )],
        )?;
        shell.run(remedy)?;
        until_conditions(shell, &[("stuck", "Ready")])?;
    }
    Ok(())
}
