//! The fields of an upstream as flags of `turnstile upstreams set`.

use std::time::Duration;

use clap::builder::PossibleValuesParser;
use clap::{Arg, ArgAction, ArgMatches, Command, value_parser};

use super::route;
use crate::admin::{LimitList, limit_list};
use crate::gateway::{Declared, Field, FieldMut, Shape};
use crate::settings::upstream_fields::{UpstreamFields, bytes, entries};
use crate::spelling::{duration, switch};
use crate::wire::fields::{to_duration, to_limit};
use crate::wire::v1;

/// The flag, without its dashes, for the path of a field in the message.
pub(super) fn flag_name(path: &str) -> String {
    path.replace(['_', '.'], "-")
        .replace("rate-limits", "limit")
        .replace("batching-format", "batching")
        .replace("routes", "route")
        .replace("scopes", "scope")
}

/// What applies if the field is not set.
pub(super) fn default_of<M: Declared>(field: &Field<M>) -> Option<String> {
    field.inspect(|place| match place {
        FieldMut::Number(_, bounds) => Some(bounds.default.to_string()),
        FieldMut::Size(_, default) => Some(default.to_string()),
        FieldMut::Span(_, bounds) => Some(format!("{:?}", bounds.default)),
        FieldMut::Required(_)
        | FieldMut::Text(_)
        | FieldMut::List(_)
        | FieldMut::Limits(_)
        | FieldMut::Switch(_)
        | FieldMut::YesOrNo(_)
        | FieldMut::Amount(_)
        | FieldMut::Batching(_)
        | FieldMut::Routes(_)
        | FieldMut::Scopes(_) => field.unset.map(str::to_owned),
    })
}

/// The flags of a field. `within` is the path of its message.
fn flags<M: Declared>(within: &str, field: &Field<M>) -> Vec<Arg> {
    let name = flag_name(&format!("{within}{}", field.key));
    let default = default_of(field).map(|value| format!(" [default: {value}]")).unwrap_or_default();
    let flag = Arg::new(name.clone()).long(name.clone()).help(format!("{}{default}", field.text));
    let with_value = |usual| flag.clone().value_name(field.value_name.unwrap_or(usual));
    let switch = |text: &str| switch(text).ok_or("it must be true or false");
    field.inspect(|place| {
        vec![match (place, field.shape) {
            (FieldMut::Batching(_), _) => return all_flags::<v1::Batching>("batching."),
            (_, Shape::OneOf(names)) => {
                with_value("NAME").value_parser(PossibleValuesParser::new(names))
            }
            (FieldMut::Required(_) | FieldMut::Text(_), _) => with_value("TEXT"),
            (FieldMut::List(_), _) => with_value("TEXT,…").action(ArgAction::Append),
            (FieldMut::Limits(_), _) => with_value("LIMIT")
                .help(format!(
                    "{}. Repeat it for each, such as 500/60s or 30000/60s:tokens",
                    field.text
                ))
                .action(ArgAction::Append)
                .value_parser(limit_list)
                .allow_hyphen_values(true),
            (FieldMut::Routes(_), _) => with_value("ROUTE")
                .help(format!(
                    "{}. Repeat it for each, such as 'GET /search/* queue=search limit=30/60s'",
                    field.text
                ))
                .action(ArgAction::Append)
                .value_parser(route::parse),
            (FieldMut::Scopes(_), _) => with_value("SCOPE")
                .help(format!(
                    "{}. Repeat it for each, such as 'user by=credential limit=100/60s'",
                    field.text
                ))
                .action(ArgAction::Append)
                .value_parser(route::parse_scope),
            (FieldMut::Number(..) | FieldMut::Amount(_), _) => {
                with_value("NUMBER").value_parser(value_parser!(u32))
            }
            (FieldMut::Size(..), _) => with_value("BYTES").value_parser(bytes),
            (FieldMut::Span(..), _) => with_value("SPAN").value_parser(duration),
            (FieldMut::Switch(_), _) => flag.clone().action(ArgAction::SetTrue),
            (FieldMut::YesOrNo(_), _) => with_value("true|false")
                .num_args(0..=1)
                .default_missing_value("true")
                .value_parser(switch),
        }]
    })
}

fn all_flags<M: Declared>(within: &str) -> Vec<Arg> {
    M::FIELDS.iter().flat_map(|field| flags(within, field)).collect()
}

fn read<M: Declared>(within: &str, matches: &ArgMatches) -> M {
    let mut message = M::default();
    for field in M::FIELDS {
        let id = &flag_name(&format!("{within}{}", field.key));
        match (field.place)(&mut message) {
            FieldMut::Required(text) => *text = matches.get_one(id).cloned().unwrap_or_default(),
            FieldMut::Text(text) => *text = matches.get_one(id).cloned(),
            FieldMut::List(texts) => *texts = entries(matches.get_many(id).unwrap_or_default()),
            FieldMut::Limits(limits) => {
                let lists = matches.get_many::<LimitList>(id).unwrap_or_default();
                limits.extend(lists.flat_map(|list| list.iter()).map(to_limit));
            }
            FieldMut::Routes(routes) => {
                routes.extend(matches.get_many(id).unwrap_or_default().cloned())
            }
            FieldMut::Scopes(scopes) => {
                scopes.extend(matches.get_many(id).unwrap_or_default().cloned())
            }
            FieldMut::Number(number, _) | FieldMut::Amount(number) => {
                *number = matches.get_one(id).copied()
            }
            FieldMut::Size(size, _) => *size = matches.get_one(id).copied(),
            FieldMut::Span(span, _) => {
                *span = matches.get_one::<Duration>(id).copied().map(to_duration);
            }
            FieldMut::Switch(is_on) => *is_on = matches.get_flag(id),
            FieldMut::YesOrNo(answer) => *answer = matches.get_one(id).copied(),
            FieldMut::Batching(batching) => {
                let given: v1::Batching = read("batching.", matches);
                *batching = (given != v1::Batching::default()).then_some(given);
            }
        }
    }
    message
}

/// The fields that flags have set.
#[derive(Debug)]
pub(super) struct UpstreamFlags(pub(super) UpstreamFields);

impl clap::Args for UpstreamFlags {
    fn augment_args(command: Command) -> Command {
        command.args(all_flags::<v1::Upstream>(""))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl clap::FromArgMatches for UpstreamFlags {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self(UpstreamFields(read("", matches))))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
