//! The fields of an upstream, each declared once.
//!
//! A new field needs its number in `admin.proto`, a row here, and the code that uses it. Its JSON
//! name, its flag, its key in the settings file and its reference follow from the row.

use std::time::Duration;

use super::TokenAccounting;
use super::field::Shape::{Any, Distinct, Each, Matching, OneOf};
use super::field::{Bounded, Declared, Field, FieldMut};
use super::target::MAX_URL_BYTES;
use crate::client::MAX_PAUSE;
use crate::engine::model::key::MAX_PART_BYTES;
use crate::gateway::batch::Format;
use crate::refusal::DEFAULT_MAX_PAUSE;
use crate::wire::v1;

pub(super) const MAX_PARTS: usize = 4;
pub(super) const MAX_MODEL_GROUPS: usize = 64;
pub(super) const MAX_ROUTES: usize = 64;
pub(super) const MAX_SCOPE_NAME_BYTES: usize = 64;
pub(super) const MAX_WEIGHTS: usize = 128;
pub(super) const DEFAULT_NICENESS: u32 = 3;

/// The maximum length of the pattern of a path in bytes. It may list all methods of an API.
pub(super) const MAX_PATTERN_BYTES: usize = 4_096;

/// The maximum length of a header name or a model prefix in bytes, which the patterns below repeat.
/// With it, a definition without routes and weights is shorter than the ledger's maximum.
pub(super) const MAX_TEXT_BYTES: usize = 128;

/// The maximum length of a path or a JSON pointer in bytes.
pub(in crate::gateway) const MAX_PATH_BYTES: usize = 512;

pub(in crate::gateway) const DEFAULT_MAX_IDS: u32 = 1_000;
pub(in crate::gateway) const DEFAULT_IDS: &str = "/ids";
pub(in crate::gateway) const DEFAULT_ID: &str = "/id";

const PART: &str = "^(credential|caller|model|\
                    (credential:)?header:[!#$%&'*+.^_`|~0-9A-Za-z-]{1,128}|\
                    credential:query:[!-~]{1,128})$";
const SCOPE_PART: &str = "^(credential|model|caller|method|route|\
                          (credential:)?header:[!#$%&'*+.^_`|~0-9A-Za-z-]{1,128}|\
                          (credential:query|path|field):[!-~]{1,128})$";
const POINTER: &str = "^(/[^/]*)*$";

/// From `min` to `max`.
const fn number(min: u32, max: u32, default: u32) -> Bounded<u32> {
    Bounded { min, max, default }
}

/// From `min` seconds to a day.
const fn seconds(min: u64, default: u64) -> Bounded<Duration> {
    let min = Duration::from_secs(min);
    let default = Duration::from_secs(default);
    Bounded { min, max: Duration::from_secs(86_400), default }
}

type UpstreamField = Field<v1::Upstream>;
type RouteField = Field<v1::UpstreamRoute>;
type ScopeField = Field<v1::UpstreamScope>;
type BatchingField = Field<v1::Batching>;

