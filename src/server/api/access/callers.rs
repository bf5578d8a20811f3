//! The callers in an access file.

use std::collections::BTreeSet;
use std::fmt;
use std::path::Path;
use std::sync::Arc;

use hmac_sha256::Hash;
use subtle::ConstantTimeEq as _;

use crate::security::{FILE_BOUND, SecurityError};
use crate::spelling;

/// What a caller may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "cli", derive(clap::ValueEnum))]
pub enum Role {
    /// Acquire slots, share limits, use the gateway
    Client,
    /// See limits, connections, nodes and metrics
    Reader,
    /// Everything
    Operator,
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Client => "client",
            Self::Reader => "reader",
            Self::Operator => "operator",
        })
    }
}

/// One line of the file.
#[derive(Debug)]
pub(super) struct Caller {
    pub(super) name: String,
    pub(super) role: Role,
    credential: Credential,
    /// The names of platforms, or their beginnings with a `*`. Empty if the caller may use all.
    platforms: Vec<String>,
}

#[derive(Debug, PartialEq, Eq)]
enum Credential {
    TokenHash([u8; 32]),
    /// A DNS name in the certificate.
    Certificate(String),
}

#[derive(Debug)]
pub(super) struct Callers(Vec<Arc<Caller>>);

/// The SHA-256 in hexadecimal digits, as the file has it of each token. Tokens are random and long,
/// so they need no salt.
pub fn hex_digest(token: &[u8]) -> String {
    Hash::hash(token).iter().map(|byte| format!("{byte:02x}")).collect()
}

impl Caller {
    pub(super) fn may_use(&self, platform: &str) -> bool {
        let fits = |pattern: &String| match pattern.strip_suffix('*') {
            Some(prefix) => platform.starts_with(prefix),
            None => platform == pattern,
        };
        self.platforms.is_empty() || self.platforms.iter().any(fits)
    }
}

impl Callers {
    pub(super) fn read(path: &Path) -> Result<Self, SecurityError> {
        let text = FILE_BOUND.read_text(path);
        let text =
            text.map_err(|reason| SecurityError::Unreadable { path: path.to_owned(), reason })?;
        Self::parse(&text).map_err(|rule| SecurityError::Invalid { path: path.to_owned(), rule })
    }

