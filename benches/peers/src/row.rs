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
    Before,
}

impl Row {
    /// Its name among the rows of its load.
    pub fn name(self) -> String {
        match self.version {
            Version::Now => self.limiter.name().to_owned(),
            Version::Before => format!("{}, before", self.limiter.name()),
        }
    }

    /// The rows that it is compared with, if they are measured: its peers, and its former build.
    pub fn references(self) -> impl Iterator<Item = Self> {
        let peer = move |&limiter| Self { limiter, version: Version::Now, ..self };
        let before = Self { version: Version::Before, ..self };
        self.limiter.peers().iter().map(peer).chain((before != self).then_some(before))
    }
}
