//! A name server on this machine, which lists nodes as Kubernetes lists pods.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::thread::JoinHandle;

use hickory_resolver::proto::op::{Message, OpCode, ResponseCode};
use hickory_resolver::proto::rr::rdata::SRV;
use hickory_resolver::proto::rr::{self, Name, RData, RecordType};
use parking_lot::Mutex;

/// What the server knows about a name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Record {
    /// A or AAAA.
    Address(IpAddr),
    /// SRV: a host's name and a port.
    Service(String, u16),
    /// Queries for IPv6 addresses get no response.
    SilentForIpv6,
    /// No query gets a response.
    Silent,
}

/// Records by name, in lower case and without the final dot. Other names do not exist.
type Zone = Arc<Mutex<BTreeMap<String, Vec<Record>>>>;

/// A DNS server over UDP. Dropping it stops it.
#[derive(Debug)]
pub struct NameServer {
    socket: Arc<UdpSocket>,
    address: SocketAddr,
    zone: Zone,
    thread: Option<JoinHandle<()>>,
}

impl NameServer {
    /// Starts a server without names. Clients may cache its records for `ttl_seconds`.
    ///
    /// # Errors
    /// If there is no free port.
    pub fn start(ttl_seconds: u32) -> io::Result<Self> {
        let socket = Arc::new(UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?);
        let address = socket.local_addr()?;
        let zone = Zone::default();
        let thread = std::thread::spawn({
            let socket = Arc::clone(&socket);
            let zone = Arc::clone(&zone);
            move || serve(&socket, &zone, ttl_seconds)
        });
        Ok(Self { socket, address, zone, thread: Some(thread) })
    }

    /// The value for a node's setting `nameserver`.
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Replaces the records of a name.
    pub fn set_records(&self, name: &str, records: impl IntoIterator<Item = Record>) {
        self.zone.lock().insert(name.to_owned(), records.into_iter().collect());
    }

    /// Ignores the queries for a name, until the name gets new records.
    pub fn stop_answering(&self, name: &str) {
        self.set_records(name, [Record::Silent]);
    }
}

impl Drop for NameServer {
    fn drop(&mut self) {
        // An empty packet stops the thread.
        if self.socket.send_to(&[], self.address).is_ok() {
            drop(self.thread.take().map(JoinHandle::join));
        }
    }
}

fn serve(socket: &UdpSocket, zone: &Zone, ttl_seconds: u32) {
    let mut buffer = [0; 512];
    while let Ok((length @ 1.., client)) = socket.recv_from(&mut buffer) {
        let response = buffer.get(..length).and_then(|query| respond(query, zone, ttl_seconds));
        if let Some(response) = response {
            // A client repeats a query that has no response.
            drop(socket.send_to(&response, client));
        }
    }
}

fn respond(query: &[u8], zone: &Zone, ttl_seconds: u32) -> Option<Vec<u8>> {
    let query = Message::from_vec(query).ok()?;
    let question = query.queries.first()?;
    let name = question.name();
    let kind = question.query_type();
    let mut response = Message::response(query.metadata.id, OpCode::Query);
    response.add_query(question.clone());
    let key = name.to_lowercase().to_ascii();
    let Some(records) = zone.lock().get(key.trim_end_matches('.')).cloned() else {
        response.metadata.response_code = ResponseCode::NXDomain;
        return response.to_vec().ok();
    };
    for record in records {
        let data = match record {
            Record::Address(address) => RData::from(address),
            Record::Service(host, port) => {
                RData::SRV(SRV::new(0, 0, port, Name::from_ascii(format!("{host}.")).ok()?))
            }
            Record::SilentForIpv6 if kind != RecordType::AAAA => continue,
            Record::SilentForIpv6 | Record::Silent => return None,
        };
        if data.record_type() == kind {
            response.add_answer(rr::Record::from_rdata(name.clone(), ttl_seconds, data));
        }
    }
    response.to_vec().ok()
}
