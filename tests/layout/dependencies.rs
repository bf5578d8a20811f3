//! Small builds stay small: the engine has no dependency with side effects, and a client does not
//! depend on the crates of a node.

use std::collections::BTreeSet;
use std::process::Command;

/// The crates that a build with these features compiles into the library.
fn dependencies(package: &str, features: &str) -> BTreeSet<String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["tree", "--offline", "--locked", "--edges", "normal", "--prefix", "none"]);
    cargo.args(["--format", "{lib}", "--package", package]);
    cargo.args(["--no-default-features", "--features", features]);
    let tree = cargo.current_dir(env!("CARGO_MANIFEST_DIR")).output().unwrap();
    assert!(tree.status.success(), "{}", String::from_utf8_lossy(&tree.stderr));
    String::from_utf8(tree.stdout).unwrap().lines().map(str::to_owned).collect()
}

#[test]
fn the_engine_depends_on_no_runtime_network_clock_or_log() {
    let impure = ["tokio", "mio", "tracing", "log", "metrics", "jiff", "chrono", "rustix", "tonic"];
    let with_all = dependencies("turnstile-engine", "serde,request-ids,planted-faults");
    assert!(with_all.contains("hashring"), "{with_all:?}");
    assert_eq!(impure.iter().find(|name| with_all.contains(**name)), None);
    // Only callers make random request ids.
    let alone = dependencies("turnstile", "serde");
    assert!(!alone.contains("getrandom") && !alone.contains("libc"), "{alone:?}");
}

#[test]
fn a_client_does_not_depend_on_the_crates_of_a_node() {
    for (features, absent) in [
        ("client,tower,reqwest-middleware", "openraft ractor axum clap hickory_resolver bincode"),
        ("server", "clap_complete indicatif tikv_jemallocator hdrhistogram"),
        ("commands", "turnstile_lab indicatif hdrhistogram"),
        ("cli", "schemars"),
    ] {
        let dependencies = dependencies("turnstile", features);
        assert!(dependencies.iter().any(|name| name == "tonic"), "{dependencies:?}");
        for name in absent.split(' ') {
            assert!(!dependencies.iter().any(|found| found == name), "{features} has {name}");
        }
    }
    // The README says so.
    assert!(
        2 * dependencies("turnstile", "client").len()
            < dependencies("turnstile", "node,local").len()
    );
}
