//! One resource, as its owner sees it: the clients that are interested in it, and the next change
//! of their leases.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::capacity::capacity;
use super::sharing::ResourceSettings;
use super::{Allocation, ClientId, LeaseRequest, LeaseRound, NoShare, RoundNumber, Token};
use crate::accounting::limiter::{MILLION, Share};
use crate::base::fault::Fault;
use crate::base::time::Timestamp;
use crate::model::rate::RateLimit;

/// The shortest time between two rounds, so that one round serves many clients.
const ROUND_INTERVAL: Duration = Duration::from_millis(20);

/// Leases are renewed together, within this part of their length.
const RENEWAL_PART: u32 = 10;

/// The lease of the last client that leaves is kept for at most this part of its length, which is
/// one heartbeat.
const LINGERING_PART: u32 = 3;

/// A client that is interested in the resource.
#[derive(Debug)]
struct Interested {
    token: Token,
    /// The rate that it wants.
    wants: u64,
    /// What it used when it sent its last heartbeat.
    uses: Share,
    heard_at: Timestamp,
    joined_at: Timestamp,
    /// The largest share that it was told since then.
    told: Share,
    /// What it may use by the ledger, and until when at least.
    lease: Share,
    ends_at: Timestamp,
    target: Share,
    /// The id of its lease. `None` before its first round.
    lease_id: Option<ClientId>,
    /// Until when the lease of an earlier run of the client may be in the way.
    previous_until: Timestamp,
    /// Earlier runs whose leases the next round ends.
    ended: BTreeSet<Token>,
    /// When it has given up the resource.
    left_at: Option<Timestamp>,
    /// Whether no round has considered it yet.
    is_joining: bool,
}

impl Interested {
    /// What its lease must cover: its target, and what it may still use.
    fn covers(&self) -> Share {
        if Fault::LeaseShrunkEarly.is_planted() {
            return self.target;
        }
        self.target.max(self.uses).max(self.told)
    }
}

/// A round that the ledger has not answered.
#[derive(Debug)]
struct RoundInFlight {
    number: RoundNumber,
    proposed_at: Timestamp,
    /// Each request, and the client for which it is made.
    requests: Vec<(ClientId, LeaseRequest)>,
}

/// One resource and its clients.
#[derive(Debug)]
pub struct Resource {
    clients: BTreeMap<ClientId, Interested>,
    /// How long a lease lasts without a heartbeat.
    length: Duration,
    in_flight: Option<RoundInFlight>,
    /// When the next round is due.
    due_at: Option<Timestamp>,
    last_round_at: Timestamp,
    no_share: Option<NoShare>,
}

impl Resource {
    /// A resource without clients. Its leases last this long.
    #[must_use]
    pub const fn new(length: Duration) -> Self {
        Self {
            clients: BTreeMap::new(),
            length,
            in_flight: None,
            due_at: None,
            last_round_at: Timestamp::ZERO,
            no_share: None,
        }
    }

    /// Records a heartbeat: what the client wants, and what it uses. Returns what it may use now.
    pub fn heartbeat(
        &mut self,
        now: Timestamp,
        client: ClientId,
        token: Token,
        wants: u64,
        uses: Share,
    ) -> Allocation {
        let is_urgent = match self.clients.get_mut(&client) {
            Some(known) if known.token == token => {
                let is_confirmed =
                    known.uses.max(known.told) != uses && known.lease != known.target;
                let is_news = known.wants != wants || is_confirmed || known.previous_until > now;
                known.wants = wants;
                known.uses = uses;
                known.heard_at = now;
                known.told = known.target.min(known.lease);
                known.left_at = None;
                is_news
            }
            previous => {
                // The first round after the end of the previous lease needs some time, too.
                let margin = self.length / RENEWAL_PART;
                let (previous_until, ended) = previous.map_or_else(Default::default, |previous| {
                    let mut ended = std::mem::take(&mut previous.ended);
                    ended.extend(previous.left_at.map(|_| previous.token));
                    (previous.previous_until.max(previous.ends_at + margin), ended)
                });
                let joining = Interested {
                    token,
                    wants,
                    uses,
                    heard_at: now,
                    joined_at: now,
                    told: Share::ZERO,
                    // An earlier owner may have granted it. The ledger knows.
                    lease: uses,
                    ends_at: Timestamp::ZERO,
                    target: Share::ZERO,
                    lease_id: None,
                    previous_until,
                    ended,
                    left_at: None,
                    is_joining: true,
                };
                self.clients.insert(client, joining);
                true
            }
        };
        let delay = if is_urgent { Duration::ZERO } else { self.length / RENEWAL_PART };
        self.schedule(now + delay);
        self.allocation(now, client, token)
    }

