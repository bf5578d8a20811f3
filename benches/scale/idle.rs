//! The processor time of nodes without clients.

use std::time::Duration;

use crate::cluster::{Cluster, Node};

/// How long a new cluster takes to open its sessions and to slow down its pings.
const WARM_UP: Duration = Duration::from_secs(3);
/// The system counts hundredths of a second, which is 0.03 % of this time.
const MEASURED_FOR: Duration = Duration::from_secs(30);

pub(crate) async fn measure() {
    println!("\nIdle nodes on disk (target: 0.5 % of a core each):");
    println!("{:>9}  % of a core", "nodes");
    for size in [1, 3] {
        let cluster = Cluster::start(size, &[]).await;
        tokio::time::sleep(WARM_UP).await;
        let before: Vec<_> = cluster.nodes.iter().map(Node::processor_time).collect();
        tokio::time::sleep(MEASURED_FOR).await;
        print!("{size:>9}");
        for (node, before) in cluster.nodes.iter().zip(before) {
            print!(
                "{:>6.2}",
                100.0 * (node.processor_time() - before).div_duration_f64(MEASURED_FOR)
            );
        }
        println!();
    }
}
