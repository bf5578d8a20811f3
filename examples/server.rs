//! A worker with the complete node: the settings of `turnstile node`, its probes and its public
//! API.

use turnstile::{Connection, RateLimit, Server, Settings};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let server = Server::start(Settings::from_environment()?).await?;
    let slack = Connection::new("slack", "acme", "20/1s".parse::<RateLimit>()?)?;
    for call in 0..5 {
        server.throttler().throttle(&slack, || async move { println!("call {call}") }).await?;
    }
    server.shutdown().await; // hands its connections over to the other nodes
    Ok(())
}
