"""Points NAME.NAMESPACE.DOMAIN at the load balancer of a Service, in Route 53, Cloud DNS or Azure DNS.

Each write is conditional: it fails if someone has created or changed the record since the look-up. So it is also safe to repeat.
"""

import json
from typing import Any
from xml.etree import ElementTree
from xml.sax.saxutils import escape

from configurator_sdk import HandlerError, Output, http
from configurator_sdk.cluster import Cluster, Object, reconciler
from configurator_sdk.results import HttpResponse

TTL = 300
JSON = {"content-type": "application/json"}
# The values of each type of record.
Wanted = dict[str, list[str]]
# The TTL and the values of each name and type.
Records = dict[tuple[str, str], tuple[int, list[str]]]


@reconciler
def reconcile(service: Object, cluster: Cluster) -> Output:
    ingress = service.status.get("loadBalancer", {}).get("ingress", [])
    wanted: Wanted = {}
    for address in sorted({point["ip"] for point in ingress if "ip" in point}):
        wanted.setdefault("AAAA" if ":" in address else "A", []).append(address)
    if ingress and not wanted:
        wanted["CNAME"] = [ingress[0]["hostname"] + "."]
    return publish(service, cluster, wanted)


@reconciler
def cleanup(service: Object, cluster: Cluster) -> Output:
    return publish(service, cluster, {})


def publish(service: Object, cluster: Cluster, wanted: Wanted) -> Output:
    provider = {"route53": in_route53, "google": in_google, "azure": in_azure}[cluster.parameters["provider"]]
    provider(cluster, f"{service.name}.{service.namespace}", f"{cluster.parameters['owner']}/{service.namespace}/{service.name}", wanted)
    return Output()


def rivals(wanted: Wanted) -> list[str]:
    """Returns the types of the records that matter at a name. A CNAME tolerates no other."""
    return ["A", "AAAA", "CNAME", *(["CAA", "MX", "NS", "PTR", "SRV", "TXT"] if "CNAME" in wanted else [])]


def check_free(foreign: list[tuple[str, str]], wanted: Wanted) -> None:
    if foreign and wanted:
        name, kind = foreign[0]
        raise HandlerError(f"the {kind} record {name} belongs to someone else; delete it, or rename the Service")


def changes(found: Records, name: str, owner: str, wanted: Wanted) -> tuple[Records, Records]:
    """Returns what to delete and what to add in one transaction. A TXT record lists each value that the Service has published."""
    marker = (f"_owner.{name}", "TXT")
    _, listed = found.get(marker, (TTL, []))

    def marks(kind: str, values: list[str]) -> list[str]:
        return [f'"{owner} {kind} {value}"' for value in values]

    def is_owned(key: tuple[str, str]) -> bool:
        _, values = found[key]
        if key == marker:
            return all(mark.startswith(f'"{owner} ') for mark in listed)
        return bool(values) and marks(key[1], values) == [mark for mark in listed if mark.startswith(f'"{owner} {key[1]} ')]

    present = [key for key in [*((name, kind) for kind in rivals(wanted)), marker] if key in found]
    check_free([key for key in present if not is_owned(key)], wanted)
    goal: Records = {(name, kind): (TTL, values) for kind, values in wanted.items()}
    if goal:
        goal[marker] = (TTL, sorted(mark for kind, values in wanted.items() for mark in marks(kind, values)))
    deletions = {key: found[key] for key in present if is_owned(key) and goal.get(key) != found[key]}
    return deletions, {key: record for key, record in goal.items() if found.get(key) != record}