    fn parse(text: &str) -> Result<Self, String> {
        let mut callers = Vec::new();
        for (number, line) in (1..).zip(text.lines().map(without_comment)) {
            if line.is_empty() {
                continue;
            }
            let caller = parse_line(line).map_err(|rule| format!("line {number}: {rule}"))?;
            callers.push(Arc::new(caller));
        }
        Ok(Self(callers))
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn client_names(&self) -> BTreeSet<String> {
        let clients = self.0.iter().filter(|caller| caller.role == Role::Client);
        clients.map(|caller| caller.name.clone()).collect()
    }

    /// Compares with every caller, so that the time does not depend on the token.
    pub(super) fn with_token(&self, token: &[u8]) -> Option<&Arc<Caller>> {
        let presented = Hash::hash(token);
        let is_same = |caller: &&Arc<Caller>| match &caller.credential {
            Credential::TokenHash(hash) => bool::from(hash.ct_eq(&presented)),
            Credential::Certificate(_) => false,
        };
        let choose = |found, caller| if is_same(&caller) { Some(caller) } else { found };
        self.0.iter().fold(None, choose)
    }

    pub(super) fn with_certificate(&self, names: &[String]) -> Option<&Arc<Caller>> {
        self.0.iter().find(|caller| match &caller.credential {
            Credential::TokenHash(_) => false,
            Credential::Certificate(name) => {
                names.iter().any(|presented| presented.eq_ignore_ascii_case(name))
            }
        })
    }

    /// The present line of a caller that was found before.
    pub(super) fn find_again(&self, caller: &Caller) -> Option<&Arc<Caller>> {
        self.0.iter().find(|other| other.credential == caller.credential)
    }
}

/// A name may have a `#`, but not after a space.
fn without_comment(line: &str) -> &str {
    let begins = |(at, _): &(usize, &str)| {
        line.get(..*at).is_some_and(|before| before.is_empty() || before.ends_with([' ', '\t']))
    };
    let end = line.match_indices('#').find(begins).map_or(line.len(), |(at, _)| at);
    line.get(..end).unwrap_or(line).trim()
}

/// The error does not repeat a credential: it may be a token that was not hashed.
fn parse_line(line: &str) -> Result<Caller, String> {
    let mut parts = line.splitn(4, ':').map(str::trim);
    let (Some(role), Some(name), Some(credential)) = (parts.next(), parts.next(), parts.next())
    else {
        return Err("must be ROLE:NAME:CREDENTIAL or ROLE:NAME:CREDENTIAL:PLATFORMS".to_owned());
    };
    let platforms = parts.next();
    let role = match role.to_ascii_lowercase().as_str() {
        "client" => Role::Client,
        "reader" => Role::Reader,
        "operator" => Role::Operator,
        // Nothing as long as a token is shown.
        other if other.len() > 16 => {
            return Err("it must begin with a role: client, reader or operator".to_owned());
        }
        _ => return Err(format!("{role:?} is not a role: client, reader or operator")),
    };
    if name.is_empty() {
        return Err("the name is empty".to_owned());
    }
    let credential = match credential.strip_prefix("cert=") {
        Some(dns_name) if !dns_name.is_empty() => {
            Credential::Certificate(dns_name.trim().to_owned())
        }
        Some(_) => return Err(format!("{name} has cert= without a DNS name")),
        None => Credential::TokenHash(parse_hash(credential).ok_or_else(|| {
            format!(
                "the credential of {name} must be the 64 hexadecimal digits that `turnstile token` \
                 prints, or cert=DNS-NAME"
            )
        })?),
    };
    let has_list = platforms.is_some();
    let platforms: Vec<String> =
        platforms.into_iter().flat_map(spelling::list).map(str::to_owned).collect();
    // An empty list would allow all platforms.
    if has_list && platforms.is_empty() {
        return Err(format!("{name} has a platform without a name"));
    }
    if !platforms.is_empty() && role != Role::Client {
        return Err(format!("{name} has platforms, which only a client can have"));
    }
    Ok(Caller { name: name.to_owned(), role, credential, platforms })
}

fn parse_hash(text: &str) -> Option<[u8; 32]> {
    let (pairs, []) = text.as_bytes().as_chunks() else { return None };
    let byte = |pair: &[u8; 2]| u8::from_str_radix(std::str::from_utf8(pair).ok()?, 16).ok();
    let bytes: Vec<u8> = pairs.iter().map(byte).collect::<Option<_>>()?;
    bytes.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_names_a_caller_by_token_or_certificate() {
        let hash = hex_digest(b"secret");
        let text =
            format!("# team a\n\nclient:workers:{hash}\n operator:alice:cert=alice.example ");
        let callers = Callers::parse(&text).unwrap();
        let found = callers.with_token(b"secret").map(|caller| (caller.name.as_str(), caller.role));
        assert_eq!(found, Some(("workers", Role::Client)));
        assert!(callers.with_token(b"").is_none() && callers.with_token(hash.as_bytes()).is_none());
        let names = ["x".to_owned(), "alice.example".to_owned()];
        assert_eq!(
            callers.with_certificate(&names).map(|caller| caller.role),
            Some(Role::Operator)
        );
        assert!(callers.with_certificate(&names[..1]).is_none());
    }

    #[test]
    fn a_client_may_use_only_its_platforms() {
        let callers =
            Callers::parse("client:a:cert=a: slack, notion-*, # of team a\r\nclient:b:cert=b")
                .unwrap();
        let caller = |name: &str| callers.with_certificate(&[name.to_owned()]).unwrap();
        for (platform, is_allowed) in
            [("slack", true), ("slack-2", false), ("notion-eu", true), ("notion", false)]
        {
            assert_eq!(caller("a").may_use(platform), is_allowed, "{platform}");
            assert!(caller("b").may_use(platform));
        }
    }

    #[test]
    fn an_invalid_line_is_named_without_its_credential() {
        for (text, rule) in [
            (
                "\nclient:a",
                "line 2: must be ROLE:NAME:CREDENTIAL or ROLE:NAME:CREDENTIAL:PLATFORMS",
            ),
            ("admin:a:b", "line 1: \"admin\" is not a role: client, reader or operator"),
            ("client::b", "line 1: the name is empty"),
            ("client:a:cert=", "line 1: a has cert= without a DNS name"),
            ("client:a:cert=b:", "line 1: a has a platform without a name"),
            ("reader:a:cert=b:c", "line 1: a has platforms, which only a client can have"),
            (
                "client:a:my-token",
                "line 1: the credential of a must be the 64 hexadecimal digits that `turnstile \
                 token` prints, or cert=DNS-NAME",
            ),
        ] {
            assert_eq!(Callers::parse(text).unwrap_err(), rule);
        }
    }
}
