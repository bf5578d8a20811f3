//! Connects the bodies of `/v1/upstreams` with the schemas of an upstream's fields.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Value, json};

use crate::gateway::{JsonNamedUpstream, JsonUpstream, upstream_schemas};

/// The fields of `Batching` that refer to the schema `JsonPointer`, which generated clients name.
const POINTERS: [&str; 3] = ["ids", "items", "id"];

/// Returns one schema, and adds those to which it refers.
fn schema(name: &str, generator: &mut SchemaGenerator) -> Schema {
    let mut all: Value = upstream_schemas().into_iter().collect();
    for name in POINTERS {
        let field = &mut all["Batching"]["properties"][name];
        let description = field.as_object_mut().and_then(|field| field.remove("description"));
        let named =
            json!({ "$ref": "#/components/schemas/JsonPointer", "description": description });
        let pointer = std::mem::replace(field, named);
        generator.definitions_mut().insert("JsonPointer".to_owned(), pointer);
    }
    for part in ["Batching", "UpstreamRoute", "UpstreamScope"] {
        generator.definitions_mut().insert(part.to_owned(), all[part].take());
    }
    all[name].take().try_into().expect("a schema")
}

macro_rules! named {
    ($($body:ty: $name:literal),+) => {$(
        impl JsonSchema for $body {
            fn schema_name() -> Cow<'static, str> {
                $name.into()
            }

            fn json_schema(generator: &mut SchemaGenerator) -> Schema {
                schema($name, generator)
            }
        }
    )+};
}

named!(JsonUpstream: "Upstream", JsonNamedUpstream: "NamedUpstream");
