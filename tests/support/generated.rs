//! Files that are generated from the code and checked in.

use std::fs;
use std::path::Path;

/// The root of the repository, whichever crate runs the test.
pub(crate) fn repository() -> &'static Path {
    let mut folders = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    folders.find(|folder| folder.join("Cargo.lock").exists()).unwrap()
}

/// Fails unless the file at `path`, from the root of the repository, has exactly this text. With
/// `TURNSTILE_TEST_WRITE=1` it writes the file instead.
///
/// `make generate` finds the calling test by the `generated_` in its name.
#[track_caller]
pub(crate) fn compare_or_write(path: &str, text: &str) {
    let file = repository().join(path);
    let stored = fs::read_to_string(&file).unwrap_or_default();
    if stored == text {
        return;
    }
    if std::env::var_os("TURNSTILE_TEST_WRITE").is_some_and(|value| value == "1") {
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        return fs::write(&file, text).unwrap();
    }
    let equal = stored.lines().zip(text.lines()).take_while(|(old, new)| old == new).count();
    let [old, new] = [&*stored, text].map(|text| text.lines().nth(equal).unwrap_or("(the end)"));
    panic!(
        "{path} is out of date: run `make generate`. Line {} is\n  {old}\nand should be\n  {new}",
        equal + 1
    );
}

const MAX_COLUMNS: usize = 100;

/// A paragraph in lines that fit a page. The first begins with `first`, the others with `indent`.
pub(crate) fn wrapped(text: &str, first: &str, indent: &str) -> String {
    let mut words = text.split_whitespace();
    let mut lines = vec![format!("{first}{}", words.next().unwrap_or_default())];
    for word in words {
        match lines.last_mut() {
            Some(line) if line.chars().count() + word.chars().count() < MAX_COLUMNS => {
                line.extend([" ", word]);
            }
            _ => lines.push(format!("{indent}{word}")),
        }
    }
    lines.join("\n") + "\n"
}
