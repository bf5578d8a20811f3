//! The adapter of the Rust client for the conformance cases. `tests/clients/conformance/README.md`
//! describes the lines that it reads and writes.

#![allow(
    clippy::indexing_slicing,
    clippy::panic,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "an adapter stops at the first surprise"
)]

use std::collections::HashMap;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use turnstile::client::{OnUnreachable, ReconcileError};
use turnstile::{
    AcquireError, Connection, Dimension, Follow, Hold, Niceness, Observation, Permit, RateLimit,
    Reading, Request, Scope, Throttler, TimeZone,
};

const PARTS: [&str; 16] = [
    "errors",
    "deadlines",
    "tries",
    "tickets",
    "request-ids",
    "start-reports",
    "heartbeats",
    "tokens",
    "late-returns",
    "owners",
    "backlogs",
    "closing",
    "scopes",
    "holds",
    "calendar-quotas",
    "readings",
];

type BadInput = Box<dyn std::error::Error + Send + Sync>;

/// A client, and the tasks of its calls.
struct Client {
    throttler: Throttler,
    tasks: Vec<JoinHandle<()>>,
}

/// One call of the program, and the later commands about it.
struct Call {
    command: Value,
    commands: mpsc::UnboundedReceiver<Value>,
    has_reported_loss: bool,
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let (lines, mut incoming) = mpsc::unbounded_channel();
    std::thread::spawn(move || {
        for line in std::io::stdin().lines() {
            lines.send(serde_json::from_str::<Value>(&line.unwrap()).unwrap()).unwrap();
        }
    });
    println!("{}", json!({ "parts": PARTS }));
    let mut clients = HashMap::new();
    let mut calls = HashMap::new();
    while let Some(command) = incoming.recv().await {
        let client = command["client"].to_string();
        let call = command["call"].to_string();
        let ack = json!({ "ack": command["id"] });
        match text(&command["do"]) {
            "ping" => {}
            "open" => {
                let nodes = command["nodes"].as_array().unwrap().iter();
                let nodes = nodes.map(|node| format!("http://{}", text(node)));
                let throttler = Throttler::connect(nodes).lazy().unwrap();
                clients.insert(client, Client { throttler, tasks: Vec::new() });
            }
            "close" => clients.remove(&client).unwrap().tasks.iter().for_each(JoinHandle::abort),
            "acquire" | "throttle" | "try" | "take_over" => {
                let (sender, commands) = mpsc::unbounded_channel();
                let Client { throttler, tasks } = clients.get_mut(&client).unwrap();
                let begun = Call { command, commands, has_reported_loss: false };
                tasks.push(tokio::spawn(begun.run(throttler.clone())));
                calls.insert(call, sender);
            }
            // The call may have ended with an error.
            _ => drop(calls[&call].send(command)),
        }
        // The task of the call gets its turn first.
        tokio::task::yield_now().await;
        println!("{ack}");
    }
}

impl Call {
    async fn run(mut self, throttler: Throttler) {
        let command = self.command.clone();
        if command["do"] == "take_over" {
            if let Err(error) = self.take_over(&throttler).await {
                report(&command, "error", describe(&error));
            }
            return;
        }
        let connection = match connection_of(&command) {
            Ok(connection) => connection,
            Err(invalid) => {
                let fields = json!({ "reason": "BAD_INPUT", "message": invalid.to_string() });
                return report(&command, "error", fields);
            }
        };
        let ticket = command["ticket"].as_str().map(|ticket| ticket.parse().unwrap());
        let mut request = with_options(throttler.request(&connection), &command);
        if let Some(ticket) = &ticket {
            request = request.ticket(ticket);
        }
        let outcome = match text(&command["do"]) {
            "acquire" => self.acquire(request).await,
            "throttle" => self.throttle(request).await,
            _ => request.try_throttle(|| async {}).await.map(|ran| {
                report(&command, if ran.is_some() { "ran" } else { "skipped" }, json!({}));
            }),
        };
        match outcome {
            Ok(()) => {}
            Err(AcquireError::HoldLost) => report(&command, "lost", json!({})),
            Err(error) => report(&command, "error", describe(&error)),
        }
    }

    async fn acquire(&mut self, request: Request<'_>) -> Result<(), AcquireError> {
        let mut permit = tokio::select! {
            // The only command for a waiting call is `cancel`.
            biased;
            _ = self.commands.recv() => return Ok(()),
            permit = request.acquire() => permit?,
        };
        report(&self.command, "granted", json!({ "wants_readings": permit.wants_readings() }));
        loop {
            let command = self.next_command(permit.hold()).await;
            match text(&command["do"]) {
                "start" => {
                    permit.start();
                    continue;
                }
                "observe" => {
                    permit.observe(observation_of(&command));
                    continue;
                }
                "done" => permit.done(),
                "hand_on" => {
                    report(&self.command, "handed_on", json!({ "permit": permit.hand_on() }))
                }
                "reconcile" => self.reconcile(permit, number(&command["tokens"])).await?,
                _ => permit.give_back(),
            }
            return Ok(());
        }
    }

