//! A limiter under a load.

use crate::limiter::Limiter;
use crate::load::Load;

/// What is measured once in each round.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Row {
    pub load: &'static Load,
    pub limiter: Limiter,
    pub version: Version,
}

/// Which build of Turnstile a row measures. Other limiters have only the present one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Version {
    Now,
    /// A former build, by its position in the list.
    Before(usize),
}

/// The most former builds in one run.
pub const MAX_FORMER_BUILDS: usize = 4;

impl Row {
    /// Its name among the rows of its load.
    pub fn name(self) -> String {
        match self.version {
            Version::Now => self.limiter.name().to_owned(),
            Version::Before(index) => format!("{}, before {}", self.limiter.name(), index + 1),
        }
    }

    /// The rows that it is compared with, if they are measured: its peers, and its former builds.
    pub fn references(self) -> impl Iterator<Item = Self> {
        let peer = move |&limiter| Self { limiter, version: Version::Now, ..self };
        let before = move |index| Self { version: Version::Before(index), ..self };
        let builds = if self.version == Version::Now { MAX_FORMER_BUILDS } else { 0 };
        self.limiter.peers().iter().map(peer).chain((0..builds).map(before))
    }
}