    /// What a client may use now, as far as it knows.
    #[must_use]
    pub fn allocation(&self, now: Timestamp, client: ClientId, token: Token) -> Allocation {
        let Some(known) = self.clients.get(&client).filter(|known| known.token == token) else {
            return Allocation::none(NoShare::NotInterested);
        };
        let share = known.target.min(known.lease);
        let expires_in = known.ends_at.saturating_since(now);
        if share.rate > 0 && share.burst >= MILLION && !expires_in.is_zero() {
            return Allocation { share, expires_in, reason: None };
        }
        let missing = match known.target.rate {
            0 => NoShare::TooManyClients,
            _ if known.previous_until > now => NoShare::HeldByPreviousRun,
            _ => NoShare::NotFreeYet,
        };
        Allocation::none(self.no_share.unwrap_or(missing))
    }

    /// Whether the client's first round has not ended yet.
    #[must_use]
    pub fn is_joining(&self, client: ClientId) -> bool {
        self.clients.get(&client).is_some_and(|known| known.is_joining)
    }

    /// Removes a client that is no longer interested. Others can have its share at once.
    pub fn leave(&mut self, now: Timestamp, client: ClientId, token: Token) {
        if let Some(known) = self.clients.get_mut(&client).filter(|known| known.token == token) {
            // The next round ends its lease.
            known.heard_at = Timestamp::ZERO;
            known.wants = 0;
            known.left_at = Some(now);
            self.schedule(now);
        }
    }

    /// Ends the leases of earlier runs of a client, in a round in which its own lease may grow.
    pub(super) fn take_over(&mut self, now: Timestamp, client: ClientId, ended: &[Token]) {
        let Some(known) = self.clients.get_mut(&client) else { return };
        // If the record is still that of an ended run, the first heartbeat of the new one follows.
        if !ended.is_empty() && !ended.contains(&known.token) {
            known.ended.extend(ended);
            self.schedule(now);
        }
    }

    /// Gives new runs the id of the lease that they have, or else one that no other run has.
    pub(super) fn choose_lease_ids(&mut self, holder: impl Fn(ClientId) -> Option<Token>) {
        for (client, known) in self.clients.iter_mut().filter(|(_, known)| known.lease_id.is_none())
        {
            let own = client.of_run(known.token);
            let is_taken = holder(*client).is_some_and(|token| token != known.token);
            known.lease_id = Some(if is_taken || holder(own).is_some() { own } else { *client });
        }
    }

    /// How many clients share the resource.
    #[must_use]
    pub fn clients(&self, now: Timestamp) -> usize {
        self.shares(now).count()
    }

    /// What each client may use.
    pub fn shares(&self, now: Timestamp) -> impl Iterator<Item = (ClientId, Share)> {
        let live = self.clients.iter().filter(move |(_, known)| known.heard_at + self.length > now);
        live.map(|(client, known)| (*client, known.target.min(known.lease)))
    }

    /// Begins the next round at this time, if it is not due before.
    pub(super) fn schedule(&mut self, at: Timestamp) {
        let at = at.max(self.last_round_at + ROUND_INTERVAL);
        self.due_at = Some(self.due_at.map_or(at, |due| due.min(at)));
    }

    /// When the next round is due. `None` while one is in flight, and if there is nothing to do.
    #[must_use]
    pub fn due_at(&self) -> Option<Timestamp> {
        self.due_at.filter(|_| self.in_flight.is_none())
    }

    /// Whether the resource has no clients, and can be forgotten.
    #[must_use]
    pub fn is_unused(&self) -> bool {
        self.clients.is_empty() && self.in_flight.is_none()
    }

    /// Divides the limits anew, and returns the changes of leases to propose, if any.
    ///
    /// `limits` are those that an operator has set. `has_waiters` tells whether requests wait in
    /// the queue, which then counts as one more client.
    pub fn begin_round(
        &mut self,
        now: Timestamp,
        number: RoundNumber,
        limits: Result<&[RateLimit], NoShare>,
        settings: ResourceSettings,
        has_waiters: bool,
    ) -> Option<LeaseRound> {
        self.due_at = None;
        self.last_round_at = now;
        let length = self.length;
        // What has left is kept until its lease has ended.
        self.clients.retain(|_, known| known.heard_at + length > now || known.lease != Share::ZERO);
        self.no_share = limits.err();
        self.divide(now, limits.unwrap_or_default(), settings, has_waiters);
        let kept_until = self.lingers_until(now, limits.unwrap_or_default(), has_waiters);
        if kept_until > now {
            self.schedule(kept_until);
            return None;
        }
        let mut requests = Vec::new();
        for (client, known) in &mut self.clients {
            let is_live = known.heard_at + length > now;
            let left = (known.heard_at + length).saturating_since(now);
            let (share, length) =
                if is_live { (known.covers(), left) } else { (Share::ZERO, Duration::ZERO) };
            let is_renewed =
                known.heard_at + self.length > known.ends_at + self.length / RENEWAL_PART;
            // A lease that is found here may not exist.
            known.is_joining &= share != Share::ZERO;
            if share != known.lease || is_live && share != Share::ZERO && is_renewed {
                let id = known.lease_id.unwrap_or(*client);
                let token = known.token;
                requests.push((*client, LeaseRequest { client: id, token, share, length }));
            }
            for token in known.ended.iter().copied() {
                let share = Share::ZERO;
                let length = Duration::ZERO;
                let end = |id| (*client, LeaseRequest { client: id, token, share, length });
                requests.extend([*client, client.of_run(token)].map(end));
            }
        }
        let ends = self.clients.values().map(|known| known.heard_at + length);
        if let Some(next) = ends.filter(|end| *end > now).min() {
            self.schedule(next);
        }
        if requests.is_empty() {
            return None;
        }
        let planned = self.clients.values().map(|known| known.target).sum();
        let round = LeaseRound {
            requests: requests.iter().map(|(_, request)| *request).collect(),
            planned,
        };
        self.in_flight = Some(RoundInFlight { number, proposed_at: now, requests });
        Some(round)
    }

