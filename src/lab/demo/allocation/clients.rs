//! The client processes, and what they may use over time.

use std::net::SocketAddr;
use std::path::PathBuf;

use futures_util::future::select_all;

use super::client::ClientLine;
use crate::demo::child::{ChildError, ChildProcess};

#[derive(Debug)]
pub(super) struct Clients {
    folder: PathBuf,
    platform: SocketAddr,
    nodes: Vec<String>,
    pub(super) all: Vec<Client>,
}

#[derive(Debug, Default)]
pub(super) struct Client {
    /// `None` before it starts, and after it was killed.
    pub(super) process: Option<ChildProcess>,
    /// The calls per second that it may make now.
    pub(super) rate: f64,
    /// The earlier rates, one for each step of the run.
    pub(super) history: Vec<f64>,
}

impl Clients {
    /// Without a running process.
    pub(super) fn new(
        count: usize,
        folder: PathBuf,
        platform: SocketAddr,
        nodes: Vec<String>,
    ) -> Self {
        Self { folder, platform, nodes, all: (0..count).map(|_| Client::default()).collect() }
    }

    /// Starts those that do not run, up to this number of the last one.
    pub(super) fn start(&mut self, last: usize) -> Result<(), ChildError> {
        let Self { folder, platform, nodes, all } = self;
        for (number, client) in (1..=last).zip(all).filter(|(_, client)| client.process.is_none()) {
            let name = name(number);
            let mut arguments = vec!["demo-client".to_owned(), name.clone(), platform.to_string()];
            arguments.extend(nodes.iter().cloned());
            client.process = Some(ChildProcess::start(&name, folder, &arguments)?);
        }
        Ok(())
    }

    /// Kills the first ones without a warning.
    pub(super) async fn kill(&mut self, count: usize) -> Result<(), ChildError> {
        for client in self.all.iter_mut().take(count) {
            client.rate = 0.0;
            if let Some(process) = client.process.take() {
                process.kill().await?;
            }
        }
        Ok(())
    }

    /// Reads what the clients say. Returns when one has ended, which is an error. Cancel-safe.
    pub(super) async fn follow(&mut self) -> ChildError {
        loop {
            let running = self.all.iter_mut().filter_map(|client| {
                let process = client.process.as_mut()?;
                let rate = &mut client.rate;
                Some(Box::pin(async move {
                    *rate = process.line::<ClientLine>().await?.rate;
                    Ok(())
                }))
            });
            if let (Err(error), ..) = select_all(running).await {
                return error;
            }
        }
    }

    /// Ends a step of the run.
    pub(super) fn end_step(&mut self) {
        for client in &mut self.all {
            client.history.push(client.rate);
        }
    }

    /// Stops all at once.
    pub(super) async fn stop(self) {
        let running = self.all.into_iter().filter_map(|client| client.process);
        futures_util::future::join_all(running.map(ChildProcess::stop)).await;
    }
}

/// Such as `client-07`.
pub(super) fn name(number: usize) -> String {
    format!("client-{number:02}")
}
