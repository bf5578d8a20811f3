//! Answers: which results belong to which query.

use std::collections::{HashMap, HashSet};

use foldhash::fast::RandomState;
use serde::de::{IgnoredAny, MapAccess};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Deserializer as Json;
use serde_json::value::RawValue;

use super::super::batcher::BadBody;
use super::super::habits::Habits;
use super::super::mentions::Ids;
use super::super::object::{FromMembers, Object, Text, is_nothing, parse, parse_member, read};
use super::super::parts::{Parts, Writer};
use super::Trapi;
use super::bindings::Bindings;
use super::knowledge::{Entries, Graphs, KnowledgeGraph, Part, SelectedGraph, Selection};
use super::query::Query;
use super::remarks::{Fields, Logs};
use super::table::Table;

/// Providers cut their results off at round numbers: a multiple of this one.
const ROUND_COUNT: usize = 50;

/// The newest version whose answers can be split.
const NEWEST_VERSION: (u32, u32) = (1, 5);

const EXPANDS_IDS: &str = "it answers for subclasses or synonyms of an id";
const HAS_NEWER_VERSION: &str = "it speaks a version of TRAPI after 1.5";
const HAS_UNBOUND_PARTS: &str = "its knowledge graph has parts that no result binds";

/// An answer. The fields that are not listed stay as they came.
#[derive(Debug, Default)]
struct Answer<'a> {
    message: Option<Message<'a>>,
    logs: Option<&'a RawValue>,
    others: Object<'a>,
}

/// The message of an answer, without the fields that each caller has of its own.
#[derive(Debug, Default)]
struct Message<'a> {
    results: Vec<&'a RawValue>,
    knowledge_graph: Option<KnowledgeGraph<'a>>,
    auxiliary_graphs: Table<'a>,
    others: Object<'a>,
}

impl<'de> FromMembers<'de> for Answer<'de> {
    fn add<A: MapAccess<'de>>(&mut self, name: Text<'de>, members: &mut A) -> Result<(), A::Error> {
        match &*name.0 {
            "message" => self.message = members.next_value()?,
            "logs" => self.logs = members.next_value()?,
            _ => drop(self.others.insert(name, members.next_value()?)),
        }
        Ok(())
    }
}

impl<'de> FromMembers<'de> for Message<'de> {
    fn add<A: MapAccess<'de>>(&mut self, name: Text<'de>, members: &mut A) -> Result<(), A::Error> {
        match &*name.0 {
            "query_graph" => drop(members.next_value::<IgnoredAny>()?),
            "results" => self.results = members.next_value::<Option<_>>()?.unwrap_or_default(),
            "knowledge_graph" => self.knowledge_graph = members.next_value()?,
            "auxiliary_graphs" => {
                self.auxiliary_graphs = members.next_value::<Option<_>>()?.unwrap_or_default();
            }
            _ => drop(self.others.insert(name, members.next_value()?)),
        }
        Ok(())
    }
}

impl<'de> Deserialize<'de> for Message<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        read(deserializer)
    }
}

/// The queries of a batch, by what they ask about.
struct Index<'q> {
    /// The nodes with ids, which are the same in all queries.
    pinned: Vec<&'q str>,
    /// For each of them, the queries that have an id.
    queries: Vec<HashMap<&'q str, Vec<usize>, RandomState>>,
    count: usize,
}

impl<'q> Index<'q> {
    fn new(queries: &'q [Query<'q>]) -> Self {
        let pinned = queries.first().map(|first| first.pinned().map(|(name, _)| name).collect());
        let mut index =
            Self { pinned: pinned.unwrap_or_default(), queries: Vec::new(), count: queries.len() };
        index.queries.resize_with(index.pinned.len(), HashMap::default);
        for (number, query) in queries.iter().enumerate() {
            for ((_, ids), by_id) in query.pinned().zip(&mut index.queries) {
                for id in ids {
                    by_id.entry(&*id.0).or_default().push(number);
                }
            }
        }
        index
    }

    /// The queries that a result answers: those which have, for each pinned node, an id that it is
    /// bound to. There are none if it combines the ids of two queries. `None` if it binds a pinned
    /// node to no id of any query, or to the ids of different queries, which would see each
    /// other's.
    fn queries(&self, bindings: &Bindings<'_>) -> Option<Vec<usize>> {
        let mut answered: Option<Vec<usize>> = None;
        for (name, by_id) in self.pinned.iter().zip(&self.queries) {
            let each = bindings.ids_of(name).map(|ids| {
                let mut matching: Vec<usize> =
                    ids.filter_map(|id| by_id.get(id)).flatten().copied().collect();
                matching.sort_unstable();
                matching.dedup();
                matching
            });
            let mut each = each.filter(|matching| !matching.is_empty());
            let mut matching = each.next()?;
            if each.any(|other| other != matching) {
                return None;
            }
            if let Some(former) = &answered {
                matching.retain(|number| former.binary_search(number).is_ok());
            }
            answered = Some(matching);
        }
        answered
    }

    fn has(&self, id: &str) -> bool {
        self.queries.iter().any(|by_id| by_id.contains_key(id))
    }
}

