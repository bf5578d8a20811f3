//! A server that answers as its script says, in place of a node.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use futures_util::{StreamExt as _, stream};
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::{Bytes, Frame, Incoming};
use hyper::server::conn::http2;
use hyper::service::service_fn;
use hyper::{HeaderMap, Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use prost::Message as _;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;
use tokio::task::{JoinHandle, JoinSet};
use tonic::body::Body;
use tonic::{Code, Status};
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_request::Message;

use crate::support::free_addresses;

/// The message of each status of a script.
pub(crate) const SCRIPTED: &str = "as the script says";

/// How a scripted node answers.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Script {
    /// Writes these bytes to each connection, and closes it.
    Bytes(&'static [u8]),
    /// Answers each call with this HTTP status and a web page.
    Page(u16),
    /// Fails each call with this code.
    Status(Code),
    /// Answers each call with this message.
    Message(fn() -> Vec<u8>),
    /// Accepts each session, and acts on its first acquire.
    Session(Step),
    /// Accepts each session, and answers each message that has this request id.
    Reply(fn(String) -> v1::SessionResponse),
}

/// What happens to a session.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Step {
    /// It ends with this code.
    End(Code),
    /// It gets these bytes, and ends without a status.
    Cut(&'static [u8]),
    /// Its stream is reset.
    Reset,
    /// Its socket is closed, as if the process was killed.
    Die,
}

/// A scripted node. Dropping it closes its port and its connections.
pub(crate) struct ScriptedNode {
    pub(crate) address: SocketAddr,
    script: Arc<Mutex<Script>>,
    connections: Arc<AtomicUsize>,
    task: JoinHandle<()>,
}

impl ScriptedNode {
    pub(crate) async fn start(script: Script) -> Self {
        // No other server gets this port after the node is dropped.
        let listener = TcpListener::bind(free_addresses(1)[0]).await.unwrap();
        let address = listener.local_addr().unwrap();
        let script = Arc::new(Mutex::new(script));
        let connections = Arc::<AtomicUsize>::default();
        let current = Arc::clone(&script);
        let count = Arc::clone(&connections);
        let task = tokio::spawn(async move {
            let mut serving = JoinSet::new();
            loop {
                let (socket, _) = listener.accept().await.unwrap();
                serving.spawn(serve(socket, *current.lock().unwrap()));
                count.fetch_add(1, Ordering::Relaxed);
            }
        });
        Self { address, script, connections, task }
    }

    /// Changes the script of later connections.
    pub(crate) fn play(&self, script: Script) {
        *self.script.lock().unwrap() = script;
    }

    /// How many connections it has accepted.
    pub(crate) fn connections(&self) -> usize {
        self.connections.load(Ordering::Relaxed)
    }
}

impl Drop for ScriptedNode {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn serve(mut socket: TcpStream, script: Script) {
    if let Script::Bytes(bytes) = script {
        drop(socket.read(&mut [0; 1024]).await);
        return drop(socket.write_all(bytes).await);
    }
    let killed = Arc::new(Notify::new());
    let service = service_fn(|request| {
        std::future::ready(Ok::<_, Infallible>(answer(request, script, Arc::clone(&killed))))
    });
    let builder = http2::Builder::new(TokioExecutor::new());
    tokio::select! {
        _ = builder.serve_connection(TokioIo::new(socket), service) => {}
        () = killed.notified() => {}
    }
}

fn answer(request: Request<Incoming>, script: Script, killed: Arc<Notify>) -> Response<Body> {
    let data = |bytes: Bytes| Ok(Frame::data(bytes));
    let ids = request
        .into_body()
        .into_data_stream()
        .flat_map(|chunk| stream::iter(chunk.map(request_ids).unwrap_or_default()));
    let frames = match script {
        Script::Bytes(_) => unreachable!("it speaks no HTTP/2"),
        Script::Page(status) => {
            let page = Response::builder().status(status).header("content-type", "text/html");
            return page.body(Body::new("<html>a page</html>".to_owned())).unwrap();
        }
        Script::Status(code) => return Status::new(code, SCRIPTED).into_http(),
        Script::Message(message) => {
            stream::iter([data(framed(&message())), Ok(trailers(Code::Ok))]).boxed()
        }
        Script::Reply(reply) => ids.map(move |id| data(framed(&reply(id).encode_to_vec()))).boxed(),
        Script::Session(step) => {
            let act = move |_| {
                let killed = Arc::clone(&killed);
                async move {
                    match step {
                        Step::End(code) => Ok(trailers(code)),
                        Step::Cut(bytes) => data(Bytes::from_static(bytes)),
                        Step::Reset => Err(Status::internal(SCRIPTED)),
                        Step::Die => {
                            killed.notify_one();
                            std::future::pending().await
                        }
                    }
                }
            };
            ids.take(1).then(act).boxed()
        }
    };
    let response = Response::builder().header("content-type", "application/grpc");
    response.body(Body::new(StreamBody::new(frames))).unwrap()
}

/// The request ids of the acquires, cancels and give-backs in a chunk. The client writes short
/// messages whole.
fn request_ids(mut chunk: Bytes) -> Vec<String> {
    let mut ids = Vec::new();
    while !chunk.is_empty() {
        let length = u32::from_be_bytes(chunk.split_to(5)[1..].try_into().unwrap());
        let message = chunk.split_to(length.try_into().unwrap());
        match v1::SessionRequest::decode(message).ok().and_then(|request| request.message) {
            Some(Message::Acquire(acquire)) => ids.push(acquire.request_id),
            Some(Message::Cancel(cancel)) => ids.push(cancel.request_id),
            Some(Message::GiveBack(give_back)) => ids.push(give_back.request_id),
            _ => {}
        }
    }
    ids
}

fn framed(message: &[u8]) -> Bytes {
    let length = u32::try_from(message.len()).unwrap().to_be_bytes();
    [&[0], &length[..], message].concat().into()
}

fn trailers(code: Code) -> Frame<Bytes> {
    let mut headers = HeaderMap::new();
    Status::new(code, SCRIPTED).add_header(&mut headers).unwrap();
    Frame::trailers(headers)
}
