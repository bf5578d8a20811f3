//! The limiters that are compared, and which is the peer of which.

/// What is compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Limiter {
    RedisLog,
    RedisGcra,
    RedisDurable,
    /// The sliding log, for callers that ask again after a pause until they are allowed.
    RedisPolled,
    Etcd,
    Throttlecrab,
    BullMq,
    Bottleneck,
    /// The Python package `limits`, with its moving window in Redis.
    Limits,
    Nginx,
    OneNode,
    ThreeNodes,
    ThreeDurable,
    /// A node on disk beside each worker, which sends it all requests.
    NodeInEachPod,
    /// Takes the load for Node.js from Rust, to show how much of the result is due to the client.
    FromRust,
    Gateway,
}

impl Limiter {
    pub const fn name(self) -> &'static str {
        match self {
            Self::RedisLog => "Redis, sliding log",
            Self::RedisGcra => "Redis, GCRA",
            Self::RedisDurable => "Redis, sliding log, AOF always",
            Self::RedisPolled => "Redis, sliding log, polled",
            Self::Etcd => "etcd, GCRA",
            Self::Throttlecrab => "throttlecrab",
            Self::BullMq => "BullMQ",
            Self::Bottleneck => "Bottleneck in Redis",
            Self::Limits => "limits in Redis",
            Self::Nginx => "nginx, limit_req",
            Self::OneNode => "Turnstile, one node",
            Self::ThreeNodes => "Turnstile, three nodes",
            Self::ThreeDurable => "Turnstile, three nodes, disk",
            Self::NodeInEachPod => "Turnstile, a node in each pod",
            Self::FromRust => "Turnstile, three nodes, from Rust",
            Self::Gateway => "Turnstile, gateway",
        }
    }

    pub const fn is_turnstile(self) -> bool {
        matches!(
            self,
            Self::OneNode
                | Self::ThreeNodes
                | Self::ThreeDurable
                | Self::NodeInEachPod
                | Self::FromRust
                | Self::Gateway
        )
    }

    /// The limiters that it is compared with, if they take the same load. The first one that does
    /// is its main peer.
    pub const fn peers(self) -> &'static [Self] {
        match self {
            Self::OneNode => {
                &[Self::RedisLog, Self::RedisGcra, Self::Throttlecrab, Self::BullMq, Self::Limits]
            }
            Self::ThreeNodes | Self::FromRust => {
                &[Self::RedisLog, Self::RedisGcra, Self::BullMq, Self::Bottleneck]
            }
            Self::ThreeDurable => &[Self::RedisDurable, Self::Etcd, Self::BullMq],
            Self::NodeInEachPod => &[Self::RedisPolled],
            Self::Gateway => &[Self::Nginx],
            Self::RedisLog
            | Self::RedisGcra
            | Self::RedisDurable
            | Self::RedisPolled
            | Self::Etcd
            | Self::Throttlecrab
            | Self::BullMq
            | Self::Bottleneck
            | Self::Limits
            | Self::Nginx => &[],
        }
    }
}
