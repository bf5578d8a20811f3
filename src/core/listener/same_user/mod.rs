//! Whether a connection on loopback comes from a process of this process's user.
//!
//! TCP has no credentials, but the system knows the users of sockets. Linux tells by netlink, or
//! else lists them in `/proc`, and other systems have `lsof`. So clients need no token.
//!
//! Promises: a connection that is not listed counts as that of another user.

mod lsof;
#[cfg(target_os = "linux")]
mod netlink;

use std::collections::HashMap;
use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicU64, Ordering};

use rustix::process::geteuid;
use tokio::sync::Mutex;

/// The kernel writes its lists in parts, and may skip a socket if others open or close meanwhile.
const ATTEMPTS: usize = 3;

/// The sockets of this machine, for all listeners of this process.
pub(super) static SOCKETS: Sockets = Sockets::new();

/// Reads the kernel's lists for many connections together.
///
/// Reading them takes longer with every socket. With one reading for each connection, a burst of
/// clients would time out and connect again, faster than the readings end.
#[derive(Debug)]
pub(super) struct Sockets {
    /// The number of readings that have begun.
    begun: AtomicU64,
    /// The lock is held during a reading, so that the connections behind it share the next one.
    latest: Mutex<Option<Reading>>,
}

#[derive(Debug)]
struct Reading {
    number: u64,
    /// The user of each socket, by its own address and that of its peer on loopback.
    users: HashMap<(SocketAddr, SocketAddr), u32>,
}

/// One line of a list.
#[derive(Debug, PartialEq, Eq)]
struct Socket {
    local: SocketAddr,
    remote: SocketAddr,
    user: u32,
}

impl Sockets {
    const fn new() -> Self {
        Self { begun: AtomicU64::new(0), latest: Mutex::const_new(None) }
    }

    /// Whether the socket at `from` that is connected to `to` belongs to this user, or to root, who
    /// could read this user's files anyway.
    pub(super) async fn is_same_user(&self, from: SocketAddr, to: SocketAddr) -> bool {
        let is_allowed = |user| user == geteuid().as_raw() || user == 0;
        #[cfg(target_os = "linux")]
        if let Some(user) = netlink::user_of(from, to) {
            return is_allowed(user);
        }
        // An earlier reading may show another socket that had the same addresses.
        let mut too_old = self.begun.load(Ordering::SeqCst);
        for _ in 0..ATTEMPTS {
            let mut latest = self.latest.lock().await;
            let reading = match &mut *latest {
                Some(reading) if reading.number > too_old => reading,
                outdated => outdated.insert(self.read().await),
            };
            if let Some(&user) = reading.users.get(&(from, to)) {
                return is_allowed(user);
            }
            too_old = reading.number;
        }
        false
    }

    async fn read(&self) -> Reading {
        let number = self.begun.fetch_add(1, Ordering::SeqCst) + 1;
        let users = tokio::task::spawn_blocking(|| {
            let on_loopback = listed().filter(|socket| socket.remote.ip().is_loopback());
            on_loopback.map(|Socket { local, remote, user }| ((local, remote), user)).collect()
        });
        Reading { number, users: users.await.unwrap_or_default() }
    }
}

/// Whether this system lists the socket that listens at `address`. Blocks.
pub(super) fn is_listed(address: SocketAddr) -> bool {
    (0..ATTEMPTS).any(|_| listed().any(|socket| socket.local == address))
}

fn listed() -> impl Iterator<Item = Socket> {
    // A client with one socket type for both families is in the second list.
    let lists = ["/proc/net/tcp", "/proc/net/tcp6"].map(|path| File::open(path).ok());
    let others = if lists.iter().all(Option::is_none) { lsof::sockets() } else { Vec::new() };
    let lists = lists.into_iter().flatten();
    let lines = lists.flat_map(|list| BufReader::new(list).lines().map_while(Result::ok));
    lines.filter_map(|line| socket_in(&line)).chain(others)
}

fn socket_in(line: &str) -> Option<Socket> {
    let columns: Vec<&str> = line.split_ascii_whitespace().take(10).collect();
    let [_, local, remote, _, _, _, _, user, _, inode] = *columns else { return None };
    // A socket that was closed has no inode, and is listed as root's.
    let user = user.parse().ok().filter(|_| inode != "0")?;
    Some(Socket { local: parse(local)?, remote: parse(remote)?, user })
}

/// Parses `0100007F:1EC6`: words in the machine's byte order, and a port.
fn parse(text: &str) -> Option<SocketAddr> {
    let (words, port) = text.split_once(':')?;
    let word =
        |at: usize| u32::from_str_radix(words.get(at..at + 8)?, 16).ok().map(u32::to_ne_bytes);
    let bytes = (0..words.len()).step_by(8).map(word).collect::<Option<Vec<_>>>()?.concat();
    let ip = <[u8; 4]>::try_from(&*bytes).map(IpAddr::from);
    let ip = ip.or_else(|_| <[u8; 16]>::try_from(&*bytes).map(IpAddr::from)).ok()?;
    Some(SocketAddr::new(ip.to_canonical(), u16::from_str_radix(port, 16).ok()?))
}

#[cfg(all(test, target_endian = "little"))]
mod tests {
    use super::*;

    #[test]
    fn a_socket_is_found_in_both_lists_unless_it_was_closed() {
        let [local, remote] =
            ["127.0.0.1:258", "127.0.0.1:1"].map(|address| address.parse().unwrap());
        let open = Some(Socket { local, remote, user: 1000 });
        let line =
            |ip: &str, inode| format!("3: {ip}:0102 {ip}:0001 01 0:0 0:0 0 1000 0 {inode} 1");
        assert_eq!(socket_in(&line("0100007F", 7)), open);
        assert_eq!(socket_in(&line("0000000000000000FFFF00000100007F", 7)), open);
        assert_eq!(socket_in(&line("0100007F", 0)), None);
    }

    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn an_open_connection_needs_no_reading_and_a_listener_is_no_connection() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let to = listener.local_addr().unwrap();
        let client = std::net::TcpStream::connect(to).unwrap();
        let sockets = Sockets::new();
        assert!(sockets.is_same_user(client.local_addr().unwrap(), to).await);
        assert_eq!(sockets.begun.load(Ordering::SeqCst), 0);
        assert!(!sockets.is_same_user(to, to).await);
    }

    /// With a reading for each connection, fifty starting programs could keep 512 threads busy.
    #[tokio::test]
    async fn connections_that_arrive_together_share_their_readings() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let to = listener.local_addr().unwrap();
        let mut clients: Vec<_> =
            (0..100).map(|_| std::net::TcpStream::connect(to).unwrap()).collect();
        let addresses: Vec<_> = clients.iter().map(|client| client.local_addr().unwrap()).collect();
        clients.truncate(50);
        let sockets = Sockets::new();
        let checks = addresses.iter().map(|from| sockets.is_same_user(*from, to));
        let are_own = futures_util::future::join_all(checks).await;
        assert_eq!(are_own, [[true; 50], [false; 50]].concat());
        let readings = sockets.begun.load(Ordering::SeqCst);
        assert!(readings <= 20, "{readings}");
    }
}
