//! The work of an allocator does not grow with the number of its resources.

use super::{SECOND, window};
use crate::accounting::allocation::{
    Allocator, ClientId, Interest, NamedClient, NoShare, ResourceSettings, Token, View,
};
use crate::accounting::ledger::{Command, Ledger, LedgerEntry};
use crate::accounting::limiter::Share;
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::grant::LogIndex;
use crate::model::key::ConnectionKey;
use crate::model::pattern::LimitPattern;
use crate::model::rate::RateLimit;

/// A node without limits. Its rounds need no answer of the ledger.
struct Unconfigured;

impl View for Unconfigured {
    fn limits(&self, _: &ConnectionKey) -> Result<Vec<RateLimit>, NoShare> {
        Err(NoShare::Unconfigured)
    }

    fn settings(&self, _: &ConnectionKey) -> ResourceSettings {
        ResourceSettings::default()
    }

    fn has_waiters(&self, _: &ConnectionKey) -> bool {
        false
    }

    fn lease_holder(&self, _: &ConnectionKey, _: ClientId) -> Option<Token> {
        None
    }
}

fn key(number: u32) -> ConnectionKey {
    ConnectionKey::new("test", &format!("{number:03}")).unwrap()
}

/// Returns an allocator with 1,000 resources, and the number of calls that their rounds took.
fn after_first_rounds(now: Timestamp) -> (Allocator, usize) {
    let mut allocator = Allocator::new(30 * SECOND);
    let id = ClientId(1);
    let token = Token(1);
    allocator.register(Timestamp::ZERO, NamedClient { id, name: "a".to_owned() }, token).unwrap();
    let interest = |number| Interest { key: key(number), wants: u64::MAX, uses: Share::ZERO };
    let interests: Vec<_> = (0..1_000).map(interest).collect();
    allocator.heartbeat(Timestamp::ZERO, id, token, &interests).unwrap();
    let mut calls = 0;
    while !allocator.due(now).is_empty() {
        allocator.begin_rounds(now, allocator.due(now), &Unconfigured);
        calls += 1;
    }
    (allocator, calls)
}

#[test]
fn many_rounds_begin_in_several_steps() {
    assert!(after_first_rounds(Timestamp::ZERO + SECOND).1 > 10);
}

#[test]
fn changed_policies_concern_only_the_resources_that_they_match() {
    let now = Timestamp::ZERO + SECOND;
    let mut allocator = after_first_rounds(now).0;
    let mut ledger = Ledger::new();
    let previous = ledger.policies().clone();
    let set = |pattern| Command::SetLimits {
        pattern: LimitPattern::new("test", pattern).unwrap(),
        limits: window(5, 1).into(),
        is_partial: false,
    };
    let settings = Some(ResourceSettings::default());
    let share = Command::SetResource { key: key(900), limits: None, settings };
    let commands = vec![set("007"), set("42*"), set("other"), share];
    ledger.apply(LogIndex(1), &LedgerEntry { stamp: LedgerTime::ZERO, commands });
    for pattern in ledger.policies().sharing_changed_since(&previous) {
        allocator.policy_changed(now, &pattern);
    }
    let expected: Vec<_> = [7].into_iter().chain(420..430).chain([900]).map(key).collect();
    assert_eq!(allocator.due(now + SECOND), expected);
}
