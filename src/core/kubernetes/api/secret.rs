//! The Secret with the checkpoint.

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::api::{ObjectMeta, PostParams};

use super::Kubernetes;
use super::connection::CallError;

const KEY: &str = "checkpoint.jsonl.gz";

fn content(secret: &Secret) -> Option<&[u8]> {
    secret.data.as_ref()?.get(KEY).map(|ByteString(bytes)| bytes.as_slice())
}

impl Kubernetes {
    /// The namespace of the pod, and so of its Secret.
    pub(crate) fn namespace(&self) -> &str {
        &self.0.connection.namespace
    }

    /// The checkpoint in a Secret, if there is one.
    ///
    /// # Errors
    /// With the reason, for people.
    pub(crate) async fn read_secret(&self, name: &str) -> Result<Option<Vec<u8>>, String> {
        match self.secret(name).await {
            Ok(secret) => Ok(secret.as_ref().and_then(content).map(<[u8]>::to_vec)),
            Err(error) => Err(self.0.explain(error).await),
        }
    }

    /// Writes a checkpoint in place of `former`. The rest of the Secret stays.
    ///
    /// # Errors
    /// With the reason, for people. One is that the Secret has another checkpoint by now.
    pub(crate) async fn swap_secret(
        &self,
        name: &str,
        former: Option<&[u8]>,
        checkpoint: Vec<u8>,
    ) -> Result<(), String> {
        let found = self.secret(name).await.map_err(|error| error.to_string())?;
        if found.as_ref().and_then(content) != former {
            return Err("it has changed meanwhile".to_owned());
        }
        let is_new = found.is_none();
        let metadata = ObjectMeta { name: Some(name.to_owned()), ..ObjectMeta::default() };
        let mut secret = found.unwrap_or(Secret { metadata, ..Secret::default() });
        secret.data.get_or_insert_default().insert(KEY.to_owned(), ByteString(checkpoint));
        let (secret, options) = (&secret, &PostParams::default());
        let written = self.0.connection.call(|client, namespace| async move {
            let secrets = Api::namespaced(client, &namespace);
            if is_new {
                secrets.create(options, secret).await
            } else {
                secrets.replace(name, options, secret).await
            }
        });
        match written.await {
            Ok(_) => Ok(()),
            // The right to create Secrets would give a pod the token of any service account.
            Err(error) if is_new && error.code() == Some(403) => Err(format!(
                "it does not exist: run `kubectl create secret generic {name} --namespace {}`",
                self.namespace()
            )),
            Err(error) => Err(self.0.explain(error).await),
        }
    }

    async fn secret(&self, name: &str) -> Result<Option<Secret>, CallError> {
        let found = self.0.connection.call(|client, namespace| async move {
            Api::namespaced(client, &namespace).get_opt(name).await
        });
        found.await
    }
}
