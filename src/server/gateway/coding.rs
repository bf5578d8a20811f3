//! Decompresses the bodies that the gateway has to read. What it passes on stays compressed.

use std::io::{BufRead, BufReader, Read};

use axum::http::{HeaderMap, header};
use brotli_decompressor::Decompressor;
use flate2::bufread::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use ruzstd::decoding::StreamingDecoder;

/// Each coding takes memory for its window, and nobody has a reason to apply more than two.
const MAX_CODINGS: usize = 2;

/// Returns a reader of the plain bytes of `body`, or `None` if its `Content-Encoding` is unknown.
/// There may be any number of them, so the caller bounds what it reads.
pub(super) fn decoder<'a>(headers: &HeaderMap, body: &'a [u8]) -> Option<Box<dyn Read + 'a>> {
    let mut codings = Vec::new();
    for value in headers.get_all(header::CONTENT_ENCODING) {
        codings.extend(value.to_str().ok()?.split(',').map(|name| name.trim().to_lowercase()));
    }
    codings.retain(|name| !matches!(name.as_str(), "" | "identity"));
    if codings.len() > MAX_CODINGS {
        return None;
    }
    let plain: Box<dyn Read> = Box::new(body);
    codings.iter().rev().try_fold(plain, |inner, name| undo(name, BufReader::new(inner)))
}

/// Returns at most `max_bytes` of a body, as far as it can be read. It may be cut off.
pub(super) fn decoded_start(headers: &HeaderMap, body: &[u8], max_bytes: usize) -> Vec<u8> {
    let Some(decoder) = decoder(headers, body) else { return Vec::new() };
    BufReader::new(decoder).bytes().take(max_bytes).map_while(Result::ok).collect()
}

fn undo<'a>(coding: &str, mut body: impl BufRead + 'a) -> Option<Box<dyn Read + 'a>> {
    Some(match coding {
        "gzip" | "x-gzip" => Box::new(MultiGzDecoder::new(body)),
        // Some servers leave out the envelope of zlib that the standard asks for.
        "deflate" if has_zlib_header(body.fill_buf().ok()?) => Box::new(ZlibDecoder::new(body)),
        "deflate" => Box::new(DeflateDecoder::new(body)),
        "br" => Box::new(Decompressor::new(body, 4096)),
        "zstd" => Box::new(StreamingDecoder::new(body).ok()?),
        _ => return None,
    })
}

/// See RFC 1950, section 2.2.
fn has_zlib_header(start: &[u8]) -> bool {
    matches!(*start, [method, flags, ..]
        if method & 0x0f == 8 && u16::from_be_bytes([method, flags]).is_multiple_of(31))
}

#[cfg(test)]
mod tests {
    use base64::Engine as _;
    use base64::prelude::BASE64_STANDARD;

    use super::*;

    /// 1,000 times "quota ", compressed by Node.js and by the `zstd` program.
    const SAMPLES: [(&str, &str); 6] = [
        ("gzip", "H4sIAAAAAAAAA+3EMQ0AAAgAoCpWM4Fz0/6G8IWD3pqMtm3btm3btm3bjw+l9aIOcBcAAA=="),
        ("deflate", "eJztxDENAAAIAKAqVjOBc9P+hvCFg96ajLZt27Zt27Zt248PKoHxiQ=="),
        ("deflate", "7cQxDQAACACgKlYzgXPT/obwhYPemoy2bdu2bdu2bduPDw=="),
        ("br", "G28X+I2Ubt60DIurS5A3urgtDkDyANAN"),
        (
            "GZIP, br",
            "ixmAH4sIAAAAAAAAA+3EMQ0AAAgAoCpWM4Fz0/6G8IWD3pqMtm3btm3btm3bjw+l9aIOcBcAAAM=",
        ),
        ("zstd", "KLUv/QRYdQAAMHF1b3RhIAEAZ5e+FAFfENN0"),
    ];

    fn decode(coding: &str, body: &[u8], max_bytes: usize) -> String {
        let headers = HeaderMap::from_iter([(header::CONTENT_ENCODING, coding.parse().unwrap())]);
        String::from_utf8(decoded_start(&headers, body, max_bytes)).unwrap()
    }

    #[test]
    fn every_coding_that_clients_accept_is_read_within_bounds() {
        for (coding, sample) in SAMPLES {
            let body = BASE64_STANDARD.decode(sample).unwrap();
            assert_eq!(decode(coding, &body, 10_000), "quota ".repeat(1000), "{coding}");
            assert_eq!(decode(coding, &body, 5), "quota", "{coding}");
        }
    }

    #[test]
    fn a_body_that_is_cut_off_or_unknown_is_read_as_far_as_possible() {
        let gzip = BASE64_STANDARD.decode(SAMPLES[0].1).unwrap();
        assert!(decode("gzip", &gzip[..gzip.len() - 9], 10_000).starts_with("quota quota"));
        assert_eq!(decode("identity", b"plain", 100), "plain");
        for coding in ["gzip", "zstd", "compress", "gzip, gzip, gzip"] {
            assert_eq!(decode(coding, b"plain", 100), "", "{coding}");
        }
    }
}
