//! The cluster of the demo: a `turnstile node` process with a disk folder for each node.

use std::error::Error;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use futures_util::future::{join_all, select_all, try_join_all};

use super::child::{ChildError, ChildProcess};
use super::guarantees;
use crate::client::Credentials;
use crate::connections::ConnectionSpec;
use crate::name_server::{NameServer, Record};
use crate::ports::free_addresses;
use crate::wire::v1;
use crate::{Connection, RateLimit, Throttler};
use turnstile_cli::admin::Nodes;
use turnstile_cli::node::Ready;
use turnstile_cli::operate;

/// The hold of a cluster that heals.
const HOLD: Duration = Duration::from_secs(1);

/// The `heal_delay` of a cluster that heals. Its first start waits that long, too.
const HEAL_DELAY: Duration = Duration::from_secs(2);

/// The name of the nodes of a cluster that heals. They differ by port, so they have SRV records.
const NODES_NAME: &str = "nodes.turnstile-demo.test";

const TTL_SECONDS: u32 = 1;

/// Why the cluster cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ClusterError {
    #[error("cannot find a free port for a node")]
    Port {
        #[source]
        source: io::Error,
    },
    #[error(transparent)]
    Process(#[from] ChildError),
    #[error("cannot find the node to kill: {reason}")]
    Unknown { reason: String },
    #[error("the new cluster grants nothing: {reason}")]
    NoGrant { reason: String },
}

/// The node to kill in the middle of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Kill {
    /// The node that owns the busiest connection
    Owner,
    /// The node that leads
    Leader,
    /// Two of the three voters; two new nodes start, and the cluster heals
    Majority,
    /// No node
    None,
}

#[derive(Debug)]
struct NodeProcess {
    id: String,
    address: SocketAddr,
    /// Its address for the other nodes.
    peer: SocketAddr,
    /// `None` once it was killed.
    process: Option<ChildProcess>,
}

/// The node that is to be killed.
#[derive(Debug)]
pub(crate) struct Victim {
    pub(crate) node: usize,
    /// What the node did, such as "led".
    pub(crate) reason: String,
}

/// A running cluster. Dropping it kills its nodes.
#[derive(Debug)]
pub(crate) struct Cluster {
    nodes: Vec<NodeProcess>,
    folder: PathBuf,
    /// The flags that all nodes have, apart from those for their peers.
    flags: Vec<String>,
    /// `None` if the nodes have a list of addresses, and so do not heal.
    names: Option<NameServer>,
}

impl Cluster {
    /// Starts the nodes with their data in this folder and these flags, and waits until all grant.
    /// If the majority is to be killed, they find each other by name.
    ///
    /// # Errors
    /// When a node does not start.
    pub(crate) async fn start(
        nodes: u32,
        kill: Kill,
        folder: &Path,
        flags: &[&str],
    ) -> Result<Self, ClusterError> {
        let names = (kill == Kill::Majority).then(|| NameServer::start(TTL_SECONDS));
        let names = names.transpose().map_err(|source| ClusterError::Port { source })?;
        let hold = if names.is_some() { HOLD } else { Duration::ZERO };
        let mut flags: Vec<String> = flags.iter().map(ToString::to_string).collect();
        flags.push(format!("--cold-start-hold={}s", hold.as_secs()));
        if let Some(names) = &names {
            flags.push(format!("--peers=srv:{NODES_NAME}."));
            flags.push(format!("--nameserver={}", names.address()));
            flags.push(format!("--expect={}", nodes / 2 + 1));
            flags.push(format!("--heal-delay={}s", HEAL_DELAY.as_secs()));
        }
        let mut cluster = Self { nodes: Vec::new(), folder: folder.to_owned(), flags, names };
        cluster.add(nodes).await?;
        if !hold.is_zero() {
            cluster.until_granting().await?;
        }
        Ok(cluster)
    }

    /// Starts two nodes in place of the killed voters, and waits until a new cluster grants. A new
    /// node may serve long before that, as an observer of the previous cluster.
    ///
    /// # Errors
    /// When a node does not start, or nothing is granted.
    pub(crate) async fn heal(&mut self) -> Result<(), ClusterError> {
        self.add(2).await?;
        self.until_granting().await
    }

    /// Returns when the hold of the new cluster has ended.
    async fn until_granting(&self) -> Result<(), ClusterError> {
        let failed = |error: &dyn Error| ClusterError::NoGrant { reason: error.to_string() };
        let throttler = Throttler::connect(self.addresses())
            .credentials(Credentials::default())
            .await
            .map_err(|error| failed(&error))?;
        let limit = RateLimit::new(1, HOLD).map_err(|error| failed(&error))?;
        let first = Connection::new("demo", "start", limit).map_err(|error| failed(&error))?;
        throttler.throttle(&first, || async {}).await.map_err(|error| failed(&error))
    }

    /// Starts more nodes, and waits until they serve. Dropping the future kills them.
    ///
    /// # Errors
    /// When a node does not start.
    pub(crate) async fn add(&mut self, count: u32) -> Result<(), ClusterError> {
        let new = free_addresses(count).map_err(|source| ClusterError::Port { source })?;
        let running = self.nodes.iter().filter(|node| node.process.is_some());
        let all = running.map(|node| node.peer).chain(new.iter().copied());
        let mut flags = self.flags.clone();
        match &self.names {
            Some(names) => {
                let services = all.map(|peer| Record::Service(NODES_NAME.to_owned(), peer.port()));
                let host = Record::Address(Ipv4Addr::LOCALHOST.into());
                names.set_records(NODES_NAME, services.chain([host]));
            }
            None => {
                let list: Vec<String> = all.map(|peer| peer.to_string()).collect();
                flags.push(format!("--peers={}", list.join(",")));
            }
        }
        let start = |(number, peer)| start_node(number, peer, &self.folder, &flags);
        let started = try_join_all((self.nodes.len() + 1..).zip(new).map(start)).await?;
        self.nodes.extend(started);
        Ok(())
    }

