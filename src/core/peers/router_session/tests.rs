//! Tests of what counts as in flight.

use std::time::Duration;

use super::*;
use crate::engine::accounting::ledger::AdjustmentOutcome;
use crate::engine::model::rate::{Limits, RateLimit};
use crate::engine::model::terms::Terms;
use crate::engine::scheduling::session::PatienceLeft;
use crate::owner::Admission;
use crate::wire::adjustment::to_adjusted;

fn session() -> RouterSession {
    RouterSession::new(NodeId::new(1), Clock::start(), PendingAdjustments::default())
}

fn acquire() -> RoutedAcquire {
    let limit = RateLimit::new(10, Duration::from_secs(1)).unwrap();
    RoutedAcquire {
        ticket: None,
        worker: None,
        key: ConnectionKey::new("test", "session").unwrap(),
        epoch: Epoch::default(),
        id: RequestId::new(1),
        attempt: None,
        terms: Terms {
            retryable: true,
            is_look: false,
            unstated: Default::default(),
            niceness: Niceness::URGENT,
            cost: Cost::ONE,
            limits: Limits::new([limit]).unwrap(),
            scoping: None,
            label: None,
        },
        began_at: None,
        ranks_by: None,
        patience: PatienceLeft::Endless,
    }
}

#[tokio::test]
async fn a_cancelled_acquire_counts_until_the_stream_takes_its_cancellation() {
    let session = session();
    let admission = Admission::new(3);
    for _ in 0..3 {
        let guard = admission.admit().unwrap();
        let (number, _answer) = session.acquire(&acquire());
        session.cancel(number, guard);
    }
    assert_eq!(admission.admit().unwrap_err(), 3);
    assert_eq!(session.next_messages().await.len(), 6);
    drop(admission.admit().unwrap());
}

#[tokio::test]
async fn a_pause_without_a_caller_counts_until_it_is_answered() {
    let session = Arc::new(session());
    let admission = Admission::new(1);
    let guard = Arc::new(admission.admit().unwrap());
    let pause = Adjustment::Penalize(Duration::from_secs(1));
    drop(session.adjust(&acquire().key, Epoch::default(), &[(acquire().key, pause)], guard));
    assert_eq!(session.next_messages().await.len(), 1);
    assert_eq!(admission.admit().unwrap_err(), 1);
    session.handle_reply(
        1,
        v1::owner_message::Message::Adjusted(to_adjusted(&[AdjustmentOutcome::Duplicate])),
    );
    drop(admission.admit().unwrap());
}

#[tokio::test]
async fn the_requests_of_an_ended_session_no_longer_count() {
    let session = session();
    let admission = Admission::new(1);
    let guard = admission.admit().unwrap();
    let (number, _answer) = session.acquire(&acquire());
    session.cancel(number, guard);
    session.end();
    drop(admission.admit().unwrap());
}
