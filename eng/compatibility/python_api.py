"""Lists the exports of the Python package, so that a compatible change only adds lines."""

import dis
import importlib
import inspect
import re
from collections.abc import Callable, Iterator
from inspect import Parameter

PACKAGE = "ordo_client"
PROTOCOL_METHODS = {"__init__", "__str__", "__enter__", "__exit__", "__aenter__", "__aexit__"}


def list_exports() -> Iterator[str]:
    package = importlib.import_module(PACKAGE)
    exports = {name: getattr(package, name) for name in package.__all__}
    for name, export in exports.items():
        if inspect.isclass(export):
            lines = describe_class(name, export, set(exports))
        elif inspect.isfunction(export):
            lines = describe_function(name, export)
        else:
            lines = iter([f"{name}: {type(export).__name__}"])
        # The module that defines a type is private, and may change.
        yield from (re.sub(rf"\b({PACKAGE}\.\w+|typing|collections\.abc)\.", "", line) for line in lines)


def describe_class(name: str, cls: type, exports: set[str]) -> Iterator[str]:
    for base in cls.__mro__:
        if not is_private_class(base, exports) and base is not object:
            yield f"class {name}" if base is cls else f"{name} extends {base.__name__}"
        for field, annotation in inspect.get_annotations(base).items():
            if not field.startswith("_"):
                yield f"{name}.{field}: {inspect.formatannotation(annotation)}"
        if inspect.isfunction(constructor := vars(base).get("__init__")):
            assigned = (step.argval for step in dis.get_instructions(constructor) if step.opname == "STORE_ATTR")
            yield from (f"{name}.{field}" for field in assigned if not field.startswith("_"))

    for member_name, member in inspect.getmembers(cls):
        if member_name.startswith("_") and member_name not in PROTOCOL_METHODS:
            continue
        if isinstance(member, property) and member.fget:
            annotation = inspect.signature(member.fget).return_annotation
            yield f"{name}.{member_name}: {inspect.formatannotation(annotation)}"
        elif inspect.isfunction(member) or inspect.ismethod(member):
            # Users cannot call a constructor that needs a private type.
            if not any(is_private_class(parameter.annotation, exports) for parameter in get_parameters(member)):
                yield from describe_function(f"{name}.{member_name}", member)


def describe_function(name: str, function: Callable[..., object]) -> Iterator[str]:
    """Gives each optional parameter its own line, because a new one breaks no caller."""
    signature = inspect.signature(function)
    parameters = get_parameters(function)
    required = [parameter for parameter in parameters if parameter.default is Parameter.empty]
    is_async = inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function)
    yield f"{'async ' if is_async else ''}{name}{signature.replace(parameters=required)}"
    for position, parameter in enumerate(parameters, 1):
        if parameter not in required:
            place = "keyword" if parameter.kind is Parameter.KEYWORD_ONLY else f"argument {position}"
            yield f"{name} accepts {place} {parameter}"


def get_parameters(function: Callable[..., object]) -> list[Parameter]:
    return [parameter for parameter in inspect.signature(function).parameters.values() if parameter.name != "self"]


def is_private_class(value: object, exports: set[str]) -> bool:
    return inspect.isclass(value) and value.__module__.startswith(PACKAGE) and value.__name__ not in exports
