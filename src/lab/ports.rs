//! Free ports for processes that are about to start.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use tokio::net::TcpSocket;

/// Local addresses that refuse connections until a process listens there that names them.
///
/// On Linux, no other process gets such a port by chance while this one runs: sockets stay bound to
/// them, without listening. Elsewhere they were only free a moment ago.
///
/// # Errors
/// If there are too few free ports.
pub fn free_addresses(count: u32) -> io::Result<Vec<SocketAddr>> {
    let reserve = |_| {
        let socket = TcpSocket::new_v4()?;
        socket.set_reuseaddr(true)?;
        socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
        Ok(socket)
    };
    let sockets = (0..count).map(reserve).collect::<io::Result<Vec<_>>>()?;
    let addresses = sockets.iter().map(TcpSocket::local_addr).collect();
    if cfg!(target_os = "linux") {
        for socket in sockets {
            std::mem::forget(socket);
        }
    }
    addresses
}
