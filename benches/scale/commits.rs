//! The latency and the CPU time of calls that have free capacity, and each need a commit.

use std::process::Command;
use std::time::{Duration, Instant};

use crate::cluster::Cluster;
use crate::support::{Tool, remove_settings, turnstile};

const ROUNDS: usize = 3;
const LOAD: &str = "load scale/commit --limit 1000/60s --connections 10000 --seconds 4 --json";

/// Calls per second, the microseconds that are added to each sync, and the `commit_interval`.
const CASES: [(u32, u32, &str); 8] = [
    (200, 0, "0s"),
    (200, 0, "5ms"),
    (1000, 0, "0s"),
    (1000, 0, "5ms"),
    (1000, 0, "10ms"),
    (1000, 2000, "0s"),
    (200, 10_000, "0s"),
    (1000, 10_000, "0s"),
];

pub(crate) async fn measure() {
    let mut programs = vec![("this", turnstile(&[]).get_program().to_owned())];
    programs.extend(std::env::var_os("BEFORE").map(|path| ("before", path)));
    println!("\nThree nodes on disk, medians of {ROUNDS} rounds:");
    println!(
        "{:>8}{:>12}{:>10}{:>9}{:>9}{:>9}{:>12}",
        "calls/s", "sync delay", "interval", "program", "p50 ms", "p99 ms", "cores/node"
    );
    for (rate, micros, interval) in CASES {
        let disk = if micros == 0 { Some(Tool(Vec::new())) } else { Tool::slow_syncs(micros) };
        let Some(disk) = disk else { continue };
        let mut samples = vec![Vec::new(); programs.len()];
        for _ in 0..ROUNDS {
            for ((_, path), samples) in programs.iter().zip(&mut samples) {
                let adapt = |_, command: &mut Command| {
                    *command = disk.wrap(Command::new(path).args(command.get_args()));
                    remove_settings(command);
                    // Unlike a flag, the variable does not stop a previous release.
                    command.env("TURNSTILE_COMMIT_INTERVAL", interval);
                };
                samples.push(sample(&Cluster::start_with(3, adapt).await, rate));
            }
        }
        for ((name, _), mut samples) in programs.iter().zip(samples) {
            let [p50, p99, cores] = [0, 1, 2].map(|column| {
                samples.sort_by(|one, other| one[column].total_cmp(&other[column]));
                samples[ROUNDS / 2][column]
            });
            let delay = Duration::from_micros(micros.into());
            let case = format!("{rate:>8}{delay:>12?}{interval:>10}");
            println!("{case}{name:>9}{p50:>9.1}{p99:>9.1}{cores:>12.3}");
        }
    }
}

/// The median and the 99th percentile of the waits in milliseconds, and the cores of a node.
fn sample(cluster: &Cluster, rate: u32) -> [f64; 3] {
    let mut load = turnstile(&[]);
    load.args(LOAD.split(' ')).args(["--concurrency", "200", "--rate", &rate.to_string()]);
    load.args(cluster.nodes.iter().flat_map(|node| ["--node", &node.url]));
    let began = Instant::now();
    let used_before = cluster.processor_time();
    let output = load.output().unwrap();
    let used = (cluster.processor_time() - used_before) / 3;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let report: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    let wait = |quantile| 1000.0 * report["waitSeconds"][quantile].as_f64().unwrap();
    [wait("p50"), wait("p99"), used.div_duration_f64(began.elapsed())]
}
