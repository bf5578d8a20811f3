//! The snapshot that a checkpoint carries beside its export.
//!
//! The snapshot is compressed, and spread over the extra fields of empty gzip members (RFC 1952,
//! 2.3.1.1). So `gunzip` and `turnstile import` see only the export, and a checkpoint that someone
//! has unpacked and edited has no snapshot that contradicts the edit.

use std::io::{self, Read as _, Write as _};

use flate2::bufread::GzDecoder;
use flate2::write::GzEncoder;
use flate2::{Compression, GzBuilder};

use crate::checkpoint::{decode_snapshot, encode_snapshot};
use crate::engine::accounting::ledger::LedgerSnapshot;

const SUBFIELD_ID: &[u8] = b"TS";

/// An extra field has at most 65,535 bytes, with the subfield's id and length.
const PIECE_BYTES: usize = 65_000;

/// Bounds the memory for a damaged file. The largest checkpoint unpacks to far less.
const MAX_UNPACKED_BYTES: u64 = 1 << 30;

/// The gzip members for a snapshot. `None` if they would take more than `max_bytes`.
pub(super) fn pack(snapshot: LedgerSnapshot, max_bytes: usize) -> io::Result<Option<Vec<u8>>> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    for chunk in encode_snapshot(snapshot) {
        packed.write_all(&chunk?)?;
        if packed.get_ref().len() > max_bytes {
            return Ok(None);
        }
    }
    let mut members = Vec::new();
    for piece in packed.finish()?.chunks(PIECE_BYTES) {
        let length = u16::try_from(piece.len()).map_err(io::Error::other)?;
        let extra = [SUBFIELD_ID, &length.to_le_bytes(), piece].concat();
        members = GzBuilder::new().extra(extra).write(members, Compression::none()).finish()?;
    }
    Ok(Some(members).filter(|members| members.len() <= max_bytes))
}

/// The snapshot in a checkpoint, if there is one.
pub(super) fn unpack(mut checkpoint: &[u8]) -> io::Result<Option<LedgerSnapshot>> {
    let mut packed = Vec::new();
    loop {
        let mut member = GzDecoder::new(&mut checkpoint);
        let Some(header) = member.header() else { break };
        let piece = header
            .extra()
            .and_then(|extra| extra.strip_prefix(SUBFIELD_ID)?.get(size_of::<u16>()..));
        packed.extend_from_slice(piece.unwrap_or_default());
        io::copy(&mut member, &mut io::sink())?;
    }
    if packed.is_empty() {
        return Ok(None);
    }
    let mut chunks = Vec::new();
    GzDecoder::new(packed.as_slice()).take(MAX_UNPACKED_BYTES).read_to_end(&mut chunks)?;
    decode_snapshot(&chunks).map(Some)
}
