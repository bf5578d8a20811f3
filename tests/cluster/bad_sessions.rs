//! Invalid messages on a session: repeated, too early, too late or malformed.
//!
//! A message out of order changes nothing. A malformed message ends its session with an error that
//! names the field.

use std::net::SocketAddr;
use std::time::Duration;

use tonic::Code;
use turnstile::client::ConnectionKey;
use turnstile::{Connection, Node};
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::owner_message::Message as OwnerPayload;
use turnstile_core::wire::v1::routed_adjusted::Outcome as Adjusted;
use turnstile_core::wire::v1::routed_adjustment::Adjustment;
use turnstile_core::wire::v1::router_message::Message as RouterPayload;

use crate::bad_peers::{assert_still_serving, cluster};
use crate::fake_peer::{FakePeer, FakeSession, routed_acquire};
use crate::nodes::{connection, start_one};
use crate::support::{soon, temporary_directory, wait_for_waiters};

const HOUR: Duration = Duration::from_secs(3600);
const END: v1::RoutedEnd = v1::RoutedEnd {};
const DONE: v1::RoutedDone = v1::RoutedDone { started_age: None, duration: None };

/// Starts a cluster of one node. In a larger one, a busy machine could move its connections away.
async fn owner() -> (tempfile::TempDir, Node, SocketAddr) {
    let home = temporary_directory();
    let (node, address) = start_one(home.path()).await;
    (home, node, address)
}

/// The name of a connection that this node owns.
fn owned_by(node: &Node, prefix: &str) -> String {
    let mut names = (0..).map(|number| format!("{prefix}-{number}"));
    let owner = |name: &String| node.admin().owner(&ConnectionKey::new("test", name).unwrap());
    names.find(|name| owner(name).is_some_and(|(owner, _)| owner == node.id())).unwrap()
}

/// A connection with a limit of one call an hour.
fn hourly(name: &str) -> Connection {
    connection(name, 1, HOUR)
}

/// An acquire of a connection that [`hourly`] returns.
fn acquire(name: &str, id: u128) -> v1::RoutedAcquire {
    routed_acquire(name, id, 1, HOUR)
}

