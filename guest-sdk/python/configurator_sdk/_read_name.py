"""Names a read after its target, so that the order of reads may differ between calls. All SDKs derive the same names."""

from . import wire

MAX_LABEL = 200
"""The longest label, in bytes, that leaves room for the rest of a name."""


def of(request: wire.ResourceRequest) -> str:
    """Returns the name of a read. URLs and selectors may be confidential, so it has only their hash (FNV-1a)."""
    label, hidden = target(request.operation)
    hidden += request.partition or ""
    if len(label.encode(errors="replace")) > MAX_LABEL:
        label, hidden = "long", hidden + label
    if not hidden:
        return f"read#{label}"
    digest = 0x811C9DC5
    for byte in hidden.encode(errors="replace"):
        digest = ((digest ^ byte) * 0x01000193) & 0xFFFFFFFF
    return f"read#{label} {digest:08x}"


def target(operation: wire.Operation) -> tuple[str, str]:
    """Returns the readable part and the hidden part of a target."""
    read = operation.value
    match read:
        case wire.KubernetesResourceRequest(plural="", kind=""):
            return read.name or "kinds", ""
        case wire.KubernetesResourceRequest():
            resource = f"{read.plural}.{read.group}" if read.group else read.plural
            # Even the hash of a token must stay out of a name.
            body = None if read.plural == "tokenreviews" else read.resource_body
            hidden = (read.subresource, read.label_selector, read.field_selector, body)
            return f"{resource} {read.namespace}/{read.name}", "".join(filter(None, hidden))
        case wire.ConfigBasicRequest():
            return f"config {read.key}", ""
        case wire.ConfigTwoLayersRequest():
            return f"config {read.second_path}/{read.third_path}", ""
        case wire.ConfigResourceRequest():
            return f"config {read.namespace or ''}/{read.resource_name}", read.workload_kind or ""
        case wire.SecretRequest():
            return f"secret {read.secret_name}", ""
        case wire.HttpRequest():
            return "http", read.url
        case wire.ExtensionRequest():
            return f"member {read.target}", ""
    return "config", ""
