//! The listener for peers: other connections never keep a peer out.

use std::time::{Duration, Instant};

use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;
use turnstile::Node;

use crate::fake_peer::FakePeer;
use crate::nodes::{config, connection, shut_down, start, start_one};
use crate::support::{
    check_time, connect, free_addresses, raise_descriptor_limit, soon, temporary_directory,
};

/// More connections than the listener keeps open.
const MANY: usize = 1100;

#[tokio::test(flavor = "multi_thread")]
async fn silent_connections_do_not_keep_peers_out() {
    raise_descriptor_limit();
    let home = temporary_directory();
    let (node, address) = start_one(home.path()).await;
    let began = Instant::now();
    let mut silent = Vec::new();
    for _ in 0..MANY {
        silent.push(soon(TcpStream::connect(address)).await.unwrap());
    }
    for stream in &mut silent {
        assert!(!matches!(soon(stream.read(&mut [0])).await, Ok(1..)));
    }
    drop(FakePeer::connect(address).await.open_session().await);
    check_time("closing all silent connections", began.elapsed(), Duration::from_secs(10));
    soon(node.shutdown()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replica_can_connect_to_a_full_listener() {
    raise_descriptor_limit();
    let home = temporary_directory();
    let addresses = free_addresses(3);
    let mut nodes = start(home.path(), &addresses).await;
    let mut others = Vec::new();
    for _ in 0..MANY {
        others.push(connect(addresses[0]).await);
    }
    soon(nodes.pop().unwrap().shutdown()).await;
    let returned = soon(Node::start(config(home.path(), &addresses, 2))).await.unwrap();
    // The crowded node owns about a third of these connections.
    for number in 0..20 {
        let connection = connection(&format!("owned-{number}"), 10, Duration::from_secs(1));
        soon(returned.throttler().throttle(&connection, async || ())).await.unwrap();
    }
    drop(others);
    nodes.push(returned);
    shut_down(nodes).await;
}
