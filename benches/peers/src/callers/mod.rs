//! The callers of a load. They are the same for every limiter, apart from its client.

mod client;
mod etcd;
mod fleet;
mod script;
mod tasks;
mod wrk;

use std::time::Duration;

pub use self::fleet::Worker;
pub use self::script::NODE_FOLDER;
use crate::Error;
use crate::limiter::Limiter;
use crate::load::Callers;
use crate::options::Build;
use crate::row::Row;
use crate::sample::Sample;
use crate::servers::Servers;

/// How long callers run before they are measured. The scripts use the same time.
const WARM_UP: Duration = Duration::from_secs(1);

/// Warms up, and then measures for the duration.
pub async fn run(
    row: Row,
    build: &Build,
    servers: &Servers,
    duration: Duration,
) -> Result<Sample, Error> {
    match row.load.callers {
        Callers::Node if row.limiter != Limiter::FromRust => {
            script::run(script::node(row), row.load, servers, duration).await
        }
        Callers::Rust | Callers::PlainSessions | Callers::Node => {
            tasks::run(row, servers, duration).await
        }
        Callers::PythonThread | Callers::PythonTasks => {
            script::run(script::python(row, build), row.load, servers, duration).await
        }
        Callers::Wrk => wrk::run(row.load, servers, duration).await,
        Callers::Fleet { calls_per_second } => fleet::run(row, calls_per_second, servers).await,
    }
}
