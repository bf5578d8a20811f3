//! What a row needs on this machine, and how to install it.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::callers::NODE_FOLDER;
use crate::limiter::Limiter;
use crate::load::Callers;
use crate::row::Row;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Tool {
    Redis,
    Etcd,
    Throttlecrab,
    Nginx,
    Wrk,
    NodePackages,
    PythonPackages,
}

/// Removes the rows that cannot run, and returns a notice for each tool that is missing.
pub fn skip_missing(rows: &mut Vec<Row>) -> Vec<String> {
    let mut missing: BTreeSet<Tool> = rows.iter().flat_map(|&row| needed_by(row)).collect();
    missing.retain(|tool| !tool.is_installed());
    rows.retain(|&row| needed_by(row).all(|tool| !missing.contains(&tool)));
    missing.iter().map(|tool| format!("skipped: the rows that need {}", tool.remedy())).collect()
}

fn needed_by(row: Row) -> impl Iterator<Item = Tool> {
    let server = match row.limiter {
        Limiter::RedisLog
        | Limiter::RedisGcra
        | Limiter::RedisDurable
        | Limiter::RedisPolled
        | Limiter::BullMq
        | Limiter::Bottleneck
        | Limiter::Limits => Some(Tool::Redis),
        Limiter::Etcd => Some(Tool::Etcd),
        Limiter::Throttlecrab => Some(Tool::Throttlecrab),
        // nginx is also the upstream.
        Limiter::Nginx | Limiter::Gateway => Some(Tool::Nginx),
        Limiter::OneNode
        | Limiter::ThreeNodes
        | Limiter::ThreeDurable
        | Limiter::NodeInEachPod
        | Limiter::FromRust => None,
    };
    let callers = match row.load.callers {
        Callers::Rust | Callers::PlainSessions | Callers::Fleet { .. } => None,
        Callers::Node => Some(Tool::NodePackages),
        Callers::PythonThread | Callers::PythonTasks => Some(Tool::PythonPackages),
        Callers::Wrk => Some(Tool::Wrk),
    };
    server.into_iter().chain(callers)
}

impl Tool {
    fn is_installed(self) -> bool {
        let run = |program: &str, arguments: &[&str]| {
            let mut command = Command::new(program);
            command.args(arguments).stdout(Stdio::null()).stderr(Stdio::null()).status()
        };
        // Some of them fail after they have printed their version.
        let exists = |program| run(program, &["--version"]).is_ok();
        match self {
            Self::Redis => exists("redis-server"),
            Self::Etcd => exists("etcd"),
            Self::Throttlecrab => exists("throttlecrab-server"),
            Self::Nginx => exists("nginx"),
            Self::Wrk => exists("wrk"),
            Self::NodePackages => {
                exists("node") && Path::new(NODE_FOLDER).join("node_modules/bullmq").exists()
            }
            Self::PythonPackages => run("python3", &["-c", "import h2, hiredis, limits"])
                .is_ok_and(|status| status.success()),
        }
    }

    /// Its name, and how to get it.
    const fn remedy(self) -> &'static str {
        match self {
            Self::Redis => "Redis: apt-get install redis-server",
            Self::Etcd => "etcd: apt-get install etcd-server",
            Self::Throttlecrab => {
                "throttlecrab: apt-get install protobuf-compiler, and make bench compiles it"
            }
            // Installing the package would start its service.
            Self::Nginx => {
                "nginx: cd target && apt-get download nginx && dpkg -x nginx_*.deb programs"
            }
            Self::Wrk => "wrk: apt-get install wrk",
            Self::NodePackages => {
                "packages of Node.js: install Node 26 with npm, and make bench adds them"
            }
            Self::PythonPackages => {
                "packages of Python: apt-get install python3-venv, and make bench adds them"
            }
        }
    }
}
