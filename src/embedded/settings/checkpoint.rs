//! The setting `checkpoint`, whose default depends on the peers.

use toml::Value;

use super::table::CHECKPOINT;
use super::{Reader, SettingsProblem, Values};
use crate::checkpoint::{CheckpointPlace, check_file};
use crate::config::ClusterConfig;
use crate::kubernetes::is_object_name;
use crate::spelling::{Redacted, path, switch};

/// The place that a value names. `Some(None)` turns the checkpoint off.
pub(super) fn place(value: &Value) -> Option<Option<CheckpointPlace>> {
    let Some(text) = value.as_str().map(str::trim) else {
        return (value.as_bool() == Some(false)).then_some(None);
    };
    // A word such as `true`, or a mistyped prefix, must not become a file in the container.
    if let Some(is_on) = switch(text).or(text.eq_ignore_ascii_case("none").then_some(false)) {
        return (!is_on).then_some(None);
    }
    match text.split_once(':').filter(|(prefix, _)| !prefix.contains('/')) {
        Some(("secret", name)) if is_object_name(name) => {
            Some(Some(CheckpointPlace::Secret(name.to_owned())))
        }
        Some(_) => None,
        None => path(text).ok().map(|path| Some(CheckpointPlace::File(path))),
    }
}

impl Values {
    /// Why a node could not use the file of its checkpoint. Blocks on the disk.
    pub fn problem_of_checkpoint(&self) -> Option<SettingsProblem> {
        let Some(CheckpointPlace::File(path)) = &self.checkpoint else { return None };
        let source = check_file(path).err()?;
        Some(SettingsProblem::Checkpoint { path: Redacted::long(&path.to_string_lossy()), source })
    }
}

impl Reader {
    pub(super) fn checkpoint(
        &mut self,
        cluster: Option<&ClusterConfig>,
    ) -> Option<CheckpointPlace> {
        let service = cluster.and_then(|cluster| cluster.kubernetes.as_ref());
        let default =
            service.map(|service| CheckpointPlace::Secret(format!("{service}-checkpoint")));
        self.read(CHECKPOINT).unwrap_or(default)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_a_secret_a_file_or_off() {
        let secret = CheckpointPlace::Secret("a.b".into());
        let file = |path: &str| CheckpointPlace::File(path.into());
        for (text, expected) in [
            ("secret:a.b", Some(Some(secret))),
            ("/data/a:b.gz", Some(Some(file("/data/a:b.gz")))),
            ("state.gz", Some(Some(file("state.gz")))),
            ("off", Some(None)),
            ("false", Some(None)),
            ("none", Some(None)),
            ("true", None),
            ("secret:", None),
            ("secret:A", None),
            ("kubernetes:a", None),
        ] {
            assert_eq!(place(&text.into()), expected, "{text}");
        }
        assert_eq!([false, true].map(|switch| place(&switch.into())), [Some(None), None]);
    }
}
