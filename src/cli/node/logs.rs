//! The log of `turnstile node` and `turnstile force-new-cluster`. It goes to standard error,
//! because standard output is for results.

use std::fmt;
use std::io::{self, IsTerminal as _, Write};

use tracing_subscriber::Layer as _;
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::fmt::format::{DefaultFields, FormatFields, Writer};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::{SubscriberInitExt as _, TryInitError};

use crate::secrets::hide_in_json;
use crate::settings::{LogFilter, LogFormat};
use crate::spelling::{printable, safe_message};

/// Writes the fields of an event on one line, whatever text of callers they have.
struct PrintableFields;

impl<'writer> FormatFields<'writer> for PrintableFields {
    fn format_fields<R: RecordFields>(
        &self,
        mut writer: Writer<'writer>,
        fields: R,
    ) -> fmt::Result {
        let mut text = String::new();
        DefaultFields::new().format_fields(Writer::new(&mut text), fields)?;
        writer.write_str(&printable(&safe_message(&text)))
    }
}

/// Standard error for lines of JSON. The logger writes each in one call.
struct JsonLines;

impl Write for JsonLines {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(line);
        // Few lines change, and the others keep the order of their fields.
        let parsed = (safe_message(&text) != text).then(|| serde_json::from_slice(line).ok());
        let changed =
            parsed.flatten().map(|event| format!("{}\n", hide_in_json(event, safe_message)));
        io::stderr().write_all(changed.as_ref().map_or(line, String::as_bytes))?;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}

/// Writes the log to standard error from now on.
///
/// In JSON, each line is an object with `timestamp`, `level`, `target`, `message` and the fields of
/// the event. So no event may have a field with one of these names.
///
/// # Errors
/// If this process already has a log.
pub(crate) fn start(filter: LogFilter, format: LogFormat) -> Result<(), TryInitError> {
    let filter = Targets::new()
        // At the level `info`, ractor enters a span for every message to an actor.
        .with_target("ractor", filter.others.min(LevelFilter::WARN))
        .with_targets(filter.modules)
        .with_default(filter.others);
    let lines = tracing_subscriber::fmt::layer().with_writer(io::stderr);
    let lines = match format {
        LogFormat::Text => {
            let no_color = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
            lines
                .fmt_fields(PrintableFields)
                .with_ansi(io::stderr().is_terminal() && !no_color)
                .boxed()
        }
        LogFormat::Json => lines.with_writer(|| JsonLines).json().flatten_event(true).boxed(),
    };
    tracing_subscriber::registry().with(lines.with_filter(filter)).try_init()?;
    if format == LogFormat::Json {
        // A consumer of JSON lines cannot parse the default panic message.
        std::panic::set_hook(Box::new(
            |panic| tracing::error!(target: crate::LOG_TARGET, %panic, "a thread panicked"),
        ));
    }
    Ok(())
}
