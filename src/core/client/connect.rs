//! Connects a throttler to nodes in other processes.

use std::future::{Future, IntoFuture};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use rand::RngExt as _;
use thiserror::Error;

use super::backend::Backend;
use super::remote::{DEFAULT_MAX_WAITING, NodeAddress, Remote};
use super::{Credentials, Throttler, background};

/// How long [`Throttler::connect`] waits for a node by default. A node needs less for a restart.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The reason why a throttler is not connected.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum ConnectError {
    /// The list of nodes is empty.
    #[error("there is no address of a node: give at least one, such as http://10.0.0.1:7878")]
    NoAddress,
    /// An address is not valid.
    #[error("{address:?} is not the address of a node: must be http://HOST:PORT")]
    InvalidAddress {
        /// The address as given.
        address: String,
    },
    /// No node answered in time.
    #[error(
        "no node answered within {waited:?}: {nodes}; check the addresses, and that a node is \
         running there"
    )]
    Unreachable {
        /// How long the nodes had time to answer.
        waited: Duration,
        /// The address of each node, and why it did not answer.
        nodes: String,
    },
    /// No node accepted the client, and at least one answered with an error.
    #[error("no node accepts this client: {nodes}")]
    #[non_exhaustive]
    Refused {
        /// The address of each node, and its error or why it did not answer.
        nodes: String,
    },
    /// The credentials cannot be used.
    #[error("cannot use the credentials for the nodes: {reason}")]
    Credentials {
        /// The reason.
        reason: String,
    },
    /// The caller has no tokio runtime. An allocation client needs a runtime, and so does a
    /// throttler that cannot start its own thread.
    #[error("there is no tokio runtime on this thread: connect inside one")]
    OutsideRuntime,
}

/// The options for connecting to nodes in other processes. Awaiting the value returns the
/// [`Throttler`]. See [`Throttler::connect`].
#[derive(Debug, Clone)]
#[must_use = "nothing is connected before this is awaited"]
pub struct Connect {
    nodes: Vec<String>,
    /// `None` means the credentials of the environment.
    credentials: Option<Credentials>,
    timeout: Duration,
    is_in_order: bool,
    max_waiting: usize,
}

impl Throttler {
    /// Connects to one of these nodes, each `http://HOST:PORT` or `https://HOST:PORT`. The list
    /// need not have all nodes of the cluster.
    ///
    /// If the node fails, the throttler connects to the next node. Waiting requests move to that
    /// node and keep their order. While no node answers, requests wait. If the nodes answer with an
    /// error of protocol or input, such as a wrong token, requests fail with that error.
    ///
    /// A busy throttler also connects to the other nodes, because the node that owns a connection
    /// answers fastest.
    ///
    /// The throttler has the same methods as the throttler of a `Node` in this
    /// process, and disconnects when its last clone and its last permit are dropped. Its sessions
    /// run on a background thread, so the throttler works in any runtime, and may outlive the
    /// runtime in which it was connected.
    ///
    /// ```no_run
    /// # use turnstile_core as turnstile;
    /// # use std::time::Duration;
    /// # async fn example() -> Result<(), turnstile::client::ConnectError> {
    /// use turnstile::Throttler;
    ///
    /// let nodes = ["http://node-1:7878", "http://node-2:7878"];
    /// let throttler = Throttler::connect(nodes).timeout(Duration::from_secs(30)).await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// [`ConnectError`] if an address is not valid, or no node accepts the client in time.
    pub fn connect<I>(nodes: I) -> Connect
    where
        I: IntoIterator,
        I::Item: AsRef<str>,
    {
        let nodes = nodes.into_iter().map(|node| node.as_ref().to_owned()).collect();
        Connect {
            nodes,
            credentials: None,
            timeout: CONNECT_TIMEOUT,
            is_in_order: false,
            max_waiting: DEFAULT_MAX_WAITING,
        }
    }
}

impl Connect {
    /// How long to wait until a node answers. By default 5 s.
    pub const fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Uses these credentials instead of [`Credentials::from_environment`].
    pub fn credentials(mut self, credentials: Credentials) -> Self {
        self.credentials = Some(credentials);
        self
    }

    /// Tries the nodes in the given order, for example to prefer a node on the same machine. By
    /// default, the first node is random, which spreads the clients over the nodes.
    pub const fn in_order(mut self) -> Self {
        self.is_in_order = true;
        self
    }

    /// How many calls of this throttler and its clones may wait together. By default 1,000,000, and
    /// at least 1. Further calls fail with [`Bound::MaxWaiting`](super::Bound::MaxWaiting).
    pub fn max_waiting(mut self, calls: usize) -> Self {
        self.max_waiting = calls.max(1);
        self
    }

    /// Returns the throttler at once, and connects in the background. Requests wait until a node
    /// answers.
    ///
    /// # Errors
    /// [`ConnectError`] if an address is not valid.
    pub fn lazy(self) -> Result<Throttler, ConnectError> {
        self.start().map(|remote| Throttler::of(Backend::Remote(remote)))
    }

    fn start(self) -> Result<Arc<Remote>, ConnectError> {
        let mut nodes: Vec<NodeAddress> = Vec::new();
        let credentials = self.credentials.map_or_else(Credentials::from_environment, Ok)?;
        for node in &self.nodes {
            if nodes.iter().all(|earlier| earlier.text() != node) {
                nodes.push(NodeAddress::parse(node, &credentials)?);
            }
        }
        if nodes.is_empty() {
            return Err(ConnectError::NoAddress);
        }
        if !self.is_in_order {
            let first = rand::rng().random_range(0..nodes.len());
            nodes.rotate_left(first);
        }
        Ok(Remote::start(nodes, background::runtime()?, self.max_waiting))
    }
}

impl IntoFuture for Connect {
    type Output = Result<Throttler, ConnectError>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move {
            let timeout = self.timeout;
            let remote = self.start()?;
            remote.calls().connected(timeout).await?;
            Ok(Throttler::of(Backend::Remote(remote)))
        })
    }
}
