//! A large object. Its members are found by their names.

use foldhash::fast::RandomState;
use hashbrown::HashTable;
use serde::de::MapAccess;
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use std::hash::BuildHasher as _;

use super::super::object::{FromMembers, Text, read};

/// The members of an object in their order. Of several with the same name, the last one counts.
#[derive(Debug, Default)]
pub(super) struct Table<'a> {
    members: Vec<(Text<'a>, &'a RawValue)>,
    numbers: HashTable<usize>,
    hasher: RandomState,
}

impl<'a> Table<'a> {
    pub(super) const fn len(&self) -> usize {
        self.members.len()
    }

    /// The number of the member with this name.
    pub(super) fn find(&self, name: &str) -> Option<usize> {
        let is_named = |number: &usize| self.name_of(*number) == Some(name);
        self.numbers.find(self.hasher.hash_one(name), is_named).copied()
    }

    /// The member with this number.
    pub(super) fn get(&self, number: usize) -> Option<(&str, &'a RawValue)> {
        self.members.get(number).map(|(name, member)| (&*name.0, *member))
    }

    fn name_of(&self, number: usize) -> Option<&str> {
        self.get(number).map(|(name, _)| name)
    }
}

impl<'de> FromMembers<'de> for Table<'de> {
    fn add<A: MapAccess<'de>>(&mut self, name: Text<'de>, members: &mut A) -> Result<(), A::Error> {
        let member = members.next_value()?;
        if let Some(former) = self.find(&name.0).and_then(|number| self.members.get_mut(number)) {
            former.1 = member;
            return Ok(());
        }
        let Self { members, numbers, hasher } = self;
        let hash =
            |number: &usize| hasher.hash_one(members.get(*number).map_or("", |one| &*one.0.0));
        numbers.insert_unique(hasher.hash_one(&*name.0), members.len(), hash);
        members.push((name, member));
        Ok(())
    }
}

impl<'de> Deserialize<'de> for Table<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        read(deserializer)
    }
}
