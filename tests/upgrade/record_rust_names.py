"""Writes a Rust file that uses every public name of a release, from the JSON of its rustdoc.

Run it once for a new release, in the release's source tree:

    RUSTC_BOOTSTRAP=1 cargo rustdoc --lib --features cli,local-async,tower,reqwest-middleware \
        -- -Z unstable-options --output-format json --document-hidden-items
    python3 record_rust_names.py < target/doc/turnstile.json > tests/releases/COMMIT/names.rs

Each line uses one name with its types, and ends with that name as a comment. `engine` and `cli`
are left out. Of `api::v1` only the paths are used, because the protobuf definitions have a guard
of their own.
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterator
from typing import Any

Json = Any

HEADER = """\
// Every public name of this release. Written by tests/upgrade/record_rust_names.py.
#![allow(warnings)]
use {std::mem::forget, turnstile as t};
const fn any<T>() -> T { panic!() }
"""

LEFT_OUT = ("engine", "cli")

# Traits that programs cannot or need not name.
OTHER_TRAITS = {
    "Freeze",
    "RefUnwindSafe",
    "StructuralPartialEq",
    "TrivialClone",
    "UnsafeUnpin",
    "UnwindSafe",
}

# rustdoc names the private module in which an item of another crate is defined.
FOREIGN_MODULES = {
    "tokio::net::tcp::listener": "tokio::net",
    "reqwest::async_impl::request": "reqwest",
    "reqwest_middleware::middleware": "reqwest_middleware",
    "futures_core::stream": "futures_util::stream",
    "serde_core::ser": "serde",
    "serde_core::de": "serde",
    "std::io::error": "std::io",
    "std::collections::hash::map": "std::collections",
    "std::collections::btree::map": "std::collections",
    "std::collections::btree::set": "std::collections",
    "std::future::future": "std::future",
    "std::future::into_future": "std::future",
    "std::iter::traits::collect": "std::iter",
    "std::iter::traits::iterator": "std::iter",
    "std::iter::traits::exact_size": "std::iter",
    "std::net::socket_addr": "std::net",
    "std::net::ip_addr": "std::net",
    "std::num::nonzero": "std::num",
    "std::ops::arith": "std::ops",
    "std::ops::deref": "std::ops",
    "std::ops::drop": "std::ops",
    "std::ops::function": "std::ops",
    "std::ops::range": "std::ops",
    "std::slice::iter": "std::slice",
    "std::str::traits": "std::str",
}


class UnnameableError(Exception):
    """A type has no public path outside `engine`, or belongs to a crate that users do not have."""


class Crate:
    """The public items of a crate, and their types as Rust source."""

    def __init__(self, doc: Json) -> None:
        self.doc = doc
        self.items = sorted(self._walk(self.item(doc["root"]), ""), key=lambda found: found[0])
        self.paths = {item["id"]: f"t::{path}" for path, item in reversed(self.items)}
        self.self_type = ""

    def item(self, number: int) -> Json:
        return self.doc["index"].get(str(number))

    def _walk(self, module: Json, prefix: str) -> Iterator[tuple[str, Json]]:
        for number in module["inner"]["module"]["items"]:
            item = self.item(number)
            name, use = item["name"], item["inner"].get("use")
            if use:
                name, item = use["name"], self.item(use["id"])
            if item is None or prefix + name in LEFT_OUT:
                continue
            if use and use["is_glob"]:
                yield from self._walk(item, prefix)
                continue
            yield prefix + name, item
            if "module" in item["inner"]:
                yield from self._walk(item, f"{prefix}{name}::")

    def path(self, path: Json) -> str:
        name = self.paths.get(path["id"])
        if name is None:
            known = self.doc["paths"].get(str(path["id"]))
            if known is None or known["path"][0] in ("turnstile", "bincode"):
                raise UnnameableError
            crate, *modules, last = known["path"]
            module = "::".join(["std" if crate in ("core", "alloc") else crate, *modules])
            name = f"{FOREIGN_MODULES.get(module, module)}::{last}"
        return name + self.arguments(path["args"])

    def arguments(self, arguments: Json) -> str:
        if not arguments:
            return ""
        if call := arguments.get("parenthesized"):
            output = f" -> {self.type(call['output'])}" if call["output"] else ""
            return f"({', '.join(map(self.type, call['inputs']))}){output}"
        angle = arguments["angle_bracketed"]
        parts = [each.get("lifetime") or self.type(each["type"]) for each in angle["args"]]
        parts += [
            f"{each['name']} = {self.type(each['binding']['equality']['type'])}"
            for each in angle["constraints"]
        ]
        return f"<{', '.join(parts)}>" if parts else ""

    def bounds(self, bounds: Json) -> str:
        return " + ".join(
            bound.get("outlives") or self.path(bound["trait_bound"]["trait"])
            for bound in bounds
            if "use" not in bound
        )

    def type(self, of: Json) -> str:
        ((kind, value),) = of.items()
        match kind:
            case "resolved_path":
                return self.path(value)
            case "primitive" | "generic":
                return self.self_type if value == "Self" else value
            case "borrowed_ref":
                lifetime = f"{value['lifetime']} " if value["lifetime"] else ""
                return f"&{lifetime}{'mut ' * value['is_mutable']}{self.type(value['type'])}"
            case "tuple":
                return f"({''.join(self.type(part) + ',' for part in value)})"
            case "slice":
                return f"[{self.type(value)}]"
            case "array":
                return f"[{self.type(value['type'])}; {value['len']}]"
            case "impl_trait":
                return f"impl {self.bounds(value)}"
            case "qualified_path":
                return f"{self.type(value['self_type'])}::{value['name']}"
        raise UnnameableError

    def type_or_any(self, of: Json) -> str:
        """The type for a `let`, or `_` if it cannot be written there."""
        try:
            text = self.type(of)
        except UnnameableError:
            return "_"
        return "_" if "impl " in text else text

    def generics(self, *lists: Json) -> tuple[str, str]:
        """The parameters and the `where` clause of these generics together."""
        names, clauses = [], []
        for generics in lists:
            for parameter in generics["params"]:
                kind = parameter["kind"].get("type", {})
                if not kind.get("is_synthetic"):
                    names.append(parameter["name"])
                    if kind.get("bounds"):
                        clauses.append(f"{parameter['name']}: {self.bounds(kind['bounds'])}")
            for each in generics["where_predicates"]:
                bound = each["bound_predicate"]
                clauses.append(f"{self.type(bound['type'])}: {self.bounds(bound['bounds'])}")
        names.sort(key=lambda name: not name.startswith("'"))
        where = f" where {', '.join(clauses)}" if clauses else ""
        return f"<{', '.join(names)}>" if names else "", where


def call(crate: Crate, path: str, function: Json, *outer: Json) -> str:
    """A function that calls `path` with arguments of the released types."""
    parameters, arguments = [], []
    for number, (_, of) in enumerate(function["sig"]["inputs"]):
        try:
            parameters.append(f"a{number}: {crate.type(of)}")
            arguments.append(f"a{number}")
        except UnnameableError:
            arguments.append("any()")
    names, where = crate.generics(*outer, function["generics"])
    returned, is_async = function["sig"]["output"] or {"tuple": []}, function["header"]["is_async"]
    bound = returned.get("impl_trait", [{}])[0].get("trait_bound")
    if bound and bound["trait"]["path"].endswith("Future"):
        (constraint,) = bound["trait"]["args"]["angle_bracketed"]["constraints"]
        returned, is_async = constraint["binding"]["equality"]["type"], True
    output = crate.type_or_any(returned)
    value = f"{path}({', '.join(arguments)}){'.await' * is_async}"
    head = f"fn f{names}({', '.join(parameters)}){where}"
    if function["header"]["is_const"]:
        return f"const {head} {{ forget::<{output}>({value}); }}"
    return f"{'async ' * is_async}{head} {{ let _: {output} = {value}; }}"


def fields_of(crate: Crate, kind: Json) -> tuple[list[Json], bool]:
    """The public fields of a struct or a variant, and whether it has no others."""
    shape = {} if isinstance(kind, str) else kind
    named = shape.get("plain") or shape.get("struct") or {}
    numbers = named.get("fields", shape.get("tuple", []))
    is_whole = None not in numbers and not named.get("has_stripped_fields")
    return [crate.item(number) for number in numbers if number is not None], is_whole


def data(crate: Crate, name: str, item: Json) -> Iterator[tuple[str, str]]:
    """Uses the fields and variants of a type, and matches it whole if the release allows that."""
    ((kind, inner),) = item["inner"].items()
    names, _ = crate.generics(inner["generics"])
    head = f"fn f{names}(x: t::{name}{names})"
    shapes = [(name, item, inner.get("kind"))]
    if kind == "enum":
        variants = [crate.item(number) for number in inner["variants"]]
        shapes = [(f"{name}::{v['name']}", v, v["inner"]["variant"]["kind"]) for v in variants]
        if "non_exhaustive" not in item["attrs"]:
            arms = " | ".join(
                f"t::{path}" + " { .. }" * (shape != "plain") for path, _, shape in shapes
            )
            yield f"{name} is exhaustive", f"{head} {{ match x {{ {arms} => {{}} }} }}"
    for path, owner, shape in shapes:
        fields, is_whole = fields_of(crate, shape)
        if kind == "enum":
            pattern = f"t::{path}" + " { .. }" * (shape != "plain")
            yield path, f"{head} {{ if let {pattern} = x {{}} }}"
        for field in fields:
            of = crate.type_or_any(field["inner"]["struct_field"])
            body = f"if let t::{path} {{ {field['name']}: v, .. }} = x {{ let _: {of} = v; }}"
            yield f"{path}.{field['name']}", f"{head} {{ {body} }}"
        if is_whole and shape != "plain" and "non_exhaustive" not in owner["attrs"]:
            values = ", ".join(f"{field['name']}: any()" for field in fields)
            literal = f"let _: t::{name}{names} = t::{path} {{ {values} }};"
            yield f"{path} as a literal", f"fn f{names}() {{ {literal} }}"


def implementations(crate: Crate, name: str, item: Json) -> Iterator[tuple[str, str]]:
    """Uses the methods, constants and traits of a type."""
    (inner,) = item["inner"].values()
    traits = []
    for block in (crate.item(number)["inner"]["impl"] for number in inner["impls"]):
        trait = block["trait"]
        if block["blanket_impl"] or block["is_negative"]:
            continue
        if trait and (trait["path"] in OTHER_TRAITS or block["generics"]["params"]):
            continue
        try:
            crate.self_type = crate.type(block["for"])
            if trait:
                traits.append((crate.self_type, crate.path(trait)))
                continue
        except UnnameableError:
            continue
        for member in map(crate.item, block["items"]):
            label, path = f"{name}::{member['name']}", f"<{crate.self_type}>::{member['name']}"
            if function := member["inner"].get("function"):
                yield label, call(crate, path, function, block["generics"])
            else:
                of = crate.type_or_any(member["inner"]["assoc_const"]["type"])
                yield label, f"fn f() {{ let _: {of} = {path}; }}"
    for subject in sorted({subject for subject, _ in traits}):
        bounds = " + ".join(sorted(trait for each, trait in traits if each == subject))
        clause = re.sub(r"&(?!')", "&'static ", f"{subject}: {bounds}").replace("'_", "'static")
        yield f"{name} has its traits", f"fn f() where {clause} {{}}"


def uses(crate: Crate) -> Iterator[tuple[str, str]]:
    """Each public name, with an item that uses it."""
    for name, item in crate.items:
        ((kind, inner),) = item["inner"].items()
        yield name, f"use t::{name} as _;"
        if name.startswith("api::v1"):
            continue
        if kind == "function":
            yield f"{name}()", call(crate, f"t::{name}", inner)
        elif kind in ("constant", "static"):
            of = crate.type_or_any(inner["type"])
            yield f"{name} has its type", f"fn f() {{ let _: &{of} = &t::{name}; }}"
        elif kind in ("struct", "enum"):
            yield from data(crate, name, item)
            yield from implementations(crate, name, item)


def main() -> None:
    sys.stdout.write(HEADER)
    for number, (name, code) in enumerate(uses(Crate(json.load(sys.stdin)))):
        short = code.replace("fn f", f"fn f{number}", 1)
        sys.stdout.write(f"{short} // {name}\n")


if __name__ == "__main__":
    main()
