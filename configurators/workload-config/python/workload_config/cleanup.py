"""The phase for deleted Deployments. It needs only their names, namespaces and uids."""

from configurator_sdk import Accepts, Input, Output, handler, request

from .deployment import Identity

__all__ = ["cleanup"]


@handler(
    "cleanup",
    accepts=Accepts.BATCH,
    description="Deletes the configuration of deleted Deployments.",
)
def cleanup(input: Input) -> Output:
    """Deletes the entry of each Deployment of the batch. The entry of a newer Deployment with the same name has another uid, and is kept.
    """
    output = Output()
    for watched in input.objects:
        identity = Identity(watched.metadata)
        delete = identity.entry().delete()
        output.request(request(identity.request_name("config"), delete, of=identity.object_ref()))
    return output
