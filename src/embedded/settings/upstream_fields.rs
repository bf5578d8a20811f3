//! The fields of an upstream that flags, a table of the settings file, or a preset have set.
//!
//! `src/server/gateway/upstream/fields.rs` declares them. Their rules are checked with the message.

use std::mem::take;

use crate::gateway::{Declared as _, FieldMut};
use crate::wire::v1;

/// The fields that are set, as a message without a name.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct UpstreamFields(pub v1::Upstream);

impl UpstreamFields {
    /// The fields of `self`, and those of `others` where `self` has none. The routes of
    /// `others` follow those of `self`, and its scopes precede them.
    pub fn or(mut self, mut others: Self) -> Self {
        self.change_scopes_of(&mut others);
        for field in v1::Upstream::FIELDS {
            match ((field.place)(&mut self.0), (field.place)(&mut others.0)) {
                (FieldMut::Required(own), FieldMut::Required(other)) => fill(own, other),
                (FieldMut::Text(own), FieldMut::Text(other)) => fill(own, other),
                (FieldMut::List(own), FieldMut::List(other)) => fill(own, other),
                (FieldMut::Limits(own), FieldMut::Limits(other)) => fill(own, other),
                (FieldMut::Number(own, _), FieldMut::Number(other, _)) => fill(own, other),
                (FieldMut::Size(own, _), FieldMut::Size(other, _)) => fill(own, other),
                (FieldMut::Span(own, _), FieldMut::Span(other, _)) => fill(own, other),
                (FieldMut::Switch(own), FieldMut::Switch(other)) => fill(own, other),
                (FieldMut::YesOrNo(own), FieldMut::YesOrNo(other)) => fill(own, other),
                (FieldMut::Batching(own), FieldMut::Batching(other)) => fill(own, other),
                (FieldMut::Routes(own), FieldMut::Routes(others)) => {
                    append_routes(own, take(others))
                }
                (FieldMut::Scopes(own), FieldMut::Scopes(others)) => {
                    drop(own.splice(..0, take(others)))
                }
                // A field has the same type in every message.
                _ => {}
            }
        }
        self
    }

    /// Applies the scopes of `self` to those of `others` with the same names, wherever these are.
    fn change_scopes_of(&mut self, others: &mut Self) {
        let of_routes = others.0.routes.iter_mut().flat_map(|route| &mut route.scopes);
        let mut changed = Vec::new();
        for scope in of_routes.chain(&mut others.0.scopes) {
            let mut in_routes = self.0.routes.iter().flat_map(|route| &route.scopes);
            if let Some(own) =
                in_routes.find(|own| own.name == scope.name && !own.rate_limits.is_empty())
            {
                scope.rate_limits.clone_from(&own.rate_limits);
            }
            if let Some(mut own) = self.0.scopes.iter().find(|own| own.name == scope.name).cloned()
            {
                fill(&mut own.by, &mut scope.by);
                fill(&mut own.rate_limits, &mut scope.rate_limits);
                fill(&mut own.cost, &mut scope.cost);
                fill(&mut own.pause_on_refusal, &mut scope.pause_on_refusal);
                changed.push(own.name.clone());
                *scope = own;
            }
        }
        self.0.scopes.retain(|scope| !changed.contains(&scope.name));
    }

    /// Whether the fields have limits.
    pub const fn has_limits(&self) -> bool {
        !self.0.rate_limits.is_empty()
    }

    /// The same fields without their routes.
    pub fn without_routes(self) -> Self {
        Self(v1::Upstream { routes: Vec::new(), ..self.0 })
    }

    /// Whether the fields have a URL.
    pub const fn has_url(&self) -> bool {
        !self.0.url.is_empty()
    }

    /// The message that defines the upstream `name`.
    pub fn into_message(self, name: &str) -> v1::Upstream {
        v1::Upstream { name: name.to_owned(), ..self.0 }
    }
}

fn fill<T: Default + PartialEq>(own: &mut T, other: &mut T) {
    if *own == T::default() {
        *own = take(other);
    }
}

/// Appends routes. A queue with a fixed name keeps the limits that `own` states for it.
fn append_routes(own: &mut Vec<v1::UpstreamRoute>, mut others: Vec<v1::UpstreamRoute>) {
    for route in others.iter_mut().filter(|route| !route.queue().contains('{')) {
        let mut limited = own.iter().filter(|own| !own.rate_limits.is_empty());
        if limited.any(|own| own.queue().eq_ignore_ascii_case(route.queue())) {
            route.rate_limits.clear();
        }
    }
    own.append(&mut others);
}

/// The entries of lists that may each be several, separated by commas.
pub fn entries<'a>(lists: impl IntoIterator<Item = &'a String>) -> Vec<String> {
    lists.into_iter().flat_map(|text| crate::spelling::list(text)).map(str::to_owned).collect()
}

/// Parses a number of bytes.
pub fn bytes(text: &str) -> Result<u64, &'static str> {
    crate::spelling::size(text).ok_or("it must be a number of bytes, such as 1048576 or 512MiB")
}
