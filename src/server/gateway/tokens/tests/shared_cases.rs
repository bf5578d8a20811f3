//! The cases that the gateway shares with the adaptors of the clients.

use axum::http::StatusCode;
use serde_json::Value;

use super::*;

fn cases(kind: &str) -> Vec<Value> {
    let mut text = include_str!("../../../../../tests/support/data/tokens/cases.json");
    text = text.split_at(text.find("\"operations\"").unwrap()).1;
    let mut expanded = String::from("{");
    while let Some((before, rest)) = text.split_once("{{") {
        let (repetition, after) = rest.split_once("}}").unwrap();
        let (part, count) = repetition.split_once('*').unwrap();
        expanded.push_str(before);
        expanded.push_str(&part.repeat(count.parse().unwrap()));
        text = after;
    }
    let all: Value = serde_json::from_str(&(expanded + text)).unwrap();
    all[kind].as_array().unwrap().clone()
}

fn operation(case: &Value) -> Operation {
    let method = case["method"].as_str().unwrap_or("POST").parse().unwrap();
    Operation::of(&method, "https://a.example", case["path"].as_str().unwrap(), None)
}

#[test]
fn only_operations_that_generate_or_embed_use_tokens() {
    for case in cases("operations") {
        let uses = match operation(&case) {
            Operation::Generates => "input and output",
            Operation::Embeds => "input",
            Operation::Free | Operation::Uploads => "nothing",
        };
        assert_eq!(case["uses"], uses, "{case}");
    }
}

#[test]
fn every_form_of_input_is_estimated() {
    for case in cases("requests") {
        let demand = read(case["body"].to_string().as_bytes()).demand();
        for accounting in ACCOUNTINGS {
            let charge = Estimate::new(demand, operation(&case), accounting, 1000).charge(0);
            assert_eq!(case["input"], charge.input.unwrap(), "{}", case["name"]);
            assert_eq!(
                case["tokens"][accounting.name()],
                charge.tokens.unwrap(),
                "{}",
                case["name"]
            );
        }
    }
}

#[test]
fn a_call_costs_what_its_response_shows() {
    let request =
        read(format!(r#"{{"max_tokens":1000,"input":"{}"}}"#, "abc ".repeat(100)).as_bytes());
    for case in cases("responses") {
        let mut reader = response_with(&[("content-type", case["contentType"].as_str().unwrap())]);
        for part in case["body"].as_array().unwrap() {
            reader.push(part.as_str().unwrap().as_bytes());
        }
        reader.end(case["breaksOff"] != true);
        let status: StatusCode = case["status"].to_string().parse().unwrap();
        let [usage, openai] = [TokenAccounting::Usage, TokenAccounting::Openai].map(|accounting| {
            let estimate = estimate_of(&request, accounting);
            let charged = estimate.charge(0).cost(1);
            if status.is_success() {
                estimate.after_answer(charged, reader.report())
            } else {
                estimate.after_error(charged, status)
            }
        });
        assert_eq!(case["usage"]["input"], usage.input_tokens, "{}", case["name"]);
        assert_eq!(case["usage"]["output"], usage.output_tokens, "{}", case["name"]);
        assert_eq!(case["openai"], openai.tokens, "{}", case["name"]);
    }
}
