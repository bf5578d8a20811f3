//! The faults of a chaos run: the setup that each needs, and the longest pause that it may cause.

use std::path::Path;
use std::time::Duration;

use super::commands::MAX_KEYS_ENV;
use super::proxies::Proxies;
use super::run::Setup;
use crate::support::Tool;

/// Connections that a node tracks at most during a flood.
pub(crate) const FLOOD_MAX_KEYS: u32 = 5_000;

/// File descriptors that a node may have open while idle clients take them all.
pub(crate) const DESCRIPTORS: u32 = 256;

/// A fault of the cluster. "The owner" is the node that owns the first connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Nemesis {
    Nothing,
    KillOwner,
    KillLeader,
    KillFollower,
    KillAll,
    /// SIGSTOP for 5 s.
    StopOwner,
    /// Partitioned from both other nodes.
    CutOwner,
    CutLeader,
    /// Every node is partitioned from every other, so there is no majority.
    CutAll,
    /// Sends, but receives nothing.
    DeafOwner,
    DeafLeader,
    /// Receives, but nothing that it sends arrives.
    MuteOwner,
    MuteLeader,
    /// Answers the other nodes, but its own connections to them carry nothing.
    OwnerCannotCall,
    RollingRestart,
    /// A fourth node joins and makes calls.
    Join,
    /// The owner hands over, and leaves for good.
    Drain,
    /// A fourth node joins, and the owner leaves.
    Replace,
    /// Two nodes are lost for good. A new cluster is forced from the third, and two new nodes join
    /// it.
    Recover,
    /// The leader's wall clock jumps an hour ahead, an hour back, and to the right time again.
    JumpClock,
    /// Each sync of the leader and of another node takes 200 ms longer.
    SlowSyncs,
    /// Every sync of the owner fails. The node stops and is restarted.
    FailSyncs,
    /// The disk of one node is full, and the node stops.
    FullDisk,
    /// A million connections on one worker.
    Flood,
    /// Many connections with long windows, so that snapshots replace the logs.
    ManyKeys,
    /// An operator sets a thousand limits for other connections.
    SetLimits,
    /// Idle clients take all file descriptors of one node.
    IdleClients,
    /// The monotonic clock of one node runs 8.3 % fast, as while chronyd slews the clock.
    SlewClock,
    /// Data between the leader and the other nodes takes 40 ms longer in each direction.
    FarNode,
    /// The same with a round trip of 150 ms, for 15 s.
    VeryFarNode,
    /// A client without a node dies while its calls wait.
    KillClient,
    /// All waiting calls of one worker are cancelled.
    MassCancel,
    /// Another worker repeats granted requests: soon, and long after their slots have left the
    /// window.
    LateRetries,
    /// Three other faults, drawn by the seed.
    Mixed,
}

pub(crate) const ALL: [Nemesis; 34] = [
    Nemesis::Nothing,
    Nemesis::KillOwner,
    Nemesis::KillLeader,
    Nemesis::KillFollower,
    Nemesis::KillAll,
    Nemesis::StopOwner,
    Nemesis::CutOwner,
    Nemesis::CutLeader,
    Nemesis::CutAll,
    Nemesis::DeafOwner,
    Nemesis::DeafLeader,
    Nemesis::MuteOwner,
    Nemesis::MuteLeader,
    Nemesis::OwnerCannotCall,
    Nemesis::RollingRestart,
    Nemesis::Join,
    Nemesis::Drain,
    Nemesis::Replace,
    Nemesis::Recover,
    Nemesis::JumpClock,
    Nemesis::SlowSyncs,
    Nemesis::FailSyncs,
    Nemesis::FullDisk,
    Nemesis::Flood,
    Nemesis::ManyKeys,
    Nemesis::SetLimits,
    Nemesis::IdleClients,
    Nemesis::SlewClock,
    Nemesis::FarNode,
    Nemesis::VeryFarNode,
    Nemesis::KillClient,
    Nemesis::MassCancel,
    Nemesis::LateRetries,
    Nemesis::Mixed,
];

