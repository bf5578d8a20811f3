//! The binary encoding of this crate's types, for its own disks and peers.
//!
//! Only this file uses bincode, which is no longer maintained. Every value starts with the number
//! of its [`Format`].
//!
//! Promises:
//! - [`encode`] writes [`Format::OLDEST_WRITTEN`] unless the value needs a newer format.
//! - [`decode`] reads every value that any release has stored in a supported format.
//! - A length claimed by the input makes [`decode`] reserve at most [`MAX_MEMORY_PER_BYTE`] times
//!   the input's own length, or 64 MiB if that is more.
//!
//! Must not: decode input from clients. Clients send protobuf.

use bincode::config::{Configuration, Limit, LittleEndian, Varint};
use bincode::de::read::{BorrowReader as _, SliceReader};
use bincode::de::{BorrowDecode as _, Decoder as _, DecoderImpl};
use bincode::error::{DecodeError, EncodeError};
use bincode::serde::BorrowCompat;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::engine::base::format::{Format, RELEASE};

/// Maximum length of one encoded value in bytes, without its version byte.
pub(crate) const MAX_ENCODED_BYTES: usize = 1 << 30;

/// Maximum memory that one byte of input can decode to. bincode compares the size in memory with
/// its limit, not the size of the input: a small `u128` takes 16 bytes and is encoded in one.
pub(crate) const MAX_MEMORY_PER_BYTE: usize = 16;

/// A shorter input may reserve as much memory as one of this length in bytes.
const SMALL_INPUT_BYTES: usize = 4 << 20;

const MAX_MEMORY: usize = MAX_ENCODED_BYTES.saturating_mul(MAX_MEMORY_PER_BYTE);

const ENCODING: Configuration<LittleEndian, Varint> = bincode::config::standard();
const DECODING: Configuration<LittleEndian, Varint, Limit<MAX_MEMORY>> = ENCODING.with_limit();

/// An error while encoding or decoding a value.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CodecError {
    /// The type's own `Serialize` failed.
    #[error("the value cannot be encoded: {0}")]
    Encode(#[source] EncodeError),
    /// The encoded value is too long to be decoded.
    #[error("the value takes {length} bytes, more than the limit of {MAX_ENCODED_BYTES}")]
    TooLong {
        /// Length of the encoded value in bytes.
        length: usize,
    },
    /// The input is empty.
    #[error("nothing to decode: the version byte is missing")]
    Empty,
    /// The value was encoded by a release with another version of the encoding.
    #[error(
        "encoded in format {found}, but release {RELEASE} reads formats {} to {}",
        Format::OLDEST_READ,
        Format::NEWEST
    )]
    UnknownVersion {
        /// The version byte of the input.
        found: u8,
    },
    /// The input is not an encoding of the type.
    #[error("the bytes do not decode: {0}")]
    Decode(#[source] DecodeError),
    /// The input continues after the value.
    #[error("{trailing} bytes are left over after the value")]
    Trailing {
        /// Number of bytes after the value.
        trailing: usize,
    },
}

/// Encodes a value, version byte first.
///
/// # Errors
/// If the type's `Serialize` fails, or the encoding is longer than [`MAX_ENCODED_BYTES`].
pub(crate) fn encode<T: Serialize>(value: &T) -> Result<Vec<u8>, CodecError> {
    encode_with_prefix(&[], value)
}

/// Encodes a value after `first`, which the caller strips before it calls [`decode`].
///
/// # Errors
/// The same as [`encode`].
pub(crate) fn encode_with_prefix<T: Serialize>(
    first: &[u8],
    value: &T,
) -> Result<Vec<u8>, CodecError> {
    encode_within(MAX_ENCODED_BYTES, first, value)
}

/// Only encoding a value shows which format the value needs. So the value is encoded again if it
/// needs a newer one.
fn encode_within<T: Serialize>(
    limit: usize,
    first: &[u8],
    value: &T,
) -> Result<Vec<u8>, CodecError> {
    let mut format = Format::OLDEST_WRITTEN;
    // A part that a format leaves out may itself contain something of a still newer format.
    let bytes = loop {
        let (bytes, needed) = encode_in(format, first, value)?;
        if needed <= format {
            break bytes;
        }
        format = needed;
    };
    let length = bytes.len().saturating_sub(first.len() + 1);
    if length > limit {
        return Err(CodecError::TooLong { length });
    }
    Ok(bytes)
}

/// Encodes the part of a value that `format` can hold. Also returns the oldest format that can hold
/// all of it.
fn encode_in<T: Serialize>(
    format: Format,
    first: &[u8],
    value: &T,
) -> Result<(Vec<u8>, Format), CodecError> {
    let mut bytes = first.to_vec();
    bytes.push(format.get());
    let (written, needed) =
        format.apply(|| bincode::serde::encode_into_std_write(value, &mut bytes, ENCODING));
    written.map_err(CodecError::Encode)?;
    Ok((bytes, needed))
}

/// The format of an encoded value. `None` if there are no bytes.
pub(crate) fn format_of(bytes: &[u8]) -> Option<Format> {
    bytes.first().copied().map(Format::new)
}

/// Reads `value`, which has the layout of a `T` in `format`, as a `T`. A migration builds today's
/// types this way, without access to their fields.
///
/// # Errors
/// If the layouts differ.
pub(crate) fn reinterpret<T: DeserializeOwned>(
    format: Format,
    value: &impl Serialize,
) -> Result<T, CodecError> {
    decode(&encode_in(format, &[], value)?.0)
}

