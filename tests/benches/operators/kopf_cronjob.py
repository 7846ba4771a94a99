"""The reconciler of `examples/cronjob` with kopf."""

from datetime import datetime
from zoneinfo import ZoneInfo

import kopf
from croniter import croniter
from kubernetes import client

OWNER = "batch.example.com/owner"


@kopf.index("jobs.batch", labels={OWNER: kopf.PRESENT})
def jobs(name, labels, status, **_):
    is_final = any(one["status"] == "True" and one["type"] in ("Complete", "Failed") for one in status.get("conditions", []))
    return {labels[OWNER]: (name, is_final)}


@kopf.timer("batch.example.com", "v2", "cronjobs", interval=1)
def tick(namespace, name, uid, meta, spec, status, patch, jobs, **_):
    active, finished = ([job for job, is_final in sorted(jobs.get(uid, [])) if is_final == wanted] for wanted in (False, True))
    obsolete, policy = finished[::-1][spec.get("historyLimit", 3) :], spec.get("concurrencyPolicy")
    now = datetime.now(ZoneInfo(spec["schedule"].get("timeZone", "UTC")))
    due = croniter(spec["schedule"]["cron"], now).get_prev(datetime)
    last = datetime.fromisoformat(status.get("lastScheduleTime", meta["creationTimestamp"]))
    is_due = due > last and (now - due).total_seconds() < spec.get("startingDeadlineSeconds", 3600)
    if is_due and not spec.get("suspend") and not (policy == "Forbid" and active):
        if (new := f"{name}-{due.timestamp():.0f}") not in active + finished:
            kopf.adopt(job := {"metadata": {"name": new, "labels": {OWNER: uid}}, "spec": spec["jobTemplate"]["spec"]})
            client.BatchV1Api().create_namespaced_job(namespace, job)
            obsolete, active = (obsolete + active, [new]) if policy == "Replace" else (obsolete, [*active, new])
        patch.status["lastScheduleTime"] = due.isoformat()
    for job in obsolete:
        client.BatchV1Api().delete_namespaced_job(job, namespace, propagation_policy="Background")
    if status.get("active", 0) != len(active):
        patch.status["active"] = len(active)
