//! `--follow`, and `follow = true` in the table of an upstream: marks the limits that its platform
//! reports.

use std::time::Duration;

use serde::Deserialize;

use super::UpstreamFields;
use super::upstream_table::required_span;
use crate::engine::model::rate::RateLimit;
use crate::wire::fields::parse_limit;
use crate::wire::v1;

/// Limits of a preset that its platform reports.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Reported {
    source: String,
    #[serde(deserialize_with = "required_span")]
    window: Duration,
    /// By default all.
    dimension: Option<String>,
    /// The queue of the routes that have the limits. By default they are the upstream's own.
    queue: Option<String>,
}

impl Reported {
    fn is_about(&self, queue: Option<&str>, limit: &RateLimit) -> bool {
        (self.queue.as_deref(), self.window) == (queue, limit.window())
            && self.dimension.as_ref().is_none_or(|name| name == limit.dimension().name())
    }
}

impl UpstreamFields {
    /// Lets those limits follow the platform that a preset has `reported`. Without a preset, these
    /// are all of the upstream's own. A limit that follows already stays as it is.
    ///
    /// # Errors
    /// The reason, if no limit would follow.
    pub fn following(mut self, reported: Option<&[Reported]>) -> Result<Self, &'static str> {
        let of_routes = self.0.routes.iter_mut().filter(|route| route.queue.is_some());
        let of_routes = of_routes.map(|route| (route.queue.as_deref(), &mut route.rate_limits));
        let mut any_follows = false;
        for (queue, limits) in of_routes.chain([(None, &mut self.0.rate_limits)]) {
            for message in limits {
                let limit = parse_limit(message).ok().filter(|limit| !limit.is_concurrent());
                let source = limit.and_then(|limit| match reported {
                    Some(all) => Some(
                        all.iter().find(|budget| budget.is_about(queue, &limit))?.source.clone(),
                    ),
                    None => queue.is_none().then(String::new),
                });
                let follow = source.map(|source| v1::Follow { source, ..v1::Follow::default() });
                message.follow = message.follow.take().or(follow.map(Box::new));
                any_follows |= message.follow.is_some();
            }
        }
        if any_follows {
            return Ok(self);
        }
        Err(match reported {
            None => "the upstream has no limit that could follow: state one, such as 100/60s",
            Some([]) => "the preset knows of no budget that its platform reports: leave it out",
            Some(_) => {
                "no limit has the window of a budget that the platform reports: keep the windows \
                 of the preset, or mark a limit yourself, such as 100/10s:follow"
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::presets::{names, preset};
    use super::*;
    use crate::gateway::{GatewayConfig, encode_upstream};
    use crate::wire::upstream::all_limits;

    fn followed(name: &str, stated: &str) -> Result<Vec<String>, &'static str> {
        let stated = toml::from_str(&format!("url = 'https://example.com'\n{stated}")).unwrap();
        let preset = preset(name).unwrap();
        let reported = preset.reported.clone();
        let message = preset.with(stated).following(Some(&reported))?.into_message(name);
        encode_upstream(message.clone(), &GatewayConfig::default()).unwrap();
        Ok(all_limits(&message)
            .filter(RateLimit::is_following)
            .map(|limit| limit.to_string())
            .collect())
    }

    #[test]
    fn groq_s_requests_follow_per_day_although_their_headers_are_those_of_openai() {
        let expected = ["1000 per 86400s following openai", "6000 tokens per 60s following openai"];
        assert_eq!(followed("groq", "").unwrap(), expected);
        assert!(
            followed("groq", "rate_limits = '30/60s'").unwrap_err().starts_with("no limit has")
        );
    }

    #[test]
    fn each_queue_of_github_follows_its_own_budget() {
        let expected = [
            "5000 per 3600s following common",
            "10 per 60s following github-code-search",
            "30 per 60s following github-search",
            "5000 per 3600s following github-graphql",
        ];
        assert_eq!(followed("github", "").unwrap(), expected);
    }

    #[test]
    fn stated_limits_follow_too_and_keep_their_options() {
        let stated = "rate_limits = ['9/60s:follow:up-to=99', '900/60s:tokens', '3:concurrent']";
        let expected =
            ["9 per 60s following the platform up to 99", "900 tokens per 60s following openai"];
        assert_eq!(followed("openai", stated).unwrap(), expected);
    }

    #[test]
    fn a_preset_follows_exactly_if_it_names_a_reported_budget() {
        for name in names() {
            let has_any = !preset(name).unwrap().reported.is_empty();
            assert_eq!(followed(name, "").is_ok(), has_any, "{name}");
        }
    }
}
