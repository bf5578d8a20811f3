//! What the answers of an upstream have shown about it.

/// What is known about the answers to the requests of one group. It only grows.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Habits {
    /// The most items of one answer. An answer with fewer was not cut off at a number of items.
    pub most_items: usize,
    /// How many ids of a request the upstream is known to read.
    pub ids_read: usize,
    /// Whether an id has had several items. Then an answer may lack items although it has each id.
    pub has_several_items: bool,
    /// Whether a request for unknown ids only has got a regular answer. Some platforms say 404.
    pub answers_without_items: bool,
    /// Why only equal requests can share a call.
    pub apart_because: Option<&'static str>,
}

impl Habits {
    /// What both know.
    pub(super) fn with(self, other: Self) -> Self {
        Self {
            most_items: self.most_items.max(other.most_items),
            ids_read: self.ids_read.max(other.ids_read),
            has_several_items: self.has_several_items || other.has_several_items,
            answers_without_items: self.answers_without_items || other.answers_without_items,
            apart_because: self.apart_because.or(other.apart_because),
        }
    }
}
