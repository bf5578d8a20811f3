//! The scopes and the tenant of a request, named by the parts that its upstream lists.
//!
//! Promises: every request has each scope of its route. Those that lack a part share one scope. A
//! name shows no secret, and differs from every name that other values give.

use axum::http::{HeaderMap, HeaderName, HeaderValue, Method};
use percent_encoding::{AsciiSet, CONTROLS, percent_encode};

use super::connection::{ABSENT, Parts, hash_of, is_secret, part_value, shown_segment};
use super::field::Fields;
use crate::engine::model::key::MAX_PART_BYTES;
use crate::engine::model::scope::{Scope, ScopeName, Scoping, Tenant};
use crate::gateway::upstream::Upstream;
use crate::gateway::upstream::keys::replace_keys;
use crate::gateway::upstream::part::{ConnectionPart, ScopePart};
use crate::gateway::upstream::routes::Matched;
use crate::wire::fields::BadField;

/// The names that the node which relays a request has found. That node has removed the parts that
/// are meant for the gateway, and any such header of the client.
const RELAYED_SCOPE: HeaderName = HeaderName::from_static("turnstile-relayed-scope");
const RELAYED_TENANT: HeaderName = HeaderName::from_static("turnstile-relayed-tenant");

/// What a value cannot have in a name, besides all that is not ASCII.
const ESCAPED: &AsciiSet = &CONTROLS.add(b' ').add(b'%').add(b'/');

/// What a request has that may name its scopes and its tenant.
#[derive(Clone, Copy)]
pub(in crate::gateway) struct Sources<'a> {
    pub upstream: &'a Upstream,
    pub matched: Option<Matched<'a>>,
    pub method: &'a Method,
    pub headers: &'a HeaderMap,
    pub query: &'a str,
    pub fields: &'a Fields,
    /// The name after `@`.
    pub caller: Option<&'a str>,
    pub model: Option<&'a str>,
    pub is_relayed: bool,
}

impl Sources<'_> {
    /// Returns the scopes and the tenant. `None` if the request has neither.
    ///
    /// # Errors
    /// If a part has two values, or a header is not text.
    pub(in crate::gateway) fn scoping(&self) -> Result<Option<Scoping>, BadField> {
        let invalid = |invalid| BadField::new("scopes", invalid);
        let mut scopes = Vec::new();
        for rule in self.upstream.scopes.of(self.matched.map(|matched| matched.index)) {
            let name = match self.relayed(RELAYED_SCOPE).find(|name| rule.has(name)) {
                Some(name) => name.to_owned(),
                None => self.name(Some(&rule.name), &rule.by)?,
            };
            let name = ScopeName::new(&name).map_err(invalid)?;
            scopes.push(Scope::of(name, Some(rule.limits.clone()), rule.cost));
        }
        let fairness = &self.upstream.fairness;
        let name = match self.relayed(RELAYED_TENANT).next() {
            _ if fairness.by.is_empty() => None,
            Some(name) => Some(name.to_owned()),
            None => Some(self.name(None, &fairness.by)?),
        };
        let tenant = name.map(|name| Tenant::new(&name, fairness.weight_of(&name)));
        Scoping::new(scopes, tenant.transpose().map_err(invalid)?).map_err(invalid)
    }

    fn relayed(&self, header: HeaderName) -> impl Iterator<Item = &str> {
        let values = self.headers.get_all(header).into_iter().filter(|_| self.is_relayed);
        values.filter_map(|value| str::from_utf8(value.as_bytes()).ok())
    }

    /// Joins `first` and the values of `parts`. Values that are too long become one hash.
    fn name(&self, first: Option<&str>, parts: &[ScopePart]) -> Result<String, BadField> {
        let mut words: Vec<String> = first.map(str::to_owned).into_iter().collect();
        for part in parts {
            let value = self.value(part)?.filter(|value| !value.is_empty());
            words.push(value.unwrap_or_else(|| ABSENT.to_owned()));
        }
        let name = words.join("/");
        if name.len() <= MAX_PART_BYTES {
            return Ok(name);
        }
        let hash = hash_of(self.upstream, name.as_bytes());
        Ok(first.map(|first| format!("{first}/{hash}")).unwrap_or(hash))
    }

    fn value(&self, part: &ScopePart) -> Result<Option<String>, BadField> {
        let escaped = |value: &str| percent_encode(value.as_bytes(), ESCAPED).to_string();
        let shown = |name: &str, value: String| {
            if is_secret(&name.to_ascii_lowercase()) {
                return hash_of(self.upstream, value.as_bytes());
            }
            value
        };
        Ok(match part {
            ScopePart::Connection(part) => {
                if let ConnectionPart::Header(name) | ConnectionPart::CredentialHeader(name) = part
                {
                    only(name, self.headers.get_all(name))?;
                }
                let Self { headers, query, caller, model, .. } = *self;
                let value =
                    part_value(part, self.upstream, Parts { headers, query, caller, model })?;
                value.as_deref().map(escaped)
            }
            // Platforms answer HEAD as they answer GET, and count it alike.
            ScopePart::Method if self.method == Method::HEAD => Some(Method::GET.to_string()),
            ScopePart::Method => Some(escaped(&self.method.as_str().to_ascii_uppercase())),
            ScopePart::Route => self.matched.map(|matched| {
                replace_keys(&matched.route.label, |key| hash_of(self.upstream, key.as_bytes()))
            }),
            ScopePart::Path(name) => self
                .matched
                .and_then(|matched| matched.segment(name))
                .map(|value| shown_segment(self.upstream, name, &value)),
            ScopePart::Field(name) => {
                let value = only(name, self.fields.values(name))?;
                value.map(|value| shown(name, escaped(value)))
            }
        })
    }
}

/// The one value of a part. With two, the platform might count the call for the other.
fn only<T: PartialEq>(
    name: &str,
    values: impl IntoIterator<Item = T>,
) -> Result<Option<T>, BadField> {
    let mut values = values.into_iter();
    let first = values.next();
    if values.any(|other| Some(other) != first) {
        let rule = "has two different values: it names a scope or a tenant, so send only one";
        return Err(BadField::new(name, rule));
    }
    Ok(first)
}

/// Adds the names of `scoping` to a request that is relayed. `None` if a header cannot have one.
pub(in crate::gateway) fn add_relayed(scoping: &Scoping, headers: &mut HeaderMap) -> Option<()> {
    let scopes = scoping.scopes().iter().map(|scope| (RELAYED_SCOPE, scope.name().as_str()));
    for (header, name) in
        scopes.chain(scoping.tenant().map(|tenant| (RELAYED_TENANT, tenant.key())))
    {
        headers.append(header, HeaderValue::from_bytes(name.as_bytes()).ok()?);
    }
    Some(())
}
