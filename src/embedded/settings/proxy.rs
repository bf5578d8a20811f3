//! The gateway's outgoing proxy: from its settings, or on request from the usual variables.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};

use super::table::{GATEWAY_NO_PROXY, GATEWAY_PROXY, GATEWAY_PROXY_FROM_ENV};
use super::{Reader, SettingsProblem};
use crate::gateway::{ProxyConfig, ProxyUrl};

struct Variable {
    /// The name as the environment spells it.
    name: String,
    value: String,
}

/// The variables by which programs are usually told of a proxy.
#[derive(Default)]
pub(super) struct ProxyVariables {
    http: Option<Variable>,
    https: Option<Variable>,
    exceptions: Option<Variable>,
}

impl ProxyVariables {
    /// As in curl and Python, a name in lower case overrides the one in upper case.
    pub(super) fn of(environment: &BTreeMap<OsString, OsString>) -> Self {
        let [http, https, exceptions] = ["http_proxy", "https_proxy", "no_proxy"].map(|name| {
            [name.to_owned(), name.to_ascii_uppercase()].into_iter().find_map(|name| {
                let value = environment.get(OsStr::new(&name))?.to_string_lossy();
                (!value.trim().is_empty()).then(|| Variable { name, value: value.into_owned() })
            })
        });
        Self { http, https, exceptions }
    }
}

impl Reader {
    pub(super) fn proxy(&mut self) -> ProxyConfig {
        let variables = std::mem::take(&mut self.proxy_variables);
        let is_requested = self.read(GATEWAY_PROXY_FROM_ENV) == Some(true);
        let variables = if is_requested { variables } else { ProxyVariables::default() };
        let (http, https) = if self.is_set(GATEWAY_PROXY.key) {
            let proxy = self.read(GATEWAY_PROXY);
            (proxy.clone(), proxy)
        } else {
            (self.proxy_in(variables.http), self.proxy_in(variables.https))
        };
        // Programs differ in what they accept there, so entries that match nothing are no error.
        let exceptions = self.read(GATEWAY_NO_PROXY).unwrap_or_else(|| {
            let list = variables.exceptions.map(|variable| variable.value).unwrap_or_default();
            list.split([',', ' ']).filter(|entry| !entry.is_empty()).map(str::to_owned).collect()
        });
        ProxyConfig { http, https, exceptions }
    }

    fn proxy_in(&mut self, variable: Option<Variable>) -> Option<ProxyUrl> {
        let Variable { name, value } = variable?;
        let url = value.parse().ok();
        if url.is_none() {
            let switch = self.source(GATEWAY_PROXY_FROM_ENV.key);
            self.problems.push(SettingsProblem::ProxyVariable { switch, variable: name });
        }
        url
    }
}
