//! The loads, and the limiters that take each.

use crate::limiter::Limiter::{self, *};
use crate::sample::Figure;

/// Callers, and the limits that they meet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Load {
    pub name: &'static str,
    pub callers: Callers,
    /// How many callers there are. Each asks again as soon as it has an answer.
    pub concurrency: usize,
    /// How many connections of platforms they use.
    pub keys: usize,
    /// The calls that each of these allows in a second.
    pub limit: u32,
    /// What its ratios and its bars compare.
    pub figure: Figure,
    pub limiters: &'static [Limiter],
}

/// What makes the calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Callers {
    /// Tasks in Rust. Turnstile's client sends each request to the owner of its connection.
    Rust,
    /// Tasks in Rust. Turnstile's client sends all requests to one node, as a minimal client does.
    PlainSessions,
    /// Functions in one process of Node.js, with priorities.
    Node,
    /// The main thread of Python, with the blocking client.
    PythonThread,
    /// Tasks of asyncio.
    PythonTasks,
    /// The network connections of wrk, which send POSTs through a proxy.
    Wrk,
    /// A process for each of [`PODS`], whose calls arrive by themselves. See `callers::fleet`.
    Fleet { calls_per_second: u32 },
}

/// The size of a fleet.
pub const PODS: u32 = 4;

impl Callers {
    pub const fn are_in_python(self) -> bool {
        matches!(self, Self::PythonThread | Self::PythonTasks)
    }
}

impl Load {
    /// Whether the limit has room for all calls. Turnstile may then wait for it.
    pub const fn is_granted(&self) -> bool {
        self.limit >= HIGH
    }

    /// A fleet runs for minutes, and averages over them. So it takes part in one round only.
    pub const fn is_fleet(&self) -> bool {
        matches!(self.callers, Callers::Fleet { .. })
    }

    /// The columns of its table.
    pub const fn figures(&self) -> &'static [Figure] {
        use Figure::*;
        if self.is_fleet() {
            &[UrgentWait, SlowUrgentWait, MedianWait, LimitUsed, LimiterCores, PodCores, PodMemory]
        } else {
            &[Rate, MedianWait, ProcessorTime]
        }
    }
}

/// More than any load reaches, so that all calls are granted.
const HIGH: u32 = 100_000;

/// The same for many callers on one key.
const HIGHER: u32 = 10 * HIGH;

/// The load from which the others differ.
const BUSY: Load = Load {
    name: "256 callers",
    callers: Callers::Rust,
    concurrency: 256,
    keys: 1_000,
    limit: HIGH,
    figure: Figure::Rate,
    limiters: &[
        RedisLog,
        RedisGcra,
        RedisDurable,
        Etcd,
        Throttlecrab,
        OneNode,
        ThreeNodes,
        ThreeDurable,
    ],
};

/// Its concurrency is that of the backlog of one saturated connection, and its limit is per minute.
const FLEET: Load = Load {
    name: "a fleet at 200 calls a second",
    callers: Callers::Fleet { calls_per_second: 200 },
    concurrency: 16,
    keys: 10_000,
    limit: 600,
    figure: Figure::UrgentWait,
    limiters: &[RedisPolled, NodeInEachPod],
};

pub static LOADS: [Load; 12] = [
    FLEET,
    Load {
        name: "a fleet at 2000 calls a second",
        callers: Callers::Fleet { calls_per_second: 2_000 },
        ..FLEET
    },
    Load { name: "1 caller, 1 key", concurrency: 1, keys: 1, ..BUSY },
    Load { name: "1 caller, 1000 keys", concurrency: 1, figure: Figure::MedianWait, ..BUSY },
    BUSY,
    Load {
        name: "256 callers on plain sessions",
        callers: Callers::PlainSessions,
        limiters: &[RedisLog, RedisDurable, ThreeNodes, ThreeDurable],
        ..BUSY
    },
    Load { name: "1024 callers", concurrency: 1_024, ..BUSY },
    Load { name: "256 callers, mostly denied", limit: 5, ..BUSY },
    Load {
        name: "256 callers with priorities, in Node.js",
        callers: Callers::Node,
        keys: 1,
        limit: HIGHER,
        limiters: &[BullMq, Bottleneck, OneNode, ThreeNodes, ThreeDurable, FromRust],
        ..BUSY
    },
    Load {
        name: "1 thread in Python",
        callers: Callers::PythonThread,
        concurrency: 1,
        keys: 1,
        limiters: &[Limits, OneNode],
        ..BUSY
    },
    Load {
        name: "64 tasks in Python",
        callers: Callers::PythonTasks,
        concurrency: 64,
        keys: 1,
        limiters: &[Limits, OneNode],
        ..BUSY
    },
    Load {
        name: "POSTs of 1 KB on 64 connections",
        callers: Callers::Wrk,
        concurrency: 64,
        keys: 1,
        limit: HIGHER,
        limiters: &[Nginx, Gateway],
        ..BUSY
    },
];
