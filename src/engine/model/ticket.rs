//! Tickets: the queue position of a deferred request, as a text that its caller keeps.
//!
//! A ticket contains all that any owner needs to restore the queue position, so a ticket needs no
//! log entry. The checksum detects damage. The checksum is not a signature, because a caller that
//! forges a ticket could just as well request niceness 0.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use crate::base::time::LedgerTime;
use crate::model::grant::{ArrivalNumber, OwnerGeneration};
use crate::model::invalid::InvalidInput;
use crate::model::key::ConnectionKey;

/// How long after it was due a ticket is still accepted.
pub const MAX_OVERDUE: Duration = Duration::from_secs(3600);

/// The bounds of the time after which a holder looks again.
const FIRST_SLEEP: Duration = Duration::from_secs(5);
const LONGEST_SLEEP: Duration = Duration::from_mins(15);

/// The first in line looks again after this time, and the second after twice as long.
const SLEEP_PER_POSITION: Duration = Duration::from_secs(30);

/// A holder sleeps at least this long for each request ahead. Each look takes a worker, so the
/// looks of a long queue would otherwise delay the jobs whose turn has come. With this bound, a
/// queue of any length makes at most about 50 looks a second.
const LEAST_SLEEP_PER_POSITION: Duration = Duration::from_millis(100);

/// The beginning of each ticket. Its digit is the version of the layout.
const PREFIX: &str = "t1";

/// The numbers of a ticket's text, and the hexadecimal digits of each.
const WORDS: usize = 6;
const DIGITS: usize = 16;

/// The position of a deferred request in the queue of its connection.
///
/// `Display` writes it as text, and `FromStr` reads that. Give it to
/// `Request::ticket` when the job runs again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Ticket {
    /// A hash of the connection's key.
    pub(crate) connection: u32,
    /// The number of requests that were ahead when the ticket was issued. Previous releases store
    /// the niceness here, which no owner reads.
    pub(crate) ahead: u32,
    /// The owner that `arrival` is a number of.
    pub(crate) owner_generation: OwnerGeneration,
    pub(crate) arrival: ArrivalNumber,
    /// When the request first arrived. Other owners order tickets by this.
    pub(crate) since: LedgerTime,
    /// When its holder is expected back.
    pub(crate) due: LedgerTime,
}

impl Ticket {
    /// The queue position that a request had at its grant, for a request whose call must be
    /// repeated.
    #[doc(hidden)]
    pub const fn of_grant(grant: &crate::model::grant::Grant) -> Self {
        Self {
            // Only tickets from outside are checked against a connection.
            connection: 0,
            ahead: 0,
            owner_generation: grant.owner_generation,
            arrival: grant.arrival,
            since: grant.charge.stamp,
            due: grant.charge.stamp,
        }
    }

    /// For how long the holder may sleep on the estimate `retry_after` that came with this ticket.
    ///
    /// A pause may end, a limit may rise, and calls may use less than they have stated. A holder
    /// that sleeps no longer than it has waited is at most twice as late for that, and looks a
    /// number of times that grows with the logarithm of its wait. Far back in a long queue, a
    /// holder sleeps longer, because the order of the queue comes before its speed.
    #[doc(hidden)]
    #[must_use]
    pub fn look_after(&self, retry_after: Duration) -> Duration {
        let waited = self.due.saturating_sub(retry_after).saturating_since(self.since);
        let by_position = SLEEP_PER_POSITION.saturating_mul(self.ahead.saturating_add(1));
        let least = LEAST_SLEEP_PER_POSITION.saturating_mul(self.ahead);
        let longest = waited.clamp(FIRST_SLEEP, LONGEST_SLEEP).min(by_position).max(least);
        // Jobs that arrive together would otherwise look together, and block their workers.
        let [.., checksum] = self.words();
        longest / 1000 * (600 + u32::try_from(checksum % 401).unwrap_or_default())
    }

    /// Marks the ticket as one of this connection.
    #[doc(hidden)]
    pub fn bind(&mut self, key: &ConnectionKey) {
        self.connection = hash_of(key);
    }

    /// Checks that the ticket was issued for this connection.
    ///
    /// # Errors
    /// [`InvalidInput::ForeignTicket`] if it is for another one.
    pub fn check_for(&self, key: &ConnectionKey) -> Result<(), InvalidInput> {
        if self.connection == hash_of(key) { Ok(()) } else { Err(InvalidInput::ForeignTicket) }
    }

    fn words(&self) -> [u64; WORDS] {
        let mut words = [
            (u64::from(self.connection) << 32) | u64::from(self.ahead),
            self.owner_generation.get(),
            self.arrival.get(),
            self.since.as_nanos(),
            self.due.as_nanos(),
            0,
        ];
        let checksum = fnv(words.iter().flat_map(|word| word.to_be_bytes()));
        let [.., last] = &mut words;
        *last = checksum;
        words
    }

