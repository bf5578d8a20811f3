//! The flags for the scopes and the tenant of a request.

use std::num::NonZeroU32;

use crate::admin::{CommandError, parse_limit, warn};
use crate::engine::model::scope::{Scope, Scoping, Tenant};
use crate::engine::model::warnings;

/// Stands for no limits after a name that contains `=`.
const NO_LIMITS: &str = "=none";

/// The flags for scopes and fair turns.
#[derive(Debug, Clone, clap::Args)]
pub struct ScopingArgs {
    /// Scope that the request also counts against, such as site/acme=100/1s; up to 4, in any order
    ///
    /// Several limits are separated by commas, such as issue/X-1=20/2s,100/30s.
    /// Without limits, the request waits only for the scope's pauses and an operator's limits.
    /// If such a name contains =, write NAME=none.
    #[arg(
        long = "scope",
        value_name = "NAME[=LIMITS]",
        value_parser = scope,
        verbatim_doc_comment
    )]
    scopes: Vec<Scope>,
    /// Units that the request costs in one of its scopes [default: --cost]
    #[arg(long = "scope-cost", value_name = "NAME=UNITS", value_parser = scope_cost)]
    scope_costs: Vec<(String, NonZeroU32)>,
    /// Name of the tenant; tenants of one niceness take turns
    #[arg(long, value_name = "KEY")]
    fairness_key: Option<String>,
    /// Size of the tenant's turns, 1 to 1000000 [default: 1]
    #[arg(long, value_name = "NUMBER", requires = "fairness_key", allow_hyphen_values = true)]
    fairness_weight: Option<u32>,
}

impl ScopingArgs {
    /// The scopes and the tenant that the flags describe.
    ///
    /// # Errors
    /// [`CommandError::InvalidFlags`] if the flags are invalid together.
    pub fn into_scoping(self) -> Result<Option<Scoping>, CommandError> {
        let mut scopes = self.scopes;
        for warning in warnings::of_limits(scopes.iter().flat_map(Scope::limits)) {
            warn(&warning);
        }
        for (name, units) in self.scope_costs {
            let bad = |rule: &str| invalid("--scope-cost", format!("scope {name:?} {rule}"));
            let is_named =
                |scope: &&mut Scope| [&name, name.trim_end()].contains(&scope.name().as_str());
            let scope = scopes.iter_mut().find(is_named);
            let scope = scope.ok_or_else(|| bad("has no --scope: add one, or correct the name"))?;
            if scope.cost().is_some() {
                return Err(bad("has two costs: give its cost once"));
            }
            *scope = Scope::of(scope.name().clone(), Some(scope.limits().clone()), Some(units));
        }
        let tenant = self.fairness_key.map(|key| {
            Tenant::new(&key, 1).map_err(|rule| invalid("--fairness-key", rule))?;
            let weight = self.fairness_weight.unwrap_or(1);
            Tenant::new(&key, weight).map_err(|rule| invalid("--fairness-weight", rule))
        });
        Scoping::new(scopes, tenant.transpose()?).map_err(|rule| invalid("--scope", rule))
    }
}

fn invalid(flag: &str, rule: impl std::fmt::Display) -> CommandError {
    CommandError::InvalidFlags { reason: format!("{flag}: {rule}") }
}

/// Parses `NAME[=LIMIT[,LIMIT]]`.
///
/// Names and limits may both contain `=`, so the name ends at the first one before a `COUNT/`. Any
/// other `=` is an error, because a mistyped limit must not become part of a name without limits.
fn scope(text: &str) -> Result<Scope, String> {
    let splits = || text.match_indices('=').map(|(at, _)| text.split_at(at));
    let split = splits().find(|(_, rest)| *rest == NO_LIMITS || begins_with_count(rest));
    let (name, rest) = split.or_else(|| splits().next()).unwrap_or((text, NO_LIMITS));
    let limits = rest.strip_prefix('=').filter(|_| rest != NO_LIMITS);
    // The spaces around the `=` belong to neither side.
    let name = if limits.is_some() { name.trim_end() } else { name };
    if !text.contains('=')
        && let Some(warning) = limit_in_name(text)
    {
        warn(&warning);
    }
    let limits = limits.into_iter().flat_map(|limits| limits.split(',')).map(parse_limit);
    Scope::new(name, limits.collect::<Result<Vec<_>, _>>()?).map_err(|rule| rule.to_string())
}

/// The warning of a name that ends like a limit. It stays a name, because it is a valid one.
fn limit_in_name(text: &str) -> Option<String> {
    let splits = text.match_indices([':', ' ', ',', '@']).map(|(at, _)| text.split_at(at));
    let mut splits = splits.filter_map(|(name, rest)| Some((name, rest.get(1..)?.trim())));
    let (name, limits) =
        splits.find(|(_, rest)| rest.split(',').all(|limit| parse_limit(limit).is_ok()))?;
    let meant = format!("{}={limits}", name.trim_end());
    let exact = format!("{text}{NO_LIMITS}");
    Some(format!(
        "--scope {text:?} is a name without limits: write {meant:?} for a limit, or {exact:?} for \
         that name"
    ))
}

/// Whether a text is `=COUNT/` and more.
fn begins_with_count(text: &str) -> bool {
    let count = text.strip_prefix('=').and_then(|rest| rest.split_once('/'));
    count.is_some_and(|(count, _)| count.trim().replace('_', "").parse::<u64>().is_ok())
}

fn scope_cost(text: &str) -> Result<(String, NonZeroU32), String> {
    let (name, units) =
        text.rsplit_once('=').ok_or("it must be NAME=UNITS, such as site/acme=2")?;
    let rule = |_| format!("the cost is {units:?}: it must be a whole number of at least 1");
    Ok((name.to_owned(), units.trim().parse().map_err(rule)?))
}
