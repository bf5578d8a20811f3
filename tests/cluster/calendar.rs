//! Calendar quotas on real nodes: summer time, outages, and clocks that jump.

use serde_json::{Value, json};

use crate::dated::{DatedCluster, date};
use crate::support::{eventually, get};

const HOUR: i64 = 3600;
const COUNT: usize = 3;
const PACIFIC: &str = "America/Los_Angeles";

/// Midnight in that zone, before the days on which summer time begins and ends in 2027.
const MARCH_14: i64 = 1_805_011_200;
const NOVEMBER_7: i64 = 1_825_570_800;

/// An acquire that waits for a failover, but not for another period.
fn acquire() -> Value {
    let limit = json!({ "requestCount": COUNT, "per": "day", "timeZone": PACIFIC });
    json!({ "platform": "test", "connection": "quota", "rateLimit": limit, "maxWaitSeconds": 45 })
}

/// Takes what is left of the quota. Returns how much that was, and when the next period opens.
async fn use_up(cluster: &DatedCluster, acquire: &Value) -> (usize, f64) {
    for granted in 0..=COUNT {
        let (status, body) = cluster.post(0, "/v1/acquire", acquire).await;
        if status != 200 {
            assert_eq!(
                body["blockedBy"]["rateLimit"]["per"], acquire["rateLimit"]["per"],
                "{body}"
            );
            return (granted, date(cluster.offset) + body["retryAfterSeconds"].as_f64().unwrap());
        }
    }
    panic!("more than {COUNT} grants")
}

/// Waits until the owner expects the next period shortly after `boundary`.
async fn expect_reset_at(cluster: &DatedCluster, boundary: i64) {
    eventually("the period ends at its boundary", async || {
        let report = get(cluster.addresses[0], "/v1/connections/test/quota").await.json();
        let left = report["limits"][0]["resetsInSeconds"].as_f64();
        left.is_some_and(|left| (date(cluster.offset) + left - boundary as f64).abs() < 30.0)
    })
    .await;
}

#[tokio::test]
async fn the_day_on_which_summer_time_ends_has_25_hours() {
    let acquire = &acquire();
    let end = NOVEMBER_7 + 25 * HOUR;
    let Some(mut cluster) = DatedCluster::start(1, NOVEMBER_7 + 60) else { return };
    let (granted, opens_at) = use_up(&cluster, acquire).await;
    assert_eq!(granted, COUNT);
    assert!((-1.0..30.0).contains(&(opens_at - end as f64)), "{opens_at}, expected {end}");

    cluster.restart_at(end - HOUR / 2);
    expect_reset_at(&cluster, end).await;
    assert_eq!(use_up(&cluster, acquire).await.0, 0);

    cluster.restart_at(end - 3);
    assert_eq!(cluster.post(0, "/v1/acquire", acquire).await.0, 200);
    assert!(date(cluster.offset) >= end as f64, "the period has opened early");
    assert_eq!(use_up(&cluster, acquire).await.0, COUNT - 1);
}

#[tokio::test]
async fn a_cluster_that_is_down_over_midnight_has_a_new_quota_once() {
    let acquire = acquire();
    let midnight = MARCH_14;
    let Some(mut cluster) = DatedCluster::start(3, midnight - HOUR) else { return };
    assert_eq!(use_up(&cluster, &acquire).await.0, COUNT);

    cluster.restart_at(midnight + HOUR);
    eventually("a new day", async || cluster.post(0, "/v1/acquire", &acquire).await.0 == 200).await;
    assert_eq!(use_up(&cluster, &acquire).await.0, COUNT - 1);

    // Clocks that go back across midnight, and cross it again, bring no third day.
    cluster.restart_at(midnight - 2);
    eventually("midnight has passed", async || date(cluster.offset) > midnight as f64 + 3.0).await;
    assert_eq!(use_up(&cluster, &acquire).await.0, 0);
}

#[tokio::test]
async fn clocks_that_jump_past_midnight_open_no_period() {
    let acquire = acquire();
    let midnight = MARCH_14;
    let Some(cluster) = DatedCluster::start(3, midnight - HOUR) else { return };
    assert_eq!(use_up(&cluster, &acquire).await.0, COUNT);
    for errors in [[2 * HOUR, 0, 0], [2 * HOUR; 3], [-30 * HOUR; 3], [0; 3]] {
        (0..3).for_each(|index| cluster.set_error(index, errors[index]));
        // The leader compares the clocks once a second.
        let until = date(0) + 2.0;
        eventually("the quota stays used up", async || {
            assert_eq!(use_up(&cluster, &acquire).await.0, 0, "with the errors {errors:?}");
            date(0) > until
        })
        .await;
    }
    expect_reset_at(&cluster, midnight).await;
}