impl Declared for v1::Upstream {
    const FIELDS: &'static [Field<Self>] = &[
        UpstreamField::new(
            "url",
            "Where requests go: scheme, host, port and path. Plain http, and a host that is not \
             public, must be in the node's setting gateway_allow_hosts",
            |upstream| FieldMut::Required(&mut upstream.url),
        )
        .shaped("URL", Matching("^https?://", MAX_URL_BYTES)),
        UpstreamField::new(
            "rate_limits",
            "Limits of each connection. Without any, requests wait only for an operator's limits \
             and for pauses",
            |upstream| FieldMut::Limits(&mut upstream.rate_limits),
        )
        .shaped("COUNT/WINDOW", Any),
        UpstreamField::new(
            "platform",
            "Platform of the connections. Other callers that use this name share their limits",
            |upstream| FieldMut::Text(&mut upstream.platform),
        )
        .shaped("NAME", Matching("^[^\\u0000]+$", MAX_PART_BYTES))
        .unset("the name"),
        UpstreamField::new(
            "limit_by",
            "Parts of a request that identify its connection: credential, caller, model, \
             header:NAME, credential:header:NAME or credential:query:NAME. Credentials are hashed",
            |upstream| FieldMut::List(&mut upstream.limit_by),
        )
        .shaped("PART,…", Distinct(PART, MAX_PARTS))
        .unset("one connection for all"),
        UpstreamField::new(
            "model_groups",
            "Groups of models that share a connection. A name such as gpt-5 takes its dated \
             versions. One without a digit, or one that ends in * or -, takes all that begin \
             with it",
            |upstream| FieldMut::List(&mut upstream.model_groups),
        )
        .shaped("MODEL,…", Each(r"^[\s\S]{1,128}$", MAX_MODEL_GROUPS)),
        UpstreamField::new(
            "tokens",
            "How the platform counts tokens, which is required if a limit counts them: openai \
             takes the larger of input and output maximum, azure their sum, and usage what was used",
            |upstream| FieldMut::Text(&mut upstream.tokens),
        )
        .shaped("HOW", OneOf(&TokenAccounting::NAMES)),
        UpstreamField::new(
            "output_estimate",
            "Output tokens of a request that states no maximum",
            |upstream| FieldMut::Number(&mut upstream.output_estimate, number(1, 1_000_000, 1_000)),
        )
        .shaped("TOKENS", Any),
        UpstreamField::new(
            "niceness",
            "Niceness of requests that state none; 0 is served first",
            |upstream| FieldMut::Number(&mut upstream.niceness, number(0, u32::MAX, DEFAULT_NICENESS)),
        ),
        UpstreamField::new(
            "min_niceness",
            "Lowest niceness that a caller may request. With fair turns, the default is the \
             upstream's niceness",
            |upstream| FieldMut::Number(&mut upstream.min_niceness, number(0, u32::MAX, 0)),
        ),
        UpstreamField::new("max_wait", "Longest wait for a slot", |upstream| {
            FieldMut::Span(&mut upstream.max_wait, seconds(0, 180))
        }),
        UpstreamField::new("first_byte", "Longest time until the first byte of a response", |upstream| {
            FieldMut::Span(&mut upstream.first_byte, seconds(1, 600))
        }),
        UpstreamField::new("idle", "Longest silence within a response", |upstream| {
            FieldMut::Span(&mut upstream.idle, seconds(1, 300))
        }),
        UpstreamField::new("max_body_bytes", "Largest request body", |upstream| {
            FieldMut::Size(&mut upstream.max_body_bytes, 512 << 20)
        }),
        UpstreamField::new(
            "early_events",
            "Send streaming clients a sign of life while they wait, so that they do not give up",
            |upstream| FieldMut::Switch(&mut upstream.early_events),
        ),
        UpstreamField::new(
            "no_caller_queues",
            "Refuse requests that name their caller with @NAME",
            |upstream| FieldMut::Switch(&mut upstream.no_caller_queues),
        ),
        UpstreamField::new("max_pause", "Longest pause that a refusal can impose", |upstream| {
            let min = Duration::from_secs(1);
            let max = MAX_PAUSE;
            FieldMut::Span(&mut upstream.max_pause, Bounded { min, max, default: DEFAULT_MAX_PAUSE })
        }),
        UpstreamField::new(
            "penalty",
            "Pause after a refusal that names no time. With 0, it is the penalty that the platform \
             documents, or else 1 s",
            |upstream| FieldMut::Span(&mut upstream.penalty, seconds(0, 0)),
        ),
        UpstreamField::new(
            "rewrite_urls",
            "Rewrite URLs of the upstream in JSON answers, so that clients which follow them wait \
             for their turn",
            |upstream| FieldMut::Switch(&mut upstream.rewrite_urls),
        ),
        UpstreamField::new(
            "batching",
            "How waiting requests are merged into one. It cannot be combined with tokens or early \
             events",
            |upstream| FieldMut::Batching(&mut upstream.batching),
        )
        .unset("no request is merged"),
        UpstreamField::new(
            "routes",
            "Queues, limits and costs by method and path. The first route that matches applies",
            |upstream| FieldMut::Routes(&mut upstream.routes),
        ),
        UpstreamField::new(
            "scopes",
            "Further limits within each connection. A refusal pauses the first",
            |upstream| FieldMut::Scopes(&mut upstream.scopes),
        ),
        UpstreamField::new(
            "fairness_by",
            "Parts of a request that name its tenant, as for a scope. Tenants take turns",
            |upstream| FieldMut::List(&mut upstream.fairness_by),
        )
        .shaped("PART,…", Distinct(SCOPE_PART, MAX_PARTS))
        .unset("no turns"),
        UpstreamField::new(
            "fairness_weights",
            "Sizes of the tenants' turns, such as acme=3. A name may end in *",
            |upstream| FieldMut::List(&mut upstream.fairness_weights),
        )
        .shaped("TENANT=WEIGHT,…", Each("^.+=[0-9]{1,7}$", MAX_WEIGHTS))
        .unset("1 for each"),
    ];
}

