//! The limiters that are compared, and how to call each.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use redis::Script;
use redis::aio::MultiplexedConnection;
use turnstile::{Connection, Niceness, RateLimit, Throttler};

use crate::etcd::Etcd;
use crate::load::Load;
use crate::servers::Servers;
use crate::{Error, node};

/// Each client has one connection to a server.
const CLIENTS: usize = 4;

/// The most connections of platforms that a load uses.
pub const MOST_KEYS: usize = 1_000;

/// As in the script for Node.js.
const PRIORITIES: u32 = 10;

/// The window of all limits.
const WINDOW: Duration = Duration::from_secs(1);

/// An exact rolling window: the times of all calls in a sorted set.
const SLIDING_LOG: &str = r"
local time = redis.call('TIME')
local now = time[1] * 1000000 + time[2]
redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, now - ARGV[2])
if redis.call('ZCARD', KEYS[1]) >= tonumber(ARGV[1]) then return 0 end
redis.call('ZADD', KEYS[1], now, now .. '-' .. ARGV[3])
redis.call('PEXPIRE', KEYS[1], ARGV[2] / 1000)
return 1";

/// The generic cell rate algorithm: one number for each key.
const GCRA: &str = r"
local time = redis.call('TIME')
local now = time[1] * 1000000 + time[2]
local arrival = math.max(tonumber(redis.call('GET', KEYS[1]) or 0), now) + ARGV[2] / ARGV[1]
if arrival > now + ARGV[2] then return 0 end
redis.call('SET', KEYS[1], string.format('%.0f', arrival), 'PX', ARGV[2] / 1000)
return 1";

/// What is compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Limiter {
    RedisLog,
    RedisGcra,
    RedisDurable,
    Etcd,
    BullMq,
    Bottleneck,
    OneNode,
    ThreeNodes,
    ThreeDurable,
    /// Takes the load for Node.js from Rust, to show how much of the result is due to the client.
    FromRust,
}

/// The limiters with installed servers. The others are named on standard error.
pub fn installed() -> Vec<Limiter> {
    let mut limiters = Vec::new();
    let is_installed = |program: &str| {
        let found = Command::new(program).arg("--version").stdout(Stdio::null()).status().is_ok();
        if !found {
            eprintln!("skipped: {program} is not installed");
        }
        found
    };
    if is_installed("redis-server") {
        limiters.extend([Limiter::RedisLog, Limiter::RedisGcra, Limiter::RedisDurable]);
        if has_node_packages() {
            limiters.extend([Limiter::BullMq, Limiter::Bottleneck]);
        } else {
            eprintln!("skipped: BullMQ and Bottleneck are not installed");
        }
    }
    if is_installed("etcd") {
        limiters.push(Limiter::Etcd);
    }
    limiters.extend([
        Limiter::OneNode,
        Limiter::ThreeNodes,
        Limiter::ThreeDurable,
        Limiter::FromRust,
    ]);
    limiters
}

/// Whether the loads in Node.js can run.
fn has_node_packages() -> bool {
    Path::new(node::FOLDER).join("node_modules/bullmq").exists()
}

