//! Which callers of a merged request the items of an answer are enough for.
//!
//! A platform may cut an answer off at a number of items, or read only the first ids, without saying
//! so. An id without an item counts as unknown only if the platform has been seen to return more
//! items, and to read as many ids.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};

use foldhash::fast::RandomState;

use super::super::habits::Habits;
use super::super::mentions::Ids;

/// The ids of a merged request, each with the requests that have it.
#[derive(Default)]
pub(super) struct Wanted<'a> {
    /// The position of each id in the merged request.
    pub positions: HashMap<Cow<'a, str>, usize, RandomState>,
    /// By position.
    pub callers: Vec<Vec<usize>>,
    /// For each request, the positions of its ids.
    pub requests: Vec<Vec<usize>>,
}

impl Wanted<'_> {
    /// The ids, to look for them in texts.
    pub(super) fn ids(&self) -> Ids {
        Ids::new(self.positions.iter().flat_map(|(id, position)| {
            self.callers.get(*position).into_iter().flatten().map(move |caller| (&**id, *caller))
        }))
    }

    /// Whether each request would have got the same items alone, in the same order. `found` has the
    /// position of the id of each item.
    pub(super) fn are_answered(&self, found: &[usize], habits: &mut Habits) -> Vec<bool> {
        let mut counts = vec![0_usize; self.callers.len()];
        for position in found {
            if let Some(count) = counts.get_mut(*position) {
                *count += 1;
            }
        }
        let has_items = |position: usize| counts.get(position).is_some_and(|count| *count > 0);
        let may_be_cut = !found.is_empty() && found.len() >= habits.most_items;
        *habits = habits.with(Habits {
            most_items: found.len(),
            ids_read: found.iter().max().map_or(1, |deepest| deepest + 1),
            has_several_items: counts.iter().any(|count| *count > 1),
            ..Habits::default()
        });
        let has_missing = counts.contains(&0);
        // The platform may have taken two spellings of an id for one.
        let mut spellings: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        if has_missing {
            #[expect(clippy::iter_over_hash_type, reason = "the order of a group has no effect")]
            for (id, position) in &self.positions {
                spellings.entry(folded(id)).or_default().push(*position);
            }
        }
        let mut is_ambiguous = vec![false; counts.len()];
        for position in spellings.values().filter(|all| all.len() > 1).flatten() {
            if let Some(flag) = is_ambiguous.get_mut(*position) {
                *flag = true;
            }
        }
        let is_complete = |position: &usize| {
            if has_items(*position) {
                let is_at_cut = has_missing && found.last() == Some(position);
                !(may_be_cut && (habits.has_several_items || is_at_cut))
            } else {
                !may_be_cut
                    && *position < habits.ids_read
                    && is_ambiguous.get(*position) == Some(&false)
            }
        };
        // Then the platform may answer in the order of each request.
        let follows_request = found.is_sorted();
        let is_answered = |own: &Vec<usize>| {
            let is_in_order = own.iter().filter(|position| has_items(**position)).is_sorted();
            let is_regular =
                habits.answers_without_items || own.iter().any(|position| has_items(*position));
            is_regular && own.iter().all(is_complete) && (is_in_order || !follows_request)
        };
        self.requests.iter().map(is_answered).collect()
    }
}

/// An id as a platform that is lenient about it sees it.
fn folded(id: &str) -> String {
    id.trim().trim_start_matches('0').to_lowercase()
}
