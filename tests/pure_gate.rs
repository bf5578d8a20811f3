//! Small builds stay small. The engine compiles without the rest of the crate, and an engine that
//! uses `tokio` fails this check. A client does not depend on the crates of a node.

#![allow(
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    clippy::wildcard_enum_match_arm,
    unreachable_pub,
    reason = "tests may panic"
)]

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// A copy of `lib.rs`, the engine and its former names, without all other modules.
struct EngineCopy(tempfile::TempDir);

impl EngineCopy {
    fn new() -> Self {
        let copy = Self(tempfile::tempdir().unwrap());
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let manifest = fs::read_to_string(root.join("Cargo.toml")).unwrap();
        fs::write(copy.path("Cargo.toml"), library_only(&manifest)).unwrap();
        fs::copy(root.join("Cargo.lock"), copy.path("Cargo.lock")).unwrap();
        fs::create_dir(copy.path("src")).unwrap();
        for file in ["src/lib.rs", "src/deprecated.rs"] {
            fs::copy(root.join(file), copy.path(file)).unwrap();
        }
        copy_folder(&root.join("src/engine"), &copy.path("src/engine"));
        copy
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Runs the check of `make verify` that guards the engine.
    fn check(&self) -> Output {
        let mut cargo = Command::new(env!("CARGO"));
        cargo
            .args(["check", "--lib", "--no-default-features", "--offline", "--quiet"])
            .current_dir(self.0.path());
        // A separate target folder, which is kept between runs, does not block other builds.
        cargo.env("CARGO_TARGET_DIR", Path::new(env!("CARGO_TARGET_TMPDIR")).join("pure-gate"));
        cargo.output().unwrap()
    }
}

/// Returns the manifest without the targets that have no files in the copy.
fn library_only(manifest: &str) -> String {
    let is_target = |table: &str| {
        ["bin", "test", "bench", "example"]
            .iter()
            .any(|kind| table.starts_with(&format!("[{kind}]]")))
    };
    let tables = manifest.split("\n[").filter(|table| !is_target(table));
    let kept = tables.collect::<Vec<_>>().join("\n[");
    kept.lines()
        .filter(|line| !line.starts_with("build ="))
        .map(|line| format!("{line}\n"))
        .collect()
}

fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let to = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy_folder(&entry.path(), &to);
        } else {
            fs::copy(entry.path(), to).unwrap();
        }
    }
}

#[test]
fn the_engine_compiles_alone_but_not_if_it_uses_tokio() {
    let copy = EngineCopy::new();
    let pure = copy.check();
    assert!(pure.status.success(), "{}", String::from_utf8_lossy(&pure.stderr));

    let ring = copy.path("src/engine/ring.rs");
    let text = fs::read_to_string(&ring).unwrap();
    let impure = text.replacen("\nuse ", "\nuse tokio as _;\nuse ", 1);
    assert_ne!(impure, text);
    fs::write(&ring, impure).unwrap();
    let refused = copy.check();
    let stderr = String::from_utf8_lossy(&refused.stderr);
    assert!(
        !refused.status.success() && stderr.contains("tokio") && stderr.contains("ring.rs"),
        "{stderr}"
    );
}

/// The crates that a build with these features compiles into the library.
fn dependencies(features: &str) -> BTreeSet<String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["tree", "--offline", "--locked", "--edges", "normal", "--prefix", "none"]);
    cargo.args(["--format", "{lib}", "--no-default-features", "--features", features]);
    let tree = cargo.current_dir(env!("CARGO_MANIFEST_DIR")).output().unwrap();
    assert!(tree.status.success(), "{}", String::from_utf8_lossy(&tree.stderr));
    String::from_utf8(tree.stdout).unwrap().lines().map(str::to_owned).collect()
}

#[test]
fn a_client_does_not_depend_on_the_crates_of_a_node() {
    for (features, absent) in [
        ("client,tower,reqwest-middleware", "openraft ractor axum clap hickory_resolver bincode"),
        ("server", "clap_complete indicatif tikv_jemallocator hdrhistogram"),
        ("cli", "schemars"),
    ] {
        let dependencies = dependencies(features);
        assert!(dependencies.iter().any(|name| name == "tonic"), "{dependencies:?}");
        for name in absent.split(' ') {
            assert!(!dependencies.iter().any(|found| found == name), "{features} has {name}");
        }
    }
    // The README says so.
    assert!(2 * dependencies("client").len() < dependencies("node,local").len());
}