async fn expect_grant(session: &mut FakeSession, number: u64) {
    let (answered, message) = session.next_reply().await;
    assert!(
        answered == number && matches!(message, OwnerPayload::Granted(_)),
        "{answered}: {message:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn repeated_request_numbers_and_early_cancels_change_nothing() {
    let (_home, node, address) = owner().await;
    let mut session = FakePeer::connect(address).await.open_session().await;
    let name = "twice";
    let other = "other";
    session
        .send([(1, RouterPayload::Cancel(END)), (1, RouterPayload::Acquire(acquire(name, 1)))])
        .await;
    expect_grant(&mut session, 1).await;
    // A repeated number still refers to its first request, even if the second is for another
    // connection.
    session
        .send([
            (1, RouterPayload::Acquire(acquire(other, 2))),
            (2, RouterPayload::Acquire(acquire(name, 3))),
        ])
        .await;
    let v1::RoutedAcquire { key, request_id, .. } = acquire(other, 4);
    session
        .send([
            (2, RouterPayload::Acquire(acquire(other, 4))),
            (2, RouterPayload::Explain(v1::RoutedQuestion { key, request_id })),
        ])
        .await;
    wait_for_waiters(&node.throttler(), 1).await;
    // The repeated acquires took no slot of the other connection.
    drop(soon(node.throttler().acquire(&hourly(other))).await.unwrap());
    session.send([(2, RouterPayload::Cancel(END)), (2, RouterPayload::Cancel(END))]).await;
    wait_for_waiters(&node.throttler(), 0).await;
    assert_still_serving(vec![node]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slot_ends_once_and_later_messages_about_it_are_ignored() {
    let (_home, node, address) = owner().await;
    let mut session = FakePeer::connect(address).await.open_session().await;
    let name = "ends";
    session.send([(1, RouterPayload::Acquire(acquire(name, 1)))]).await;
    expect_grant(&mut session, 1).await;
    // After `Done` the slot stays used.
    let after = [
        RouterPayload::Done(DONE),
        RouterPayload::Done(DONE),
        RouterPayload::GiveBack(END),
        RouterPayload::TooLate(END),
    ];
    session
        .send(after.into_iter().chain([RouterPayload::Cancel(END)]).map(|message| (1, message)))
        .await;
    session.send([(2, RouterPayload::Acquire(acquire(name, 2)))]).await;
    wait_for_waiters(&node.throttler(), 1).await;
    // None of these messages applies to a waiting request.
    session
        .send(
            [RouterPayload::TooLate(END), RouterPayload::GiveBack(END), RouterPayload::Done(DONE)]
                .map(|message| (2, message)),
        )
        .await;
    let tried = node.throttler().try_throttle(&hourly(name), || async {}).await.unwrap();
    assert_eq!(tried, None, "a used slot was returned");
    wait_for_waiters(&node.throttler(), 1).await;
    session.send([(2, RouterPayload::Cancel(END))]).await;
    wait_for_waiters(&node.throttler(), 0).await;

    // A slot can be returned only once.
    let name = "back";
    session.send([(3, RouterPayload::Acquire(acquire(name, 3)))]).await;
    expect_grant(&mut session, 3).await;
    session
        .send(
            [
                RouterPayload::GiveBack(END),
                RouterPayload::GiveBack(END),
                RouterPayload::TooLate(END),
            ]
            .map(|message| (3, message)),
        )
        .await;
    drop(soon(node.throttler().acquire(&hourly(name))).await.unwrap());
    session.send([(3, RouterPayload::GiveBack(END)), (3, RouterPayload::Cancel(END))]).await;
    session.send([(4, RouterPayload::Acquire(acquire(name, 4)))]).await;
    wait_for_waiters(&node.throttler(), 1).await;
    let tried = node.throttler().try_throttle(&hourly(name), || async {}).await.unwrap();
    assert_eq!(tried, None, "a slot was returned twice");
    assert_still_serving(vec![node]).await;
}

type Corrupt = fn(&mut v1::RoutedAcquire);

const BROKEN: &[(Corrupt, &str)] = &[
    (|acquire| acquire.key = None, "key: is not set: it is required"),
    (|acquire| acquire.request_id = vec![1; 15], "request_id: has 15 bytes: a request id has 16"),
    (|acquire| acquire.limits.clear(), "limits: connection has 0 limits: must have 1 to 8"),
    (
        |acquire| acquire.limits[0].request_count = 0,
        "limits[0].request_count: request count is 0: must be at least 1",
    ),
    (
        |acquire| {
            acquire.patience =
                Some(v1::routed_acquire::Patience::DeadlineIn(prost_types::Duration {
                    seconds: -1,
                    nanos: 0,
                }))
        },
        "deadline_in: is -1s and 0ns: seconds must be 0 or more, nanos 0 to 999999999",
    ),
];

#[tokio::test(flavor = "multi_thread")]
async fn a_malformed_message_ends_its_session_and_removes_its_waiters() {
    let (_home, node, address) = owner().await;
    let mut peer = FakePeer::connect(address).await;
    let name = "broken";
    let held = soon(node.throttler().acquire(&hourly(name))).await.unwrap();
    for (corrupt, reason) in BROKEN {
        let mut session = peer.open_session().await;
        session.send([(1, RouterPayload::Acquire(acquire(name, 1)))]).await;
        wait_for_waiters(&node.throttler(), 1).await;
        let mut broken = acquire(name, 2);
        corrupt(&mut broken);
        session.send([(2, RouterPayload::Acquire(broken))]).await;
        let end = session.end().await.unwrap_err();
        assert_eq!((end.code(), end.message()), (Code::InvalidArgument, *reason));
        wait_for_waiters(&node.throttler(), 0).await;
    }
    let mut session = peer.open_session().await;
    session.send([(1, RouterPayload::Adjust(v1::RoutedAdjustment::default()))]).await;
    assert_eq!(
        session.end().await.unwrap_err().message(),
        "adjustment: is not set: it is required"
    );
    drop(held);
    assert_still_serving(vec![node]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn maximum_numbers_and_empty_messages_do_not_disturb_the_cluster() {
    let (_home, node, address) = owner().await;
    let mut peer = FakePeer::connect(address).await;
    let mut session = peer.open_session().await;
    let name = "large";
    let sender = Some(peer.sender());
    let empty = |number| v1::RouterMessage { number, message: None };
    session
        .send_frame(v1::RouteRequest {
            sender,
            stamp_nanos: u64::MAX,
            messages: vec![empty(0), empty(u64::MAX)],
            ..Default::default()
        })
        .await;
    let longest = prost_types::Duration { seconds: i64::MAX, nanos: 999_999_999 };
    let patience = Some(v1::routed_acquire::Patience::DeadlineIn(longest));
    // The owner waits for a ring of this epoch, but only for a limited time.
    let large = v1::RoutedAcquire {
        epoch: u64::MAX,
        began_at_nanos: Some(u64::MAX),
        patience,
        ..acquire(name, u128::MAX)
    };
    session.send([(u64::MAX, RouterPayload::Acquire(large.clone()))]).await;
    let (number, answer) = session.next_reply().await;
    let OwnerPayload::Refused(v1::RoutedRefusal { reason: Some(reason), .. }) = answer else {
        panic!("{answer:?}")
    };
    assert!(
        number == u64::MAX && matches!(reason, v1::routed_refusal::Reason::Moved(_)),
        "{number}: {reason:?}"
    );
    let large = v1::RoutedAcquire { epoch: 0, ..large };
    session.send([(u64::MAX, RouterPayload::Acquire(large.clone()))]).await;
    expect_grant(&mut session, u64::MAX).await;
    session.send([(u64::MAX, RouterPayload::GiveBack(END))]).await;
    let most = v1::RoutedCost {
        units: u64::MAX,
        tokens: u64::MAX,
        input_tokens: u64::MAX,
        output_tokens: u64::MAX,
    };
    let costly = v1::RoutedAcquire { cost: Some(most), ..large };
    session.send([(1, RouterPayload::Acquire(costly))]).await;
    let (number, answer) = session.next_reply().await;
    let OwnerPayload::Refused(v1::RoutedRefusal { reason: Some(reason), .. }) = answer else {
        panic!("{answer:?}")
    };
    assert!(
        number == 1 && matches!(reason, v1::routed_refusal::Reason::CostOverLimit(_)),
        "{number}: {reason:?}"
    );
    let reconcile = v1::RoutedReconcile {
        owner_generation: u64::MAX,
        grant_number: u64::MAX,
        charged_at_nanos: u64::MAX,
        delivery: Some(longest),
        estimate: Some(most),
        actual: Some(most),
    };
    let reconcile = Adjustment::Reconcile(reconcile);
    let pause = Adjustment::Penalize(longest);
    for (number, adjustment) in [(2, reconcile), (3, pause)] {
        let routed = v1::RoutedAdjustment {
            key: acquire(name, 1).key,
            epoch: u64::MAX,
            adjustment: Some(adjustment),
            ..Default::default()
        };
        session.send([(number, RouterPayload::Adjust(routed))]).await;
    }
    let adjusted = |outcome| {
        OwnerPayload::Adjusted(v1::RoutedAdjusted { outcome: Some(outcome), ..Default::default() })
    };
    let mut answers = [session.next_reply().await, session.next_reply().await];
    answers.sort_by_key(|(number, _)| *number);
    let until = u64::MAX;
    assert_eq!(
        answers,
        [(2, adjusted(Adjusted::Unknown(END))), (3, adjusted(Adjusted::PausedUntilNanos(until)))]
    );
    assert_still_serving(vec![node]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_session_of_a_node_ends_the_first_one() {
    let (_home, node, address) = owner().await;
    let mut peer = FakePeer::connect(address).await;
    let name = "second";
    let held = soon(node.throttler().acquire(&hourly(name))).await.unwrap();
    let mut first = peer.open_session().await;
    first.send([(1, RouterPayload::Acquire(acquire(name, 1)))]).await;
    wait_for_waiters(&node.throttler(), 1).await;
    let mut second = peer.open_session().await;
    first.end().await.unwrap();
    wait_for_waiters(&node.throttler(), 0).await;
    first.try_send((2, RouterPayload::Acquire(acquire(name, 2))));
    second.send([(1, RouterPayload::Acquire(acquire(name, 3)))]).await;
    wait_for_waiters(&node.throttler(), 1).await;
    held.give_back();
    expect_grant(&mut second, 1).await;
    assert_still_serving(vec![node]).await;
}

/// If acquires shared a stream with pings and Raft, a slow router would look like a dead node.
#[tokio::test(flavor = "multi_thread")]
async fn a_stalled_session_does_not_hold_up_pings_on_its_connection() {
    let (_home, nodes, addresses) = cluster().await;
    let mut peer = FakePeer::connect(addresses[0]).await;
    let mut session = peer.open_session().await;
    // Each is refused at once, because another node is the owner.
    let name = owned_by(&nodes[1], "elsewhere");
    soon(
        session.send_until_stalled(|number| RouterPayload::Acquire(acquire(&name, number.into()))),
    )
    .await;
    peer.ping(Some(peer.sender())).await.unwrap();
    assert_still_serving(nodes).await;
}
