"""The servers of the comparison: Kubernetes with an audit log, Vault, and the API of `examples/accounts`."""

import json
import os
import subprocess
import sys
import threading
import time
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import requests
import yaml

QUIET_SECONDS = 10


class Plane:
    def __init__(self, info, users):
        self.info, self.users = info, users
        self.kubectl("create serviceaccount operator")
        self.kubectl("create clusterrolebinding operator --clusterrole=cluster-admin --group=system:serviceaccounts:default")
        config = yaml.safe_load(Path(info["kubernetes"]["kubeconfig"]).read_text())
        config["users"][0]["user"] = {"token": self.kubectl("create token operator")}
        self.kubeconfig = Path(info["dir"], "operator.kubeconfig")
        self.kubeconfig.write_text(yaml.dump(config))
        self.vault("sys/mounts/kv", type="kv-v2")

    def kubectl(self, arguments, input=None):
        flags = ["--kubeconfig", self.info["kubernetes"]["kubeconfig"], "--cache-dir", self.info["dir"]]
        return subprocess.check_output(["kubectl", *flags, *arguments.split()], input=input, text=True).strip()

    def apply(self, manifests):
        if manifests:
            self.kubectl("apply --server-side -f -", manifests)
        if "CustomResourceDefinition" in manifests:
            self.kubectl("wait --for=condition=Established crd --all")

    def until(self, arguments, expected):
        wait(f"{expected} from kubectl {arguments}", lambda: self.kubectl(arguments) == expected)

    def vault(self, path, **body):
        url, headers = f"{self.info['vault']['url']}/v1/{path}", {"X-Vault-Token": self.info["vault"]["token"]}
        requests.post(url, json=body, headers=headers, verify=self.info["ca"], timeout=30).raise_for_status()

    def events(self, offset=0):
        """Returns the operators' events in the audit log, from this byte on."""
        lines = Path(self.info["kubernetes"]["audit"]).read_bytes()[offset:].split(b"\n")[:-1]
        return [one for one in map(json.loads, lines) if one["user"].get("username") == "system:serviceaccount:default:operator"]

    def requests(self):
        """Returns the operators' requests, except discovery, watches and those for a Configurator's own status."""
        events = [one for one in self.events() if "objectRef" in one]
        named = (f"{one['verb']} {one['objectRef']['resource']}/{one['objectRef'].get('subresource', '')}" for one in events)
        return [one.rstrip("/") for one in named if not one.startswith("watch") and "configurators" not in one]

    def settled_requests(self):
        def is_quiet():
            before = self.requests()
            time.sleep(QUIET_SECONDS)
            return self.requests() == before

        wait("an idle operator", is_quiet)
        return self.requests()

    @contextmanager
    def running(self, command, has_vault=True):
        """Runs an operator, and prints its log after a failure."""
        vault, before = self.info["vault"], self.requests()
        variables = os.environ | {
            "KUBECONFIG": str(self.kubeconfig),
            "CONFIGURATOR_HTTP_INTERNAL_HOSTS": f"{self.users}=127.0.0.1",
            "CONFIGURATOR_VAULT__ADDRESSES": vault["url"],
            "CONFIGURATOR_VAULT__CA": self.info["ca"],
            "CONFIGURATOR_VAULT__AUTH__METHOD": "token",
            "CONFIGURATOR_VAULT__AUTH__TOKEN": vault["token"],
            "REQUESTS_CA_BUNDLE": self.info["ca"],
            "USERS_TOKEN": "example",
            "USERS_URL": f"http://{self.users}/v1/users",
            "VAULT_ADDR": vault["url"],
            "VAULT_TOKEN": vault["token"],
        }
        if not has_vault:
            variables = {name: value for name, value in variables.items() if "VAULT" not in name}
        log = Path(self.info["dir"], "operator.log")
        with log.open("w") as file, subprocess.Popen(command, env=variables, stdout=file, stderr=file) as process:
            try:
                wait("the operator's first request", lambda: self.requests() != before)
                yield process
            except Exception:
                print(log.read_text(), file=sys.stderr)
                raise
            finally:
                process.kill()


def wait(description, condition, seconds=180, pause=2):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting for {description}")
        time.sleep(pause)


class Users(BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.users[self.path] = json.loads(self.rfile.read(int(self.headers["Content-Length"]))) | {"id": 7}
        self.do_GET()

    def do_GET(self):
        self.send_response_only(200 if self.path in self.server.users else 404)
        self.end_headers()
        self.wfile.write(json.dumps(self.server.users.get(self.path)).encode())


@contextmanager
def servers(program, *flags):
    api = HTTPServer(("127.0.0.1", 0), Users)
    api.users = {}
    threading.Thread(target=api.serve_forever, daemon=True).start()
    command = [json.loads(os.environ["TEST_SERVER_PROGRAMS"])["launcher"], "-stores=0", "-controllers=false", *flags]
    # The launcher stops the servers when its input closes.
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as launcher:
        plane = Plane(json.loads(launcher.stdout.readline()), f"127.0.0.1:{api.server_port}")
        plane.apply(subprocess.check_output([program, "crds"], text=True))
        yield plane