/// Decodes a value that [`encode`] wrote.
///
/// # Errors
/// If the version is unknown, the input is not an encoding of `T`, or bytes follow the value.
pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    decode_if(Format::is_supported, bytes)
}

/// Decodes a value if its format is one that `T` can read. The frozen types of a former format
/// read only that one.
///
/// # Errors
/// The same as [`decode`].
pub(crate) fn decode_if<T: DeserializeOwned>(
    is_readable: fn(Format) -> bool,
    bytes: &[u8],
) -> Result<T, CodecError> {
    let (&found, body) = bytes.split_first().ok_or(CodecError::Empty)?;
    if !is_readable(Format::new(found)) {
        return Err(CodecError::UnknownVersion { found });
    }
    let mut decoder = DecoderImpl::new(SliceReader::new(body), DECODING, ());
    // bincode's limit is a type, so a second one would compile every decoder twice. Claiming the
    // difference has the same effect.
    let allowed = body.len().max(SMALL_INPUT_BYTES).saturating_mul(MAX_MEMORY_PER_BYTE);
    decoder.claim_bytes_read(MAX_MEMORY.saturating_sub(allowed)).map_err(CodecError::Decode)?;
    let (decoded, _) = Format::new(found).apply(|| BorrowCompat::borrow_decode(&mut decoder));
    let BorrowCompat(value) = decoded.map_err(CodecError::Decode)?;
    match std::iter::from_fn(|| decoder.reader().take_bytes(1).ok()).count() {
        0 => Ok(value),
        trailing => Err(CodecError::Trailing { trailing }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_survives_a_round_trip() {
        let value = (7_u64, String::from("key"), vec![1_u8, 2, 3]);
        let bytes = encode(&value).expect("plain data encodes");
        assert_eq!(decode::<(u64, String, Vec<u8>)>(&bytes).expect("own encoding"), value);
    }

    #[test]
    fn an_addition_is_written_and_is_read_from_the_formats_that_have_it() {
        use crate::engine::base::format::Since;

        #[derive(Debug, PartialEq, Serialize, serde::Deserialize)]
        enum Grown {
            Former(u8, #[serde(with = "Since::<9>")] u8, u8),
            #[serde(serialize_with = "Since::<9>::variant")]
            #[serde(deserialize_with = "Since::<9>::deserialize")]
            Added(u8),
        }
        for (values, bytes) in [
            (vec![Grown::Former(1, 0, 3)], vec![8, 1, 0, 1, 3]),
            (vec![Grown::Former(1, 2, 3)], vec![9, 1, 0, 1, 2, 3]),
            (vec![Grown::Added(0)], vec![9, 1, 1, 0]),
            (vec![Grown::Former(1, 0, 3), Grown::Added(4)], vec![9, 2, 0, 1, 0, 3, 1, 4]),
        ] {
            let written = encode(&values).expect("plain data encodes");
            assert_eq!(format_of(&written), Some(Format::OLDEST_WRITTEN));
            assert_eq!(decode::<Vec<Grown>>(&written).expect("own encoding"), values);
            assert_eq!(decode::<Vec<Grown>>(&bytes).expect("own encoding"), values);
        }
    }

    #[test]
    fn trailing_bytes_are_rejected() {
        let mut bytes = encode(&7_u64).expect("a number encodes");
        bytes.push(0);
        assert!(matches!(decode::<u64>(&bytes), Err(CodecError::Trailing { trailing: 1 })));
    }

    #[test]
    fn an_unknown_version_is_rejected() {
        let unknown = Format::NEWEST.get() + 1;
        assert!(matches!(
            decode::<u64>(&[unknown, 7]),
            Err(CodecError::UnknownVersion { found }) if found == unknown
        ));
        assert!(matches!(decode::<u64>(&[]), Err(CodecError::Empty)));
    }

    #[test]
    fn a_false_length_reserves_no_memory() {
        // Varint 253 precedes a length of eight bytes: here, text of 2^32 bytes.
        let bytes = [Format::NEWEST.get(), 253, 0, 0, 0, 0, 1, 0, 0, 0];
        let decoded = decode::<String>(&bytes);
        assert!(matches!(decoded, Err(CodecError::Decode(DecodeError::LimitExceeded))));
    }

    #[test]
    fn a_value_that_is_too_long_is_not_encoded() {
        // 100 bytes of data and one byte of length.
        assert!(matches!(
            encode_within(100, &[], &[7_u8; 100].as_slice()),
            Err(CodecError::TooLong { length: 101 })
        ));
        assert!(encode_within(101, &[], &[7_u8; 100].as_slice()).is_ok());
    }

    #[test]
    fn a_large_value_of_small_numbers_survives_a_round_trip() {
        let numbers = vec![7_u64; 9_000_000];
        let bytes = encode(&numbers).expect("9 MB are within the limit");
        assert!(decode::<Vec<u64>>(&bytes).expect("own encoding") == numbers);
        let just_small = vec![u128::MIN; SMALL_INPUT_BYTES - 8];
        assert!(
            decode::<Vec<u128>>(&encode(&just_small).expect("encodes")).expect("own encoding")
                == just_small
        );
    }
}
