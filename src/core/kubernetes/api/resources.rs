//! Reads, writes and watches objects. kube-core builds the requests, and has the types.
//!
//! kube's own client is left out: its dependencies take a minute to compile, for kubeconfig files
//! and plugins, which no pod has.

use std::error::Error;
use std::io;

use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use k8s_openapi::serde_json;
use kube_core::params::{GetParams, ListParams, PostParams, WatchParams};
use kube_core::{Request, Resource, WatchEvent};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::connection::{CallError, Connection};
use crate::causes::causes;

const NOT_FOUND: u16 = 404;

impl Connection {
    /// The objects of one kind in the namespace of the pod.
    pub(super) fn all<K: Resource<DynamicType = ()>>(&self) -> Collection<'_> {
        Collection { connection: self, path: Request::new(K::url_path(&(), Some(&self.namespace))) }
    }

    /// The objects of a kind that belongs to no namespace.
    pub(super) fn all_in_cluster<K: Resource<DynamicType = ()>>(&self) -> Collection<'_> {
        Collection { connection: self, path: Request::new(K::url_path(&(), None)) }
    }
}

/// The objects at one path. A caller may read them as a type with fewer fields.
pub(super) struct Collection<'a> {
    connection: &'a Connection,
    path: Request,
}

impl Collection<'_> {
    pub(super) async fn get<T: DeserializeOwned>(self, name: &str) -> Result<Option<T>, CallError> {
        match self.call(self.path.get(name, &GetParams::default())?).await {
            Err(error) if error.code() == Some(NOT_FOUND) => Ok(None),
            found => found.map(Some),
        }
    }

    pub(super) async fn list<T: DeserializeOwned>(self, page: &ListParams) -> Result<T, CallError> {
        self.call(self.path.list(page)?).await
    }

    pub(super) async fn create<T>(self, object: &T) -> Result<T, CallError>
    where
        T: Serialize + DeserializeOwned,
    {
        self.call(self.path.create(&PostParams::default(), serde_json::to_vec(object)?)?).await
    }

    pub(super) async fn replace<T>(self, name: &str, object: &T) -> Result<T, CallError>
    where
        T: Serialize + DeserializeOwned,
    {
        let body = serde_json::to_vec(object)?;
        self.call(self.path.replace(name, &PostParams::default(), body)?).await
    }

    pub(super) async fn watch(self, what: &WatchParams, version: &str) -> Result<Watch, CallError> {
        let body = self.connection.open_answer(self.path.watch(what, version)?).await?;
        Ok(Watch { body, unread: Vec::new() })
    }

    async fn call<T: DeserializeOwned>(
        &self,
        request: http::Request<Vec<u8>>,
    ) -> Result<T, CallError> {
        Ok(serde_json::from_slice(&self.connection.read_answer(request).await?)?)
    }
}

/// The answer to a watch, which has one event in each line.
pub(super) struct Watch {
    body: Incoming,
    unread: Vec<u8>,
}

impl Watch {
    /// Returns `None` at the end. A last line that is cut off comes again in the next watch.
    pub(super) async fn next<T: DeserializeOwned>(
        &mut self,
    ) -> Result<Option<WatchEvent<T>>, CallError> {
        loop {
            if let Some(end) = self.unread.iter().position(|byte| *byte == b'\n') {
                let line = self.unread.drain(..=end);
                return Ok(Some(serde_json::from_slice(line.as_slice())?));
            }
            match self.body.frame().await {
                Some(Ok(frame)) => self.unread.extend(frame.into_data().unwrap_or_default()),
                Some(Err(error)) if !is_cut_off(&error) => return Err(CallError::failed(&error)),
                Some(Err(_)) | None => return Ok(None),
            }
        }
    }
}

/// A proxy may end a long answer by closing the connection.
fn is_cut_off(error: &(dyn Error + 'static)) -> bool {
    let mut of_io = causes(error).filter_map(|cause| cause.downcast_ref::<io::Error>());
    of_io.any(|cause| cause.kind() == io::ErrorKind::UnexpectedEof)
}
