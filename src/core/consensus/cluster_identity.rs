//! The cluster to which a node belongs, for one run. Before that, the state of its Paxos acceptor
//! while a cluster is being founded.

use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::storage::{DataDir, Identity, StorageError};
use crate::engine::cluster::founding::{Acceptance, Acceptor, Ballot, Founding, Promise};
use crate::engine::model::grant::{ClusterId, NodeId};
use crate::wire::codec;

/// Why a node could not promise, accept or bind.
#[derive(Debug, Error)]
pub(crate) enum ClusterIdentityError {
    /// The node is bound to another cluster.
    #[error("this node belongs to cluster {own}, not to {other}")]
    OtherCluster {
        /// The node's cluster.
        own: ClusterId,
        /// The cluster that it was asked to join.
        other: ClusterId,
    },
    /// The change could not be saved.
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error("the node has stopped")]
    Stopped,
}

/// A node's reply to a proposer of a founding.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum FoundingAnswer {
    /// Reply to a ballot.
    Promise(Promise),
    /// Reply to a proposed founding.
    Acceptance(Acceptance),
    /// The node is bound to a cluster and no longer takes part in foundings.
    Bound,
}

/// The state of a node's acceptor. It is persistent until the node has a log.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AcceptorState {
    acceptor: Acceptor,
    /// The chosen founding, once this node knows it. Its voters initialise the log from it.
    chosen: Option<Founding>,
}

/// The cluster that a node belongs to. A new node generates the id of the cluster that it would
/// found, and may be bound to another one instead.
///
/// Methods documented as blocking write to the disk. The others never wait for them.
#[derive(Debug)]
pub(crate) struct ClusterIdentity {
    identity: Mutex<Identity>,
    /// Locked while anything is being written to the disk.
    acceptor: Mutex<AcceptorState>,
    /// Whether a lapse of the cluster's mandate was stored when the run began.
    had_lapsed: bool,
    /// `None` for a node in memory. Weak, so that this value does not keep a closed directory in
    /// use.
    directory: Option<Weak<DataDir>>,
}

impl ClusterIdentity {
    /// Reads the identity from a data directory.
    ///
    /// # Errors
    /// When a file cannot be read.
    pub(super) fn on_disk(directory: &Arc<DataDir>) -> Result<Self, StorageError> {
        let acceptor = match directory.read_founding()? {
            Some(body) => codec::decode(&body).map_err(StorageError::codec(directory.path()))?,
            None => AcceptorState::default(),
        };
        let identity = Mutex::new(directory.identity());
        let acceptor = Mutex::new(acceptor);
        let had_lapsed = directory.has_lapsed(directory.identity().cluster)?;
        Ok(Self { identity, acceptor, had_lapsed, directory: Some(Arc::downgrade(directory)) })
    }

    /// The identity of a new node in memory.
    pub(super) fn in_memory(node: NodeId) -> Self {
        let identity =
            Identity { node: node.get(), cluster: ClusterId(rand::random()), is_bound: false };
        Self {
            identity: Mutex::new(identity),
            acceptor: Mutex::default(),
            had_lapsed: false,
            directory: None,
        }
    }

    /// The cluster that the node is bound to, or would found.
    pub(crate) fn cluster(&self) -> ClusterId {
        self.identity.lock().cluster
    }

    /// Whether the node is bound to its cluster permanently.
    pub(crate) fn is_bound(&self) -> bool {
        self.identity.lock().is_bound
    }

    /// Whether a lapse of the cluster's mandate was stored when the run began.
    pub(crate) const fn had_lapsed(&self) -> bool {
        self.had_lapsed
    }

    /// Stores whether the cluster's mandate has lapsed. Blocks on the disk.
    ///
    /// # Errors
    /// When the change cannot be saved.
    pub(crate) fn store_lapse(&self, has_lapsed: bool) -> Result<(), StorageError> {
        let Some(directory) = self.directory.as_ref().and_then(Weak::upgrade) else {
            return Ok(());
        };
        directory.write_lapse(has_lapsed.then(|| self.cluster()))
    }

