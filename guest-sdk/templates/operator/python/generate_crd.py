"""Generates the CRD from the types."""

from pathlib import Path
from typing import Any

import yaml
from mashumaro.jsonschema import build_json_schema
from mashumaro.jsonschema.plugins import DocstringDescriptionPlugin
from myobject_types import MyType


def structural(schema: dict[str, Any]) -> dict[str, Any]:
    """Reduces a JSON schema to the form that Kubernetes accepts."""
    match schema.get("anyOf"):
        case [inner, {"type": "null"}]:
            schema = inner | schema | {"anyOf": None}
    schema = {key: value for key, value in schema.items() if value is not None and key not in ("title", "propertyNames")}
    if "enum" in schema:
        schema.setdefault("type", "string" if isinstance(schema["enum"][0], str) else "integer")
    if "properties" in schema:
        schema.pop("additionalProperties", None)
        schema["properties"] = {name: structural(inner) for name, inner in schema["properties"].items()}
    return schema | {key: structural(schema[key]) for key in ("items", "additionalProperties") if key in schema}


root = structural(build_json_schema(MyType, plugins=[DocstringDescriptionPlugin()]).to_dict())
root["properties"]["status"]["properties"]["conditions"] |= {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["type"]}
# Until the host reports, tools such as `helm install --wait` keep waiting.
root["properties"]["status"]["default"] = {"observedGeneration": -1}
version = {"name": "v1", "served": True, "storage": True, "subresources": {"status": {}}, "schema": {"openAPIV3Schema": root}}
crd = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "mykinds.example.org"},
    "spec": {"group": "example.org", "scope": "Namespaced", "names": {"kind": "MyKind", "plural": "mykinds"}, "versions": [version]},
}
folder = Path(__file__).parent
(folder / "crds/example.org_mykinds.yaml").write_text(yaml.safe_dump(crd, sort_keys=False) + (folder / "conversion.txt").read_text())
