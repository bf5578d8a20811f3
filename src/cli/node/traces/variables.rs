//! The variables of OpenTelemetry, whose names begin with `OTEL_`.
//!
//! Promises: each one is obeyed, here or by the SDK, or else gets a warning. No warning shows a
//! value, because headers and URLs may have secrets.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::num::NonZeroU32;
use std::time::Duration;

use http::HeaderName;
use opentelemetry::KeyValue;
use percent_encoding::percent_decode_str;

use super::spans_url;
use crate::spelling::{list, switch};

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);

const SERVICE_NAME: &str = "service.name";

const SAMPLERS: [&str; 3] = ["always_on", "always_off", "traceidratio"];

/// The values by their names without the prefix. An empty variable counts as not set.
pub(super) struct Variables(BTreeMap<String, String>);

impl Variables {
    pub(super) fn of(environment: &BTreeMap<OsString, OsString>) -> Self {
        let variables = environment.iter().filter_map(|(name, value)| {
            let name = name.to_str()?.strip_prefix("OTEL_")?;
            (!value.is_empty()).then(|| (name.to_owned(), value.to_string_lossy().into_owned()))
        });
        Self(variables.collect())
    }

    /// The variable that turns the export off, if one does.
    pub(super) fn disabled_by(&self) -> Option<&'static str> {
        if self.get("SDK_DISABLED").and_then(switch) == Some(true) {
            return Some("OTEL_SDK_DISABLED");
        }
        self.get("TRACES_EXPORTER")
            .filter(|exporter| is(exporter, "none"))
            .map(|_| "OTEL_TRACES_EXPORTER")
    }

    /// Whether the caller's `traceparent` is read.
    pub(super) fn propagates(&self) -> bool {
        self.get("PROPAGATORS").is_none_or(|value| !is(value, "none"))
    }

    /// How long one export may take.
    pub(super) fn timeout(&self) -> Duration {
        let names = ["EXPORTER_OTLP_TRACES_TIMEOUT", "EXPORTER_OTLP_TIMEOUT"];
        let stated = names.into_iter().find_map(|name| self.get(name)?.parse::<NonZeroU32>().ok());
        stated.map_or(DEFAULT_TIMEOUT, |millis| Duration::from_millis(millis.get().into()))
    }

    /// The attributes of the resource. The SDK would not decode their values, and would let them
    /// override `OTEL_SERVICE_NAME`.
    pub(super) fn resource(&self) -> Vec<KeyValue> {
        let mut all = BTreeMap::from([(SERVICE_NAME, "turnstile".to_owned())]);
        let stated = self.get("RESOURCE_ATTRIBUTES").unwrap_or_default();
        for (key, value) in list(stated).filter_map(pair) {
            all.insert(key, percent_decode_str(value).decode_utf8_lossy().into_owned());
        }
        all.extend(self.get("SERVICE_NAME").map(|name| (SERVICE_NAME, name.to_owned())));
        all.into_iter().map(|(key, value)| KeyValue::new(key.to_owned(), value)).collect()
    }

    /// The warnings for a node that sends its spans to `url`. One that sends none is warned only of
    /// the variables that name a collector.
    pub(super) fn warnings(&self, url: Option<&str>) -> Vec<String> {
        let warning = |(name, value): (&String, &String)| {
            let rule = match name.as_str() {
                "EXPORTER_OTLP_ENDPOINT" | "EXPORTER_OTLP_TRACES_ENDPOINT" => {
                    let is_same = url == Some(spans_url(value).as_str());
                    (!is_same).then_some("only the setting otlp_endpoint names the collector")
                }
                _ if url.is_none() => None,
                name => self.broken_rule(name, value),
            }?;
            Some(format!("OTEL_{name} is not obeyed: {rule}"))
        };
        self.0.iter().filter_map(warning).collect()
    }

    fn broken_rule(&self, name: &str, value: &str) -> Option<&'static str> {
        let is_header = |entry: &str| {
            pair(entry).is_some_and(|(name, _)| HeaderName::from_bytes(name.as_bytes()).is_ok())
        };
        // Each variable of the exporter also has a form for traces alone.
        let (is_obeyed, rule) = match name.replace("OTLP_TRACES_", "OTLP_").as_str() {
            "SERVICE_NAME" => return None,
            "SDK_DISABLED" => (switch(value).is_some(), "it must be true or false"),
            "TRACES_EXPORTER" => (is(value, "otlp"), "it must be otlp or none"),
            "METRICS_EXPORTER" | "LOGS_EXPORTER" => {
                (is(value, "none"), "a node exports only spans, so it must be none")
            }
            "PROPAGATORS" => (
                // The platform gets the header `baggage` as it gets any other.
                is(value, "none")
                    || list(value)
                        .filter(|propagator| !is(propagator, "baggage"))
                        .eq(["tracecontext"]),
                "a node reads only traceparent, so it must be tracecontext or none",
            ),
            "RESOURCE_ATTRIBUTES" => (
                list(value).all(|entry| pair(entry).is_some()),
                "each entry must be KEY=VALUE, and other entries are left out",
            ),
            "EXPORTER_OTLP_HEADERS" => (
                list(value).all(is_header),
                "each entry must be NAME=VALUE, and other entries are left out",
            ),
            "EXPORTER_OTLP_PROTOCOL" => (is(value, "http/protobuf"), "it must be http/protobuf"),
            "EXPORTER_OTLP_COMPRESSION" => (is(value, "none"), "it must be none"),
            "EXPORTER_OTLP_TIMEOUT" => {
                (value.parse::<NonZeroU32>().is_ok(), "it must be milliseconds, such as 10000")
            }
            "TRACES_SAMPLER" => (
                SAMPLERS.contains(&value.strip_prefix("parentbased_").unwrap_or(value)),
                "it must be always_on, always_off or traceidratio, or parentbased_ and one of them",
            ),
            "TRACES_SAMPLER_ARG" => (
                self.get("TRACES_SAMPLER").is_some_and(|sampler| sampler.ends_with("traceidratio"))
                    && value.parse().is_ok_and(|ratio: f64| (0.0..=1.0).contains(&ratio)),
                "it must be a ratio from 0 to 1, for a sampler that ends with traceidratio",
            ),
            "BSP_SCHEDULE_DELAY"
            | "BSP_MAX_QUEUE_SIZE"
            | "BSP_MAX_EXPORT_BATCH_SIZE"
            | "SPAN_ATTRIBUTE_COUNT_LIMIT"
            | "SPAN_EVENT_COUNT_LIMIT"
            | "SPAN_LINK_COUNT_LIMIT" => {
                (value.parse::<u32>().is_ok(), "it must be a whole number")
            }
            _ => (false, "a node has no such option, so remove it"),
        };
        (!is_obeyed).then_some(rule)
    }

    fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }
}

