//! The limits of a request as a history has them.

use crate::check::history::{Follow, Headroom, Limit};
use crate::engine::model::cost::Dimension;
use crate::engine::model::rate::Limits;
use crate::{Connection, RateLimit};

/// The limits that count the requests of a load, which cost no tokens.
pub(super) fn recorded(limits: &Limits) -> Vec<Limit> {
    limits.iter().filter(|limit| limit.dimension() == Dimension::Units).map(one).collect()
}

/// Whether the connection or one of its scopes has a calendar quota.
pub(super) fn has_quota(connection: &Connection) -> bool {
    let of_scopes = connection.scopes().iter().flat_map(|scope| scope.limits().iter());
    connection.limits().iter().chain(of_scopes).any(|limit| limit.calendar().is_some())
}

fn one(limit: &RateLimit) -> Limit {
    Limit {
        requests: limit.request_count().get(),
        window_seconds: limit.is_window().then(|| limit.window().as_secs_f64()),
        lease_seconds: limit.lease().map(|lease| lease.as_secs_f64()),
        per: limit.calendar().map(|(period, _)| period.name().to_owned()),
        time_zone: limit.calendar().map(|(_, zone)| zone.name().to_owned()),
        algorithm: limit.algorithm(),
        headroom: Headroom {
            reserve: limit.headroom().reserve,
            up_to_niceness: limit.headroom().up_to_niceness.get(),
            pace: limit.headroom().pace,
        },
        follow: limit.follow().map(|follow| Follow {
            up_to: follow.up_to,
            source: follow.source.map(|source| source.name().to_owned()),
        }),
    }
}
