//! The knowledge graph of an answer, and the part of it that some results need.

use std::cell::OnceCell;

use serde::de::MapAccess;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;

use super::super::object::{FromMembers, Object, Text, parse, read};
use super::bindings::Bindings;
use super::table::Table;

/// Names the graphs that support an edge, among the attributes of the edge.
const SUPPORT_GRAPHS: &str = "biolink:support_graphs";

/// The field `knowledge_graph` of a message.
#[derive(Debug, Default)]
pub(super) struct KnowledgeGraph<'a> {
    nodes: Table<'a>,
    edges: Table<'a>,
    others: Object<'a>,
}

impl<'de> FromMembers<'de> for KnowledgeGraph<'de> {
    fn add<A: MapAccess<'de>>(&mut self, name: Text<'de>, members: &mut A) -> Result<(), A::Error> {
        match &*name.0 {
            "nodes" => self.nodes = members.next_value::<Option<_>>()?.unwrap_or_default(),
            "edges" => self.edges = members.next_value::<Option<_>>()?.unwrap_or_default(),
            _ => drop(self.others.insert(name, members.next_value()?)),
        }
        Ok(())
    }
}

impl<'de> Deserialize<'de> for KnowledgeGraph<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        read(deserializer)
    }
}

/// A part of the graphs, by its number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Node(usize),
    Edge(usize),
    Auxiliary(usize),
}

/// All graphs of an answer, and what their parts refer to.
#[derive(Debug)]
pub(super) struct Graphs<'a> {
    knowledge: KnowledgeGraph<'a>,
    auxiliary: Table<'a>,
    edge_links: Vec<OnceCell<Vec<Part>>>,
    auxiliary_links: Vec<OnceCell<Vec<Part>>>,
}

/// What an edge refers to.
#[derive(Debug, Default, Deserialize)]
struct EdgeLinks<'a> {
    #[serde(borrow)]
    subject: Option<Text<'a>>,
    #[serde(borrow)]
    object: Option<Text<'a>>,
    #[serde(borrow)]
    attributes: Option<Vec<Attribute<'a>>>,
}

#[derive(Debug, Deserialize)]
struct Attribute<'a> {
    #[serde(borrow)]
    attribute_type_id: Option<Text<'a>>,
    #[serde(borrow)]
    value: Option<&'a RawValue>,
}

#[derive(Debug, Default, Deserialize)]
struct AuxiliaryLinks<'a> {
    #[serde(borrow)]
    edges: Option<Vec<Text<'a>>>,
}

impl<'a> Graphs<'a> {
    pub(super) fn new(knowledge: KnowledgeGraph<'a>, auxiliary: Table<'a>) -> Self {
        let edge_links = vec![OnceCell::new(); knowledge.edges.len()];
        let auxiliary_links = vec![OnceCell::new(); auxiliary.len()];
        Self { knowledge, auxiliary, edge_links, auxiliary_links }
    }

    /// Returns what a result binds.
    ///
    /// # Errors
    /// Names a node or an edge that the knowledge graph does not have.
    pub(super) fn parts<'b>(&self, bindings: &'b Bindings<'_>) -> Result<Vec<Part>, &'b str> {
        let KnowledgeGraph { nodes, edges, .. } = &self.knowledge;
        let mut parts = Vec::with_capacity(4);
        for id in bindings.nodes() {
            parts.push(Part::Node(nodes.find(id).ok_or(id)?));
        }
        for id in bindings.edges() {
            parts.push(Part::Edge(edges.find(id).ok_or(id)?));
        }
        parts.extend(bindings.support_graphs().filter_map(|id| self.auxiliary_graph(id)));
        Ok(parts)
    }

    /// The further fields of the knowledge graph.
    pub(super) fn others(&self) -> Object<'a> {
        self.knowledge.others.clone()
    }

    pub(super) fn node(&self, id: &str) -> Option<Part> {
        self.knowledge.nodes.find(id).map(Part::Node)
    }

    fn auxiliary_graph(&self, id: &str) -> Option<Part> {
        self.auxiliary.find(id).map(Part::Auxiliary)
    }

    /// What a part refers to.
    fn links(&self, part: Part) -> &[Part] {
        let links = match part {
            Part::Node(_) => None,
            Part::Edge(number) => self.edge_links.get(number).map(|links| {
                links.get_or_init(|| {
                    let edge = self.knowledge.edges.get(number);
                    edge.map_or_else(Vec::new, |(_, text)| self.edge_links(text))
                })
            }),
            Part::Auxiliary(number) => self.auxiliary_links.get(number).map(|links| {
                links.get_or_init(|| {
                    let graph = self.auxiliary.get(number);
                    let graph: Option<AuxiliaryLinks<'_>> =
                        graph.and_then(|(_, text)| parse(text).ok());
                    let edges = graph.and_then(|graph| graph.edges).unwrap_or_default();
                    let find = |id: &Text<'_>| self.knowledge.edges.find(&id.0).map(Part::Edge);
                    edges.iter().filter_map(find).collect()
                })
            }),
        };
        links.map_or(&[], Vec::as_slice)
    }

    fn edge_links(&self, text: &RawValue) -> Vec<Part> {
        let EdgeLinks { subject, object, attributes } = parse(text).unwrap_or_default();
        let ends = [subject, object].into_iter().flatten().filter_map(|id| self.node(&id.0));
        let supports = attributes.iter().flatten().filter(|attribute| {
            attribute.attribute_type_id.as_ref().is_some_and(|id| id.0 == SUPPORT_GRAPHS)
        });
        let graphs = supports.filter_map(|attribute| parse::<Vec<Text<'_>>>(attribute.value?).ok());
        ends.chain(graphs.flatten().filter_map(|id| self.auxiliary_graph(&id.0))).collect()
    }
}

