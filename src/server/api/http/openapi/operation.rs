//! Describes one route by its declaration and the signature of its handler.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use schemars::JsonSchema;
use serde_json::{Value, json};

use super::schemas::{Schemas, unwrapped};
use super::{Described, Failure};
use crate::api::access::AuthorizedCaller;
use crate::api::http::Route;
use crate::api::http::acquire::{EVENT_STREAM, GrantOrEvents};
use crate::api::http::body::{JsonBody, OptionalBody};
use crate::api::http::operations::Text;
use crate::api::http::overview::{JsonOverview, OverviewOrEvents};
use crate::api::http::query::{PathKey, PathSegments, Query, ScopedKey};
use crate::wire::json::JsonGrant;

/// The description of a route while it is put together.
pub(in crate::api::http) struct Operation<'a> {
    schemas: &'a mut Schemas,
    path: String,
    object: Value,
    success: &'static str,
}

impl<'a> Operation<'a> {
    pub(super) fn describe(route: &'static Route, schemas: &'a mut Schemas) -> Described {
        let (summary, more) = route.comment.split_once("\n\n").unwrap_or((route.comment, ""));
        let mut object = json!({ "summary": unwrapped(summary) });
        if !more.is_empty() {
            object["description"] = unwrapped(more).into();
        }
        let mut operation = Self { schemas, path: route.rule.path.to_owned(), object, success: "" };
        (route.describe)(&mut operation);
        let described = Described { route, path: operation.path, operation: operation.object };
        let is_complete = !(described.is_in_openapi() && described.path.contains('*'));
        assert!(is_complete, "{} needs a parameter for each `*`", route.rule.path);
        described
    }

    pub(in crate::api::http) fn begin(&mut self, id: &str, tag: &str, success: &'static str) {
        self.object["operationId"] = id.into();
        self.object["tags"] = json!([tag]);
        self.success = success;
    }

    pub(in crate::api::http) fn add_handler<Inputs, H: Handler<Inputs>>(&mut self, _: H) {
        H::describe(self);
    }

    pub(in crate::api::http) fn add_failure(&mut self, failure: Failure) {
        let response = json!({ "$ref": format!("#/components/responses/{}", failure.name()) });
        self.object["responses"][failure.status()] = response;
    }

    /// Adds the fields of `T`. The first ones name the variable segments of the path.
    pub(in crate::api::http) fn add_parameters<T: JsonSchema>(&mut self) {
        let all = self.schemas.of_parameters::<T>();
        let fields = all["properties"].as_object().expect("a struct with fields");
        // Only this list has the order of the declaration.
        let required = all["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let required: Vec<&str> = required.collect();
        let optional = fields.keys().map(String::as_str).filter(|name| !required.contains(name));
        let parameters = required.iter().copied().chain(optional).map(|name| {
            let place = if self.path.contains('*') { "path" } else { "query" };
            self.path = self.path.replacen('*', &format!("{{{name}}}"), 1);
            let mut schema = fields[name].as_object().cloned().unwrap_or_default();
            let description = schema.remove("description").expect("a doc comment");
            json!({
                "name": name, "in": place, "required": required.contains(&name),
                "description": description, "schema": schema,
            })
        });
        self.object["parameters"] = parameters.collect();
    }

    fn add_content(&mut self, media_type: &str, schema: Value) {
        let response = &mut self.object["responses"]["200"];
        response["description"] = self.success.into();
        response["content"][media_type]["schema"] = schema;
    }
}

/// An argument or the result of a handler.
trait Part {
    fn describe(_: &mut Operation<'_>) {}
}

impl<S> Part for State<S> {}
impl Part for AuthorizedCaller {}
impl Part for HeaderMap {}

impl Part for Query {
    fn describe(operation: &mut Operation<'_>) {
        operation.add_failure(Failure::BadInput);
    }
}

impl Part for ScopedKey {
    fn describe(operation: &mut Operation<'_>) {
        operation.add_failure(Failure::BadInput);
        operation.add_failure(Failure::UpgradeNeeded);
    }
}

impl Part for PathKey {
    fn describe(operation: &mut Operation<'_>) {
        operation.add_failure(Failure::BadInput);
        operation.add_failure(Failure::UpgradeNeeded);
    }
}

impl<const COUNT: usize> Part for PathSegments<COUNT> {
    fn describe(operation: &mut Operation<'_>) {
        operation.add_failure(Failure::BadInput);
    }
}

impl<T: JsonSchema> Part for JsonBody<T> {
    fn describe(operation: &mut Operation<'_>) {
        use Failure::{BadInput, SlowBody, TooLarge, WrongType};
        let content =
            json!({ "application/json": { "schema": operation.schemas.of_request::<T>() } });
        operation.object["requestBody"] = json!({ "required": true, "content": content });
        for failure in [BadInput, SlowBody, TooLarge, WrongType] {
            operation.add_failure(failure);
        }
    }
}

impl<T: JsonSchema> Part for OptionalBody<T> {
    fn describe(operation: &mut Operation<'_>) {
        JsonBody::<T>::describe(operation);
        operation.object["requestBody"]["required"] = false.into();
    }
}

impl<T: Part, E> Part for Result<T, E> {
    fn describe(operation: &mut Operation<'_>) {
        T::describe(operation);
    }
}

impl<T: JsonSchema> Part for Json<T> {
    fn describe(operation: &mut Operation<'_>) {
        let schema = operation.schemas.of_response::<T>();
        operation.add_content("application/json", schema);
    }
}

/// A handler that has no body to return returns `NO_CONTENT`.
impl Part for StatusCode {
    fn describe(operation: &mut Operation<'_>) {
        operation.object["responses"]["204"] = json!({ "description": operation.success });
    }
}

impl Part for Text {
    fn describe(operation: &mut Operation<'_>) {
        operation.add_content("text/plain", json!({ "type": "string" }));
    }
}

impl Part for GrantOrEvents {
    fn describe(operation: &mut Operation<'_>) {
        Json::<JsonGrant>::describe(operation);
        operation.add_content(EVENT_STREAM, json!({ "type": "string" }));
    }
}

impl Part for OverviewOrEvents {
    fn describe(operation: &mut Operation<'_>) {
        Json::<JsonOverview>::describe(operation);
        operation.add_content(EVENT_STREAM, json!({ "type": "string" }));
    }
}

/// An async function whose arguments and result can be described.
pub(in crate::api::http) trait Handler<Inputs> {
    fn describe(operation: &mut Operation<'_>);
}

macro_rules! handlers {
    ($(($($input:ident),*))+) => {$(
        impl<H, R, $($input: Part),*> Handler<($($input,)*)> for H
        where
            H: FnOnce($($input),*) -> R,
            R: Future<Output: Part>,
        {
            fn describe(operation: &mut Operation<'_>) {
                $($input::describe(operation);)*
                R::Output::describe(operation);
            }
        }
    )+};
}

handlers! { () (A) (A, B) (A, B, C) (A, B, C, D) (A, B, C, D, E) }
