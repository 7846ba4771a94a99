"""Straight-line handlers."""

import random
import secrets
from contextlib import suppress
from datetime import timedelta

from configurator_sdk import Output, http, log, request
from configurator_sdk.cluster import Cluster, Object, desired, reconciler
from configurator_sdk.configstore import Basic, Entry, TwoLayers
from configurator_sdk.kubernetes import CONFIG_MAP, DEPLOYMENT, SECRET

USER = "https://api.example/users/ada"


@reconciler("straight-members")
def members(app: Object, cluster: Cluster) -> Output:
    settings = cluster.get(CONFIG_MAP, "default", "settings")
    web = cluster.member("web")
    status = {"level": settings["data"]["level"] if settings else "", "ready": web.status.get("readyReplicas", 0) if web else 0}
    return desired(web=app.spec["web"]).status(status)


@reconciler("straight-account")
def account(_: Object, cluster: Cluster) -> Output:
    zone, token = cluster.config("zone"), cluster.secret("token")
    user = cluster.fetch(USER)
    if user.status == 404:
        user = cluster.send("create", http.post(USER)).response
    return Output().status({"id": user.json()["id"], "token": len(token), "zone": zone}).again(timedelta(hours=1))


@reconciler("straight-cleanup")
def cleanup(_: Object, cluster: Cluster) -> None:
    cluster.send("delete", http.send("DELETE", USER))


@reconciler("straight-edges")
def edges(_: Object, cluster: Cluster) -> Output:
    log.info("before the reads")
    try:
        login = cluster.get(SECRET, "default", "login")
    except BaseException:  # noqa: BLE001 - swallows the suspension on purpose
        log.warn("swallowed")
        with suppress(BaseException):
            cluster.send("wrong", http.post(USER))
        return Output().status({"wrong": True})
    reads = [
        SECRET.get("default", "login"),
        Basic(login["data"]["key"] if login else "").get(),
        Basic("é" * 101).get(),
        TwoLayers("a", "b").get(),
        Entry.workload("default", "Deployment", "web").get(),
        DEPLOYMENT.get("default", "absent"),
    ]
    found = sum(result.error is None for result in cluster.read_all(reads))
    listed = cluster.list(SECRET, "default", labels="app=web")
    log.info("after the reads")
    return Output().status({"found": found, "listed": len(listed)})


@reconciler("straight-step")
def step(_: Object, cluster: Cluster) -> Output:
    last = cluster.input.last
    if last is None:
        cluster.send("start", http.post(USER))
        return Output(request("note", Basic("zone").get())).again(timedelta(minutes=1))
    return Output().status({"earlier": len(last.results.all()), "polled": cluster.fetch(USER).status})


@reconciler("straight-origin")
def origin(_: Object, cluster: Cluster) -> Output:
    cluster.get(CONFIG_MAP, "default", "settings", follow=[".data.level"])
    listed = cluster.list(SECRET, "default", metadata_only=True, follow=[])
    trigger = cluster.trigger
    detail = f"{trigger.object.plural} {trigger.object.name}" if trigger.object else ""
    if trigger.time:
        detail = f"{trigger.time} {secrets.token_hex(8)}"
    return Output().status({"args": len(cluster.input.args), "detail": detail, "hasData": "data" in listed[0], "kind": trigger.kind})


@reconciler("straight-reads")
def reads(app: Object, cluster: Cluster) -> Output:
    seen = ""
    for name in app.spec["reads"].split(" "):
        if name == "-":
            cluster.config("zone")
        elif found := cluster.get(CONFIG_MAP, "default", name):
            seen += found["data"]["text"]
        log.info(f"has read {name}")
    return Output().status({"number": f"{random.random()} {secrets.token_hex(8)}", "seen": seen})
