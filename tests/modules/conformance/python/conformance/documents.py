"""Handlers that read, create and pass on documents."""

from typing import Any

from configurator_sdk import Input, Output, desired_entry, desired_set, handler, request
from configurator_sdk.kubernetes import CONFIG_MAP


@handler("object", description="Passes on the object, parsed and raw.")
def object(input: Input) -> Output:
    return Output().pass_on("read", input.object).pass_on("untouched", input.object_json)


@handler("numbers", description="Reads numbers.")
def numbers(input: Input) -> Output:
    """Handles integers of at most 53 bits and fractions, which every language supports."""
    values = input.object["numbers"]
    integer, fraction = values["integer"], values["fraction"]
    return Output().data(
        {
            "doubled": integer * 2,
            "halved": fraction / 2,
            "negative": -integer,
            "list": [values["zero"], integer, fraction],
        }
    )


@handler("unicode", description="Unicode strings.")
def unicode(input: Input) -> Output:
    text = input.object["text"]
    body = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"namespace": "shop", "name": "texts"},
        "data": {
            text: "key",
            "quoted": f'"{text}"',
            "control": "\0\x1f\t\n\x7f",
            "escapes": "\\ / < > & ' \u2028",
            "astral": "𝄞 🙂 汉字",
        },
    }
    apply = request(f"名-{text}", CONFIG_MAP.apply("shop", "texts", body))
    return Output(apply).pass_on("points", [ord(character) for character in text])


@handler("deep", description="A deep document.")
def deep(input: Input) -> Output:
    """Nests arrays to the depth of the parameter `levels`. The innermost array is empty."""
    nested: list[Any] = []
    for _ in range(1, input.parameters.get("levels", 1)):
        nested = [nested]
    return Output().pass_on("nested", nested)


@handler("large", description="A large document.")
def large(input: Input) -> Output:
    """Creates the number of items that the parameter `items` specifies."""
    items = [
        {"index": i, "name": f"item-{i}", "even": i % 2 == 0, "tags": ["a", "b", None]}
        for i in range(input.parameters.get("items", 0))
    ]
    return Output().pass_on("items", items)


@handler("ecosystem-awkward")
def awkward(input: Input) -> Output:
    """Cuts the last character of the title in two, and passes the parsed object on in every way."""
    title = input.object["title"][:-1] + "\ud83d"
    read = {**input.object, "title": title}
    copy = request("copy", CONFIG_MAP.apply("shop", "texts", read))
    return Output(copy).desired(desired_set(desired_entry("member", read))).status(read).event("Cut", title)
