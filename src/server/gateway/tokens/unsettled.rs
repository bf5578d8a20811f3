//! The calls of each connection whose estimates may still be lowered.
//!
//! An owner forecasts a wait as if every estimate stood for a whole window. While such calls are
//! open, the real wait may be milliseconds, so the forecast is no reason to refuse a request.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use foldhash::fast::RandomState;
use parking_lot::Mutex;

use crate::engine::model::key::ConnectionKey;
use crate::engine::scheduling::throttle::Blocker;

/// How many calls of this node are open for each connection that has any. Clones share them.
#[derive(Debug, Clone, Default)]
pub(in crate::gateway) struct Unsettled(Arc<Mutex<HashMap<ConnectionKey, usize, RandomState>>>);

/// One call, from its arrival until its tokens are settled.
#[derive(Debug)]
pub(in crate::gateway) struct OpenCall {
    all: Unsettled,
    key: ConnectionKey,
    /// Whether others were open at its arrival. They may be settled just after its forecast.
    had_company: bool,
    /// It changes only while `all` is locked.
    is_counted: AtomicBool,
}

impl Unsettled {
    pub(super) fn open(&self, key: &ConnectionKey) -> OpenCall {
        let all = self.clone();
        let key = key.clone();
        let is_counted = AtomicBool::new(false);
        let mut call = OpenCall { all, key, had_company: false, is_counted };
        call.had_company = call.count(true) > 0;
        call
    }
}

impl OpenCall {
    /// Whether the request should wait although `blocker` is expected to hold it for too long.
    ///
    /// Until it is sent, it is no reason for others to wait. Otherwise, requests for a limit that
    /// is really used up would keep each other waiting.
    pub(in crate::gateway) fn may_wait_despite(&self, blocker: &Blocker) -> bool {
        let is_for_tokens = match blocker {
            Blocker::Limit { limit, .. } => limit.dimension().is_estimated(),
            Blocker::Queue => true,
            Blocker::Pause | Blocker::ColdStart => false,
        };
        is_for_tokens && (self.count(false) > 0 || self.had_company)
    }

    /// Records that the request is sent.
    pub(super) fn begin(&self) {
        if !self.is_counted.load(Ordering::Relaxed) {
            self.count(true);
        }
    }

    /// Sets whether this call counts. Returns how many others do.
    fn count(&self, is_counted: bool) -> usize {
        let mut all = self.all.0.lock();
        let was_counted = self.is_counted.swap(is_counted, Ordering::Relaxed);
        let Some(count) = all.get_mut(&self.key) else {
            all.extend(is_counted.then(|| (self.key.clone(), 1)));
            return 0;
        };
        let others = *count - usize::from(was_counted);
        *count = others + usize::from(is_counted);
        if *count == 0 {
            all.remove(&self.key);
        }
        others
    }
}

impl Drop for OpenCall {
    fn drop(&mut self) {
        self.count(false);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_call_that_may_be_sent_is_a_reason_to_wait() {
        let all = Unsettled::default();
        let key = ConnectionKey::new("p", "c").unwrap();
        let sent = all.open(&key);
        let waiting = all.open(&key);
        assert!(!waiting.may_wait_despite(&Blocker::Pause));
        assert!(waiting.may_wait_despite(&Blocker::Queue));
        drop(sent);
        assert!(!all.open(&key).may_wait_despite(&Blocker::Queue));
        waiting.begin();
        assert!(all.open(&key).may_wait_despite(&Blocker::Queue));
        drop(waiting);
        assert!(all.0.lock().is_empty());
    }
}
