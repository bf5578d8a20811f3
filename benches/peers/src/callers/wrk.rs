//! Callers of a proxy, which are the network connections of wrk.

use std::process::Stdio;
use std::time::Duration;

use tokio::process::Command;

use super::WARM_UP;
use crate::Error;
use crate::load::Load;
use crate::sample::Sample;
use crate::servers::Servers;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/wrk/post.lua");

pub async fn run(load: &Load, proxy: &Servers, duration: Duration) -> Result<Sample, Error> {
    post(load, proxy, WARM_UP).await?;
    post(load, proxy, duration).await
}

/// Runs wrk once. Fails if any request does, because a proxy refuses faster than it forwards.
async fn post(load: &Load, proxy: &Servers, duration: Duration) -> Result<Sample, Error> {
    let mut command = Command::new("wrk");
    command.args(["--threads=1", "--script", SCRIPT]);
    command.arg(format!("--connections={}", load.concurrency));
    command.arg(format!("--duration={}s", duration.as_secs()));
    command.arg(format!("http://{}/proxy/bench/items", proxy.addresses[0]));
    let before = proxy.processor_time()?;
    let output = command.stdout(Stdio::piped()).spawn()?.wait_with_output().await?;
    let processor_time = proxy.processor_time()?.saturating_sub(before);
    let text = String::from_utf8_lossy(&output.stdout);
    let result = text.lines().find_map(|line| line.strip_prefix("result ")).unwrap_or_default();
    let numbers = result.split_whitespace().map(str::parse).collect::<Result<Vec<u64>, _>>()?;
    let [answers, elapsed_micros, median_micros, refused, broken] = numbers[..] else {
        return Err(format!("wrk has printed no result:\n{text}").into());
    };
    if refused > 0 || broken > 0 {
        let problem = format!("{refused} answers were errors, and {broken} requests got none");
        return Err(format!("{problem}:\n{text}").into());
    }
    Ok(Sample {
        decisions: answers.try_into()?,
        elapsed: Duration::from_micros(elapsed_micros),
        median_wait: Duration::from_micros(median_micros),
        processor_time,
        ..Sample::default()
    })
}
