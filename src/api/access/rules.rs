//! The role that each call needs.

use std::fmt;

use axum::http::Method;

use super::callers::Role;

/// What a call needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Needed {
    /// Any caller may make it, also an unknown one.
    Nothing,
    /// Any role.
    AnyRole,
    /// `client` or `operator`.
    Client,
    /// `reader` or `operator`.
    Reader,
    /// `operator`.
    Operator,
}

impl Needed {
    /// Whether a caller of this role may make the call.
    #[must_use]
    pub(super) const fn is_met_by(self, role: Role) -> bool {
        match self {
            Self::Nothing | Self::AnyRole => true,
            Self::Client => matches!(role, Role::Client | Role::Operator),
            Self::Reader => matches!(role, Role::Reader | Role::Operator),
            Self::Operator => matches!(role, Role::Operator),
        }
    }
}

impl fmt::Display for Needed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Nothing => "none",
            Self::AnyRole => "any role",
            Self::Client => "client",
            Self::Reader => "reader",
            Self::Operator => "operator",
        })
    }
}

/// What calls of one kind need.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AccessRule {
    /// The HTTP method, or `*` for all.
    pub method: &'static str,
    /// The path. A segment `*` stands for any one, and a last segment `**` for all further ones.
    /// The path of a gRPC call is `/SERVICE/METHOD`.
    pub path: &'static str,
    /// What the calls need.
    pub needs: Needed,
}

const fn rule(method: &'static str, path: &'static str, needs: Needed) -> AccessRule {
    AccessRule { method, path, needs }
}

/// The rules. The first one that fits a call applies. Calls that no rule fits need the role
/// `operator`.
pub const ACCESS_RULES: &[AccessRule] = &[
    rule("GET", "/livez", Needed::Nothing),
    rule("GET", "/startz", Needed::Nothing),
    rule("GET", "/readyz", Needed::Nothing),
    rule("*", "/grpc.health.v1.Health/**", Needed::Nothing),
    rule("GET", "/openapi.json", Needed::AnyRole),
    rule("*", "/grpc.reflection.v1.ServerReflection/**", Needed::AnyRole),
    rule("*", "/grpc.reflection.v1alpha.ServerReflection/**", Needed::AnyRole),
    rule("*", "/turnstile.v1.ThrottleService/**", Needed::Client),
    rule("POST", "/v1/acquire", Needed::Client),
    rule("POST", "/v1/try", Needed::Client),
    rule("POST", "/v1/release", Needed::Client),
    rule("POST", "/v1/reconcile", Needed::Client),
    rule("GET", "/v1/explain", Needed::Client),
    // Clients hear first that a platform refuses requests.
    rule("POST", "/v1/connections/*/*/penalize", Needed::Client),
    rule("*", "/turnstile.v1.AdminService/PenalizeConnection", Needed::Client),
    rule("*", "/turnstile.v1.AllocationService/RegisterClient", Needed::Client),
    rule("*", "/turnstile.v1.AllocationService/UnregisterClient", Needed::Client),
    rule("*", "/turnstile.v1.AllocationService/Heartbeat", Needed::Client),
    rule("*", "/turnstile.v1.AllocationService/GetAllocation", Needed::Client),
    rule("*", "/v1/clients/**", Needed::Client),
    rule("GET", "/v1/allocations/**", Needed::Client),
    rule("*", "/proxy/**", Needed::Client),
    rule("POST", "/*/query", Needed::Client),
    rule("GET", "/*/meta_knowledge_graph", Needed::Client),
    rule("GET", "/metrics", Needed::Reader),
    rule("GET", "/v1/**", Needed::Reader),
    rule("*", "/turnstile.v1.AllocationService/GetResourceLimit", Needed::Reader),
    rule("*", "/turnstile.v1.AllocationService/ListResources", Needed::Reader),
    rule("*", "/turnstile.v1.AdminService/GetStatus", Needed::Reader),
    rule("*", "/turnstile.v1.RecoveryService/GetOutage", Needed::Reader),
    rule("*", "/turnstile.v1.AdminService/GetOwner", Needed::Reader),
    rule("*", "/turnstile.v1.AdminService/GetLimits", Needed::Reader),
    rule("*", "/turnstile.v1.AdminService/ListLimits", Needed::Reader),
    rule("*", "/turnstile.v1.AdminService/GetConnection", Needed::Reader),
    rule("*", "/turnstile.v1.AdminService/ListConnections", Needed::Reader),
    rule("*", "/turnstile.v1.AdminService/GetUpstream", Needed::Reader),
    rule("*", "/turnstile.v1.AdminService/ListUpstreams", Needed::Reader),
    rule("*", "/turnstile.v1.StateService/ExportState", Needed::Reader),
];

impl AccessRule {
    fn fits(&self, method: &Method, path: &str) -> bool {
        if self.method != "*" && self.method != method.as_str() {
            return false;
        }
        let (mut pattern, mut segments) = (self.path.split('/'), path.split('/'));
        loop {
            match (pattern.next(), segments.next()) {
                (None, None) | (Some("**"), Some(_)) => return true,
                (Some(wanted), Some(found)) if wanted == "*" || wanted == found => {}
                _ => return false,
            }
        }
    }
}

pub(super) fn needed(method: &Method, path: &str) -> Needed {
    let rule = ACCESS_RULES.iter().find(|rule| rule.fits(method, path));
    rule.map_or(Needed::Operator, |rule| rule.needs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_rule_that_fits_applies() {
        for (method, path, needs) in [
            (Method::GET, "/livez", Needed::Nothing),
            (Method::POST, "/livez", Needed::Operator),
            (Method::POST, "/turnstile.v1.ThrottleService/Session", Needed::Client),
            (Method::POST, "/turnstile.v1.AdminService/GetStatus", Needed::Reader),
            (Method::POST, "/turnstile.v1.AdminService/SetLimits", Needed::Operator),
            (Method::GET, "/v1/limits/slack/a", Needed::Reader),
            (Method::PUT, "/v1/limits/slack/a", Needed::Operator),
            (Method::GET, "/v1/explain", Needed::Client),
            (Method::POST, "/proxy/openai/v1/chat/completions", Needed::Client),
            (Method::POST, "/kp/query", Needed::Client),
            (Method::POST, "/register/kp", Needed::Operator),
            (Method::GET, "/unregister/kp", Needed::Operator),
            (Method::GET, "/v1", Needed::Operator),
            (Method::GET, "//livez", Needed::Operator),
            (Method::GET, "/", Needed::Operator),
        ] {
            assert_eq!(needed(&method, path), needs, "{method} {path}");
        }
    }
}
