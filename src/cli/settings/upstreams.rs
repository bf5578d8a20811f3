//! The settings of the gateway, and the upstreams in the settings file.
//!
//! ```toml
//! [upstreams.openai]
//! url = "https://api.openai.com"
//! rate_limits = [{ request_count = 500, window = "60s" }]
//! ```

use super::declared::{UPSTREAMS, deserialize};
use super::{Key, Reader, rule};
use crate::cli::upstreams::UpstreamFields;
use crate::engine::ledger::Setting;
use crate::gateway::{GatewayConfig, encode_upstream};
use crate::wire::fields::BadField;

impl Reader {
    /// The settings of the gateway. `None` if there are problems.
    pub(super) fn gateway(&mut self) -> Option<GatewayConfig> {
        let allows_hosts = self.value(Key::GatewayAllowHosts).is_some();
        let allow_hosts = self.read(Key::GatewayAllowHosts, &rule::HOSTS);
        let buffer_bytes = self.read(Key::GatewayBufferBytes, &rule::SIZE);
        let drain = self.read(Key::GatewayDrain, &rule::SPAN);
        let is_public = self.value(Key::GatewayUrl).is_some();
        let url = self.read(Key::GatewayUrl, &rule::URL);
        let url = if is_public { Some(url?) } else { None };
        Some(GatewayConfig {
            allow_hosts: if allows_hosts { allow_hosts? } else { Vec::new() },
            buffer_bytes: buffer_bytes?,
            drain: drain?,
            url,
        })
    }
}

/// Parses the table of one upstream.
pub(super) fn parse(
    name: &str,
    table: serde_json::Value,
    gateway: &GatewayConfig,
) -> Result<Setting, BadField> {
    let own = format!("{UPSTREAMS}.{name}");
    let fields: UpstreamFields = deserialize(&own, table)?;
    let encoded = encode_upstream(fields.into_message(name), gateway);
    let (name, upstream) = encoded.map_err(|invalid| invalid.within(&own))?;
    Ok(Setting::Upstream(name, upstream))
}