    async fn take_over(&mut self, throttler: &Throttler) -> Result<(), AcquireError> {
        let hold = throttler.take_over(text(&self.command["permit"])).await?;
        report(&self.command, "held", json!({}));
        // The only command for such a hold is `done`.
        self.next_command(Some(&hold)).await;
        hold.end().await.map(drop)
    }

    /// Meanwhile, it reports the loss of the hold.
    async fn next_command(&mut self, hold: Option<&Hold>) -> Value {
        if let Some(hold) = hold.filter(|_| !self.has_reported_loss) {
            tokio::select! {
                command = self.commands.recv() => return command.unwrap(),
                () = hold.lost() => report(&self.command, "lost", json!({})),
            }
            self.has_reported_loss = true;
        }
        self.commands.recv().await.unwrap()
    }

    async fn reconcile(&mut self, permit: Permit, tokens: u32) -> Result<(), AcquireError> {
        let reconciled = tokio::select! {
            biased;
            reconciled = permit.try_reconcile(tokens) => reconciled,
            _ = self.commands.recv() => return Ok(()),
        };
        match reconciled {
            Ok(it) => {
                let fields =
                    json!({ "refunded": it.refunded.tokens, "overage": it.overage.tokens });
                report(&self.command, "reconciled", fields);
            }
            Err(ReconcileError::LedgerUnavailable(error)) => return Err(error),
            Err(_) => report(&self.command, "error", json!({ "reason": "NOT_OPEN" })),
        }
        Ok(())
    }

    /// A function in Rust does not throw. A call that fails without an answer is a dropped future.
    async fn throttle(&mut self, request: Request<'_>) -> Result<(), AcquireError> {
        let (returns, returned) = tokio::sync::oneshot::channel();
        let mut call = Box::pin(request.throttle(|| {
            report(&self.command, "granted", json!({}));
            returned
        }));
        let command = tokio::select! {
            failed = &mut call => return failed.map(drop),
            command = self.commands.recv() => command.unwrap(),
        };
        if command["do"] == "done" {
            returns.send(()).unwrap();
            call.await?.unwrap();
            if self.command.get("report_return").is_some() {
                report(&self.command, "returned", json!({}));
            }
        }
        Ok(())
    }
}

fn connection_of(command: &Value) -> Result<Connection, BadInput> {
    let mut limits = limits_of(command)?.into_iter();
    let platform = text(&command["platform"]);
    let name = text(&command["connection"]);
    let first = Connection::new(platform, name, limits.next().unwrap())?;
    let mut connection = limits.try_fold(first, Connection::and_limit)?;
    for given in command["scopes"].as_array().into_iter().flatten() {
        let scope = Scope::new(text(&given["name"]), limits_of(given)?)?;
        let cost = given.get("cost").filter(|cost| !cost.is_null()).map(number);
        connection = connection.and_scope(cost.into_iter().try_fold(scope, Scope::with_cost)?)?;
    }
    if let Some(key) = command["fairness_key"].as_str() {
        connection = connection.with_fairness_key(key)?;
    }
    let weight = command.get("fairness_weight").map(number);
    Ok(weight.into_iter().try_fold(connection, Connection::with_fairness_weight)?)
}

/// The limits of a command, or of one of its scopes.
fn limits_of(owner: &Value) -> Result<Vec<RateLimit>, BadInput> {
    owner["limits"].as_array().unwrap().iter().map(limit_of).collect()
}

fn limit_of(fields: &Value) -> Result<RateLimit, BadInput> {
    let window = seconds(&fields["window"]);
    let limit = match (window, fields["per"].as_str(), fields.get("max_concurrent")) {
        (Some(window), None, None) => RateLimit::new(number(&fields["count"]), window)?,
        (None, Some(period), None) => {
            let zone = fields["time_zone"].as_str().map_or(Ok(TimeZone::UTC), TimeZone::named)?;
            RateLimit::per(number(&fields["count"]), period.parse()?, zone)?
        }
        (None, None, Some(max)) => RateLimit::concurrent(number(max))?,
        _ => return Err("no constructor mixes the kinds of limits".into()),
    };
    let limit = seconds(&fields["lease"]).into_iter().try_fold(limit, RateLimit::with_lease)?;
    let follow = fields.get("follow").map(follow_of).transpose()?;
    Ok(follow.into_iter().try_fold(limit, RateLimit::following)?.counting(dimension_of(fields)))
}

