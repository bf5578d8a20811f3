//! Sessions between a router and an owner: one request or session never holds up another.

use std::time::{Duration, Instant};

use turnstile_core::wire::v1;
use turnstile_core::wire::v1::owner_message::Message as OwnerPayload;
use turnstile_core::wire::v1::router_message::Message as RouterPayload;

use crate::fake_peer::{FakePeer, routed_acquire};
use crate::nodes::{connection, start_one};
use crate::support::{check_time, soon, temporary_directory};

const WINDOW: Duration = Duration::from_secs(1);

/// An epoch that no ring reaches.
const FUTURE_EPOCH: u64 = u64::MAX;

/// An acquire with this epoch of the ring.
fn acquire(
    number: u64,
    epoch: u64,
    name: &str,
    count: u32,
    window: Duration,
) -> (u64, RouterPayload) {
    let acquire = routed_acquire(name, number.into(), count, window);
    (number, RouterPayload::Acquire(v1::RoutedAcquire { epoch, ..acquire }))
}

fn is_moved(answer: &OwnerPayload) -> bool {
    let OwnerPayload::Refused(refused) = answer else { return false };
    matches!(refused.reason, Some(v1::routed_refusal::Reason::Moved(_)))
}

#[tokio::test(flavor = "multi_thread")]
async fn an_acquire_with_a_future_epoch_delays_no_other_request() {
    let home = temporary_directory();
    let (node, address) = start_one(home.path()).await;
    let roomy = |number, epoch| acquire(number, epoch, "roomy", 100, Duration::from_secs(1));
    let mut session = FakePeer::connect(address).await.open_session().await;
    let began = Instant::now();
    session.send([roomy(1, FUTURE_EPOCH), roomy(2, FUTURE_EPOCH), roomy(3, 0)]).await;
    session.send([(2, RouterPayload::Cancel(v1::RoutedEnd {})), roomy(4, FUTURE_EPOCH)]).await;
    let first = session.next_reply().await;
    assert!(matches!(first, (3, OwnerPayload::Granted(_))), "{first:?}");
    check_time("the grant", began.elapsed(), Duration::from_millis(800));
    // After a second, the requests with a future epoch are refused in order. Request 2 was
    // cancelled.
    let answers = [session.next_reply().await, session.next_reply().await];
    assert!(began.elapsed() >= Duration::from_secs(1), "{:?}", began.elapsed());
    assert_eq!(
        answers.iter().map(|(number, answer)| (*number, is_moved(answer))).collect::<Vec<_>>(),
        [(1, true), (4, true)]
    );

    soon(node.shutdown()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_silent_session_holds_no_slots_and_keeps_its_place_in_the_queue() {
    let home = temporary_directory();
    let (node, address) = start_one(home.path()).await;
    let narrow = connection("narrow", 1, WINDOW);
    let mut session = FakePeer::connect(address).await.open_session().await;
    session.send((1..=4).map(|number| acquire(number, 0, "narrow", 1, WINDOW))).await;
    assert!(matches!(session.next_reply().await, (1, OwnerPayload::Granted(_))));
    // Later requests of another router get slots at once while this session sends nothing.
    let mut others = Vec::new();
    for _ in 0..2 {
        let permit = soon(node.throttler().acquire(&narrow)).await.unwrap();
        others.push(permit.grant_number().get());
    }
    assert!(
        session.receive(Duration::from_millis(1)).await.is_empty(),
        "a slot was granted to a silent session"
    );
    assert_eq!(node.throttler().report().await.waiters, 3);
    let mut granted = Vec::new();
    while granted.len() < 3 {
        session.send([]).await;
        let answers = session.receive(Duration::from_millis(20)).await;
        granted.extend(answers.into_iter().map(|(number, answer)| {
            let OwnerPayload::Granted(grant) = answer else { panic!("{number}: {answer:?}") };
            (number, grant.requeued_at)
        }));
    }
    assert_eq!(
        granted.iter().map(|(number, ..)| *number).collect::<Vec<_>>(),
        [2, 3, 4],
        "the original order"
    );
    let missed = others.iter().max().unwrap();
    assert!(granted.iter().all(|(_, requeued_at)| requeued_at > missed), "{granted:?} {others:?}");
    soon(node.shutdown()).await;
}
