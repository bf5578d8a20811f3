//! The servers in which other limiters count calls.

use std::process::{Command, Stdio};

use super::{Servers, Storage};
use crate::Error;
use crate::ports::free_addresses;

pub fn redis(storage: Storage) -> Result<Servers, Error> {
    let mut servers = Servers::new(free_addresses(1)?)?;
    let port = servers.addresses[0].port().to_string();
    let aof = if storage == Storage::Disk { "yes" } else { "no" };
    let mut command = Command::new("redis-server");
    command.args(["--bind", "127.0.0.1", "--port", &port, "--save", ""]);
    command.arg("--dir").arg(servers.files.path());
    command.args(["--appendonly", aof, "--appendfsync", "always"]);
    servers.spawn(command.stdout(Stdio::piped()))?;
    servers.wait_for("Ready to accept connections")?;
    Ok(servers)
}

/// Starts etcd, which syncs every write to its disk.
pub fn etcd() -> Result<Servers, Error> {
    let addresses = free_addresses(2)?;
    let mut servers = Servers::new(vec![addresses[0]])?;
    let [client, peer] = [0, 1].map(|index: usize| format!("http://{}", addresses[index]));
    let mut command = Command::new("etcd");
    command.arg("--data-dir").arg(servers.files.path().join("data"));
    command.args(["--logger=zap", "--log-outputs=stdout"]);
    command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
    command.args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer]);
    command.arg(format!("--initial-cluster=default={peer}"));
    servers.spawn(command.stdout(Stdio::piped()))?;
    servers.wait_for("serving client traffic")?;
    Ok(servers)
}

/// Starts throttlecrab with the protocol of Redis, which its authors measure as its fastest.
pub fn throttlecrab() -> Result<Servers, Error> {
    let mut servers = Servers::new(free_addresses(1)?)?;
    let port = servers.addresses[0].port().to_string();
    let mut command = Command::new("throttlecrab-server");
    command.args(["--redis", "--redis-host", "127.0.0.1", "--redis-port", &port]);
    // These would open its other ports, on all interfaces.
    command.env_remove("THROTTLECRAB_HTTP").env_remove("THROTTLECRAB_GRPC");
    // Its statistics of denied keys would cost it time.
    command.args(["--max-denied-keys", "0", "--log-level", "error"]);
    servers.spawn(command.stdout(Stdio::null()))?;
    servers.wait_for_port()?;
    Ok(servers)
}
