//! `turnstile explain`: shows the position and the estimated wait of a waiting request.

use crate::admin::{
    self, CommandError, KeyArgs, NodesArgs, call_first_available, printable, request_id, seconds,
};
use crate::engine::model::rate::RateLimit;
use crate::engine::scheduling::throttle::{
    Blocker, Cause, CauseDetails, CauseKind, Explained, Explanation,
};
use crate::wire::fields::to_key;
use crate::wire::json::JsonExplanation;
use crate::wire::throttle::parse_explain_response;
use crate::wire::v1;
use crate::wire::v1::throttle_service_client::ThrottleServiceClient;
use turnstile_core::client::describe_blocker;

/// Flags of `turnstile explain`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Example:
  turnstile explain --platform slack --connection acme --request-id order-1234")]
pub(crate) struct ExplainArgs {
    #[command(flatten)]
    key: KeyArgs,
    /// Id of the request
    #[arg(long, value_name = "ID", value_parser = request_id, allow_hyphen_values = true)]
    request_id: String,
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
}

/// Prints the position of the request, the requests ahead of it, and its estimated wait.
///
/// # Errors
/// [`CommandError`] if the call fails or the request is not waiting.
pub(crate) async fn run(args: ExplainArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let key = args.key.into_key();
    let request = v1::ExplainRequest {
        key: Some(to_key(&key)),
        request_id: args.request_id,
        node: String::new(),
    };
    let explained = call_first_available(&nodes, request, async |channel, request| {
        ThrottleServiceClient::new(channel).explain(request).await
    });
    let explained = parse_explain_response(explained.await?)?;
    admin::write(&if args.json {
        admin::json_line(&JsonExplanation::new(&explained, &key))?
    } else {
        let remedy = |cause: &Cause| cause.remedy(&key, nodes.flag_value());
        let remedy = explained.cause.as_ref().and_then(remedy);
        page(&explained) + &remedy.map(|text| format!("remedy    {text}\n")).unwrap_or_default()
    })
}

const fn blocking_limit(explained: &Explained) -> Option<RateLimit> {
    if let Some(Blocker::Limit { limit, .. }) = explained.blocked_by { Some(limit) } else { None }
}

fn page(explained: &Explained) -> String {
    let Explained { explanation, deferred_ahead, blocked_by, scope, cause } = explained;
    let Explanation { position, ahead, estimated_wait, waited } = explanation;
    let deferred = (*deferred_ahead > 0).then(|| format!("{deferred_ahead} deferred"));
    let ahead: Vec<String> = ahead
        .iter()
        .map(|(niceness, count)| format!("{count} of niceness {}", niceness.get()))
        .chain(deferred)
        .collect();
    let ahead = if ahead.is_empty() { "none".to_owned() } else { ahead.join(", ") };
    let limit = blocking_limit(explained);
    let waits_for_place = limit.is_some_and(|limit| limit.is_concurrent());
    let estimated = match estimated_wait {
        Some(wait) if waits_for_place => format!("about {}", seconds(*wait)),
        Some(wait) => format!("at least {}", seconds(*wait)),
        None if scope.is_some() && *blocked_by == Some(Blocker::Pause) => {
            "until the scope is resumed".to_owned()
        }
        None => "until the connection is resumed".to_owned(),
    };
    let waited = seconds(*waited);
    let blocker = || Some(describe_blocker(blocked_by.as_ref()?, scope.as_ref()));
    // A full limit without details is described as in the refusal of a try.
    let is_plain =
        |cause: &Cause| cause.kind == CauseKind::Limit && cause.details == CauseDetails::default();
    let cause = cause.as_ref().filter(|cause| !is_plain(cause));
    let blocked = cause.map(|cause| printable(&cause.to_string())).or_else(blocker);
    let blocked = blocked.map(|text| format!("blocked   {text}\n")).unwrap_or_default();
    format!(
        "position  {position}\nahead     {ahead}\nwaited    {waited}\nwaits     {estimated}\n\
         {blocked}"
    )
}
