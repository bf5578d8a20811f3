//! The top modules of each crate belong to layers. No module imports from a higher layer, and no
//! imports form a cycle. Unit tests count, too. Between the crates, the compiler checks this.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use crate::imports::{Imports, code_of, cycles, describe, first_word, read_imports, rust_files};

/// The folders of the engine's layers, lowest first.
const ENGINE_LAYERS: [&str; 5] = ["base", "model", "cluster", "accounting", "scheduling"];

/// The top modules of each layer around the engine, lowest first. These layers have no
/// folders, because the paths of their modules are released as log targets.
const OUTER_LAYERS: [&str; 8] = [
    "engine",
    "causes checkpoint claims clock config consensus discovery events header_values kubernetes \
     listener memory opaque readings refusal security spelling stop_reason telemetry wire",
    "admin drain owner peers router",
    "adaptors client local",
    "node testing",
    "api export gateway serving",
    "port settings",
    "assembly",
];

const OUTER_CRATES: [&str; 3] = ["src/core", "src/server", "src/embedded"];

/// Top modules with their imports.
struct Layout {
    imports: Imports,
    /// The layer of each module. The lowest is 0.
    layers: BTreeMap<String, usize>,
}

impl Layout {
    fn of_engine(root: &Path) -> Self {
        let mut layout = Self { imports: Imports::new(), layers: BTreeMap::new() };
        for (layer, folder) in ENGINE_LAYERS.into_iter().enumerate() {
            let imports = read_imports(&root.join(folder), &ENGINE_LAYERS);
            layout.layers.extend(imports.keys().map(|module| (module.clone(), layer)));
            // A file may also import a whole layer.
            layout.layers.insert(folder.to_owned(), layer);
            layout.imports.extend(imports);
        }
        layout
    }

    fn of_outer_crates(roots: &[PathBuf]) -> Self {
        let mut imports = Imports::new();
        // Two crates have a module `node`.
        for (module, imported) in roots.iter().flat_map(|root| read_imports(root, &[])) {
            imports.entry(module).or_default().extend(imported);
        }
        // The engine and the helpers of unit tests lie outside these folders.
        let tops: BTreeSet<String> = imports.keys().cloned().collect();
        for imported in imports.values_mut() {
            imported.retain(|module, _| tops.contains(module));
        }
        let mut layers = BTreeMap::new();
        for (layer, modules) in OUTER_LAYERS.into_iter().enumerate() {
            layers.extend(modules.split(' ').map(|module| (module.to_owned(), layer)));
        }
        Self { imports, layers }
    }

    /// Describes each import from a higher layer.
    fn upward_imports(&self) -> Vec<String> {
        let layer = |module: &str| {
            let layer = self.layers.get(module);
            layer.unwrap_or_else(|| panic!("give `{module}` a layer, here and in ARCHITECTURE.md"))
        };
        describe(&self.imports, |from, to| layer(to) > layer(from))
    }
}

fn in_repository(folder: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(folder)
}

fn layouts() -> [Layout; 2] {
    [
        Layout::of_engine(&in_repository("src/engine")),
        Layout::of_outer_crates(&OUTER_CRATES.map(in_repository)),
    ]
}

fn write_files(root: &Path, files: &[(&str, &str)]) {
    for (file, text) in files {
        let path = root.join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
}

fn without_files(found: &[String]) -> Vec<&str> {
    found.iter().map(|line| line.split(" in ").next().unwrap()).collect()
}

#[test]
fn no_imports_between_top_modules_form_a_cycle() {
    for layout in layouts() {
        let cycles = cycles(&layout.imports);
        assert!(cycles.is_empty(), "move what they share down: {cycles:#?}");
    }
}

#[test]
fn no_module_imports_from_a_higher_layer() {
    for layout in layouts() {
        let upward = layout.upward_imports();
        assert!(upward.is_empty(), "{upward:#?}");
    }
}

#[test]
fn every_module_of_the_engine_is_in_a_layer() {
    let root = in_repository("src/engine");
    for file in rust_files(&root) {
        let top = file.strip_prefix(&root).unwrap().iter().next().unwrap().to_str().unwrap();
        let is_above_all = top == "lib.rs";
        assert!(is_above_all || ENGINE_LAYERS.contains(&top), "{}", file.display());
    }
}

#[test]
fn no_event_has_the_name_of_an_inner_crate_as_its_target() {
    let folders = OUTER_CRATES.into_iter().chain(["src/cli"]);
    for file in folders.flat_map(|folder| rust_files(&in_repository(folder))) {
        let code = code_of(&file);
        let mut calls = code
            .split("tracing::")
            .skip(1)
            .filter_map(|rest| rest.strip_prefix(first_word(rest))?.strip_prefix("!("));
        let have_targets = calls.all(|arguments| arguments.trim_start().starts_with("target:"));
        assert!(have_targets, "{}: log with the macros of `events`", file.display());
    }
}

#[test]
fn imports_are_found_in_groups_relative_paths_and_exported_names() {
    let root = tempfile::tempdir().unwrap();
    let files = [
        ("lib.rs", "mod client; mod engine; mod owner; mod wire; pub use client::{Call, Permit};"),
        ("client.rs", "use crate::{engine::{a, wire}, owner::b};"),
        ("engine.rs", "/// See [`crate::client`]."),
        ("owner.rs", "use super::wire::c;"),
        ("wire/json.rs", "use super::owner; fn d(_: crate::Permit) {}"),
    ];
    write_files(root.path(), &files);
    let layout = Layout::of_outer_crates(&[root.path().to_owned()]);
    let cycle = ["client imports owner", "owner imports wire", "wire imports client"];
    assert_eq!(without_files(&cycles(&layout.imports)), cycle);
    assert_eq!(without_files(&layout.upward_imports()), ["wire imports client"]);
}

#[test]
fn cycles_and_upward_imports_are_found_in_the_engine() {
    let root = tempfile::tempdir().unwrap();
    let files = [
        ("base/time.rs", "use super::super::model::cost::Cost;"),
        ("model/cost.rs", "use crate::scheduling;"),
        ("model/key.rs", "use crate::model::{cost, scope::Scope};"),
        ("model/scope/mod.rs", "use super::key::Key;"),
        ("accounting/ledger/steps.rs", "const STEP: usize = crate::queue::STEP;"),
        ("scheduling/queue.rs", "use crate::base::time::Timestamp;"),
    ];
    write_files(root.path(), &files);
    let layout = Layout::of_engine(root.path());
    let cycle = ["key imports scope", "scope imports key"];
    assert_eq!(without_files(&cycles(&layout.imports)), cycle);
    let upward = ["cost imports scheduling", "ledger imports queue", "time imports cost"];
    assert_eq!(without_files(&layout.upward_imports()), upward);
}
