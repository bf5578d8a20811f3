//! Corrects the status of requests that cannot be decoded.
//!
//! tonic reports them as INTERNAL or OUT_OF_RANGE. They are errors of the client, so clients get
//! INVALID_ARGUMENT or RESOURCE_EXHAUSTED with the usual details.

use axum::response::Response;
use tonic::{Code, Status};

use crate::api::MAX_MESSAGE_BYTES;
use crate::serving::Problem;
use crate::wire::fields::BadField;

/// Start of tonic's message for bytes that are not a valid message.
const DECODE_ERROR_PREFIX: &str = "failed to decode Protobuf message: ";

/// Replaces the response if it reports a request that cannot be decoded.
pub(super) async fn correct_response(response: Response) -> Response {
    match Status::from_header_map(response.headers()).as_ref().and_then(decode_problem) {
        Some(problem) => Status::from(problem).into_http(),
        None => response,
    }
}

/// Replaces the status if it reports a request that cannot be decoded.
pub(super) fn correct_status(status: Status) -> Status {
    decode_problem(&status).map_or(status, Status::from)
}

/// Returns the problem if the status reports a request that cannot be decoded. No handler returns
/// INTERNAL, so that code always comes from tonic or the codec.
fn decode_problem(status: &Status) -> Option<Problem> {
    let is_too_large = status.code() == Code::OutOfRange;
    let unreadable = (status.code() == Code::Internal).then(|| bad_field(status.message()).into());
    unreadable.or_else(|| {
        is_too_large.then(|| Problem::bound_reached("bytes of a message", MAX_MESSAGE_BYTES))
    })
}

/// Finds the invalid field in tonic's error message, which lists the path from the innermost
/// message to the outermost, such as `ConnectionKey.platform: Acquire.key: …`.
fn bad_field(message: &str) -> BadField {
    let is_name = |part: &str| {
        !part.is_empty()
            && part.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
    };
    let field = |part: &'_ str| {
        part.split_once('.')
            .filter(|(message, name)| is_name(message) && is_name(name))
            .map(|(_, name)| name.to_owned())
    };
    let mut path = Vec::new();
    let mut rest = message.strip_prefix(DECODE_ERROR_PREFIX).unwrap_or(message);
    while let Some((part, more)) = rest.split_once(": ")
        && let Some(name) = field(part)
    {
        path.insert(0, name);
        rest = more;
    }
    BadField::new(if path.is_empty() { "message".to_owned() } else { path.join(".") }, rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_invalid_field_is_found_in_a_decode_error() {
        for (message, expected) in [
            (
                "failed to decode Protobuf message: ConnectionKey.platform: Acquire.key: \
                 AcquireRequest.acquire: invalid string value: data is not UTF-8 encoded",
                ("acquire.key.platform", "invalid string value: data is not UTF-8 encoded"),
            ),
            (
                "failed to decode Protobuf message: Acquire.cost: invalid varint",
                ("cost", "invalid varint"),
            ),
            (
                "failed to decode Protobuf message: buffer underflow",
                ("message", "buffer underflow"),
            ),
            ("Missing request message.", ("message", "Missing request message.")),
        ] {
            let BadField { field, rule } = bad_field(message);
            assert_eq!((field.as_str(), rule.as_str()), expected);
        }
    }
}
