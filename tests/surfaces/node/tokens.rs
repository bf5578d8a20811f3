//! Limits in requests and tokens: an estimate before the call, the actual usage after it.

use std::time::Duration;

use turnstile::client::ReconcileError;
use turnstile::{AcquireError, Connection, Dimension, Node, NodeConfig};

use super::support::bare_limit;
use crate::support::{TryPatiently, temporary_directory};

const HOUR: Duration = Duration::from_secs(3600);

/// 100 requests and 1,000 tokens an hour.
fn model(name: &str) -> Connection {
    let limit = |count| bare_limit(count, HOUR);
    Connection::new("llm", name, limit(100))
        .unwrap()
        .and_limit(limit(1000).counting(Dimension::Tokens))
        .unwrap()
}

#[tokio::test]
async fn unused_tokens_are_refunded_and_overage_is_charged() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let throttler = node.throttler();
    let model = model("gpt");
    let first = throttler.request(&model).tokens(900).acquire().await.unwrap();
    assert!(
        throttler.request(&model).tokens(101).try_patiently().await.unwrap().is_none(),
        "900 of 1,000 are estimated"
    );
    let reconciled = first.reconcile(300).await.unwrap();
    assert_eq!(
        (reconciled.refunded.tokens, reconciled.refunded.units, reconciled.overage.tokens),
        (600, 0, 0)
    );
    let second = throttler
        .request(&model)
        .tokens(700)
        .try_patiently()
        .await
        .unwrap()
        .expect("300 of 1,000 are used");
    let reconciled = second.reconcile(2_000).await.unwrap();
    assert_eq!((reconciled.refunded.tokens, reconciled.overage.tokens), (0, 1_300));
    assert!(
        throttler.request(&model).tokens(1).try_patiently().await.unwrap().is_none(),
        "more than the limit is used"
    );
    node.shutdown().await;
}

#[tokio::test]
async fn a_missing_estimate_is_refused_and_so_is_one_above_the_limit() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let throttler = node.throttler();
    let model = model("gpt");
    assert_eq!(
        throttler.acquire(&model).await.unwrap_err().to_string(),
        "tokens is not set, but the limit of 1000 tokens per 3600s applies: state an estimate, or \
         0 for a call that uses none"
    );
    assert!(throttler.request(&model).tokens(1000).try_patiently().await.unwrap().is_some());
    let over = throttler.request(&model).tokens(1001).acquire().await.unwrap_err();
    assert!(matches!(over, AcquireError::CostOverLimit { .. }), "{over}");
    assert_eq!(over.to_string(), "cost of 1001 is over the limit of 1000 tokens per 3600s");
    node.shutdown().await;
}

#[tokio::test]
async fn input_and_output_tokens_can_have_separate_limits() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let throttler = node.throttler();
    let limit = |count, dimension| bare_limit(count, HOUR).counting(dimension);
    let claude = Connection::new("llm", "claude", limit(1000, Dimension::InputTokens)).unwrap();
    let claude = claude.and_limit(limit(100, Dimension::OutputTokens)).unwrap();
    let permit = throttler.request(&claude).input_output_tokens(900, 90).acquire().await.unwrap();
    assert!(
        throttler
            .request(&claude)
            .input_output_tokens(100, 11)
            .try_patiently()
            .await
            .unwrap()
            .is_none(),
        "90 of 100 output tokens are estimated"
    );
    let reconciled = permit.reconcile_input_output(950, 20).await.unwrap();
    assert_eq!((reconciled.overage.input_tokens, reconciled.refunded.output_tokens), (50, 70));
    assert!(
        throttler
            .request(&claude)
            .input_output_tokens(50, 80)
            .try_patiently()
            .await
            .unwrap()
            .is_some()
    );
    node.shutdown().await;
}

#[tokio::test]
async fn a_permit_needs_an_open_estimate_to_be_reconciled() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let throttler = node.throttler();
    let plain = Connection::new("llm", "plain", bare_limit(10, HOUR)).unwrap();
    let refused = throttler.acquire(&plain).await.unwrap().try_reconcile(5).await;
    assert_eq!(refused, Err(ReconcileError::NotOpen));
    let unchanged = throttler.acquire(&plain).await.unwrap().reconcile(5).await.unwrap();
    assert_eq!((unchanged.refunded.tokens, unchanged.overage.tokens), (0, 0));
    let short = bare_limit(10, Duration::from_millis(50)).counting(Dimension::Tokens);
    let short = Connection::new("llm", "short", short).unwrap();
    let permit = throttler.request(&short).tokens(10).acquire().await.unwrap();
    // This acquire waits until the first ten tokens have left the window.
    drop(throttler.request(&short).tokens(10).acquire().await.unwrap());
    assert_eq!(permit.try_reconcile(5).await, Err(ReconcileError::NotOpen));
    node.shutdown().await;
}

#[tokio::test]
async fn no_report_fails_because_it_is_late_or_finds_no_node() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let throttler = node.throttler();
    let short = bare_limit(10, Duration::from_millis(50)).counting(Dimension::Tokens);
    let short = Connection::new("llm", "short", short).unwrap();
    let late = throttler.request(&short).tokens(10).acquire().await.unwrap();
    let orphan = throttler.request(&short).tokens(10).acquire().await.unwrap();
    assert_eq!(late.reconcile(5).await.unwrap().refunded.tokens, 0);
    node.shutdown().await;
    assert_eq!(orphan.reconcile_input_output(1, 1).await.unwrap().refunded.tokens, 0);
}

#[tokio::test]
async fn reconciled_tokens_survive_a_restart() {
    let home = temporary_directory();
    let node = Node::start(NodeConfig::on_disk(home.path())).await.unwrap();
    let model = model("gpt");
    let permit = node.throttler().request(&model).tokens(900).acquire().await.unwrap();
    permit.reconcile(100).await.unwrap();
    node.shutdown().await;
    let node = Node::start(NodeConfig::on_disk(home.path())).await.unwrap();
    let throttler = node.throttler();
    assert!(throttler.request(&model).tokens(901).try_patiently().await.unwrap().is_none());
    assert!(throttler.request(&model).tokens(900).try_patiently().await.unwrap().is_some());
    node.shutdown().await;
}
