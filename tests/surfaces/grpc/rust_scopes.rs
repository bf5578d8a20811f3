//! Scopes and fairness keys in the Rust API, with a node in this process and in another.

use std::time::Duration;

use turnstile::client::{Blocker, Bound};
use turnstile::{
    AcquireError, Connection, Dimension, Node, NodeConfig, Permit, RateLimit, RequestId, Scope,
    Throttler,
};

use super::rust_client::{Front, hourly};
use super::support::HOUR;
use crate::support::{repeat_if_stalled, soon, wait_for_waiters};

fn limit(count: u32) -> RateLimit {
    *hourly("any", count).limits().iter().next().unwrap()
}

fn scope(name: &str, count: u32) -> Scope {
    Scope::new(name, [limit(count)]).unwrap()
}

/// A connection with `count` slots an hour.
fn scoped(count: u32, scopes: impl IntoIterator<Item = Scope>) -> Connection {
    scopes.into_iter().try_fold(hourly("app", count), Connection::and_scope).unwrap()
}

/// Runs a test with the throttler of a new node, and with one that is connected to another.
pub(crate) async fn embedded_and_remote(config: NodeConfig, test: impl AsyncFn(&Throttler, &Node)) {
    for is_remote in [false, true] {
        let node = Node::start(config.clone()).await.unwrap();
        let front = Front::of(&node).await;
        let remote = Throttler::connect([front.address.to_string()]).lazy().unwrap();
        soon(test(&if is_remote { remote } else { node.throttler() }, &node)).await;
        front.stop().await;
        node.shutdown().await;
    }
}

async fn now(throttler: &Throttler, connection: &Connection) -> Result<Permit, AcquireError> {
    let attempt = || throttler.request(connection).max_wait(Duration::ZERO).acquire();
    repeat_if_stalled(Result::is_err, attempt).await
}

/// The scope that blocks a request, and what blocks it there.
async fn blocker(throttler: &Throttler, connection: &Connection) -> (Option<String>, Blocker) {
    let error = now(throttler, connection).await.unwrap_err();
    let AcquireError::NotNow { blocked_by, retry_after } = *error.without_scope() else {
        panic!("{error}")
    };
    assert_eq!(error.retry_after(), Some(retry_after));
    assert!(error.to_string().contains(error.scope().unwrap_or_default()), "{error}");
    (error.scope().map(str::to_owned), blocked_by)
}

#[tokio::test]
async fn a_call_is_charged_to_all_scopes_or_to_none_and_given_back_to_all() {
    embedded_and_remote(NodeConfig::in_memory(), async |throttler, node| {
        let of = |issue: &str, site: &str| scoped(2, [scope(issue, 1), scope(site, 1)]);
        let first = of("issue/1", "site/a");
        let crossing = of("issue/2", "site/a");
        let permit = throttler.acquire(&first).await.unwrap();
        assert_eq!(blocker(throttler, &crossing).await.0.as_deref(), Some("site/a"));
        assert_eq!(throttler.try_throttle(&crossing, || async {}).await, Ok(None));
        let deferred = throttler.request(&crossing).defer_after(Duration::ZERO).acquire().await;
        let deferred = deferred.unwrap_err();
        assert!(matches!(deferred.without_scope(), AcquireError::Deferred { .. }), "{deferred}");
        assert_eq!(deferred.scope(), Some("site/a"));
        now(throttler, &of("issue/3", "site/b")).await.unwrap().done();
        assert_eq!(blocker(throttler, &of("issue/4", "site/c")).await.0, None);

        let id = RequestId::new(7);
        let explain = async {
            wait_for_waiters(&node.throttler(), 1).await;
            let explained = throttler.explain_fully(&first, id).await.unwrap().unwrap();
            assert_eq!(explained.scope.as_deref(), Some("issue/1"));
            assert!(matches!(explained.blocked_by, Some(Blocker::Limit { .. })), "{explained:?}");
            assert_eq!(throttler.explain(&first, id).await.unwrap().unwrap().position, 1);
            permit.give_back();
        };
        let (again, ()) = tokio::join!(throttler.request(&first).request_id(id).acquire(), explain);
        again.unwrap().done();
    })
    .await;
}

#[tokio::test]
async fn a_pause_goes_to_the_first_scope_unless_another_key_is_given() {
    embedded_and_remote(NodeConfig::in_memory(), async |throttler, _| {
        let of = |names: [&str; 2]| scoped(9, names.map(|name| Scope::new(name, []).unwrap()));
        let paused = |name: &str| (Some(name.to_owned()), Blocker::Pause);
        let refused = of(["ann", "acme"]);
        let colleague = of(["bob", "acme"]);
        let stranger = of(["eve", "other"]);
        throttler.penalize(&refused, HOUR).await.unwrap();
        assert_eq!(blocker(throttler, &refused).await, paused("ann"));
        let message = now(throttler, &refused).await.unwrap_err().to_string();
        assert!(message.starts_with("no slot now: the scope \"ann\" is paused;"), "{message}");
        now(throttler, &colleague).await.unwrap().done();
        throttler.resume(&refused).await.unwrap();
        throttler.acquire(&refused).await.unwrap().done();

        throttler.penalize(&refused.scope_key("acme").unwrap(), HOUR).await.unwrap();
        assert_eq!(blocker(throttler, &colleague).await, paused("acme"));
        now(throttler, &stranger).await.unwrap().done();
        throttler.penalize(refused.key(), HOUR).await.unwrap();
        assert_eq!(blocker(throttler, &stranger).await, (None, Blocker::Pause));
    })
    .await;
}

