"""Commands, logs, reviews, discovery and links."""

from datetime import timedelta

from configurator_sdk import Output, http
from configurator_sdk.cluster import Cluster, Object, reconciler
from configurator_sdk.kubernetes import LOCAL_SUBJECT_ACCESS_REVIEW

DB = ("default", "db-0")


@reconciler("straight-workload")
def workload(_: Object, cluster: Cluster) -> Output:
    dump = cluster.exec(*DB, ["dump", "a b", "é"], stdin=b"\xff\0", binary=True, timeout=timedelta(seconds=5))
    load = cluster.exec(*DB, ["load"], container="main", stdin=dump.stdout_bytes, check=False, limit_bytes=2)
    log = cluster.logs(*DB)
    tail = cluster.logs(*DB, container="main", tail_lines=2, limit_bytes=3, since_seconds=60, previous=True)
    spec = {"resourceAttributes": {"namespace": "default", "verb": "get"}, "user": "ada"}
    review = cluster.review(LOCAL_SUBJECT_ACCESS_REVIEW, spec, namespace="default")
    page = cluster.fetch(http.follow("api", cluster.fetch("endpoint://api/1").link("next") or ""))
    status = {
        "allowed": review.allowed,
        "dump": dump.stdout,
        "load": [load.exit_code, load.stderr, load.truncated],
        "logs": [log.text, tail.text, tail.truncated] if log and tail else None,
        "major": cluster.server_version().major,
        "next": page.status,
        "plurals": [kind.plural for kind in cluster.kinds() if kind.group == "test.example"],
    }
    return Output().status(status)
