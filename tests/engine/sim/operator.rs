//! An operator that sets and deletes limits of connections and scopes while faults happen.
//!
//! The limits it sets are never looser than those that callers state. Invariants can therefore
//! check against the callers' limits alone. Most of them follow if the callers' do. A partial
//! policy has the limits of one window, so the callers' other limits must still hold.

use std::num::NonZeroU32;

use rand::RngExt as _;
use turnstile_engine::accounting::ledger::Command;
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::pattern::LimitPattern;
use turnstile_engine::model::rate::{Limits, RateLimit};

use crate::sim::clock::{MILLISECOND, SECOND};
use crate::sim::world::{Event, World};

/// The pattern for just this connection or scope.
pub fn pattern_of(key: &ConnectionKey) -> LimitPattern {
    let pattern = LimitPattern::new(key.platform(), key.connection()).unwrap();
    match key.scope_name() {
        Some(scope) => pattern.with_scope(&scope),
        None => pattern,
    }
}

impl World {
    /// Submits a random command to the leader and schedules the next one. After the fault period it
    /// deletes all limits that are still set.
    pub fn run_operator(&mut self) {
        let is_over = self.now >= self.scenario.fault_period;
        let after =
            if is_over { 500 * MILLISECOND } else { self.random.random_range(0..=5 * SECOND) };
        let leader = self.living().find(|&n| self.nodes[n].log.leads());
        if let Some(n) = leader {
            let command = if is_over { self.cleanup_command(n) } else { Some(self.draw_command()) };
            // Goes on after the last one: an earlier command may still be on its way.
            if let Some(command) = command {
                self.tell(None, || match &command {
                    Command::SetLimits { pattern, limits, is_partial } => {
                        let limits: Vec<_> = limits.iter().map(RateLimit::to_string).collect();
                        let how = if *is_partial { "also" } else { "only" };
                        format!("an operator limits {pattern} {how} to {}", limits.join(" and "))
                    }
                    _ => "an operator deletes the limits of a connection".to_owned(),
                });
                self.on_submit(n, n, 0, command);
            }
        }
        self.schedule(after, Event::OperatorAction);
    }

    fn draw_command(&mut self) -> Command {
        let index = self.random.random_range(0..self.scenario.connections.len());
        let mut connection = &self.scenario.connections[index];
        if !connection.scopes.is_empty() && self.random.random_ratio(2, 3) {
            connection = &connection.scopes[self.random.random_range(0..connection.scopes.len())];
        }
        let pattern = pattern_of(&connection.key);
        if self.random.random_ratio(1, 3) {
            return Command::DeleteLimits { pattern };
        }
        let halved = |limit: &RateLimit| {
            let count = NonZeroU32::new(limit.request_count().get() / 2).unwrap_or(NonZeroU32::MIN);
            if let Some(lease) = limit.lease() {
                return RateLimit::concurrent(count.get()).unwrap().with_lease(lease).unwrap();
            }
            if let Some((period, zone)) = limit.calendar() {
                return RateLimit::per(count.get(), period, zone).unwrap();
            }
            let mut halved = RateLimit::new(count.get(), limit.window()).unwrap();
            if let Some(guard) = limit.configured_guard() {
                halved = halved.with_guard(guard).unwrap();
            }
            halved.with_algorithm(limit.algorithm()).counting(limit.dimension())
        };
        let limits = connection.limits.iter().flatten().map(|limit| {
            let follow = limit.follow().filter(|_| self.random.random_ratio(3, 4));
            follow.map_or(halved(limit), |follow| halved(limit).following(follow).unwrap())
        });
        let mut limits: Vec<RateLimit> = limits.collect();
        // The invariant of the count in force takes a policy for all limits of its account.
        let is_partial = !self.scenario.is_following && self.random.random();
        if is_partial {
            let one = limits[self.random.random_range(0..limits.len())];
            limits.retain(|limit| limit.window() == one.window());
        }
        Command::SetLimits { pattern, limits: Limits::new(limits).unwrap(), is_partial }
    }

    /// A command that deletes one of the limits that are still set.
    fn cleanup_command(&self, n: usize) -> Option<Command> {
        self.nodes[n]
            .ledger
            .policies()
            .iter()
            .next()
            .map(|(pattern, _)| Command::DeleteLimits { pattern: pattern.clone() })
    }

    /// The node has applied other policies.
    pub fn policies_changed(&mut self, n: usize) {
        let has_limits = self.nodes[n].ledger.policies().iter().next().is_some();
        self.recorder.coverage.policies_changed += u64::from(has_limits);
        for shard in 0..self.nodes[n].shards.len() {
            self.with_shard(n, shard, |shard, local, view| shard.policies_changed(local, view));
        }
        self.perform_effects(n);
    }
}
