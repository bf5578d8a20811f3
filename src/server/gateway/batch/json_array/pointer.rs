//! JSON pointers (RFC 6901), and the replacement of the value at one.

use serde::{Serialize, Serializer};
use serde_json::value::RawValue;

use super::super::batcher::BadBody;
use super::super::object::{Object, parse};

/// The names of the members that lead to a value.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Pointer(pub(super) Vec<String>);

impl Pointer {
    /// Parses a JSON pointer. It must not lead through arrays, as their items have no names.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        if text.is_empty() {
            return Some(Self::default());
        }
        let names = text.strip_prefix('/')?.split('/');
        Some(Self(names.map(|name| name.replace("~1", "/").replace("~0", "~")).collect()))
    }

    pub(super) fn find<'a>(&self, value: &'a RawValue) -> Result<&'a RawValue, BadBody> {
        self.0.iter().try_fold(value, |value, name| {
            let object: Object<'_> = parse(value)?;
            object.get(name.as_str()).copied().ok_or_else(|| self.missing())
        })
    }

    pub(super) fn missing(&self) -> BadBody {
        BadBody(format!("has nothing at {self}"))
    }
}

impl std::fmt::Display for Pointer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let escape = |name: &String| name.replace('~', "~0").replace('/', "~1");
        self.0.iter().try_for_each(|name| write!(f, "/{}", escape(name)))
    }
}

/// A value with another one at the end of a path. All others stay as they came.
pub(super) struct Replaced<'p, 'a, T> {
    pub value: &'a RawValue,
    pub path: &'p [String],
    pub new: &'p T,
}

impl<T: Serialize> Serialize for Replaced<'_, '_, T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        #[serde(untagged)]
        enum Member<'p, 'a, T: Serialize> {
            Old(&'a RawValue),
            New(Replaced<'p, 'a, T>),
        }
        let Some((first, path)) = self.path.split_first() else {
            return self.new.serialize(serializer);
        };
        let object: Object<'_> = parse(self.value).map_err(serde::ser::Error::custom)?;
        let new = self.new;
        serializer.collect_map(object.iter().map(|(name, &value)| {
            let is_replaced = name.0 == first.as_str();
            let new = Replaced { value, path, new };
            (name, if is_replaced { Member::New(new) } else { Member::Old(value) })
        }))
    }
}