impl Limiter {
    pub const fn name(self) -> &'static str {
        match self {
            Self::RedisLog => "Redis, sliding log",
            Self::RedisGcra => "Redis, GCRA",
            Self::RedisDurable => "Redis, sliding log, AOF always",
            Self::Etcd => "etcd, GCRA",
            Self::BullMq => "BullMQ",
            Self::Bottleneck => "Bottleneck in Redis",
            Self::OneNode => "Turnstile, one node",
            Self::ThreeNodes => "Turnstile, three nodes",
            Self::ThreeDurable => "Turnstile, three nodes, disk",
            Self::FromRust => "Turnstile, three nodes, from Rust",
        }
    }

    /// What it is compared with under a load: BullMQ in Node.js, or else the Redis that keeps as
    /// much after a crash.
    pub const fn peer(self, load: &Load) -> Self {
        match self {
            _ if load.in_node => Self::BullMq,
            Self::RedisDurable | Self::Etcd | Self::ThreeDurable => Self::RedisDurable,
            _ => Self::RedisLog,
        }
    }

    /// Its name in the script for Node.js, if it is called from there.
    pub const fn node_package(self) -> Option<&'static str> {
        match self {
            Self::BullMq => Some("bullmq"),
            Self::Bottleneck => Some("bottleneck"),
            Self::OneNode | Self::ThreeNodes | Self::ThreeDurable => Some("turnstile"),
            Self::RedisLog | Self::RedisGcra | Self::RedisDurable | Self::Etcd | Self::FromRust => {
                None
            }
        }
    }

    /// Whether it can be put under this load.
    pub fn takes(self, load: &Load) -> bool {
        if load.in_node {
            (self == Self::FromRust || self.node_package().is_some()) && has_node_packages()
        } else {
            !matches!(self, Self::BullMq | Self::Bottleneck | Self::FromRust)
        }
    }

    /// Starts its servers.
    pub fn start(self, program: &Path) -> Result<Servers, Error> {
        match self {
            Self::RedisLog | Self::RedisGcra | Self::BullMq | Self::Bottleneck => {
                Servers::redis(false)
            }
            Self::Etcd => Servers::etcd(),
            Self::RedisDurable => Servers::redis(true),
            Self::OneNode => Servers::turnstile(program, 1, false),
            Self::ThreeNodes | Self::FromRust => Servers::turnstile(program, 3, false),
            Self::ThreeDurable => Servers::turnstile(program, 3, true),
        }
    }

    /// Connects all clients, in turns to each server first. Each connection of a platform allows
    /// `count` calls in a second.
    pub async fn connect(self, servers: &Servers, count: u32) -> Result<Arc<[Client]>, Error> {
        let (mut clients, mut nodes) = (Vec::new(), servers.addresses.clone());
        for address in servers.addresses.iter().cycle().take(CLIENTS) {
            clients.push(match self {
                Self::Etcd => Client::Etcd { etcd: Etcd::connect(*address).await?, count },
                Self::BullMq | Self::Bottleneck => {
                    return Err("it has clients in Node.js only".into());
                }
                Self::RedisLog | Self::RedisGcra | Self::RedisDurable => {
                    let client = redis::Client::open(format!("redis://{address}"))?;
                    let connection = client.get_multiplexed_async_connection().await?;
                    let code = if self == Self::RedisGcra { GCRA } else { SLIDING_LOG };
                    Client::Redis { connection, script: Script::new(code), count }
                }
                Self::OneNode | Self::ThreeNodes | Self::ThreeDurable | Self::FromRust => {
                    let urls = nodes.iter().map(|node| format!("http://{node}"));
                    let throttler = Throttler::connect(urls).in_order().await?;
                    nodes.rotate_left(1);
                    let limit = RateLimit::new(count, WINDOW)?;
                    let connection = |key: usize| Connection::new("bench", &key.to_string(), limit);
                    let connections = (0..MOST_KEYS).map(connection).collect::<Result<_, _>>()?;
                    Client::Turnstile { throttler, connections }
                }
            });
        }
        Ok(clients.into())
    }
}

/// A client of one server.
pub enum Client {
    Redis { connection: MultiplexedConnection, script: Script, count: u32 },
    Etcd { etcd: Etcd, count: u32 },
    Turnstile { throttler: Throttler, connections: Vec<Connection> },
}

impl Client {
    /// Asks for one call, and returns whether it may be made. `number` differs for each call.
    pub async fn ask(&self, key: usize, number: u64, load: &Load) -> Result<bool, Error> {
        match self {
            Self::Redis { connection, script, count } => {
                let mut script = script.key(key);
                script.arg(*count).arg(WINDOW.as_micros() as u64).arg(number);
                Ok(script.invoke_async(&mut connection.clone()).await?)
            }
            Self::Etcd { etcd, count } => etcd.take(key, *count, WINDOW).await,
            Self::Turnstile { throttler, connections } => {
                let niceness = if load.in_node { number as u32 % PRIORITIES } else { 0 };
                let request =
                    throttler.request(&connections[key]).niceness(Niceness::new(niceness));
                let permit = if load.is_granted() {
                    Some(request.acquire().await?)
                } else {
                    request.try_acquire().await?
                };
                Ok(permit.map(|mut permit| permit.start()).is_some())
            }
        }
    }
}