/// Gives equal queries the whole answer, in which `results` is never missing.
///
/// # Errors
/// If the body is no answer.
pub(super) fn share(trapi: &Trapi, parts: &mut Parts, habits: &mut Habits) -> Result<(), BadBody> {
    #[derive(Serialize)]
    struct Message<'a> {
        #[serde(flatten)]
        others: Object<'a>,
        results: [(); 0],
    }
    #[derive(Serialize)]
    struct Repaired<'a> {
        message: Message<'a>,
        #[serde(flatten)]
        others: Object<'a>,
    }
    let body = parts.answer();
    let mut others: Object<'_> = serde_json::from_slice(&body)?;
    let message = others.remove("message").map(parse).transpose()?;
    let mut message: Object<'_> = message.ok_or_else(no_message)?;
    let results = parse_member::<Vec<&RawValue>>(&message, "results");
    let no_array = |_| BadBody("has no array at message.results: a TRAPI answer needs one".into());
    if let Some(results) = results.map_err(no_array)? {
        let expands = |result: &&RawValue| {
            parse(result).is_ok_and(|bindings| Bindings::expands_an_id(&bindings))
        };
        let is_open = trapi.expands_ids.is_none() && habits.apart_because.is_none();
        if is_open && results.iter().any(expands) {
            habits.apart_because = Some(EXPANDS_IDS);
        }
        parts.add_whole();
        return Ok(());
    }
    message.remove("results");
    let repaired = Repaired { message: Message { others: message, results: [] }, others };
    (0..parts.requests().len()).try_for_each(|number| parts.add(number, |to| to.json(&repaired)))
}

fn no_message() -> BadBody {
    BadBody("has no message: a TRAPI answer needs one".to_owned())
}

/// Splits the answer to a merged query. No query gets a part if a result fits none, or if results
/// may be missing.
///
/// # Errors
/// If the body is no answer.
pub(super) fn split(trapi: &Trapi, parts: &mut Parts, habits: &mut Habits) -> Result<(), BadBody> {
    let requests = parts.requests();
    let body = parts.answer();
    let queries = requests.iter().map(|body| Query::parse(body)).collect::<Result<Vec<_>, _>>()?;
    let answer: Answer<'_> = read(&mut Json::from_slice(&body))?;
    if answer.is_of_newer_version() {
        habits.apart_because = Some(HAS_NEWER_VERSION);
        return Ok(());
    }
    let is_partial = answer.mentions_truncation() || answer.reports_an_error();
    let Answer { message, logs, others } = answer;
    let Message { results, knowledge_graph, auxiliary_graphs, others: in_message } =
        message.ok_or_else(no_message)?;
    let is_round = !results.is_empty() && results.len().is_multiple_of(ROUND_COUNT);
    let may_be_cut = is_partial || (is_round && results.len() >= habits.most_items);
    habits.most_items = habits.most_items.max(results.len());
    let graphs = knowledge_graph.map(|knowledge| Graphs::new(knowledge, auxiliary_graphs));
    let ids = Ids::new(queries.iter().enumerate().flat_map(|(number, query)| {
        query.pinned().flat_map(|(_, ids)| ids).map(move |id| (&*id.0, number))
    }));
    let mut splitter = Splitter {
        in_graph: Fields::new(graphs.as_ref().map(Graphs::others).unwrap_or_default(), &ids),
        graphs,
        assigned: Default::default(),
        unbound: Default::default(),
        in_message: Fields::new(in_message, &ids),
        others: Fields::new(others, &ids),
        logs: logs.map(|logs| Logs::new(logs, &ids)),
    };
    let own = splitter.assign(trapi, &Index::new(&queries), &results, habits);
    let Some(own) = own.filter(|_| !may_be_cut) else { return Ok(()) };
    for (number, ((request, query), results)) in requests.iter().zip(&queries).zip(own).enumerate()
    {
        parts.add(number, |to| splitter.write_part(to, number, request, query, &results))?;
    }
    Ok(())
}

impl Answer<'_> {
    fn is_of_newer_version(&self) -> bool {
        let version = parse_member::<Text<'_>>(&self.others, "schema_version").ok().flatten();
        version.is_some_and(|version| {
            let mut numbers = version.0.split(['.', '-']).map(|number| number.parse().unwrap_or(0));
            (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0)) > NEWEST_VERSION
        })
    }

    /// One id may have caused it, although the status of HTTP is 200.
    fn reports_an_error(&self) -> bool {
        let is_any_of = |value: &RawValue, words: &[&str]| {
            words.iter().any(|word| value.get().trim_matches('"').eq_ignore_ascii_case(word))
        };
        let status = self.others.get("status").filter(|status| !is_nothing(status));
        let logs = self.logs.and_then(|logs| parse::<Vec<Object<'_>>>(logs).ok());
        let mut levels = logs.iter().flatten().filter_map(|entry| entry.get("level"));
        status.is_some_and(|status| !is_any_of(status, &["success", "ok", "200", "complete"]))
            || levels.any(|level| is_any_of(level, &["error"]))
    }

    /// TRAPI has no field for this, so providers say it in words.
    fn mentions_truncation(&self) -> bool {
        let said = ["status", "description"].into_iter().filter_map(|name| self.others.get(name));
        said.chain(&self.logs).any(|text| text.get().to_ascii_lowercase().contains("truncat"))
    }
}