    /// Until when the leases are kept after the last client has left. An ended lease counts as
    /// charged, so a client that restarts would wait for a whole sliding window. A kept lease goes
    /// to the next client at once.
    fn lingers_until(&self, now: Timestamp, limits: &[RateLimit], has_waiters: bool) -> Timestamp {
        let windows = limits.iter().filter(|limit| !limit.algorithm().is_bucket());
        let longest = windows.map(RateLimit::period).max().unwrap_or_default();
        let left_at = self.clients.values().filter_map(|known| known.left_at).max();
        let left_at = left_at.filter(|_| !has_waiters && self.clients(now) == 0);
        left_at.map_or(Timestamp::ZERO, |at| at + longest.min(self.length / LINGERING_PART))
    }

    /// Sets the target of each client.
    fn divide(
        &mut self,
        now: Timestamp,
        limits: &[RateLimit],
        settings: ResourceSettings,
        has_waiters: bool,
    ) {
        let length = self.length;
        let mut live: Vec<&mut Interested> = Vec::new();
        for known in self.clients.values_mut() {
            known.target = Share::ZERO;
            if known.heard_at + length > now {
                live.push(known);
            }
        }
        live.sort_by_key(|known| known.joined_at);
        let count = live.len();
        let part = if has_waiters {
            let count = u64::try_from(count).unwrap_or(u64::MAX);
            MILLION * count / count.saturating_add(1)
        } else {
            MILLION
        };
        // The ends of leased calls are not seen, so they count as steadily slow calls.
        let limits = Vec::from_iter(limits.iter().copied().map(RateLimit::with_steady_guard));
        let total = capacity(&limits, count, settings.leasable.min(part));
        // Each client must be able to save up one call.
        live.truncate(usize::try_from(total.burst / MILLION).unwrap_or(usize::MAX));
        // A client that states no number counts as one that wants the whole rate.
        let stated = |wants| if wants == u64::MAX { total.rate } else { wants };
        let wants: Vec<u64> = live.iter().map(|known| stated(known.wants)).collect();
        let shares = settings.sharing.divide(total.rate, &wants);
        let served = u64::try_from(live.len()).unwrap_or(u64::MAX);
        let spare = total.burst.saturating_sub(served * MILLION);
        for (known, rate) in live.into_iter().zip(shares).filter(|(_, rate)| *rate > 0) {
            let extra = u128::from(spare) * u128::from(rate) / u128::from(total.rate.max(1));
            let burst = MILLION + u64::try_from(extra).unwrap_or(u64::MAX);
            known.target = Share { rate, burst };
        }
    }

    /// Applies the ledger's answer: the shares of the requests in order. `None` if the round was
    /// refused, because the ring has changed.
    pub fn end_round(&mut self, now: Timestamp, number: RoundNumber, shares: Option<&[Share]>) {
        let Some(RoundInFlight { proposed_at, requests, .. }) =
            self.in_flight.take_if(|round| round.number == number)
        else {
            return;
        };
        let Some(shares) = shares else {
            self.schedule(now + ROUND_INTERVAL);
            return;
        };
        for ((client, request), share) in requests.iter().zip(shares) {
            let Some(known) = self.clients.get_mut(client) else { continue };
            if known.token != request.token {
                // The request may also be one that the earlier run had made for itself.
                if request.share == Share::ZERO {
                    known.ended.remove(&request.token);
                }
                continue;
            }
            known.lease = *share;
            known.ends_at = proposed_at + request.length;
            known.is_joining = false;
        }
        let length = self.length;
        self.clients.retain(|_, known| known.heard_at + length > now || known.lease != Share::ZERO);
    }
}
