"""Reports each event of the ConfigMaps in a namespace, with an informer of the official Python client.

It prints one JSON document per line, and exits when its standard input closes.
"""

import json
import sys
import threading

import kubernetes
from kubernetes.informer import ADDED, DELETED, MODIFIED, SharedInformer

# Events come from a thread, and lines must not interleave.
output_lock = threading.Lock()


def emit(**fields):
    with output_lock:
        sys.stdout.write(json.dumps(fields, sort_keys=True) + "\n")
        sys.stdout.flush()


def handler_for(event):
    def handle(found):
        emit(did=event, name=found.metadata.name, data=found.data or {})

    return handle


def main(namespace):
    kubernetes.config.load_kube_config()
    core = kubernetes.client.CoreV1Api()
    informer = SharedInformer(core.list_namespaced_config_map, namespace=namespace, label_selector="watched=yes")
    for event in (ADDED, MODIFIED, DELETED):
        informer.add_event_handler(event, handler_for(event))
    informer.start()
    sys.stdin.read()


main(sys.argv[1])
