//! Records for how long an address has been answering or failing. The duration distinguishes a
//! fault from a node that starts or stops.

use std::time::Duration;

use parking_lot::Mutex;

use crate::clock::machine_now;
use crate::engine::base::format::RELEASE;
use crate::engine::model::grant::NodeId;

/// A node that has sent no ping for this long has stopped calling.
const CALL_LASTS: Duration = Duration::from_secs(3);

/// A release's name is cut to this length, because the text comes from another process.
const MAX_RELEASE_CHARS: usize = 64;

/// The past of one link. Its times are those of [`machine_now`].
#[derive(Debug)]
pub(in crate::peers) struct LinkHistory(Mutex<State>);

#[derive(Debug)]
struct State {
    is_answering: bool,
    /// When `is_answering` last changed.
    changed_at: Duration,
    caller: Option<Caller>,
    /// `None` if the node there runs the same release as this node.
    other_release: Option<String>,
}

/// A node that pings this node, and reports the address of the link as its own.
#[derive(Debug, Clone, Copy)]
pub(super) struct Caller {
    pub(super) node: NodeId,
    first_at: Duration,
    last_at: Duration,
}

impl Caller {
    /// For how long the node has been sending pings.
    pub(super) const fn lasted(&self) -> Duration {
        self.last_at.saturating_sub(self.first_at)
    }
}

/// The latest series of pings that have had the same result.
#[derive(Debug, Clone, Copy)]
pub(in crate::peers) struct Streak {
    pub is_answering: bool,
    pub lasted: Duration,
}

impl Default for LinkHistory {
    fn default() -> Self {
        let changed_at = machine_now();
        let state = State { is_answering: false, changed_at, caller: None, other_release: None };
        Self(Mutex::new(state))
    }
}

impl LinkHistory {
    pub(in crate::peers) fn record_ping(&self, is_answered: bool) {
        let mut state = self.0.lock();
        if state.is_answering != is_answered {
            state.is_answering = is_answered;
            state.changed_at = machine_now();
        }
    }

    pub(in crate::peers) fn record_release(&self, release: &str) {
        self.0.lock().other_release =
            (release != RELEASE).then(|| release.chars().take(MAX_RELEASE_CHARS).collect());
    }

    /// Records a ping from `node`, which claims this address.
    pub(in crate::peers) fn record_call(&self, node: NodeId) {
        let first_at =
            self.caller().filter(|caller| caller.node == node).map(|caller| caller.first_at);
        let now = machine_now();
        let caller = Caller { node, first_at: first_at.unwrap_or(now), last_at: now };
        self.0.lock().caller = Some(caller);
    }

    /// Whether the last ping was answered, and for how long pings have had that result.
    pub(in crate::peers) fn streak(&self) -> Streak {
        let state = self.0.lock();
        let lasted = machine_now().saturating_sub(state.changed_at);
        Streak { is_answering: state.is_answering, lasted }
    }

    pub(super) fn other_release(&self) -> Option<String> {
        self.0.lock().other_release.clone()
    }

    /// The node that pings this node from the address of the link, unless it has stopped.
    pub(super) fn caller(&self) -> Option<Caller> {
        let caller = self.0.lock().caller;
        caller.filter(|caller| machine_now().saturating_sub(caller.last_at) < CALL_LASTS)
    }
}
