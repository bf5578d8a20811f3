//! The processes of a limiter. All listen on free ports of the loopback interface.

mod nginx;
mod nodes;
mod stores;

use std::io::{BufRead as _, BufReader};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use tempfile::TempDir;

use crate::Error;
use crate::limiter::Limiter;
use crate::load::PODS;

/// The clock ticks of `/proc` in a second. Linux has used 100 on all platforms for decades.
const TICKS_PER_SECOND: u64 = 100;

/// How long a server may take to open its port.
const START_TIMEOUT: Duration = Duration::from_secs(30);

/// Where servers keep their state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Storage {
    Memory,
    /// Every write is synced.
    Disk,
}

/// Servers with their files. Dropping them ends them and deletes the files.
pub struct Servers {
    pub addresses: Vec<SocketAddr>,
    processes: Vec<Child>,
    files: TempDir,
    /// The server behind a proxy. Its processor time does not count.
    upstream: Option<Box<Self>>,
}

impl Servers {
    /// Starts the servers of a limiter, and waits until they serve. A proxy is configured with
    /// `limit` calls in a second; the others get their limits from the callers.
    pub fn start(limiter: Limiter, turnstile: &Path, limit: u32) -> Result<Self, Error> {
        match limiter {
            Limiter::RedisLog
            | Limiter::RedisGcra
            | Limiter::RedisPolled
            | Limiter::BullMq
            | Limiter::Bottleneck
            | Limiter::Limits => stores::redis(Storage::Memory),
            Limiter::RedisDurable => stores::redis(Storage::Disk),
            Limiter::Etcd => stores::etcd(),
            Limiter::Throttlecrab => stores::throttlecrab(),
            Limiter::OneNode => nodes::cluster(turnstile, 1, Storage::Memory),
            Limiter::ThreeNodes | Limiter::FromRust => {
                nodes::cluster(turnstile, 3, Storage::Memory)
            }
            Limiter::ThreeDurable => nodes::cluster(turnstile, 3, Storage::Disk),
            Limiter::NodeInEachPod => nodes::cluster(turnstile, PODS, Storage::Disk),
            Limiter::Nginx => Self::proxy(|upstream| nginx::proxy(upstream, limit)),
            Limiter::Gateway => Self::proxy(|upstream| nodes::gateway(turnstile, upstream, limit)),
        }
    }

    /// Starts other processes, so that they are measured and ended as servers are.
    pub fn others(commands: impl IntoIterator<Item = Command>) -> Result<Self, Error> {
        let mut others = Self::new(Vec::new())?;
        for mut command in commands {
            others.spawn(command.stdout(Stdio::piped()))?;
        }
        Ok(others)
    }

    fn proxy(start: impl FnOnce(SocketAddr) -> Result<Self, Error>) -> Result<Self, Error> {
        let upstream = nginx::upstream()?;
        let mut proxy = start(upstream.addresses[0])?;
        proxy.upstream = Some(Box::new(upstream));
        Ok(proxy)
    }

    fn new(addresses: Vec<SocketAddr>) -> Result<Self, Error> {
        Ok(Self { addresses, processes: Vec::new(), files: tempfile::tempdir()?, upstream: None })
    }

    fn spawn(&mut self, command: &mut Command) -> Result<(), Error> {
        self.processes.push(command.spawn()?);
        Ok(())
    }

    /// Waits until each server prints a line with these words, and returns the lines.
    pub fn wait_for(&mut self, words: &str) -> Result<Vec<String>, Error> {
        let ready = |process: &mut Child| {
            let output = process.stdout.take().ok_or("a server has no output")?;
            let mut lines = BufReader::new(output).lines();
            let found = lines.find(|line| line.as_ref().is_ok_and(|line| line.contains(words)));
            // A server that can't write its log would stop.
            std::thread::spawn(move || lines.for_each(drop));
            Ok::<_, Error>(found.ok_or("a server has ended at its start")??)
        };
        self.processes.iter_mut().map(ready).collect()
    }

    /// Waits until a server that prints nothing accepts connections.
    fn wait_for_port(&mut self) -> Result<(), Error> {
        let began = Instant::now();
        while let Err(error) = TcpStream::connect(self.addresses[0]) {
            if let Some(status) = self.processes[0].try_wait()? {
                return Err(format!("a server has ended at its start, with {status}").into());
            }
            if began.elapsed() > START_TIMEOUT {
                return Err(format!("no server listens after {START_TIMEOUT:?}: {error}").into());
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        Ok(())
    }

    /// The processor time of all servers since they started, without that of an upstream.
    pub fn processor_time(&self) -> Result<Duration, Error> {
        let mut ticks = 0;
        for process in &self.processes {
            let stat = std::fs::read_to_string(format!("/proc/{}/stat", process.id()))?;
            // The fields after the name, which may contain spaces: user and system time.
            let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
            ticks += fields.skip(11).take(2).map(|field| field.parse().unwrap_or(0)).sum::<u64>();
        }
        Ok(Duration::from_millis(ticks * 1000 / TICKS_PER_SECOND))
    }

    /// The resident memory of all servers, in bytes.
    pub fn memory(&self) -> Result<u64, Error> {
        let of = |process: &Child| {
            let status = std::fs::read_to_string(format!("/proc/{}/status", process.id()))?;
            let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
            let kilobytes = line.ok_or("a server has ended")?.trim_end_matches("kB").trim();
            Ok::<_, Error>(kilobytes.parse::<u64>()? * 1024)
        };
        self.processes.iter().map(of).sum()
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        for process in &mut self.processes {
            // Both fail if it has ended.
            process.kill().ok();
            process.wait().ok();
        }
    }
}