impl Nemesis {
    /// The setup of a cluster for this fault.
    ///
    /// # Errors
    /// If this machine cannot inject the fault.
    pub(crate) fn setup(self, home: &Path) -> Result<Setup, &'static str> {
        let mut setup = Setup::plain(home);
        match self {
            Self::DeafOwner
            | Self::DeafLeader
            | Self::MuteOwner
            | Self::MuteLeader
            | Self::OwnerCannotCall
            | Self::FarNode
            | Self::VeryFarNode => {
                let proxies = Proxies::start();
                setup.tools = proxies.tools();
                setup.proxies = Some(proxies);
            }
            Self::JumpClock => {
                let clocks: Option<Vec<Tool>> = (0..3)
                    .map(|index| Tool::adjustable_clock(&home.join(format!("clock-{index}"))))
                    .collect();
                setup.tools = clocks.ok_or("faketime does not work here")?;
            }
            Self::SlowSyncs | Self::FailSyncs => {
                // Tried before the run, so that an unsupported fault is skipped at once.
                Tool::slow_syncs(1).ok_or("strace does not work here")?;
            }
            Self::FullDisk => {
                let disk = home.join("disk");
                std::fs::create_dir(&disk)
                    .map_err(|_| "no directory can be created for the disk")?;
                setup.tools[2] =
                    Tool::small_disk(&disk, 1023).ok_or("a private mount is not allowed here")?;
                setup.homes[2] = disk;
            }
            Self::Flood => {
                setup.tools.fill(Tool::environment(MAX_KEYS_ENV, &FLOOD_MAX_KEYS.to_string()))
            }
            Self::IdleClients => setup.tools[0] = Tool::few_descriptors(DESCRIPTORS),
            Self::SlewClock => {
                setup.tools[1] = Tool::slewed_clock(home).ok_or("cc does not work here")?
            }
            Self::Nothing
            | Self::ManyKeys
            | Self::SetLimits
            | Self::KillOwner
            | Self::KillLeader
            | Self::KillFollower
            | Self::KillAll
            | Self::StopOwner
            | Self::CutOwner
            | Self::CutLeader
            | Self::CutAll
            | Self::RollingRestart
            | Self::Join
            | Self::Drain
            | Self::Replace
            | Self::Recover
            | Self::KillClient
            | Self::MassCancel
            | Self::LateRetries
            | Self::Mixed => {}
        }
        Ok(setup)
    }

    /// The longest allowed time without a grant while a slot is free. Callers of nodes that return
    /// after a fault have time limits of their own.
    pub(crate) const fn longest_gap(self) -> Duration {
        Duration::from_millis(match self {
            // A death costs its detection and an election. A hand-over costs less.
            Self::Nothing
            | Self::KillOwner
            | Self::KillLeader
            | Self::KillFollower
            | Self::RollingRestart
            | Self::Join
            | Self::Drain
            | Self::Replace
            | Self::JumpClock
            | Self::FailSyncs
            | Self::FullDisk
            | Self::SetLimits
            | Self::IdleClients
            | Self::SlewClock
            | Self::MassCancel
            | Self::LateRetries => 1500,
            // The other nodes must first detect that the node is silent.
            Self::StopOwner
            | Self::CutOwner
            | Self::CutLeader
            | Self::DeafOwner
            | Self::DeafLeader
            | Self::MuteOwner
            | Self::MuteLeader
            | Self::OwnerCannotCall => 3000,
            // Grants expire on the way until the owner has measured the new delay.
            Self::FarNode => 3500,
            Self::VeryFarNode => 6000,
            // All processes share the cores with the flood.
            Self::Flood | Self::ManyKeys => 3000,
            // The dead client may have used two windows, and its grants are not in the history.
            Self::KillClient => 3000,
            Self::KillAll => 5000,
            // No slot can be granted during the partition.
            Self::CutAll => 7000,
            Self::Mixed => 7000,
            // No slot is granted before the recovery, and then none for another window.
            Self::Recover => 7000,
            // A commit waits for several slow syncs in sequence, and a vote for more.
            Self::SlowSyncs => 5000,
        })
    }
}