    /// The public addresses of all nodes, including killed ones.
    pub(crate) fn addresses(&self) -> Vec<String> {
        self.nodes.iter().map(|node| node.address.to_string()).collect()
    }

    pub(crate) fn nodes(&self) -> Nodes {
        Nodes::own(self.addresses())
    }

    /// The numbers of the two voters that do not lead. The leader has every charge, so the limits
    /// hold for all windows although the hold is short.
    ///
    /// # Errors
    /// When the cluster has no three voters.
    pub(crate) async fn following_voters(&self) -> Result<[usize; 2], ClusterError> {
        let answers = (1..).zip(operate::statuses(&self.nodes()).await);
        let follows =
            |status: &v1::GetStatusResponse| status.role() == v1::Role::Voter && !status.is_leader;
        let voters = answers.filter(|(_, answer)| answer.as_ref().is_ok_and(follows));
        let voters: Vec<usize> = voters.map(|(number, _)| number).collect();
        let reason = || "the cluster does not have three voters and a leader".to_owned();
        voters.try_into().map_err(|_| ClusterError::Unknown { reason: reason() })
    }

    /// The number of the one node to kill, from 1, and what it does.
    ///
    /// # Errors
    /// When no node knows it.
    pub(crate) async fn victim(
        &self,
        which: Kill,
        busiest: &ConnectionSpec,
    ) -> Result<Option<Victim>, ClusterError> {
        Ok(match which {
            Kill::None | Kill::Majority => None,
            Kill::Leader => Some(Victim { node: self.leader().await?, reason: "led".to_owned() }),
            Kill::Owner => {
                let node = self.owner(busiest).await?;
                Some(Victim { node, reason: format!("owned {}", guarantees::name(busiest)) })
            }
        })
    }

    async fn owner(&self, spec: &ConnectionSpec) -> Result<usize, ClusterError> {
        let key = v1::ConnectionKey {
            platform: spec.platform.clone(),
            connection: spec.connection.clone(),
            scope: String::new(),
        };
        let answers = operate::owners(&self.nodes(), key).await;
        self.find(answers.into_iter().map(|answer| answer.map(|owner| owner.node)))
    }

    async fn leader(&self) -> Result<usize, ClusterError> {
        let answers = operate::statuses(&self.nodes()).await;
        let leader = |status: v1::GetStatusResponse| {
            status.leader.ok_or_else(|| "there is no leader".to_owned())
        };
        self.find(answers.into_iter().map(|answer| answer.and_then(leader)))
    }

    /// The number of the first node that is named.
    fn find(
        &self,
        answers: impl Iterator<Item = Result<String, String>>,
    ) -> Result<usize, ClusterError> {
        let mut reason = "no node of this cluster was named".to_owned();
        for answer in answers {
            match answer {
                Ok(id) => {
                    if let Some(index) = self.nodes.iter().position(|node| node.id == id) {
                        return Ok(index + 1);
                    }
                }
                Err(error) => reason = error,
            }
        }
        Err(ClusterError::Unknown { reason })
    }

    /// Kills the node of this number without a warning.
    ///
    /// # Errors
    /// When the system refuses.
    pub(crate) async fn kill(&mut self, number: usize) -> Result<(), ClusterError> {
        let node = number.checked_sub(1).and_then(|index| self.nodes.get_mut(index));
        if let Some(process) = node.and_then(|node| node.process.take()) {
            process.kill().await?;
        }
        Ok(())
    }

    /// Returns when a node has ended by itself, which is an error. Cancel-safe.
    pub(crate) async fn ended(&mut self) -> ChildError {
        let running = self.nodes.iter_mut().filter_map(|node| node.process.as_mut());
        let (error, ..) = select_all(running.map(|process| Box::pin(process.ended()))).await;
        error
    }

    /// Stops all nodes at once.
    pub(crate) async fn stop(self) {
        join_all(self.nodes.into_iter().filter_map(|node| node.process).map(ChildProcess::stop))
            .await;
    }
}

/// Starts a node, and waits until it serves.
async fn start_node(
    number: usize,
    peer: SocketAddr,
    folder: &Path,
    flags: &[String],
) -> Result<NodeProcess, ChildError> {
    let mut arguments = vec![
        "node".to_owned(),
        "--until-input-ends".to_owned(),
        format!("--name=node-{number}"),
        format!("--data={}", folder.join(format!("node-{number}")).display()),
        "--listen=127.0.0.1:0".to_owned(),
        format!("--peer-listen={peer}"),
        "--gateway-allow-hosts=127.0.0.1".to_owned(),
    ];
    arguments.extend_from_slice(flags);
    let mut process = ChildProcess::start(&format!("node {number}"), folder, &arguments)?;
    let Ready { node, listening, .. } = process.line().await?;
    Ok(NodeProcess { id: node, address: listening, peer, process: Some(process) })
}
