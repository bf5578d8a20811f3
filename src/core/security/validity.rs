//! The time for which a certificate is valid.

use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustls::pki_types::{CertificateDer, UnixTime};
use x509_parser::parse_x509_certificate;
use x509_parser::time::ASN1Time;

/// The time for which a certificate in a file is valid, since 1970.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Dates {
    pub file: PathBuf,
    pub not_before: Duration,
    pub not_after: Duration,
}

/// `None` if the certificate cannot be read.
pub(super) fn dates(file: &Path, certificate: &CertificateDer<'_>) -> Option<Dates> {
    let (not_before, not_after) = validity(certificate)?.into_inner();
    Some(Dates { file: file.to_owned(), not_before, not_after })
}

/// When a certificate expires, since 1970. `None` if it cannot be read.
pub(super) fn expires_at(certificate: &CertificateDer<'_>) -> Option<Duration> {
    validity(certificate).map(|validity| *validity.end())
}

/// Why a certificate is not valid now, if that is because of its dates.
pub(super) fn outside_its_time(certificate: &CertificateDer<'_>) -> Option<&'static str> {
    let validity = validity(certificate)?;
    let now = Duration::from_secs(UnixTime::now().as_secs());
    if now < *validity.start() {
        return Some("is not valid yet: check the clock of this machine");
    }
    (now > *validity.end()).then_some("has expired: renew it")
}

fn validity(certificate: &CertificateDer<'_>) -> Option<RangeInclusive<Duration>> {
    let (_, parsed) = parse_x509_certificate(certificate).ok()?;
    let since_1970 = |time: ASN1Time| Duration::from_secs(time.timestamp().try_into().unwrap_or(0));
    Some(since_1970(parsed.validity().not_before)..=since_1970(parsed.validity().not_after))
}