def in_route53(cluster: Cluster, label: str, owner: str, wanted: Wanted) -> None:
    name = f"{label}.{cluster.parameters['domain']}."
    found: Records = {}
    for start in (name, f"_owner.{name}"):
        listing = ElementTree.fromstring(checked(cluster.fetch(f"endpoint://route53/rrset?name={start}&maxitems=100")).body)
        for record in listing.findall(".//{*}ResourceRecordSet"):
            values = sorted(value.text or "" for value in record.findall(".//{*}Value"))
            found[record.findtext("{*}Name", ""), record.findtext("{*}Type", "")] = (int(record.findtext("{*}TTL", "0")), values)
    batch = ""
    for action, records in zip(("DELETE", "CREATE"), changes(found, name, owner, wanted), strict=True):
        for (full, kind), (ttl, values) in records.items():
            items = "".join(f"<ResourceRecord><Value>{escape(value)}</Value></ResourceRecord>" for value in values)
            fields = f"<Name>{full}</Name><Type>{kind}</Type><TTL>{ttl}</TTL><ResourceRecords>{items}</ResourceRecords>"
            batch += f"<Change><Action>{action}</Action><ResourceRecordSet>{fields}</ResourceRecordSet></Change>"
    if batch:
        root, space = "ChangeResourceRecordSetsRequest", "https://route53.amazonaws.com/doc/2013-04-01/"
        body = f'<{root} xmlns="{space}"><ChangeBatch><Changes>{batch}</Changes></ChangeBatch></{root}>'
        cluster.send("change", http.post("endpoint://route53/rrset/", headers={"content-type": "text/xml"}, body=body, repeatable=True))


def in_google(cluster: Cluster, label: str, owner: str, wanted: Wanted) -> None:
    name = f"{label}.{cluster.parameters['domain']}."
    found: Records = {}
    for exact in (name, f"_owner.{name}"):
        for record in checked(cluster.fetch(f"endpoint://google/rrsets?name={exact}")).json().get("rrsets", []):
            found[record["name"], record["type"]] = (record.get("ttl", 0), sorted(record.get("rrdatas", [])))
    deletions, additions = (
        [{"name": full, "type": kind, "ttl": ttl, "rrdatas": values} for (full, kind), (ttl, values) in records.items()]
        for records in changes(found, name, owner, wanted)
    )
    if deletions or additions:
        body = json.dumps({"deletions": deletions, "additions": additions})
        cluster.send("change", http.post("endpoint://google/changes", headers=JSON, body=body, repeatable=True))


def in_azure(cluster: Cluster, label: str, owner: str, wanted: Wanted) -> None:
    """Azure has no transactions, but the metadata of each record can say who has published which values."""
    urls = {kind: f"endpoint://azure/{kind}/{label}?api-version=2018-05-01" for kind in rivals(wanted)}
    found = {kind: checked(response).json() for kind, url in urls.items() if (response := cluster.fetch(url)).status != 404}
    marks = {kind: f"{owner} {' '.join(azure_values(record['properties']))}" for kind, record in found.items()}
    owned = {kind: record for kind, record in found.items() if record["properties"].get("metadata", {}).get("owner") == marks[kind]}
    check_free([(label, kind) for kind in found if kind not in owned], wanted)
    for kind in sorted(owned.keys() - wanted.keys()):
        cluster.send(f"delete-{kind}", http.send("DELETE", urls[kind], headers={"if-match": owned[kind]["etag"]}))
    for kind, values in wanted.items():
        mark = f"{owner} {' '.join(values).rstrip('.')}"
        if marks.get(kind) != mark or owned[kind]["properties"].get("TTL") != TTL:
            addresses = [{"ipv4Address" if kind == "A" else "ipv6Address": value} for value in values]
            content = {"CNAMERecord": {"cname": values[0]}} if kind == "CNAME" else {f"{kind}Records": addresses}
            metadata = owned[kind]["properties"]["metadata"] if kind in owned else {}
            body = json.dumps({"properties": {"TTL": TTL, "metadata": metadata | {"owner": mark}, **content}})
            condition = {"if-match": owned[kind]["etag"]} if kind in owned else {"if-none-match": "*"}
            cluster.send(f"put-{kind}", http.send("PUT", urls[kind], headers=JSON | condition, body=body))


def azure_values(properties: dict[str, Any]) -> list[str]:
    items = [*properties.get("ARecords", []), *properties.get("AAAARecords", []), properties.get("CNAMERecord", {})]
    return sorted(value.rstrip(".") for item in items for value in item.values())


def checked(response: HttpResponse) -> HttpResponse:
    if response.status != 200:
        raise HandlerError(f"the provider responded with {response.status}; check the zone, and that the role may list its records")
    return response