fn is(value: &str, word: &str) -> bool {
    value.trim().eq_ignore_ascii_case(word)
}

fn pair(entry: &str) -> Option<(&str, &str)> {
    let (key, value) = entry.split_once('=')?;
    Some((key.trim(), value.trim())).filter(|(key, value)| !key.is_empty() && !value.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variables(stated: &str) -> Variables {
        let pairs = stated.split(' ').filter_map(|one| one.split_once('='));
        let pairs = pairs.map(|(name, value)| (format!("OTEL_{name}").into(), value.into()));
        Variables::of(&pairs.collect())
    }

    #[test]
    fn a_variable_that_is_not_obeyed_gets_a_warning_without_its_value() {
        let url = Some("http://c:4318/v1/traces");
        let obeyed = variables(
            "EXPORTER_OTLP_ENDPOINT=http://c:4318/ EXPORTER_OTLP_TRACES_PROTOCOL=http/protobuf \
             EXPORTER_OTLP_HEADERS=a=b,c=d EXPORTER_OTLP_TIMEOUT=70 LOG_LEVEL= LOGS_EXPORTER=none \
             PROPAGATORS=tracecontext,baggage SDK_DISABLED=false BSP_MAX_QUEUE_SIZE=9 \
             TRACES_SAMPLER=parentbased_traceidratio TRACES_SAMPLER_ARG=0.5",
        );
        assert_eq!(obeyed.warnings(url), [""; 0]);
        assert_eq!((obeyed.disabled_by(), obeyed.timeout().as_millis()), (None, 70));
        assert_eq!(obeyed.warnings(None).len(), 1);
        let names = "SDK_DISABLED TRACES_EXPORTER METRICS_EXPORTER PROPAGATORS RESOURCE_ATTRIBUTES \
                     EXPORTER_OTLP_TRACES_ENDPOINT EXPORTER_OTLP_HEADERS EXPORTER_OTLP_PROTOCOL \
                     EXPORTER_OTLP_TRACES_COMPRESSION EXPORTER_OTLP_TIMEOUT TRACES_SAMPLER \
                     TRACES_SAMPLER_ARG BSP_SCHEDULE_DELAY EXPORTER_OTLP_CERTIFICATE";
        for name in names.split(' ') {
            let warnings = variables(&format!("{name}=hunter2")).warnings(url).concat();
            assert!(warnings.starts_with(&format!("OTEL_{name} is not")), "{name}: {warnings}");
            assert!(!warnings.contains("hunter2"), "{warnings}");
        }
    }

    #[test]
    fn the_service_is_named_by_its_variable_or_else_by_its_attribute() {
        for (stated, name) in [
            ("SERVICE_NAME=", "turnstile"),
            ("RESOURCE_ATTRIBUTES=service.name=a%20b", "a b"),
            ("RESOURCE_ATTRIBUTES=service.name=a SERVICE_NAME=b", "b"),
        ] {
            assert_eq!(variables(stated).resource(), [KeyValue::new(SERVICE_NAME, name)]);
        }
    }
}
