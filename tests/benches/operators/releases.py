"""Keeps many releases of one chart with the host and with Operator SDK's Helm operator, and counts their requests.

Usage: releases.py PROGRAM HELM HELM_OPERATOR COUNT. `cargo xtask bench charts` provides the servers and the packages.
"""

import json
import re
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

import requests
from charts import GROUP, Metrics, owner, scaffold
from plane import servers, wait

OWNERS = f"/apis/{GROUP}/v1alpha1/namespaces/default/apps"
# The Helm operator reconciles each release once in this period.
PERIOD_SECONDS = 60
# The host writes the status of a set within five seconds.
QUIET_SECONDS = 6
UPGRADES = 5


class Releases:
    def __init__(self, plane):
        self.plane, self.session = plane, requests.Session()
        self.session.trust_env, self.session.verify = False, plane.info["ca"]
        self.session.headers["Authorization"] = f"Bearer {plane.info['kubernetes']['token']}"
        self.send("POST", "/api/v1/nodes", {"metadata": {"name": "node"}})

    def send(self, method, path, body=None):
        headers = {"Content-Type": "application/apply-patch+yaml"} if method == "PATCH" else {}
        response = self.session.request(method, self.plane.info["kubernetes"]["url"] + path, json=body, headers=headers, timeout=60)
        response.raise_for_status()
        return response.json()

    def deploy(self, count, tag):
        """Gives the first releases this image tag, and waits until they have rolled out."""
        for number in range(count):
            self.send("PATCH", f"{OWNERS}/r{number}?fieldManager=benchmark", owner(f"r{number}", {"image": {"tag": tag}}))
        wait(f"{count} releases", lambda: self.roll_out(tag) == count and self.ready() == count, seconds=900)
        time.sleep(QUIET_SECONDS)

    def roll_out(self, tag):
        """Acts as the scheduler, and counts the Deployments that run only this tag."""
        pods = "/api/v1/namespaces/default/pods"
        for name in (pod["metadata"]["name"] for pod in self.send("GET", f"{pods}?fieldSelector=spec.nodeName=")["items"]):
            self.send("POST", f"{pods}/{name}/binding", {"metadata": {"name": name}, "target": {"name": "node"}})
        return sum(
            one["spec"]["template"]["spec"]["containers"][0]["image"].endswith(tag)
            and one["status"].get("observedGeneration") == one["metadata"]["generation"]
            and all(one["status"].get(field) == 1 for field in ("replicas", "updatedReplicas", "readyReplicas"))
            for one in self.send("GET", "/apis/apps/v1/deployments")["items"]
        )

    def ready(self):
        conditions = (one for app in self.send("GET", OWNERS)["items"] for one in app.get("status", {}).get("conditions", []))
        return sum(one["type"] in ("Ready", "Deployed") and one["status"] == "True" for one in conditions)


def category(event):
    if "objectRef" not in event:
        return "discovery"
    if event["verb"] == "watch":
        return "watches"
    if event["objectRef"]["resource"] == "leases":
        return "leases"
    return "reads" if event["verb"] in ("get", "list") else "writes"


def count_requests(plane, title, divisor, action):
    """Counts the operator's requests during an action by category, and logs them by resource."""
    offset = Path(plane.info["kubernetes"]["audit"]).stat().st_size
    action()
    events = [one for one in plane.events(offset) if one["verb"] != "watch" or one["stage"] == "ResponseStarted"]
    targets = ((one["verb"], one.get("objectRef", {})) for one in events)
    details = Counter(f"{verb} {target.get('resource', 'discovery')} {target.get('subresource', '')}".strip() for verb, target in targets)
    print(f"{title}: {dict(details)}", file=sys.stderr)
    counts = Counter(map(category, events))
    return {f"{title}: {name}": counts[name] / divisor for name in ("reads", "writes", "discovery", "leases", "watches")}


def start_command(plane, program, helm, peer, metrics):
    """Installs the definitions for the chart that Helm and Operator SDK scaffold, and returns the operator's command."""
    folder = Path(plane.info["dir"])
    subprocess.check_output([helm, "create", folder / "web"])
    project = scaffold(program, folder / "web", folder)
    plane.apply((project / "crd.yaml").read_text())
    if not peer:
        plane.kubectl("create namespace configurator")
        plane.apply((project / "configurator.yaml").read_text())
        return [program, "run", "--kubeconfig", plane.kubeconfig, "--modules", project, "--metrics-listen", metrics.address]
    anything = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    patch = [{"op": "replace", "path": "/spec/versions/0/schema/openAPIV3Schema", "value": anything}]
    plane.kubectl(f"patch crd apps.{GROUP} --type=json --patch-file=/dev/stdin", json.dumps(patch))
    watches = folder / "watches.yaml"
    watches.write_text(json.dumps([{"group": GROUP, "version": "v1alpha1", "kind": "App", "chart": str(folder / "web")}]))
    return [peer, "run", "--watches-file", watches, "--metrics-bind-address", metrics.address, "--health-probe-bind-address=0"]


def measure(plane, program, helm, peer, count):
    releases, metrics = Releases(plane), Metrics()
    calls = "controller_runtime_reconcile_total" if peer else "configurator_calls_total"
    figures = {}

    def record(title, divisor, action):
        before = metrics.read()
        figures.update(count_requests(plane, title, divisor, action))
        used = metrics.read() - before
        figures[f"{title}: calls or reconciles"] = used[calls] / divisor
        figures[f"{title}: CPU ms"] = 1000 * used["process_cpu_seconds_total"] / divisor

    with plane.running(start_command(plane, program, helm, peer, metrics), has_vault=False) as process:
        # The upgrades come first, so that no periodic reconcile counts toward them.
        started, upgrades = time.monotonic(), min(UPGRADES, count)
        releases.deploy(upgrades, "old")
        record("one upgrade", upgrades, lambda: releases.deploy(upgrades, "new"))
        if peer and time.monotonic() - started > PERIOD_SECONDS:
            raise TimeoutError("the upgrades overlap with periodic reconciles; run the benchmark on an idle computer")
        releases.deploy(count, "new")
        record("one idle minute", 1, lambda: time.sleep(PERIOD_SECONDS))
        memory = dict(re.findall(r"(\w+):\s+(\d+) kB", Path(f"/proc/{process.pid}/status").read_text()))
        return figures | {"MiB at the end": int(memory["VmRSS"]) / 1024, "MiB at the peak": int(memory["VmHWM"]) / 1024}


def main(program, helm, helm_operator, count):
    columns = []
    for peer in (None, helm_operator):
        with servers(program, "-controllers", "-kwok") as plane:
            columns.append(measure(plane, program, helm, peer, int(count)))
    print(f"| {count} releases | host | Helm operator |\n|---|---|---|")
    for name in columns[0]:
        print(f"| {name} | {' | '.join(f'{round(column[name], 1):g}' for column in columns)} |")


if __name__ == "__main__":
    main(*sys.argv[1:])
