//! Whether a connection on loopback comes from a process of this process's user.
//!
//! TCP has no credentials, but Linux lists every socket with its user. So clients need no token,
//! and those of former releases keep working.

use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::net::{IpAddr, SocketAddr};

use rustix::process::geteuid;

/// The kernel writes its lists in parts, and may skip a socket if others open or close meanwhile.
const ATTEMPTS: usize = 3;

/// Whether the socket at `from` that is connected to `to` belongs to this user, or to root, who
/// could read this user's files anyway. Blocks.
pub(super) fn is_same_user(from: SocketAddr, to: SocketAddr) -> bool {
    let user = (0..ATTEMPTS).find_map(|_| user_of(from, Some(to)));
    user.is_some_and(|user| user == geteuid().as_raw() || user == 0)
}

/// Whether this system lists the socket that listens at `address`. Blocks.
pub(super) fn is_listed(address: SocketAddr) -> bool {
    (0..ATTEMPTS).any(|_| user_of(address, None).is_some())
}

fn user_of(local: SocketAddr, remote: Option<SocketAddr>) -> Option<u32> {
    // A client with one socket type for both families is in the second list.
    let lists =
        ["/proc/net/tcp", "/proc/net/tcp6"].into_iter().filter_map(|it| File::open(it).ok());
    let mut lines = lists.flat_map(|list| BufReader::new(list).lines().map_while(Result::ok));
    lines.find_map(|line| user_in(&line, local, remote))
}

fn user_in(line: &str, local: SocketAddr, remote: Option<SocketAddr>) -> Option<u32> {
    let columns: Vec<&str> = line.split_ascii_whitespace().take(10).collect();
    let [_, own, other, _, _, _, _, user, _, inode] = *columns else { return None };
    let is_it = parse(own)? == local && remote.is_none_or(|remote| parse(other) == Some(remote));
    // A socket that was closed has no inode, and is listed as root's.
    user.parse().ok().filter(|_| is_it && inode != "0")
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
        let (from, to) = ("127.0.0.1:258".parse().unwrap(), "127.0.0.1:1".parse().ok());
        let line =
            |ip: &str, inode| format!("3: {ip}:0102 {ip}:0001 01 0:0 0:0 0 1000 0 {inode} 1");
        assert_eq!(user_in(&line("0100007F", 7), from, to), Some(1000));
        assert_eq!(user_in(&line("0000000000000000FFFF00000100007F", 7), from, to), Some(1000));
        assert_eq!(user_in(&line("0100007F", 0), from, to), None);
        assert_eq!(user_in(&line("0200007F", 7), from, to), None);
    }
}
