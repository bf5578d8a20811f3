//! What the test programs and the benchmarks share.
//!
//! Tests run side by side on a busy machine, where any process may stall for a second or two. So
//! they wait for conditions (`polling`), and assert what happened instead of how fast (`timing`).

#![allow(dead_code, unused_imports, reason = "each program uses only a part of this module")]

mod budgets;
mod certificates;
mod deadline;
mod diagnosis;
mod distance;
mod events;
mod grpc;
mod http;
mod knowledge_provider;
mod knowledge_query;
mod nodes;
mod noise;
mod platform;
mod polling;
mod ports;
mod problem;
mod process;
mod requests;
mod server;
mod server_process;
mod size;
mod skip;
mod storage;
mod syncs;
mod timing;
mod tool;
mod tries;
mod waiters;

pub(crate) use budgets::{budget_of, wait_for_budget};
pub(crate) use certificates::Authority;
pub(crate) use deadline::{TIME_LIMIT, soon};
pub(crate) use diagnosis::Diagnosis;
pub(crate) use distance::start_proxy;
pub(crate) use events::subscribe;
pub(crate) use grpc::{acquire, connect, key};
pub(crate) use http::{HttpResponse, get, read_response, send_request, start_request};
pub(crate) use knowledge_provider::answer;
pub(crate) use knowledge_query::query;
pub(crate) use nodes::{cluster_node, memory_node, start_cluster, wait_until_complete};
pub(crate) use noise::{PREFACE, noise};
pub(crate) use platform::{call_platform, start_platform};
pub(crate) use polling::{Polling, eventually, wait_until};
pub(crate) use ports::free_addresses;
pub(crate) use process::{
    KillOnDrop, TEST_BUILD, binary, raise_descriptor_limit, remove_settings, send_signal,
    test_again, turnstile,
};
pub(crate) use requests::{acquire_request, try_request};
pub(crate) use server::Server;
pub(crate) use server_process::ServerProcess;
pub(crate) use size::short_or_long;
pub(crate) use skip::skip;
pub(crate) use storage::temporary_directory;
pub(crate) use syncs::{fail_syncs, inject_into_syncs};
pub(crate) use timing::{check_best_of_three, check_time, is_timed, stamped};
pub(crate) use tool::Tool;
pub(crate) use tries::{TryPatiently, repeat_if_stalled, try_over_grpc};
pub(crate) use waiters::wait_for_waiters;
