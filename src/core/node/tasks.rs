//! The background tasks of a run.

use futures_util::FutureExt as _;
use tokio::task::JoinSet;

/// Tasks that are aborted when this value is dropped.
#[derive(Debug, Default)]
pub(super) struct Tasks(JoinSet<()>);

impl Tasks {
    /// Starts a task. The future is boxed, because tokio's task is compiled twice for each type.
    pub(super) fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        self.0.spawn(task.boxed());
    }

    /// Aborts all tasks, and waits until they have ended.
    pub(super) async fn shutdown(&mut self) {
        self.0.shutdown().await;
    }
}
