"""The kind MyKind. Docstrings and descriptions appear in the CRD."""

from dataclasses import dataclass, field
from typing import Annotated, Literal

from mashumaro import DataClassDictMixin
from mashumaro.jsonschema.annotations import Maximum, Minimum, MinLength


@dataclass
class MyKindSpec(DataClassDictMixin):
    """The desired state of a MyKind."""

    image: Annotated[str, MinLength(1)] = field(metadata={"description": "The container image."})
    replicas: Annotated[int, Minimum(0), Maximum(2**31 - 1)] = field(default=1, metadata={"description": "The number of Pods."})


@dataclass
class Condition:
    """One aspect of the state of a MyKind."""

    type: str
    status: Literal["True", "False", "Unknown"]
    reason: str
    message: str
    lastTransitionTime: str
    observedGeneration: int | None = None


@dataclass
class MyKindStatus:
    """The observed state of a MyKind."""

    observedGeneration: int | None = None
    conditions: list[Condition] | None = None


@dataclass
class MyType:
    """An application that runs one image."""

    spec: MyKindSpec
    status: MyKindStatus | None = None
