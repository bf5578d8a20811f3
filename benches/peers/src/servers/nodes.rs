//! The nodes of Turnstile.

use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};

use super::{Servers, Storage};
use crate::Error;
use crate::ports::free_addresses;

pub fn cluster(program: &Path, nodes: u32, storage: Storage) -> Result<Servers, Error> {
    let mut servers = Servers::new(Vec::new())?;
    let peers = free_addresses(nodes)?;
    let list = peers.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
    for (number, peer) in peers.iter().enumerate() {
        let mut command = node(program);
        match storage {
            Storage::Memory => command.arg("--memory"),
            Storage::Disk => {
                command.arg("--data").arg(servers.files.path().join(number.to_string()))
            }
        };
        if nodes > 1 {
            command.arg(format!("--peer-listen={peer}")).arg(format!("--peers={list}"));
        }
        servers.spawn(&mut command)?;
    }
    read_addresses(servers)
}

/// Starts one node that forwards `limit` requests in a second from `/proxy/bench` to the upstream.
pub fn gateway(program: &Path, upstream: SocketAddr, limit: u32) -> Result<Servers, Error> {
    let mut servers = Servers::new(Vec::new())?;
    let settings = format!(
        r#"[upstreams.bench]
url = "http://{upstream}"
rate_limits = [{{ request_count = {limit}, window = "1s" }}]
"#
    );
    let file = servers.files.path().join("turnstile.toml");
    std::fs::write(&file, settings)?;
    let mut command = node(program);
    command.args(["--memory", "--gateway-allow-hosts=127.0.0.1", "--config"]).arg(file);
    // nginx has one process, however many cores the machine has.
    servers.spawn(command.arg("--threads=1"))?;
    read_addresses(servers)
}

fn node(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.args(["node", "--listen=127.0.0.1:0", "--cold-start-hold=0s", "--log=error"]);
    command.stdout(Stdio::piped());
    command
}

/// Waits until all nodes serve, and adds the addresses that they print then.
fn read_addresses(mut servers: Servers) -> Result<Servers, Error> {
    for line in servers.wait_for("listening")? {
        let address = line.split("\"listening\":\"").nth(1).and_then(|rest| rest.split('"').next());
        servers.addresses.push(address.ok_or("a node did not print its address")?.parse()?);
    }
    Ok(servers)
}
