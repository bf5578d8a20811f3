//! How busy the machine was on which a load ran.

use std::time::Duration;

use crate::check::history::Machine;

/// Sums up the delays of timers and of writes to disk.
#[derive(Debug, Default)]
pub(crate) struct MachineDelays {
    timers: Duration,
    timer_count: u32,
    latest_timer: Duration,
    slowest_write: Duration,
}

impl MachineDelays {
    pub(crate) fn timer_fired(&mut self, delay: Duration) {
        self.timers += delay;
        self.timer_count = self.timer_count.saturating_add(1);
        self.latest_timer = self.latest_timer.max(delay);
    }

    pub(crate) fn wrote(&mut self, took: Duration) {
        self.slowest_write = self.slowest_write.max(took);
    }

    /// The delays as a line of the history.
    pub(crate) fn line(&self, at_nanos: u64) -> Machine {
        let mean = self.timers.checked_div(self.timer_count).unwrap_or_default();
        Machine {
            at_nanos,
            mean_delay_seconds: mean.as_secs_f64(),
            max_delay_seconds: self.latest_timer.as_secs_f64(),
            slowest_write_seconds: self.slowest_write.as_secs_f64(),
        }
    }
}
