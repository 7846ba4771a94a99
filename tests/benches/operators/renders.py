"""Compares the CPU time of the chart module's calls with that of `helm template`, on the embedded API.

Usage: renders.py PROGRAM HELM FOLDER STEP. It renders one in STEP of the charts FOLDER/REPOSITORY/CHART.
"""

import json
import math
import resource
import subprocess
import sys
import tempfile
from contextlib import contextmanager
from pathlib import Path
from statistics import median

from charts import Metrics, owner, scaffold
from plane import wait

CPU = "configurator_call_cpu_seconds_sum"
CALLS = "configurator_call_cpu_seconds_count"
# One in this many rendered charts is also installed and upgraded.
UPGRADE_STEP = 12
# A failed or longer render counts as infinite, which cannot lower the median.
LIMITS = {"deadline": "1s", "memory": "256Mi", "outputSize": "32Mi"}


@contextmanager
def host(program, folder, *arguments):
    """Runs a host, and yields a kubectl for it and its metrics."""
    metrics, data, kubeconfig = Metrics(), folder / "data", folder / "kubeconfig"

    def kubectl(words, manifest=None):
        command = ["kubectl", "--kubeconfig", kubeconfig, "--cache-dir", folder, *words.split()]
        return subprocess.check_output(command, input=manifest, text=True)

    def has_started():
        return kubeconfig.write_bytes(subprocess.run([program, "kubeconfig", "--data-dir", data], capture_output=True, check=False).stdout)

    command = [program, "run", "--data-dir", data, "--listen=127.0.0.1:0", "--metrics-listen", metrics.address, "--log=off", *arguments]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            wait("the host", has_started, pause=0.1)
            yield kubectl, metrics
        finally:
            process.kill()


def helm_seconds(helm, chart):
    """Returns the CPU time of the whole process, or None if Helm refuses the default values."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    result = subprocess.run([helm, "template", "books", chart], env={"KUBECONFIG": "/dev/null"}, capture_output=True, check=False)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return None if result.returncode else after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def template_seconds(kubectl, metrics, chart):
    name, path = f"{chart.parent.name[0]}-{chart.name}", "/apis/configurator.dev/v1alpha1/clusterconfigurators"
    spec = {
        "watch": {"apiVersion": "v1", "kind": "ConfigMap"},
        "module": {"file": f"{chart.parent.name}/{chart.name}"},
        "chain": {"phases": [{"name": "template"}]},
        "limits": LIMITS,
    }
    manifest = {"apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator", "metadata": {"name": name}, "spec": spec}
    kubectl("create --validate=false -f -", json.dumps(manifest))
    wait(f"a render of {chart}", lambda: metrics.read(name)["configurator_runs_total"], pause=0.05)
    seconds = metrics.read(name)[CPU] if metrics.read(name, "ok")["configurator_calls_total"] else math.inf
    kubectl(f"delete --raw {path}/{name}")
    return seconds


def upgrade(program, chart, folder):
    """Returns the CPU time and the number of all calls from a change of the values until the release is ready."""
    project = scaffold(program, chart, folder)
    files = [f"--filename={project / name}.yaml" for name in ("crd", "stand-ins", "configurator")]
    with host(program, folder, "--workloads", *files) as (kubectl, metrics):

        def deploy(values):
            kubectl("apply --server-side --validate=false -f -", json.dumps(owner("books", values)))
            kubectl("wait apps.charts.example.org/books --for=condition=Ready --timeout=90s")
            wait("an idle host", lambda: not any(metrics.read("app", state)["configurator_objects"] for state in ("queued", "running")))
            return metrics.read("app")

        kubectl("wait clusterconfigurator/app --for=create")
        before = deploy({})
        used = deploy({field: {"upgraded": "yes"} for field in ("commonAnnotations", "podAnnotations")}) - before
        return used[CPU], used[CALLS]


def main(program, helm, root, step):
    charts = sorted(file.parent for file in Path(root).glob("*/*/Chart.yaml"))[:: int(step)]
    of_helm = {chart: seconds for chart in charts if (seconds := helm_seconds(helm, chart))}
    with tempfile.TemporaryDirectory() as folder, host(program, Path(folder), "--modules", root) as (kubectl, metrics):
        kubectl("create configmap books")
        templates = {chart: (template_seconds(kubectl, metrics, chart), 1) for chart in of_helm}
    upgrades = {}
    for chart in list(of_helm)[UPGRADE_STEP // 2 :: UPGRADE_STEP] or list(of_helm)[:1]:
        with tempfile.TemporaryDirectory() as folder:
            try:
                upgrades[chart] = upgrade(program, chart, Path(folder))
            except (subprocess.CalledProcessError, RuntimeError) as error:
                print(error, file=sys.stderr)
                upgrades[chart] = (math.inf, math.inf)
        print(f"{chart.name}: Helm {of_helm[chart]:.3f}, template {templates[chart][0]:.3f}, upgrade {upgrades[chart]}", file=sys.stderr)

    print("| medians | charts | unfinished | calls | CPU ms | `helm template` | ratio |\n|---|---|---|---|---|---|---|")
    for title, results in (("the handler `template`", templates), ("an upgrade", upgrades)):
        seconds, calls = zip(*results.values(), strict=True)
        ours, theirs = 1000 * median(seconds), 1000 * median(of_helm[chart] for chart in results)
        unfinished = seconds.count(math.inf)
        print(f"| {title} | {len(seconds)} | {unfinished} | {median(calls):g} | {ours:.0f} | {theirs:.0f} | {ours / theirs:.1f} |")


if __name__ == "__main__":
    main(*sys.argv[1:])
