//! Derives the schemas of bodies, and adapts those of schemars to the conventions of this API.

use schemars::generate::SchemaSettings;
use schemars::transform::{RecursiveTransform, Transform as _};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Map, Value, json};

/// Collects the named schemas. Requests and responses have a generator each, because an `Option`
/// may be left out of a request, but is `null` in a response.
pub(super) struct Schemas {
    requests: SchemaGenerator,
    responses: SchemaGenerator,
}

impl Schemas {
    pub(super) fn new() -> Self {
        let settings = SchemaSettings::draft2020_12()
            .with(|settings| settings.definitions_path = "/components/schemas".into());
        Self {
            requests: settings.clone().for_deserialize().into_generator(),
            responses: settings.for_serialize().into_generator(),
        }
    }

    pub(super) fn of_request<T: JsonSchema>(&mut self) -> Value {
        adapted(self.requests.subschema_for::<T>())
    }

    pub(super) fn of_response<T: JsonSchema>(&mut self) -> Value {
        adapted(self.responses.subschema_for::<T>())
    }

    /// Returns the schema of a struct whose fields are parameters. It gets no name.
    pub(super) fn of_parameters<T: JsonSchema>(&mut self) -> Value {
        adapted(T::json_schema(&mut self.requests))
    }

    /// A type that travels both ways has the schema of requests, which requires fewer fields.
    pub(super) fn into_named(mut self) -> Map<String, Value> {
        let mut named = self.responses.take_definitions(false);
        named.extend(self.requests.take_definitions(false));
        let adapt = |schema| adapted(Schema::try_from(schema).expect("a schema"));
        named.into_iter().map(|(name, schema)| (name, adapt(schema))).collect()
    }
}

/// Joins the lines of a doc comment.
pub(super) fn unwrapped(comment: &str) -> String {
    comment.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn adapted(mut schema: Schema) -> Value {
    RecursiveTransform(adapt).transform(&mut schema);
    schema.to_value()
}

fn adapt(schema: &mut Schema) {
    let Some(schema) = schema.as_object_mut() else { return };
    if let Some(Value::String(description)) = schema.get_mut("description") {
        *description = unwrapped(description);
    }
    // The formats name types of Rust, which generators of clients do not know.
    if schema.remove("format").is_some_and(|format| format == "uint32") {
        schema.entry("maximum").or_insert(u32::MAX.into());
    }
    let required = schema.get("required").and_then(Value::as_array).cloned().unwrap_or_default();
    if let Some(Value::Object(fields)) = schema.get_mut("properties") {
        let optional = fields.iter_mut().filter(|(name, _)| !required.contains(&json!(name)));
        for field in optional.filter_map(|(_, field)| field.as_object_mut()) {
            forbid_null(field);
        }
    }
}

/// A response never has `null` in a field that can be left out. A request may, but generated clients
/// are simpler without it.
fn forbid_null(field: &mut Map<String, Value>) {
    field.retain(|keyword, value| !(keyword == "default" && value.is_null()));
    if let Some(Value::Array(words)) = field.get_mut("enum") {
        words.retain(|word| !word.is_null());
    }
    // schemars adds `null` as the second type or the second alternative.
    if let Some(kind) = field.get_mut("type").filter(|kinds| kinds[1] == "null") {
        *kind = kind[0].take();
    }
    if field.get("anyOf").is_some_and(|alternatives| alternatives[1]["type"] == "null")
        && let Some(alternatives) = field.remove("anyOf")
    {
        for (keyword, value) in alternatives[0].as_object().into_iter().flatten() {
            field.entry(keyword).or_insert_with(|| value.clone());
        }
    }
}
