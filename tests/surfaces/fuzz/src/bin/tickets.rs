//! Tickets: as any text, and with any numbers under a valid checksum, which a holder can forge.
#![no_main]

use std::time::Duration;

use libfuzzer_sys::fuzz_target;
use turnstile_engine::model::rate::{Limits, Niceness, RateLimit};
use turnstile_engine::model::scope::{Scope, Scoping, Tenant};
use turnstile_engine::model::ticket::Ticket;
use turnstile_engine::scheduling::throttle::{Patience, Refusal};

#[allow(dead_code, reason = "other tests use the rest")]
#[path = "../../../../support/owner.rs"]
mod owner;

/// Two bytes for the request, and the five numbers of its ticket.
const RECORD: usize = 2 + 5 * 8;

const LIMIT: usize = 2;
const WINDOW: Duration = Duration::from_secs(600);

fn with_checksum(numbers: &[u8]) -> Ticket {
    let checksum = numbers.iter().chain(&[0; 8]).fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3)
    });
    let digits: String = numbers.iter().map(|byte| format!("{byte:02x}")).collect();
    format!("t1{digits}{checksum:016x}").parse().expect("the checksum is right")
}

fuzz_target!(|input: &[u8]| {
    if let Ok(ticket) = String::from_utf8_lossy(input).parse::<Ticket>() {
        assert_eq!(ticket.to_string().parse(), Ok(ticket));
    }
    let mut owner = owner::Owner::new();
    let window = owner::exact_limit(LIMIT as u32, WINDOW);
    let records = input.as_chunks::<RECORD>().0.iter().take(8).enumerate();
    for (number, &[terms, manner, ref numbers @ ..]) in records {
        let places = RateLimit::concurrent(1).ok().filter(|_| terms & 1 > 0);
        let limits = Limits::new(places.into_iter().chain([window])).unwrap();
        let scope = Scope::new(&(terms >> 2 & 1).to_string(), [window]).ok();
        let tenant = Tenant::new(&(terms >> 4 & 1).to_string(), 1).ok().filter(|_| terms & 8 > 0);
        let scoping = Scoping::new(Vec::from_iter(scope.filter(|_| terms & 2 > 0)), tenant);
        let mut acquire = owner::request(number, &limits, scoping.unwrap());
        acquire.terms.niceness = Niceness::new((terms >> 6).into());
        acquire.terms.is_look = manner & 3 == 3;
        acquire.patience = Patience::Defer(owner.now + Duration::from_secs((manner & 4).into()));
        acquire.ticket = (manner & 8 == 0).then(|| Box::new(with_checksum(numbers)));
        owner.acquire(acquire);
        let until = owner.now + Duration::from_secs((manner >> 4).into());
        assert!((0..10_000).any(|_| !owner.step(until)), "the owner does not come to rest");
    }
    // All of this has taken less than a window.
    let is_grant = |(_, answer): &&(_, Result<_, _>)| answer.is_ok();
    assert!(owner.answers.iter().filter(is_grant).count() <= LIMIT);
    for (_, answer) in &owner.answers {
        if let Err(Refusal::Deferred { ticket, retry_after, .. }) = answer {
            assert_eq!(ticket.to_string().parse(), Ok(**ticket));
            assert!(ticket.look_after(*retry_after) <= Duration::from_mins(15));
        }
    }
});
