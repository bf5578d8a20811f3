//! The call that sets a policy, and tells what it changes.

use crate::admin::{Admin, LimitPattern};
use crate::engine::accounting::ledger::ListedPolicy;
use crate::engine::model::policy::Policy;
use crate::engine::model::warnings;
use crate::serving::Problem;
use crate::wire::fields::to_limits;
use crate::wire::v1;

const DURING_AN_UPGRADE: &str = "; until then, list every limit that should apply, and add \
                                 --replace-all (in the API, replaceAll)";

pub async fn set(
    admin: &Admin,
    pattern: LimitPattern,
    policy: Policy,
) -> Result<v1::SetLimitsResponse, Problem> {
    let set = admin.set_policy(pattern.clone(), policy.clone()).await;
    let has_replaced = set.map_err(|error| {
        let problem = Problem::from_admin_error(&error);
        if problem.reason == "UPGRADE_NEEDED" {
            problem.with_remedy(DURING_AN_UPGRADE)
        } else {
            problem
        }
    })?;
    let warnings = warnings::of_policy(&pattern, &policy.limits);
    let reach = admin.reach(pattern).await;
    let matched = reach.as_ref().map(|reach| reach.matched);
    let reach = reach.unwrap_or_default();
    let replaced_limits = to_limits(&reach.replaced);
    let in_force = reach.policy.iter().flat_map(|ListedPolicy(_, in_force)| &in_force.limits);
    let kept: Vec<_> = in_force.filter(|limit| !policy.limits.contains(limit)).copied().collect();
    let kept_limits = to_limits(&kept);
    Ok(v1::SetLimitsResponse { has_replaced, matched, replaced_limits, warnings, kept_limits })
}
