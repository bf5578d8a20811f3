//! Presets: upstreams of well-known platforms with their documented limits.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::UpstreamFields;
use super::following::Reported;
use crate::engine::model::scope::MAX_SCOPES;
use crate::wire::v1;

const PRESETS: &str = include_str!("presets.toml");

/// An upstream of a well-known platform.
#[derive(Debug)]
pub struct Preset {
    pub fields: UpstreamFields,
    /// Where the platform documents its limits, when they were read, and which are unconfirmed.
    pub source: String,
    /// The limits that can follow the platform.
    pub reported: Vec<Reported>,
    /// Whether the routes have all limits, so that stated limits would not apply with them.
    routes_yield_to_limits: bool,
    scope_of_stated_routes: Option<CommonScope>,
}

impl Preset {
    /// The `stated` fields, and those of the preset that they do not override.
    pub fn with(self, stated: UpstreamFields) -> UpstreamFields {
        let is_replaced = self.routes_yield_to_limits && stated.has_limits();
        let stated_routes = stated.0.routes.len();
        let mut fields =
            stated.or(if is_replaced { self.fields.without_routes() } else { self.fields });
        if let Some(scope) = self.scope_of_stated_routes.filter(|_| stated_routes > 0) {
            scope.add_to(&mut fields.0.routes, stated_routes);
        }
        fields
    }
}

/// A scope for nearly all calls. Because of the exceptions, a preset lists it in each route, and
/// not for the whole upstream. A user's route precedes those routes, so it needs the scope too.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct CommonScope {
    name: String,
    /// The platform exempts paths with this text.
    unless_path_has: String,
}

impl CommonScope {
    /// Adds the scope to the first `stated` routes. The other routes are the preset's.
    fn add_to(&self, routes: &mut [v1::UpstreamRoute], stated: usize) {
        let mut of_preset = routes.iter().skip(stated).flat_map(|route| &route.scopes);
        let defines = |scope: &&v1::UpstreamScope| {
            scope.name == self.name && !scope.by.is_empty() && !scope.rate_limits.is_empty()
        };
        let Some(common) = of_preset.find(defines).cloned() else { return };
        for route in routes.iter_mut().take(stated) {
            if !route.path.contains(&self.unless_path_has) && can_take(route, &common) {
                route.scopes.push(v1::UpstreamScope { by: Vec::new(), ..common.clone() });
            }
        }
        // A stated path may lack a variable by which the scope is divided. Every route gets its
        // own `by`, because it would otherwise inherit that of the first route.
        for v1::UpstreamRoute { path, scopes, .. } in routes {
            for scope in
                scopes.iter_mut().filter(|scope| scope.name == self.name && scope.by.is_empty())
            {
                scope.by = common.by.iter().filter(|part| has_part(path, part)).cloned().collect();
            }
        }
    }
}

/// Whether a route lacks this scope, and stays valid with it.
fn can_take(route: &v1::UpstreamRoute, scope: &v1::UpstreamScope) -> bool {
    let cost = scope.cost.or(route.cost).unwrap_or(1);
    route.scopes.len() < MAX_SCOPES
        && route.scopes.iter().all(|own| own.name != scope.name)
        && scope.rate_limits.iter().all(|limit| !(1..cost).contains(&limit.request_count))
}

/// Whether the requests of a route with this path have a part such as `path:id` or `method`.
fn has_part(path: &str, part: &str) -> bool {
    let Some(name) = part.strip_prefix("path:") else { return true };
    let mut variables = path.split('/').filter_map(|segment| segment.strip_prefix(['{', ':', '<']));
    variables.any(|variable| variable.split([':', '}', '>']).next() == Some(name))
}

/// The names of all presets, in the order of the file.
pub fn names() -> Vec<&'static str> {
    let tables = PRESETS.lines().filter_map(|line| line.strip_prefix('[')?.strip_suffix(']'));
    // The tables of routes have two brackets.
    tables.filter(|name| !name.starts_with('[')).collect()
}

/// The preset with this name.
pub fn preset(name: &str) -> Option<Preset> {
    // A test parses the file.
    let mut presets: BTreeMap<String, toml::Table> = toml::from_str(PRESETS).ok()?;
    let mut preset = presets.remove(name)?;
    if let Some(base) = preset.remove("based_on") {
        let own = std::mem::replace(&mut preset, presets.remove(base.as_str()?)?);
        preset.extend(own);
    }
    let source = preset.remove("source")?;
    let read = preset.remove("read")?;
    let doubts = match preset.remove("unconfirmed") {
        Some(figures) => format!(" (unconfirmed: {})", figures.as_str()?),
        None => String::new(),
    };
    let source = format!("{}, {}{doubts}", source.as_str()?, read.as_str()?);
    let routes_yield_to_limits = preset.remove("routes_yield_to_limits") == Some(true.into());
    let reported =
        preset.remove("reported").map_or(Ok(Vec::new()), |value| value.try_into()).ok()?;
    let scope_of_stated_routes =
        preset.remove("scope_of_stated_routes").map(toml::Value::try_into).transpose().ok()?;
    let fields = preset.try_into().ok()?;
    Some(Preset { fields, source, reported, routes_yield_to_limits, scope_of_stated_routes })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gateway::{GatewayConfig, encode_upstream};

    #[test]
    fn every_preset_has_the_source_the_date_and_the_doubts_that_the_manual_lists() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/gateway/presets.md");
        let page = std::fs::read_to_string(path).unwrap();
        let (_, sources) = page.split_once("## Sources").unwrap();
        for name in names() {
            let start = format!("| `{name}` | ");
            let row = sources.lines().find_map(|line| line.strip_prefix(&start));
            let row = row.unwrap_or_else(|| panic!("{name} has no source in the manual"));
            let cells: Vec<&str> = row.trim_end_matches(" |").split(" | ").collect();
            let [source, month, doubts] = cells[..] else { panic!("{name}: {row}") };
            assert!(source.contains('.') && month.starts_with("20"), "{name}: {row}");
            let expected = match doubts {
                "none" => format!("{source}, {month}"),
                figures => format!("{source}, {month} (unconfirmed: {figures})"),
            };
            assert_eq!(preset(name).unwrap().source, expected);
        }
    }

    #[test]
    fn every_preset_defines_an_upstream() {
        let presets: toml::Table = toml::from_str(PRESETS).unwrap();
        assert_eq!(presets.len(), names().len());
        for name in names() {
            let preset = preset(name).unwrap_or_else(|| panic!("{name} is invalid"));
            assert!(preset.fields.has_limits() || !preset.fields.0.scopes.is_empty(), "{name}");
            // Some platforms have a host for each customer.
            let url = toml::from_str("url = \"https://example.com\"").unwrap();
            let fields = preset.fields.or(url);
            encode_upstream(fields.into_message(name), &GatewayConfig::default()).unwrap();
        }
    }
}
