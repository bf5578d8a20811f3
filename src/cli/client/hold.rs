//! `turnstile renew` and `turnstile done`: keep or end the hold of a permit.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use tonic::Status;

use crate::admin::{self, CommandError, NodesArgs, call_first_available, seconds};
use crate::serving::Problem;
use crate::wire::fields::parse_required_duration;
use crate::wire::v1;
use crate::wire::v1::throttle_service_client::ThrottleServiceClient;
use turnstile_core::client::{InvalidInput, PermitRef};

/// Flags of `turnstile renew` and `turnstile done`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile renew \"$PERMIT\"
  turnstile done \"$PERMIT\"")]
pub(crate) struct HoldArgs {
    /// Permit that `acquire` or `try` has printed
    #[arg(value_name = "PERMIT", value_parser = permit)]
    permit: Permit,
    #[command(flatten)]
    nodes: NodesArgs,
}

/// The bytes of a permit.
#[derive(Debug, Clone)]
struct Permit(Vec<u8>);

fn permit(text: &str) -> Result<Permit, InvalidInput> {
    let bytes = URL_SAFE_NO_PAD.decode(text.trim()).ok();
    let valid = bytes.filter(|bytes| PermitRef::parse("permit", bytes).is_ok());
    valid.map(Permit).ok_or(InvalidInput::DamagedPermit { bytes: text.len() })
}

/// Begins the lease of a hold anew, and prints its length.
///
/// # Errors
/// [`CommandError`] if the call fails, or the permit has no hold.
pub(crate) async fn renew(args: HoldArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let request = v1::RenewRequest { permits: vec![args.permit.0] };
    let renewed = call_first_available(&nodes, request, async |channel, request| {
        let renewed = ThrottleServiceClient::new(channel).renew(request).await?;
        let renewed = renewed.map(|all| all.renewals.first().copied().unwrap_or_default());
        match renewed.get_ref().outcome() {
            v1::RenewalOutcome::Renewed => Ok(renewed),
            v1::RenewalOutcome::NotHeld => Err(Problem::not_held().into()),
            v1::RenewalOutcome::Unanswered | v1::RenewalOutcome::Unspecified => {
                Err(Status::unavailable("the connection's owner did not answer in time"))
            }
        }
    });
    let lease = parse_required_duration("lease", renewed.await?.lease)?;
    admin::write(&format!("renewed for {}\n", seconds(lease)))
}

/// Ends a hold.
///
/// # Errors
/// [`CommandError`] if the call fails, or the permit has no hold.
pub(crate) async fn done(args: HoldArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let request = v1::EndHoldRequest { permit: args.permit.0 };
    let ended = call_first_available(&nodes, request, async |channel, request| {
        ThrottleServiceClient::new(channel).end_hold(request).await
    });
    ended.await?;
    admin::write("the hold has ended\n")
}