impl Declared for v1::UpstreamRoute {
    const FIELDS: &'static [Field<Self>] = &[
        RouteField::new(
            "methods",
            "Methods of the requests, such as POST. GET includes HEAD",
            |route| FieldMut::List(&mut route.methods),
        )
        .shaped("METHOD,…", Distinct("^[A-Za-z]+$", 7))
        .unset("all"),
        RouteField::new(
            "path",
            "Pattern of the path after the upstream's URL, such as `/v0/{base}/**`",
            |route| FieldMut::Required(&mut route.path),
        )
        .shaped("PATTERN", Matching("^/[^?# ]*$", MAX_PATTERN_BYTES)),
        RouteField::new(
            "query",
            "Parameter that the query must have, as NAME or NAME=VALUE",
            |route| FieldMut::Text(&mut route.query),
        )
        .shaped("PARAMETER", Matching("^[^&?# ]+$", MAX_TEXT_BYTES)),
        RouteField::new(
            "queue",
            "Queue of the requests, with limits of its own, such as `search` or `{base}`",
            |route| FieldMut::Text(&mut route.queue),
        )
        .shaped("NAME", Matching("^[A-Za-z0-9._{}/-]+$", MAX_TEXT_BYTES))
        .unset("that of requests without a route"),
        RouteField::new("rate_limits", "Limits of the queue", |route| {
            FieldMut::Limits(&mut route.rate_limits)
        })
        .unset("those that another route states for the queue, or else the upstream's"),
        RouteField::new("cost", "Units that a call is charged", |route| {
            FieldMut::Number(&mut route.cost, number(1, u32::MAX, 1))
        }),
        RouteField::new("counts_tokens", "Whether the tokens of a call are counted", |route| {
            FieldMut::YesOrNo(&mut route.counts_tokens)
        })
        .unset("if its operation generates"),
        RouteField::new(
            "fixed_tokens",
            "Tokens that a call is charged in place of an estimate, such as the points of a second \
             limit. If one of the three kinds is set, the others are 0",
            |route| FieldMut::Amount(&mut route.fixed_tokens),
        ),
        RouteField::new(
            "fixed_input_tokens",
            "Input tokens that a call is charged in place of an estimate",
            |route| FieldMut::Amount(&mut route.fixed_input_tokens),
        ),
        RouteField::new(
            "fixed_output_tokens",
            "Output tokens that a call is charged in place of an estimate",
            |route| FieldMut::Amount(&mut route.fixed_output_tokens),
        ),
        RouteField::new(
            "max_queues",
            "Queues that one caller may use at a time at each node, if a wildcard names them",
            |route| FieldMut::Number(&mut route.max_queues, number(1, 10_000, 1_000)),
        ),
        RouteField::new(
            "scopes",
            "Scopes of the requests, in any order. Those of the upstream follow",
            |route| FieldMut::Scopes(&mut route.scopes),
        ),
    ];
}

