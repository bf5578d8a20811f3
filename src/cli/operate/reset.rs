//! `turnstile reset`.

use serde_json::json;

use crate::cli::admin::{self, CommandError, ConnectionArgs, call_first_available, printable};
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;

/// Forgets all charges of a connection.
///
/// # Errors
/// [`CommandError`] if no node can serve the request.
pub(crate) async fn reset(args: ConnectionArgs) -> Result<(), CommandError> {
    let ConnectionArgs { key, nodes, json } = args;
    key.warn_of_pattern();
    let (key, nodes) = (key.message(), nodes.resolve()?);
    let request = v1::ResetConnectionRequest { key: Some(key.clone()) };
    let reset = call_first_available(&nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).reset_connection(request).await
    });
    reset.await?;
    let v1::ConnectionKey { platform, connection } = key;
    admin::write(&if json {
        admin::json_line(&json!({ "platform": platform, "connection": connection, "reset": true }))?
    } else {
        let name = printable(&format!("{platform}/{connection}"));
        format!("no charge of {name} counts any more; its pauses and limits stay\n")
    })
}
