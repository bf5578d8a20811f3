//! The generic cell rate algorithm in etcd: one value for each key, changed by compare and swap.
//!
//! Only the few messages of etcd's API that this needs, so that the build needs no `protoc`.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::{Channel, Endpoint};
use tonic_prost::ProstCodec;

use crate::Error;

#[derive(Clone, PartialEq, prost::Message)]
struct RangeRequest {
    #[prost(bytes = "vec", tag = "1")]
    key: Vec<u8>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct KeyValue {
    #[prost(int64, tag = "3")]
    mod_revision: i64,
    #[prost(bytes = "vec", tag = "5")]
    value: Vec<u8>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct RangeResponse {
    #[prost(message, repeated, tag = "2")]
    kvs: Vec<KeyValue>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct PutRequest {
    #[prost(bytes = "vec", tag = "1")]
    key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

/// Compares for equality, because `result` is 0.
#[derive(Clone, PartialEq, prost::Message)]
struct Compare {
    #[prost(int32, tag = "2")]
    target: i32,
    #[prost(bytes = "vec", tag = "3")]
    key: Vec<u8>,
    #[prost(int64, optional, tag = "6")]
    mod_revision: Option<i64>,
}

/// The target that compares when a key was changed last.
const MOD_REVISION: i32 = 2;

#[derive(Clone, PartialEq, prost::Message)]
struct Operation {
    #[prost(message, optional, tag = "2")]
    put: Option<PutRequest>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct TxnRequest {
    #[prost(message, repeated, tag = "1")]
    compare: Vec<Compare>,
    #[prost(message, repeated, tag = "2")]
    success: Vec<Operation>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct TxnResponse {
    #[prost(bool, tag = "2")]
    succeeded: bool,
}

#[derive(Clone)]
pub struct Etcd(Channel);

impl Etcd {
    pub async fn connect(address: std::net::SocketAddr) -> Result<Self, Error> {
        Ok(Self(Endpoint::from_shared(format!("http://{address}"))?.connect().await?))
    }

    /// Takes one of `count` calls in a window, if there is one now.
    pub async fn take(&self, key: usize, count: u32, window: Duration) -> Result<bool, Error> {
        let key = key.to_string().into_bytes();
        loop {
            let found: RangeResponse =
                self.call("Range", RangeRequest { key: key.clone() }).await?;
            let last = found.kvs.first();
            let former =
                last.and_then(|last| Some(u64::from_le_bytes(last.value[..].try_into().ok()?)));
            let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_nanos() as u64;
            let window = window.as_nanos() as u64;
            let arrival = former.unwrap_or(0).max(now) + window / u64::from(count);
            if arrival > now + window {
                return Ok(false);
            }
            let compare = Compare {
                target: MOD_REVISION,
                key: key.clone(),
                mod_revision: Some(last.map_or(0, |last| last.mod_revision)),
            };
            let put = PutRequest { key: key.clone(), value: arrival.to_le_bytes().to_vec() };
            let success = vec![Operation { put: Some(put) }];
            let swap = TxnRequest { compare: vec![compare], success };
            if self.call::<_, TxnResponse>("Txn", swap).await?.succeeded {
                return Ok(true);
            }
        }
    }

    async fn call<Request, Response>(
        &self,
        method: &str,
        request: Request,
    ) -> Result<Response, Error>
    where
        Request: prost::Message + 'static,
        Response: prost::Message + Default + 'static,
    {
        let mut client = Grpc::new(self.0.clone());
        client.ready().await?;
        let path = PathAndQuery::try_from(format!("/etcdserverpb.KV/{method}"))?;
        let codec = ProstCodec::<Request, Response>::default();
        Ok(client.unary(tonic::Request::new(request), path, codec).await?.into_inner())
    }
}
