//! The settings for TLS and roles, which depend on each other.
//!
//! Promises: a node that other machines can reach has TLS and roles, or was told to do without.

use std::net::SocketAddr;
use std::path::PathBuf;

use super::table::{
    ACCESS_FILE, ALLOW_ORIGINS, INSECURE, LISTEN, PEER_KEY_DIR, PEER_LISTEN, PEERS, TLS_CA,
    TLS_CERT, TLS_KEY, TLS_PEER_NAME,
};
use super::{Reader, SettingsProblem};
use crate::api::AllowedOrigins;
use crate::config::ClusterConfig;
use crate::security::{PeerTls, TlsFiles};

/// How the node is protected.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Security {
    /// The files for TLS. `None` for plain connections.
    pub tls: Option<TlsFiles>,
    /// The callers and their roles. `None` if all may do everything.
    pub access_file: Option<PathBuf>,
    pub(crate) origins: AllowedOrigins,
    /// Whether all who reach the node are trusted.
    pub(crate) is_insecure: bool,
}

impl Reader {
    /// Reads the settings, and requires them if other machines can reach the node. `None` if there
    /// are problems.
    pub(super) fn security(
        &mut self,
        listen: Option<SocketAddr>,
        cluster: Option<&mut ClusterConfig>,
    ) -> Option<Security> {
        let [cert, key, ca, access_file] =
            [TLS_CERT, TLS_KEY, TLS_CA, ACCESS_FILE].map(|file| self.read(file));
        let peer_name = self.read(TLS_PEER_NAME);
        let origins = self.read(ALLOW_ORIGINS).unwrap_or_default();
        let is_insecure = self.read(INSECURE)?;
        let needs = [
            (TLS_CERT.key, cert.is_some(), TLS_KEY.key, key.is_some()),
            (TLS_KEY.key, key.is_some(), TLS_CERT.key, cert.is_some()),
            (TLS_CA.key, ca.is_some(), TLS_CERT.key, cert.is_some()),
            (TLS_CERT.key, cert.is_some() && cluster.is_some(), TLS_CA.key, ca.is_some()),
            (TLS_PEER_NAME.key, peer_name.is_some(), PEERS.key, cluster.is_some()),
        ];
        for (set, is_set, missing, has_other) in needs {
            if is_set && !has_other {
                let set = self.source(set);
                self.problems.push(SettingsProblem::Incomplete { set, missing });
            }
        }
        let tls = cert.zip(key).map(|identity| TlsFiles { identity: Some(identity), ca });
        let key_dir = self.read(PEER_KEY_DIR);
        let has_pods = cluster.as_ref().is_some_and(|cluster| cluster.kubernetes.is_some());
        if key_dir.is_some() && (tls.is_some() || !has_pods) {
            self.problems.push(SettingsProblem::PeerKey { setting: self.source(PEER_KEY_DIR.key) });
        }
        let mut exposed = Vec::new();
        if let Some(listen) = listen.filter(|_| tls.is_none() || access_file.is_none()) {
            let needed = "--tls-cert, --tls-key and --access-file";
            exposed.push((LISTEN.key, listen, needed));
        }
        if let Some(cluster) = cluster {
            cluster.tls = tls.clone().map(|files| PeerTls { files, name: peer_name });
            cluster.peer_key_dir = key_dir;
            cluster.insecure = is_insecure;
            if cluster.is_unprotected() {
                exposed.push((
                    PEER_LISTEN.key,
                    cluster.listen,
                    "--tls-cert, --tls-key and --tls-ca",
                ));
            }
        }
        exposed.retain(|(_, address, _)| !address.ip().is_loopback() && !is_insecure);
        for (key, address, needed) in exposed {
            let setting = self.source(key);
            self.problems.push(SettingsProblem::Exposed { setting, address, needed });
        }
        Some(Security { tls, access_file, origins, is_insecure })
    }
}
