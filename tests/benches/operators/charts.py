"""The parts that both benchmarks of charts use."""

import re
import socket
import subprocess
from collections import Counter
from contextlib import closing
from http.client import HTTPConnection

GROUP = "charts.example.org"


def scaffold(program, chart, folder):
    """Writes the operator of a chart, and returns its folder."""
    command = [program, "new", "--from-chart", chart, "--group", GROUP, "--kind", "App", "app"]
    result = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if result.returncode:
        raise RuntimeError(result.stderr)
    return folder / "app"


def owner(name, values):
    return {"apiVersion": f"{GROUP}/v1alpha1", "kind": "App", "metadata": {"name": name, "namespace": "default"}, "spec": values}


class Metrics:
    """A free address on loopback, and the metrics that an operator serves there."""

    def __init__(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.address = f"127.0.0.1:{listener.getsockname()[1]}"

    def read(self, *labels):
        """Returns the sum of each metric's series that have these label values."""
        with closing(HTTPConnection(self.address, timeout=30)) as connection:
            connection.request("GET", "/metrics")
            text = connection.getresponse().read().decode()
        sums = Counter()
        for name, series, value in re.findall(r"(?m)^(\w+)(\{.*\})? (\S+)$", text):
            if all(f'"{label}"' in series for label in labels):
                sums[name] += float(value)
        return sums
