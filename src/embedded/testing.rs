//! A node for the tests of programs that use Turnstile.

use std::sync::Arc;

use crate::admin::Admin;
use crate::client::Throttler;
use crate::client::recorder::Recorder;
pub use crate::client::recorder::{Outcome, RecordedRequest};
use crate::config::NodeConfig;
use crate::node::{Node, StartError};

/// A real node that follows tokio's clock, and records the requests of its throttler. It opens no
/// socket and writes no file.
///
/// With `#[tokio::test(start_paused = true)]`, tokio skips every wait. The order and the times are
/// those of any other node, including the margins of each limit. Start one node in each test,
/// because a node ends with its runtime.
///
/// ```
/// # mod turnstile { pub use {turnstile_core::*, turnstile_embedded::testing}; }
/// use turnstile::Connection;
/// use turnstile::testing::TestNode;
///
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let node = TestNode::start().await?;
/// let slack = Connection::new("slack", "acme", "2/1h".parse()?)?;
/// for _ in 0..3 {
///     node.throttler().throttle(&slack, || async {}).await?;
/// }
/// let third = node.requests()[2].granted_at;
/// assert_eq!(third.map(|time| time.as_secs() / 60), Some(60));
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct TestNode {
    node: Node,
    throttler: Throttler,
    recorder: Arc<Recorder>,
}

impl TestNode {
    /// Starts a node in the current runtime. Dropping it stops it.
    ///
    /// # Errors
    /// As for [`Node::start`].
    pub async fn start() -> Result<Self, StartError> {
        let node = Node::start_simulated(NodeConfig::in_memory()).await?;
        let mut throttler = node.throttler();
        let recorder = throttler.start_recording();
        Ok(Self { node, throttler, recorder })
    }

    /// The throttler to pass to the code under test.
    #[must_use]
    pub fn throttler(&self) -> Throttler {
        self.throttler.clone()
    }

    /// A handle to act as an operator, for example to set a limit.
    #[must_use]
    pub fn admin(&self) -> Admin {
        self.node.admin()
    }

    /// All requests so far, in the order in which they were made.
    #[must_use]
    pub fn requests(&self) -> Vec<RecordedRequest> {
        self.recorder.requests()
    }
}
