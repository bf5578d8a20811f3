//! The Secrets with the checkpoint and with the peers' key.

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube_core::ObjectMeta;

use super::Kubernetes;
use super::connection::CallError;

/// A private key and its self-signed certificate, in PEM. rcgen makes the certificate valid until
/// the year 4096, so that nobody has to renew it.
fn generate_key() -> Result<Vec<u8>, rcgen::Error> {
    let made = rcgen::generate_simple_self_signed(["turnstile-peers".to_owned()])?;
    Ok((made.cert.pem() + &made.signing_key.serialize_pem()).into_bytes())
}

fn content<'a>(secret: &'a Secret, key: &str) -> Option<&'a [u8]> {
    secret.data.as_ref()?.get(key).map(|ByteString(bytes)| bytes.as_slice())
}

impl Kubernetes {
    /// The namespace of the pod, and so of its Secret.
    pub(crate) fn namespace(&self) -> &str {
        &self.0.connection.namespace
    }

    /// The peers' key in a Secret. If there is none, generates one and stores it.
    ///
    /// # Errors
    /// With the reason, for people.
    pub(crate) async fn read_or_generate_key(
        &self,
        name: &str,
        key: &str,
    ) -> Result<Vec<u8>, String> {
        let found = self.read_secret(name, key).await?;
        if let Some(found) = found.clone().filter(|value| !value.is_empty()) {
            return Ok(found);
        }
        let new = generate_key().map_err(|error| error.to_string())?;
        match self.swap_secret(name, key, found.as_deref(), new.clone()).await {
            Ok(()) => Ok(new),
            // Another node may have been quicker.
            Err(error) => {
                self.read_secret(name, key).await?.filter(|value| !value.is_empty()).ok_or(error)
            }
        }
    }

    /// The value of a key in a Secret, if there is one.
    ///
    /// # Errors
    /// With the reason, for people.
    pub(crate) async fn read_secret(
        &self,
        name: &str,
        key: &str,
    ) -> Result<Option<Vec<u8>>, String> {
        match self.secret(name).await {
            Ok(secret) => {
                Ok(secret.as_ref().and_then(|secret| content(secret, key)).map(<[u8]>::to_vec))
            }
            Err(error) => Err(self.0.explain(error).await),
        }
    }

    /// Writes a value in place of `former`. The rest of the Secret stays.
    ///
    /// # Errors
    /// With the reason, for people. One is that the Secret has another value by now.
    pub(crate) async fn swap_secret(
        &self,
        name: &str,
        key: &str,
        former: Option<&[u8]>,
        value: Vec<u8>,
    ) -> Result<(), String> {
        let found = self.secret(name).await.map_err(|error| error.to_string())?;
        if found.as_ref().and_then(|secret| content(secret, key)) != former {
            return Err("it has changed meanwhile".to_owned());
        }
        let is_new = found.is_none();
        let metadata = ObjectMeta { name: Some(name.to_owned()), ..ObjectMeta::default() };
        let mut secret = found.unwrap_or(Secret { metadata, ..Secret::default() });
        secret.data.get_or_insert_default().insert(key.to_owned(), ByteString(value));
        let secrets = self.0.connection.all::<Secret>();
        let written = if is_new {
            secrets.create(&secret).await
        } else {
            secrets.replace(name, &secret).await
        };
        match written {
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
        self.0.connection.all::<Secret>().get(name).await
    }
}
