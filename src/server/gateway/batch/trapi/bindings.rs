//! What results bind to the nodes and edges of their query.

use serde::de::MapAccess;
use serde::{Deserialize, Deserializer};

use super::super::object::{FromMembers, Text, read};

/// What a result binds to the nodes and edges of the query.
#[derive(Debug, Deserialize)]
pub(super) struct Bindings<'a> {
    #[serde(borrow)]
    node_bindings: Members<'a, NodeBinding<'a>>,
    /// Until TRAPI 1.3. Later, each analysis has its own.
    #[serde(borrow)]
    edge_bindings: Option<EdgeBindings<'a>>,
    #[serde(borrow)]
    analyses: Option<Vec<Analysis<'a>>>,
}

type EdgeBindings<'a> = Members<'a, EdgeBinding<'a>>;

/// The bindings of each node or edge of the query. There are only a few.
#[derive(Debug)]
struct Members<'a, B>(Vec<(Text<'a>, Vec<B>)>);

impl<B> Default for Members<'_, B> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<'de: 'a, 'a, B: Deserialize<'de>> FromMembers<'de> for Members<'a, B> {
    fn add<A: MapAccess<'de>>(&mut self, name: Text<'de>, members: &mut A) -> Result<(), A::Error> {
        self.0.push((name, members.next_value()?));
        Ok(())
    }
}

impl<'de: 'a, 'a, B: Deserialize<'de>> Deserialize<'de> for Members<'a, B> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        read(deserializer)
    }
}

impl<B> Members<'_, B> {
    fn all(&self) -> impl Iterator<Item = &B> {
        self.0.iter().flat_map(|(_, bindings)| bindings)
    }
}

#[derive(Debug, Deserialize)]
struct NodeBinding<'a> {
    #[serde(borrow)]
    id: Text<'a>,
    /// The id of the query, if `id` is a synonym or a subclass of it.
    #[serde(borrow, alias = "qnode_id")]
    query_id: Option<Text<'a>>,
}

#[derive(Debug, Deserialize)]
struct EdgeBinding<'a> {
    #[serde(borrow)]
    id: Text<'a>,
}

#[derive(Debug, Deserialize)]
struct Analysis<'a> {
    #[serde(borrow)]
    edge_bindings: Option<EdgeBindings<'a>>,
    #[serde(borrow)]
    support_graphs: Option<Vec<Text<'a>>>,
}

impl Bindings<'_> {
    /// The ids of all bound nodes.
    pub(super) fn nodes(&self) -> impl Iterator<Item = &str> {
        self.node_bindings.all().map(|binding| &*binding.id.0)
    }

    /// Whether a node stands for another id of the query, as its subclass or synonym.
    pub(super) fn expands_an_id(&self) -> bool {
        let mut bindings = self.node_bindings.all();
        bindings.any(|binding| binding.query_id.as_ref().is_some_and(|id| *id != binding.id))
    }

    /// The ids of all bound edges.
    pub(super) fn edges(&self) -> impl Iterator<Item = &str> {
        let analyses = self.analyses.iter().flatten();
        let in_analyses = analyses.filter_map(|analysis| analysis.edge_bindings.as_ref());
        let bindings = self.edge_bindings.iter().chain(in_analyses);
        bindings.flat_map(Members::all).map(|binding| &*binding.id.0)
    }

    /// The ids of the auxiliary graphs that support the result.
    pub(super) fn support_graphs(&self) -> impl Iterator<Item = &str> {
        let analyses = self.analyses.iter().flatten();
        analyses.flat_map(|analysis| &analysis.support_graphs).flatten().map(|id| &*id.0)
    }

    /// The bindings of a node of the query, each with the ids by which the query may name it.
    pub(super) fn ids_of<'b>(
        &'b self,
        node: &'b str,
    ) -> impl Iterator<Item = impl Iterator<Item = &'b str>> {
        let named = self.node_bindings.0.iter().filter(move |(name, _)| name.0 == node);
        let bindings = named.flat_map(|(_, bindings)| bindings);
        bindings.map(|one| [&one.id].into_iter().chain(&one.query_id).map(|id| &*id.0))
    }
}
