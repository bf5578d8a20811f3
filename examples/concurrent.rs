//! At most two calls at once, and a job that keeps its place after its call.

use std::time::Duration;

use turnstile::{Connection, Node, NodeConfig, RateLimit};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let node = Node::start(NodeConfig::in_memory()).await?;
    let throttler = node.throttler();
    let import = || async { println!("imported") };

    let places = RateLimit::concurrent(2)?.with_lease(Duration::from_secs(60))?;
    let zendesk = Connection::new("zendesk", "acme", places)?;
    throttler.throttle(&zendesk, import).await?;

    let permit = throttler.acquire(&zendesk).await?.hand_on().ok_or("no hold")?;
    // In any process, before the lease ends:
    let hold = throttler.take_over(&permit).await?;
    tokio::select! {
        () = import() => {}
        () = hold.lost() => println!("stopped"),
    }
    hold.end().await?;

    throttler.flush().await;
    node.shutdown().await;
    Ok(())
}
