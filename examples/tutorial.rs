//! The worker of the tutorial: `tutorial NAME COUNT NICENESS` makes COUNT calls at 2 per second.
#![allow(clippy::disallowed_methods, reason = "an example shows how long its calls waited")]

use std::time::{Duration, Instant};
use turnstile::{Connection, Niceness, RateLimit, Throttler};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [name, count, niceness] = arguments.as_slice() else {
        return Err("expected NAME COUNT NICENESS".into());
    };
    let slack = Connection::new("slack", "acme", RateLimit::new(2, Duration::from_secs(1))?)?
        .with_niceness(Niceness::new(niceness.parse()?));
    let nodes = std::env::var("TURNSTILE_NODES").map_err(|_| "set TURNSTILE_NODES")?;
    let throttler = Throttler::connect(nodes.split(',')).await?;
    let began = Instant::now();

    let mut calls = tokio::task::JoinSet::new();
    for number in 1..=count.parse::<u32>()? {
        let label = format!("{name} {number}");
        let (throttler, slack) = (throttler.clone(), slack.clone().with_label(&label)?);
        let call = move || async move {
            println!("{label} waited {:.1} s", began.elapsed().as_secs_f64());
        };
        calls.spawn(async move { throttler.throttle(&slack, call).await });
    }
    while let Some(call) = calls.join_next().await {
        call??;
    }
    Ok(())
}