    fn from_text(text: &str) -> Option<Self> {
        let digits = text.strip_prefix(PREFIX).filter(|digits| digits.len() == WORDS * DIGITS)?;
        let mut words = [0; WORDS];
        for (index, word) in words.iter_mut().enumerate() {
            *word = u64::from_str_radix(digits.get(index * DIGITS..)?.get(..DIGITS)?, 16).ok()?;
        }
        let [head, owner_generation, arrival, since, due, _] = words;
        let ticket = Self {
            connection: u32::try_from(head >> 32).ok()?,
            ahead: u32::try_from(head & u64::from(u32::MAX)).ok()?,
            owner_generation: OwnerGeneration::new(owner_generation),
            arrival: ArrivalNumber::from_wire(arrival),
            since: LedgerTime::from_nanos(since),
            due: LedgerTime::from_nanos(due),
        };
        (ticket.words() == words).then_some(ticket)
    }
}

impl fmt::Display for Ticket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(PREFIX)?;
        self.words().iter().try_for_each(|word| write!(f, "{word:0DIGITS$x}"))
    }
}

impl FromStr for Ticket {
    type Err = InvalidInput;

    /// Spaces and line ends around the text are ignored.
    fn from_str(text: &str) -> Result<Self, InvalidInput> {
        Self::from_text(text.trim()).ok_or(InvalidInput::DamagedTicket { bytes: text.len() })
    }
}

fn hash_of(key: &ConnectionKey) -> u32 {
    let hash = fnv(key.platform().bytes().chain([0]).chain(key.connection().bytes()));
    u32::try_from((hash ^ (hash >> 32)) & u64::from(u32::MAX)).unwrap_or_default()
}

/// FNV-1a. Tickets outlive releases, so the hash must never change.
fn fnv(bytes: impl Iterator<Item = u8>) -> u64 {
    bytes.fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(connection: &str) -> ConnectionKey {
        ConnectionKey::new("slack", connection).unwrap()
    }

    fn ticket() -> Ticket {
        let mut ticket = Ticket {
            connection: 0,
            ahead: 5,
            owner_generation: OwnerGeneration::new(u64::MAX),
            arrival: ArrivalNumber::from_wire(7),
            since: LedgerTime::from_nanos(8),
            due: LedgerTime::from_nanos(9),
        };
        ticket.bind(&key("acme"));
        ticket
    }

    #[test]
    fn a_ticket_survives_its_text_and_belongs_to_one_connection() {
        let text = ticket().to_string();
        assert!(text.len() <= 128, "{text}");
        for spelled in [text.clone(), format!(" {text}\r\n")] {
            assert_eq!(spelled.parse(), Ok(ticket()));
        }
        assert_eq!(ticket().check_for(&key("acme")), Ok(()));
        assert_eq!(ticket().check_for(&key("acmf")), Err(InvalidInput::ForeignTicket));
    }

    #[test]
    fn a_holder_sleeps_as_long_as_it_has_waited_within_the_bounds_of_its_position() {
        let secs = Duration::from_secs;
        let estimate = Duration::from_secs(7 * 3600);
        // Seconds waited, requests ahead, and the longest sleep.
        for (waited, ahead, longest) in [
            (0, 0, 5),
            (20, 0, 20),
            (600, 0, 30),
            (600, 1, 60),
            (600, 99, 600),
            (9999, 99, 900),
            (0, 50, 5),
            (0, 2_000, 200),
            (9999, 100_000, 10_000),
        ] {
            let sleep_of = |number| {
                let since = ticket().since;
                let arrival = ArrivalNumber::from_wire(number);
                let due = since + secs(waited) + estimate;
                Ticket { ahead, due, arrival, ..ticket() }.look_after(estimate)
            };
            let sleeps: Vec<_> = (1..200).map(sleep_of).collect();
            let least = sleeps.iter().min().unwrap();
            let most = sleeps.iter().max().unwrap();
            let tenths = |count| secs(longest) / 10 * count;
            assert!((tenths(6)..tenths(7)).contains(least), "{waited} {ahead}: {least:?}");
            assert!((tenths(9)..=tenths(10)).contains(most), "{waited} {ahead}: {most:?}");
        }
    }

    #[test]
    fn a_long_queue_makes_a_bounded_number_of_looks_in_each_minute() {
        const MINUTES: usize = 180;
        let due = ticket().since + Duration::from_hours(24);
        let mut looks = [0; MINUTES];
        for ahead in 0..100_000 {
            let arrival = ArrivalNumber::from_wire(ahead.into());
            let holder = Ticket { ahead, arrival, due, ..ticket() };
            let sleep_at = |waited| holder.look_after(due.saturating_since(holder.since + waited));
            let mut waited = sleep_at(Duration::ZERO);
            while let Some(count) = looks.get_mut(usize::try_from(waited.as_secs() / 60).unwrap()) {
                *count += 1;
                waited += sleep_at(waited);
            }
        }
        let busiest = looks.iter().max().unwrap();
        assert!(*busiest <= 50 * 60, "{looks:?}");
    }

    #[test]
    fn every_changed_or_missing_character_is_found() {
        let text = ticket().to_string();
        for at in 0..text.len() {
            let before = &text[..at];
            let after = &text[at + 1..];
            let other = if &text[at..=at] == "3" { '4' } else { '3' };
            let changed = [format!("{before}{other}{after}"), format!("{before}é{after}")];
            for damaged in changed.into_iter().chain([format!("{before}{after}")]) {
                let expected = InvalidInput::DamagedTicket { bytes: damaged.len() };
                assert_eq!(damaged.parse::<Ticket>(), Err(expected));
            }
        }
    }
}
