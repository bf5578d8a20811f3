//! The processor time that calls in flight cost while they only renew their holds.

use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use rustix::time::{ClockId, clock_gettime};
use turnstile::{Connection, Hold, RateLimit, Throttler};

use crate::cluster::{Cluster, Node};

const HOLDERS: usize = 10_000;
const PLACES: usize = 100;
/// Each hold is renewed three times in one lease.
const MEASURED_FOR: Duration = Duration::from_secs(30);

pub(crate) async fn measure() {
    println!("\n{HOLDERS} holders on three nodes on disk (target: 2 % of a core):");
    println!("{:>9}{:>6}  % of a core: the client, and each node", "holders", "lost");
    let cluster = Cluster::start(3, &[]).await;
    let urls: Vec<_> = cluster.nodes.iter().map(|node| node.url.clone()).collect();
    let throttler = Throttler::connect(urls).await.unwrap();
    for count in [0, HOLDERS] {
        let holds = stream::iter(0..count).map(|number| hold(&throttler, number / PLACES));
        let holds: Vec<Hold> = holds.buffer_unordered(256).collect().await;
        let used =
            || [own_time()].into_iter().chain(cluster.nodes.iter().map(Node::processor_time));
        let before: Vec<_> = used().collect();
        tokio::time::sleep(MEASURED_FOR).await;
        print!("{count:>9}{:>6}", holds.iter().filter(|hold| hold.is_lost()).count());
        for (after, before) in used().zip(before) {
            print!("{:>6.2}", 100.0 * (after - before).div_duration_f64(MEASURED_FOR));
        }
        println!();
    }
    throttler.flush().await;
}

async fn hold(throttler: &Throttler, account: usize) -> Hold {
    let places = RateLimit::concurrent(PLACES.try_into().unwrap()).unwrap();
    let connection = Connection::new("scale", &account.to_string(), places).unwrap();
    throttler.acquire(&connection).await.unwrap().take_hold().unwrap()
}

fn own_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap()
}