impl Declared for v1::UpstreamScope {
    const FIELDS: &'static [Field<Self>] = &[
        ScopeField::new("name", "First word in the names of the scopes, such as `user`", |scope| {
            FieldMut::Required(&mut scope.name)
        })
        .shaped("NAME", Matching("^[A-Za-z0-9._-]+$", MAX_SCOPE_NAME_BYTES)),
        ScopeField::new(
            "by",
            "Parts of a request that tell the scopes apart: those that identify a connection, \
             method, route, path:NAME or field:NAME",
            |scope| FieldMut::List(&mut scope.by),
        )
        .shaped("PART,…", Distinct(SCOPE_PART, MAX_PARTS))
        .unset("as stated elsewhere for the name, or else one scope for all"),
        ScopeField::new("rate_limits", "Limits of each scope", |scope| {
            FieldMut::Limits(&mut scope.rate_limits)
        })
        .unset("as stated elsewhere for the name, or else none"),
        ScopeField::new("cost", "Units that a call is charged in the scope, at least 1", |scope| {
            FieldMut::Amount(&mut scope.cost)
        })
        .unset("the cost of its route"),
        ScopeField::new(
            "pause_on_refusal",
            "Whether a refusal of the platform pauses this scope. Otherwise it pauses the next \
             one, or the connection",
            |scope| FieldMut::YesOrNo(&mut scope.pause_on_refusal),
        )
        .unset("as stated elsewhere for the name, or else true"),
    ];
}

impl Declared for v1::Batching {
    const FIELDS: &'static [Field<Self>] = &[
        BatchingField::new(
            "format",
            "Merge waiting requests of this format: json-array for objects with an array of ids, \
             or trapi for queries of the Translator Reasoner API",
            |batching| FieldMut::Required(&mut batching.format),
        )
        .shaped("FORMAT", OneOf(&Format::NAMES)),
        BatchingField::new(
            "path",
            "Path of the POST requests that are merged, such as /query",
            |batching| FieldMut::Required(&mut batching.path),
        )
        .shaped("PATH", Matching("^/[^?# ]*$", MAX_PATH_BYTES)),
        BatchingField::new("max_size", "Largest number of merged requests", |batching| {
            FieldMut::Number(&mut batching.max_size, number(1, 10_000, 100))
        }),
        BatchingField::new(
            "max_ids",
            "Largest number of ids in a merged request. A request with more is sent alone",
            |batching| {
                FieldMut::Number(&mut batching.max_ids, number(1, 1_000_000, DEFAULT_MAX_IDS))
            },
        ),
        BatchingField::new(
            "delay",
            "How long the first request waits for others while the upstream is idle",
            |batching| {
                let max = Duration::from_secs(10);
                let default = Duration::from_millis(10);
                FieldMut::Span(&mut batching.delay, Bounded { min: Duration::ZERO, max, default })
            },
        ),
        BatchingField::new(
            "max_calls",
            "Calls that each node makes at the same time",
            |batching| FieldMut::Number(&mut batching.max_calls, number(1, 1_000, 1)),
        ),
        BatchingField::new(
            "strict_errors",
            "For trapi: answer failed calls with an HTTP error, not with an answer without results",
            |batching| FieldMut::YesOrNo(&mut batching.strict_errors),
        )
        .unset("true"),
        BatchingField::new(
            "expands_ids",
            "For trapi: whether the provider also answers for subclasses or synonyms of an id. \
             Then only equal queries share a call",
            |batching| FieldMut::YesOrNo(&mut batching.expands_ids),
        )
        .unset("as soon as an answer shows it"),
        BatchingField::new(
            "ids",
            "For json-array: JSON pointer to the ids in a request",
            |batching| FieldMut::Text(&mut batching.ids),
        )
        .shaped("POINTER", Matching(POINTER, MAX_PATH_BYTES))
        .unset(DEFAULT_IDS),
        BatchingField::new(
            "items",
            "For json-array: JSON pointer to the items in an answer",
            |batching| FieldMut::Text(&mut batching.items),
        )
        .shaped("POINTER", Matching(POINTER, MAX_PATH_BYTES))
        .unset("the whole answer"),
        BatchingField::new("id", "For json-array: JSON pointer to the id in an item", |batching| {
            FieldMut::Text(&mut batching.id)
        })
        .shaped("POINTER", Matching(POINTER, MAX_PATH_BYTES))
        .unset(DEFAULT_ID),
    ];
}
