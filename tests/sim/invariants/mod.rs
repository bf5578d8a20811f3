//! The invariants that every run must keep.

mod answer;
mod bounded;
mod fencing;
mod limit_at_ledger;
mod limit_at_worker;
mod membership;
mod once;
mod order;
mod place;
mod presence;
mod priority;
mod replicas;
mod reserve;
mod shares;
mod waste;

use crate::world::World;

/// Returns a description of the violation, if there is one.
type Invariant = fn(&World) -> Option<String>;

/// Each invariant with its name.
pub const ALL: [(&str, Invariant); 15] = [
    ("I1 at the ledger", limit_at_ledger::check),
    ("I1 at the worker", limit_at_worker::check),
    ("I1 of shares", shares::check),
    ("I2", priority::check),
    ("I3", order::check),
    ("the reserve", reserve::check),
    ("the place of a ticket", place::check),
    ("I4", answer::check),
    ("I5", once::check),
    ("I6", waste::check),
    ("presence", presence::check),
    ("fencing", fencing::check),
    ("replicas agree", replicas::check),
    ("membership", membership::check),
    ("bounded memory", bounded::check),
];