/// The parts that some results bind, directly or as support. Each is there once.
#[derive(Debug)]
pub(super) struct Selection<'g, 'a> {
    graphs: &'g Graphs<'a>,
    are_nodes_seen: Vec<bool>,
    are_edges_seen: Vec<bool>,
    are_auxiliary_seen: Vec<bool>,
    nodes: Entries<'g>,
    edges: Entries<'g>,
    auxiliary: Entries<'g>,
}

/// Some members of an object.
#[derive(Debug, Default)]
pub(super) struct Entries<'g>(Vec<(&'g str, &'g RawValue)>);

impl Entries<'_> {
    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl Serialize for Entries<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().copied())
    }
}

/// The knowledge graph of one caller.
#[derive(Debug, Serialize)]
pub(super) struct SelectedGraph<'g, 'a> {
    nodes: Entries<'g>,
    edges: Entries<'g>,
    #[serde(flatten)]
    others: Object<'a>,
}

impl<'g, 'a> Selection<'g, 'a> {
    pub(super) fn new(graphs: &'g Graphs<'a>) -> Self {
        Self {
            graphs,
            are_nodes_seen: vec![false; graphs.knowledge.nodes.len()],
            are_edges_seen: vec![false; graphs.knowledge.edges.len()],
            are_auxiliary_seen: vec![false; graphs.auxiliary.len()],
            nodes: Default::default(),
            edges: Default::default(),
            auxiliary: Default::default(),
        }
    }

    /// Adds what a result binds, and all that it refers to.
    pub(super) fn add(&mut self, bound: &[Part]) {
        let mut unfollowed = Vec::new();
        let mut parts = bound;
        loop {
            for part in parts {
                if self.add_part(*part) {
                    unfollowed.push(*part);
                }
            }
            let Some(next) = unfollowed.pop() else { return };
            parts = self.graphs.links(next);
        }
    }

    /// Adds one part. Returns whether it refers to others that may be missing.
    fn add_part(&mut self, part: Part) -> bool {
        let Graphs { knowledge, auxiliary, .. } = self.graphs;
        let (table, seen, entries, number) = match part {
            Part::Node(number) => {
                (&knowledge.nodes, &mut self.are_nodes_seen, &mut self.nodes, number)
            }
            Part::Edge(number) => {
                (&knowledge.edges, &mut self.are_edges_seen, &mut self.edges, number)
            }
            Part::Auxiliary(number) => {
                (auxiliary, &mut self.are_auxiliary_seen, &mut self.auxiliary, number)
            }
        };
        let is_new = seen.get_mut(number).is_some_and(|is_seen| !std::mem::replace(is_seen, true));
        if is_new {
            entries.0.extend(table.get(number));
        }
        is_new && !matches!(part, Part::Node(_))
    }

    /// The nodes that are not selected. `None` if an edge or an auxiliary graph is not.
    pub(super) fn other_nodes(&self) -> Option<Vec<&'g str>> {
        let is_all = |seen: &[bool]| !seen.contains(&false);
        let others = self.are_nodes_seen.iter().enumerate().filter(|(_, is_seen)| !**is_seen);
        let others = others.filter_map(|(number, _)| self.graphs.knowledge.nodes.get(number));
        (is_all(&self.are_edges_seen) && is_all(&self.are_auxiliary_seen))
            .then(|| others.map(|(id, _)| id).collect())
    }

    /// Returns the knowledge graph, with these further fields, and the auxiliary graphs.
    pub(super) fn finish(self, others: Object<'a>) -> (SelectedGraph<'g, 'a>, Entries<'g>) {
        (SelectedGraph { nodes: self.nodes, edges: self.edges, others }, self.auxiliary)
    }
}