struct AssignedResult<'a> {
    /// What the result binds.
    bound: Vec<Part>,
    json: &'a RawValue,
}

/// An answer, with its results assigned to the queries.
struct Splitter<'a> {
    graphs: Option<Graphs<'a>>,
    assigned: Vec<AssignedResult<'a>>,
    /// The ids of the queries that the knowledge graph has, although no result binds them.
    unbound: HashSet<String>,
    /// The other fields of the knowledge graph, of the message, and of the answer.
    in_graph: Fields<'a>,
    in_message: Fields<'a>,
    others: Fields<'a>,
    logs: Option<Logs<'a>>,
}

impl<'a> Splitter<'a> {
    /// Returns the numbers of the results of each query. `None` if something fits no query.
    fn assign(
        &mut self,
        trapi: &Trapi,
        index: &Index<'_>,
        results: &[&'a RawValue],
        habits: &mut Habits,
    ) -> Option<Vec<Vec<usize>>> {
        let mut own: Vec<Vec<usize>> = vec![Vec::new(); index.count];
        for (number, &result) in results.iter().enumerate() {
            let bindings: Bindings<'_> = parse(result).ok()?;
            if trapi.expands_ids.is_none() && bindings.expands_an_id() {
                habits.apart_because = Some(EXPANDS_IDS);
                return None;
            }
            for query in index.queries(&bindings)? {
                own.get_mut(query)?.push(number);
            }
            let bound = self.graphs.as_ref().map(|graphs| graphs.parts(&bindings));
            let bound = bound.transpose().ok()?.unwrap_or_default();
            self.assigned.push(AssignedResult { bound, json: result });
        }
        if let Some(graphs) = &self.graphs {
            let mut all = Selection::new(graphs);
            for result in &self.assigned {
                all.add(&result.bound);
            }
            let unbound = all.other_nodes().filter(|ids| ids.iter().all(|id| index.has(id)));
            if unbound.is_none() {
                habits.apart_because = Some(HAS_UNBOUND_PARTS);
            }
            self.unbound = unbound?.into_iter().map(str::to_owned).collect();
        }
        Some(own)
    }

    /// Writes the answer to the query `number`, which has the results with these numbers.
    fn write_part(
        &self,
        to: &mut Writer<'_>,
        number: usize,
        request: &[u8],
        query: &Query<'_>,
        results: &[usize],
    ) -> Result<(), BadBody> {
        #[derive(Serialize)]
        struct Answer<'p, 'a> {
            message: Message<'p, 'a>,
            #[serde(skip_serializing_if = "Option::is_none")]
            logs: Option<Vec<&'p RawValue>>,
            #[serde(flatten)]
            others: Object<'a>,
        }
        #[derive(Serialize)]
        struct Message<'p, 'a> {
            query_graph: Option<&'p RawValue>,
            #[serde(skip_serializing_if = "Option::is_none")]
            knowledge_graph: Option<SelectedGraph<'p, 'a>>,
            #[serde(skip_serializing_if = "Option::is_none")]
            auxiliary_graphs: Option<Entries<'p>>,
            results: Vec<&'p RawValue>,
            #[serde(flatten)]
            others: Object<'a>,
        }
        let request: Object<'_> = serde_json::from_slice(request)?;
        let message: Option<Object<'_>> = parse_member(&request, "message")?;
        let results = results.iter().filter_map(|number| self.assigned.get(*number));
        let graphs = self.graphs.as_ref().map(|graphs| {
            let mut selection = Selection::new(graphs);
            for result in results.clone() {
                selection.add(&result.bound);
            }
            let ids = query.pinned().flat_map(|(_, ids)| ids).map(|id| &*id.0);
            let unbound = ids.filter(|id| self.unbound.contains(*id));
            selection.add(&unbound.filter_map(|id| graphs.node(id)).collect::<Vec<_>>());
            selection.finish(self.in_graph.of(number))
        });
        let (knowledge_graph, auxiliary_graphs) = graphs.unzip();
        let message = Message {
            query_graph: message.as_ref().and_then(|own| own.get("query_graph").copied()),
            knowledge_graph,
            auxiliary_graphs: auxiliary_graphs.filter(|graphs| !graphs.is_empty()),
            results: results.map(|result| result.json).collect(),
            others: self.in_message.of(number),
        };
        let logs = self.logs.as_ref().map(|logs| logs.of(number));
        to.json(&Answer { message, logs, others: self.others.of(number) })
    }
}