    /// The highest ballot that this node has promised.
    pub(crate) fn promised(&self) -> Option<Ballot> {
        self.acceptor.lock().acceptor.promised()
    }

    /// The chosen founding, if this node knows it.
    pub(crate) fn chosen(&self) -> Option<Founding> {
        self.acceptor.lock().chosen.clone()
    }

    /// Handles a proposer's ballot. Blocks on the disk.
    ///
    /// # Errors
    /// When the promise cannot be saved. Nothing is promised then.
    pub(crate) fn prepare(&self, ballot: Ballot) -> Result<FoundingAnswer, ClusterIdentityError> {
        self.update_acceptor(|acceptor| FoundingAnswer::Promise(acceptor.prepare(ballot)))
    }

    /// Handles a proposed founding. Blocks on the disk.
    ///
    /// # Errors
    /// When the acceptance cannot be saved. Nothing is accepted then.
    pub(crate) fn accept(
        &self,
        ballot: Ballot,
        founding: Founding,
    ) -> Result<FoundingAnswer, ClusterIdentityError> {
        self.update_acceptor(|acceptor| {
            FoundingAnswer::Acceptance(acceptor.accept(ballot, founding))
        })
    }

    fn update_acceptor(
        &self,
        update: impl FnOnce(&mut Acceptor) -> FoundingAnswer,
    ) -> Result<FoundingAnswer, ClusterIdentityError> {
        let mut acceptor = self.acceptor.lock();
        if self.is_bound() {
            return Ok(FoundingAnswer::Bound);
        }
        let mut next = acceptor.clone();
        let answer = update(&mut next.acceptor);
        self.write_acceptor(&mut acceptor, next)?;
        Ok(answer)
    }

    /// Records the chosen founding and binds this node to its cluster. Blocks on the disk.
    ///
    /// # Errors
    /// When the node is bound to another cluster, or the change cannot be saved.
    pub(crate) fn choose(&self, founding: &Founding) -> Result<(), ClusterIdentityError> {
        {
            let mut acceptor = self.acceptor.lock();
            if !self.is_bound() {
                let next = AcceptorState { chosen: Some(founding.clone()), ..acceptor.clone() };
                self.write_acceptor(&mut acceptor, next)?;
            }
        }
        self.bind(founding.cluster)
    }

    fn write_acceptor(
        &self,
        acceptor: &mut AcceptorState,
        next: AcceptorState,
    ) -> Result<(), ClusterIdentityError> {
        if *acceptor == next {
            return Ok(());
        }
        if let Some(directory) = &self.directory {
            let directory = directory.upgrade().ok_or(ClusterIdentityError::Stopped)?;
            let body = codec::encode(&next).map_err(StorageError::codec(directory.path()))?;
            directory.write_founding(&body)?;
        }
        *acceptor = next;
        Ok(())
    }

    /// Binds this node to `cluster` permanently. Blocks on the disk the first time.
    ///
    /// # Errors
    /// When the node is bound to another cluster, or the change cannot be saved. Nothing is changed
    /// then.
    pub(crate) fn bind(&self, cluster: ClusterId) -> Result<(), ClusterIdentityError> {
        let _guard = self.acceptor.lock();
        let identity = *self.identity.lock();
        if identity.is_bound {
            let own = identity.cluster;
            return if own == cluster {
                Ok(())
            } else {
                Err(ClusterIdentityError::OtherCluster { own, other: cluster })
            };
        }
        let bound = Identity { cluster, is_bound: true, ..identity };
        if let Some(directory) = &self.directory {
            directory.upgrade().ok_or(ClusterIdentityError::Stopped)?.write_identity(bound)?;
        }
        *self.identity.lock() = bound;
        Ok(())
    }
}
