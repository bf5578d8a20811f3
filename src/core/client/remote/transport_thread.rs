//! A thread for the network connections of sessions whose runtime has only one thread.
//!
//! While such a program computes, its connection could neither answer a ping nor read the answer to
//! its own. Slices of a second would end every session, and no new one could be opened.
//!
//! Promises: a process has at most one such thread. Must not: run code of the program, or send
//! timestamps, which show that the program can start a call.

use std::sync::LazyLock;

use tokio::runtime::{Builder, Handle};

/// `None` if the thread could not be started.
static RUNTIME: LazyLock<Option<Handle>> = LazyLock::new(|| {
    let runtime = Builder::new_current_thread().enable_all().build().ok()?;
    let handle = runtime.handle().clone();
    let (send, receive) = std::sync::mpsc::channel::<tokio::runtime::Runtime>();
    let run = move || receive.recv().map(|runtime| runtime.block_on(std::future::pending::<()>()));
    // A runtime must not be dropped inside another one, as it would be with a failed spawn.
    if std::thread::Builder::new().name("turnstile-net".to_owned()).spawn(run).is_err() {
        runtime.shutdown_background();
        return None;
    }
    send.send(runtime).ok().map(|()| handle)
});

/// Runs a future that opens a connection. The connection stays on the runtime that has opened it.
/// Returns `None` if the future has panicked.
pub(super) async fn open<F>(future: F) -> Option<F::Output>
where
    F: Future<Output: Send> + Send + 'static,
{
    let is_alone = Handle::current().metrics().num_workers() == 1;
    match is_alone.then(|| RUNTIME.as_ref()).flatten() {
        Some(runtime) => runtime.spawn(future).await.ok(),
        None => Some(future.await),
    }
}
