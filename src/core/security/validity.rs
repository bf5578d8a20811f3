//! The time for which a certificate is valid.

use std::path::{Path, PathBuf};
use std::time::Duration;

use rustls::pki_types::{CertificateDer, UnixTime};
use webpki::{EndEntityCert, Error, KeyUsage};

/// The end of the year 9999, after which no certificate is valid.
const LAST_SECOND: Duration = Duration::from_secs(253_402_300_800);

/// The time for which a certificate in a file is valid, since 1970.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Dates {
    pub file: PathBuf,
    pub not_before: Duration,
    pub not_after: Duration,
}

/// `None` if the certificate cannot be read.
pub(super) fn dates(file: &Path, certificate: &CertificateDer<'_>) -> Option<Dates> {
    let error = check_at(certificate, UnixTime::since_unix_epoch(Duration::ZERO))?;
    let from = if let Error::CertNotValidYet { not_before, .. } = error {
        not_before.as_secs()
    } else {
        0
    };
    Some(Dates {
        file: file.to_owned(),
        not_before: Duration::from_secs(from),
        not_after: Duration::from_secs(expires_at(certificate)?.as_secs()),
    })
}

/// When a certificate expires. `None` if it cannot be read.
pub(super) fn expires_at(certificate: &CertificateDer<'_>) -> Option<UnixTime> {
    // The library has no other way to read the date.
    let error = check_at(certificate, UnixTime::since_unix_epoch(LAST_SECOND))?;
    if let Error::CertExpired { not_after, .. } = error { Some(not_after) } else { None }
}

/// Why a certificate is not valid now, if that is because of its dates.
pub(super) fn outside_its_time(certificate: &CertificateDer<'_>) -> Option<&'static str> {
    let error = check_at(certificate, UnixTime::now())?;
    let has_expired = matches!(error, Error::CertExpired { .. }).then_some("has expired: renew it");
    let is_early = matches!(error, Error::CertNotValidYet { .. });
    has_expired.or(is_early.then_some("is not valid yet: check the clock of this machine"))
}

/// Without a CA the check fails, but the dates are checked first.
fn check_at(certificate: &CertificateDer<'_>, time: UnixTime) -> Option<Error> {
    let certificate = EndEntityCert::try_from(certificate).ok()?;
    certificate.verify_for_usage(&[], &[], &[], time, KeyUsage::server_auth(), None, None).err()
}
