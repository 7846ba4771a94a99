"""Counts the lines and the API requests of the example operators, and of the same operators with kopf.

Usage: compare.py PROGRAM MODULES [EXAMPLE...]. `cargo xtask bench operators` provides the servers and the packages.
"""

import re
import sys
from pathlib import Path

import yaml
from plane import Plane, servers

HERE = Path(__file__).resolve().parent
EXAMPLES = HERE.parents[2] / "examples"


def read(example, name):
    return (EXAMPLES / example / name).read_text()


# Each of these functions brings its operator to a steady state, yields, makes one change, and waits for its result.


def reloader(plane):
    sample = read("reloader", "sample.yaml")
    plane.apply(sample)
    yield
    generation = "get deployment web -o jsonpath={.metadata.generation}"
    before = int(plane.kubectl(generation))
    plane.apply(sample.replace("color: red", "color: blue"))
    plane.until(generation, str(before + 1))


def replicator(plane):
    plane.apply(read("secret-replicator", "sample.yaml"))
    plane.until("get secrets -n shop -o name", "secret/registry")
    yield
    plane.apply("apiVersion: v1\nkind: Namespace\nmetadata: {name: blog, labels: {team: web}}")
    plane.until("get secrets -n blog -o name", "secret/registry")


def vault_sync(plane):
    plane.vault("kv/data/teams/default/db", data={"password": "old"})
    plane.apply(read("vault-sync", "sample.yaml").replace("60", "1"))
    plane.until("get vaultsecret db -o jsonpath={..reason}", "Synced")
    yield
    plane.vault("kv/data/teams/default/db", data={"password": "new"})
    plane.until("get secret db -o jsonpath={.data.password}", "bmV3")


def accounts(plane):
    plane.kubectl("create secret generic users-api --from-literal=token=example")
    for name in ("ada", "bob"):
        plane.apply(read("accounts", "account.yaml").replace("name: ada", f"name: {name}"))
        plane.until(f"get account {name} -o jsonpath={{.status.id}}", "7")
        if name == "ada":
            yield


def cronjob(plane):
    pod = {"restartPolicy": "Never", "containers": [{"name": "report", "image": "busybox"}]}
    spec = {"schedule": {"cron": "* * * * *"}, "jobTemplate": {"spec": {"template": {"spec": pod}}}}
    plane.apply(yaml.dump({"apiVersion": "batch.example.com/v2", "kind": "CronJob", "metadata": {"name": "report"}, "spec": spec}))
    active = "get cronjobs.batch.example.com report -o jsonpath={.status.active}"
    plane.until(active, "1")
    yield
    plane.until(active, "2")


# The change, the folder of the module, and the files of the handlers.
OPERATORS = {
    "reloader": (reloader, "javascript", ["index.ts"]),
    "secret-replicator": (replicator, "python", ["secret_replicator.py"]),
    "vault-sync": (vault_sync, "python", ["vault_sync.py"]),
    "accounts": (accounts, "", ["src/lib.rs", "src/account.rs"]),
    "cronjob": (cronjob, "go", ["cronjob.go", "schedule.go"]),
}


def count_lines(text):
    """Counts the lines that are not blank, comments or imports."""
    lines = re.sub(r"(?s)import \(.*?\)", "", text).splitlines()
    return sum(not re.match(r'\s*($|//|# |""")|(import|from|use|mod|package) ', line) for line in lines)


def manifests(plane, example, *names):
    """Returns manifests of an example. kopf cannot convert, so the comparison has one version of each kind and no webhooks."""
    text = "\n---\n".join(read(example, name) for name in names if (EXAMPLES / example / name).exists())
    objects = list(filter(None, yaml.safe_load_all(text.replace("https://api.", "http://api.").replace("api.example.com", plane.users))))
    for spec in (one.get("spec", {}) for one in objects):
        spec.pop("webhooks", None)
        if "versions" in spec:
            spec["versions"] = [spec["versions"][-1] | {"storage": True}]
    return yaml.dump_all(objects)


def measure(plane: Plane, framework, example, program, modules):
    change, language, files = OPERATORS[example]
    plane.apply(manifests(plane, example, "namespace.yaml", "definition.yaml", "policy.yaml"))
    if framework == "kopf":
        sources = [HERE / f"kopf_{example.replace('-', '_')}.py"]
        command = [sys.executable, "-m", "kopf", "run", "--standalone", "--all-namespaces", HERE / "kopf_settings.py", *sources]
    else:
        sources = [EXAMPLES / example / name for name in files]
        plane.apply(manifests(plane, example, "configurator.yaml"))
        command = [program, "run", "--kubeconfig", plane.kubeconfig, "--modules", Path(modules, language), "--cluster-store=false"]
        command += ["--config", EXAMPLES / "vault-sync/settings.toml"]
    with plane.running(command):
        if framework != "kopf":
            plane.kubectl("wait --for=condition=Ready configurators,clusterconfigurators --all --timeout=10m")
        steps = change(plane)
        next(steps)
        before = len(plane.settled_requests())
        next(steps, None)
        sent = plane.settled_requests()[before:]
        plane.kubectl("delete configurators,clusterconfigurators,configuratorpolicies --all --timeout=2m")
    lines = sum(count_lines(source.read_text()) for source in sources)
    print(f"| {example} | {framework} | {lines} | {len(sent)} | {', '.join(sent)} |", flush=True)


def main(program, modules, *examples):
    print("| example | framework | lines | requests | |\n|---|---|---|---|---|")
    for framework in ("configurator", "kopf"):
        with servers(program) as plane:
            for example in examples or OPERATORS:
                measure(plane, framework, example, program, modules)


if __name__ == "__main__":
    main(*sys.argv[1:])