fn dimension_of(fields: &Value) -> Dimension {
    let named =
        Dimension::ALL.into_iter().find(|dimension| fields["dimension"] == dimension.name());
    named.unwrap_or(Dimension::Units)
}

fn follow_of(fields: &Value) -> Result<Follow, BadInput> {
    let whole = |name| fields.get(name).cloned().map(serde_json::from_value::<u32>).transpose();
    let mut follow = Follow::new();
    follow.leave_percent = whole("leave_percent")?;
    follow.up_to = whole("up_to")?;
    follow.source = fields["source"].as_str().map(str::parse).transpose()?;
    Ok(follow)
}

fn observation_of(command: &Value) -> Observation {
    let list = |name| command[name].as_array().into_iter().flatten();
    let status = command["status"].as_u64().unwrap_or_default().try_into().unwrap();
    let headers = list("headers").map(|header| (text(&header[0]), text(&header[1])));
    let head = Observation::of_response(status, headers);
    let all = list("readings").map(reading_of).fold(head, Observation::with_reading);
    seconds(&command["max_pause"]).into_iter().fold(all, Observation::with_max_pause)
}

fn reading_of(fields: &Value) -> Reading {
    let [limit, remaining] = ["limit", "remaining"].map(|name| fields[name].as_f64().unwrap());
    let reading = Reading::new(limit, remaining).counting(dimension_of(fields));
    let reading =
        fields["refill_per_second"].as_f64().into_iter().fold(reading, Reading::refilling);
    let reading =
        seconds(&fields["reset_seconds"]).into_iter().fold(reading, Reading::resetting_in);
    let source = fields["source"].as_str().map(|name| name.parse().unwrap());
    source.into_iter().fold(reading, Reading::of_source)
}

fn with_options<'a>(request: Request<'a>, command: &Value) -> Request<'a> {
    let options = command.as_object().unwrap().iter();
    options.fold(request, |request, (name, value)| match name.as_str() {
        "niceness" => request.niceness(Niceness::new(number(value))),
        "cost" => request.cost(number(value)),
        "tokens" => request.tokens(number(value)),
        "request_id" => request.request_id(text(value).parse().unwrap()),
        "timeout" => request.timeout(seconds(value).unwrap()),
        "max_wait" => request.max_wait(seconds(value).unwrap()),
        "defer_after" => request.defer_after(seconds(value).unwrap()),
        "fail_open" if value == true => request.on_unreachable(OnUnreachable::Open),
        _ => request,
    })
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the other errors have no name in the cases")]
fn describe(error: &AcquireError) -> Value {
    let mut fields = json!({ "message": error.to_string(), "scope": error.scope() });
    if let Some(retry_after) = error.retry_after() {
        fields["retry_after"] = retry_after.as_secs_f64().into();
    }
    fields["reason"] = Value::from(match error.without_scope() {
        AcquireError::Invalid(_) | AcquireError::MissingTokens { .. } => "BAD_INPUT",
        // `InvalidInput` has only the rules that this release knows.
        AcquireError::Refused { reason, .. } if reason == "BAD_INPUT" => "BAD_INPUT",
        AcquireError::CostOverLimit { .. } => "COST_OVER_LIMIT",
        AcquireError::NotNow { .. } => "NOT_NOW",
        AcquireError::Deferred { ticket, .. } => {
            fields["ticket"] = ticket.to_string().into();
            "DEFERRED"
        }
        AcquireError::BoundReached { .. } => "BOUND_REACHED",
        AcquireError::DeadlineExceeded { .. } => "DEADLINE_EXCEEDED",
        AcquireError::LimitsDiffer { .. } => "LIMITS_DIFFER",
        AcquireError::RequestIdReused => "REQUEST_ID_REUSED",
        AcquireError::AlreadyGranted => "ALREADY_GRANTED",
        AcquireError::Superseded => "SUPERSEDED",
        AcquireError::HoldLost => "NOT_HELD",
        AcquireError::Unavailable { .. } | AcquireError::Unreachable { .. } => "UNAVAILABLE",
        AcquireError::UpgradeNeeded { .. } => "UPGRADE_NEEDED",
        AcquireError::Refused { .. } => "REFUSED",
        _ => "",
    });
    fields
}

fn report(command: &Value, result: &str, mut fields: Value) {
    fields["call"] = command["call"].clone();
    fields["result"] = result.into();
    println!("{fields}");
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn number(value: &Value) -> u32 {
    value.as_u64().unwrap().try_into().unwrap()
}

fn seconds(value: &Value) -> Option<Duration> {
    value.as_f64().map(Duration::from_secs_f64)
}