#[test]
fn bad_scopes_cannot_be_built() {
    let four = || scoped(1, ["a", "b", "c", "d"].map(|name| scope(name, 1)));
    let mut million = (0..1_000_000).map(|number: u32| scope(&number.to_string(), 1));
    let nine = Scope::new("a", (1..=9).map(limit));
    let tenant = || four().with_fairness_key("acme").unwrap();
    for (error, parts) in [
        (million.try_fold(hourly("a", 1), Connection::and_scope).err(), ["5 scopes", "4"]),
        (scoped(1, [scope("a", 1)]).and_scope(scope("a", 2)).err(), ["\"a\"", "once"]),
        (Scope::new("", []).err(), ["scope is empty", "1 to 256"]),
        (four().scope_key(&"x".repeat(257)).err(), ["scope has 257", "1 to 256"]),
        (nine.err(), ["9 limits", "8"]),
        (scope("a", 1).with_cost(0).err(), ["cost is 0", "at least 1"]),
        (four().with_fairness_key("").err(), ["fairness key is empty", "1 to 256"]),
        (tenant().with_fairness_weight(0).err(), ["weight is 0", "1 to 1"]),
        (four().with_fairness_weight(2).err(), ["weight", "key"]),
    ] {
        let message = error.unwrap_or_else(|| panic!("{parts:?} is accepted")).to_string();
        assert!(parts.iter().all(|part| message.contains(part)), "{message}");
    }
}

#[tokio::test]
async fn what_the_owner_refuses_names_the_scope_and_charges_nothing() {
    let config = NodeConfig::in_memory().with_strict_limits(true);
    embedded_and_remote(config, async |throttler, _| {
        let user = || scope("user", 2);
        let team = || scope("team", 2);
        let refusal = async |scopes| throttler.acquire(&scoped(2, scopes)).await.unwrap_err();
        throttler.acquire(&scoped(2, [user(), team()])).await.unwrap().done();

        let costly = refusal([user(), team().with_cost(3).unwrap()]).await;
        assert_eq!(costly.scope(), Some("team"));
        assert_eq!(
            *costly.without_scope(),
            AcquireError::CostOverLimit { cost: 3, limit: limit(2) }
        );
        let differing = refusal([user(), scope("team", 5)]).await;
        assert_eq!(differing.scope(), Some("team"));
        let in_force = vec![limit(2)];
        assert_eq!(*differing.without_scope(), AcquireError::LimitsDiffer { in_force });
        // The order of the scopes is free.
        now(throttler, &scoped(2, [team(), user()])).await.unwrap().done();
    })
    .await;
}

#[tokio::test]
async fn a_request_id_cannot_be_used_again_with_other_scopes() {
    embedded_and_remote(NodeConfig::in_memory(), async |throttler, node| {
        let first = scoped(9, [scope("a", 1)]);
        let other = scoped(9, [scope("b", 1)]);
        throttler.pause(first.key()).await.unwrap();
        let send = |connection| throttler.request(connection).request_id(RequestId::new(1));
        let reuse = async {
            wait_for_waiters(&node.throttler(), 1).await;
            send(&other).acquire().await
        };
        tokio::select! {
            ended = send(&first).acquire() => panic!("{ended:?}"),
            reused = reuse => assert_eq!(reused.unwrap_err(), AcquireError::RequestIdReused),
        }
    })
    .await;
}

#[tokio::test]
async fn endless_new_scopes_reach_max_keys_and_known_ones_still_work() {
    const MAX_KEYS: usize = 64;
    const CONNECTION: u32 = 1_000;
    let mut config = NodeConfig::in_memory();
    config.max_keys = MAX_KEYS;
    embedded_and_remote(config, async |throttler, _| {
        let of = |number: u32| scoped(CONNECTION, [scope(&number.to_string(), CONNECTION)]);
        let mut granted = 0;
        for number in 0..300 {
            match throttler.acquire(&of(number)).await {
                Ok(_) => granted += 1,
                Err(error) => {
                    let full = AcquireError::BoundReached { bound: Bound::MaxKeys, max: MAX_KEYS };
                    assert_eq!(error, full);
                }
            }
        }
        assert!((1..=MAX_KEYS).contains(&usize::try_from(granted).unwrap()), "{granted}");
        // All the rest of the limit is free, so no refused request was charged.
        throttler.request(&of(0)).cost(CONNECTION - granted).acquire().await.unwrap().done();
    })
    .await;
}

#[tokio::test]
async fn a_scope_that_counts_tokens_refuses_a_call_without_an_estimate() {
    embedded_and_remote(NodeConfig::in_memory(), async |throttler, _| {
        let limit = limit(1_000).counting(Dimension::InputTokens);
        let model = scoped(9, [Scope::new("model", [limit]).unwrap()]);
        for request in [throttler.request(&model), throttler.request(&model).tokens(5)] {
            let error = request.acquire().await.unwrap_err();
            assert_eq!(error.scope(), Some("model"), "{error}");
            assert_eq!(*error.without_scope(), AcquireError::MissingTokens { limit });
        }
        throttler.request(&model).tokens(0).acquire().await.unwrap().done();
        throttler.request(&model).input_output_tokens(5, 5).acquire().await.unwrap().done();
    })
    .await;
}
