//! The lab's name server, with shorthands for its records.

pub(crate) use turnstile_lab::name_server::{NameServer, Record};

pub(crate) fn address_records(addresses: &[&str]) -> Vec<Record> {
    addresses.iter().map(|address| Record::Address(address.parse().unwrap())).collect()
}

pub(crate) fn service_record(target: &str, port: u16) -> Record {
    Record::Service(target.to_owned(), port)
}
