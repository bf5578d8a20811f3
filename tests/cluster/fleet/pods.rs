//! A Deployment of pods: node processes with addresses of their own, which find each other by DNS.

use std::io::Write as _;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use serde_json::{Value, json};

use crate::name_server::{NameServer, Record};
use crate::support::{
    ServerProcess, TEST_BUILD, eventually, free_addresses, remove_settings, temporary_directory,
    turnstile,
};

pub(crate) const NAME: &str = "pods.example";

/// The `heal_delay` of a fleet that states none. The default would make each run take minutes.
pub(crate) const DELAY: Duration = Duration::from_secs(4);

/// The longest time from the loss of a majority until a new cluster serves, without the delay.
pub(crate) const HEALED_WITHIN: Duration = Duration::from_secs(20);

/// How long a node may take to answer. One that is paused never does.
const REPLY_TIMEOUT: Duration = Duration::from_secs(3);

/// The public API of one pod.
#[derive(Debug, Clone)]
pub(crate) struct Api {
    pub(crate) address: SocketAddr,
    http: reqwest::Client,
}

impl Api {
    /// The status and the body of the response. `None` if there is none within `timeout`.
    pub(crate) async fn call(
        &self,
        path: &str,
        body: Option<Value>,
        timeout: Duration,
    ) -> Option<(u16, Value)> {
        let url = format!("http://{}{path}", self.address);
        let request = match body {
            Some(body) => self.http.post(url).json(&body),
            None => self.http.get(url),
        };
        let response = request.timeout(timeout).send().await.ok()?;
        Some((response.status().as_u16(), response.json().await.ok()?))
    }

    pub(crate) async fn get(&self, path: &str) -> Option<(u16, Value)> {
        self.call(path, None, REPLY_TIMEOUT).await
    }

    pub(crate) async fn is_ready(&self) -> bool {
        self.get("/readyz").await.is_some_and(|(status, _)| status == 200)
    }

    /// The status of the node. `Null` while it is starting.
    pub(crate) async fn status(&self) -> Value {
        let response = self.get("/v1/cluster").await;
        response.filter(|(status, _)| *status == 200).map_or(Value::Null, |(_, body)| body)
    }

    /// Whether a slot is free, and was taken.
    pub(crate) async fn take(&self, connection: &str, count: u32, seconds: u32) -> bool {
        let body = request(connection, count, seconds);
        self.call("/v1/try", Some(body), REPLY_TIMEOUT)
            .await
            .is_some_and(|(status, _)| status == 200)
    }

    /// Runs a command of the binary with this node.
    pub(crate) async fn command(&self, words: &str) -> Output {
        let mut command = turnstile(&words.split(' ').collect::<Vec<_>>());
        command.arg(format!("--node={}", self.address));
        tokio::task::spawn_blocking(move || command.output().unwrap()).await.unwrap()
    }

    /// Runs a command that must succeed, and returns what it prints.
    pub(crate) async fn succeed(&self, words: &str) -> String {
        let output = self.command(words).await;
        assert!(output.status.success(), "{words}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }
}

/// The body of an acquire.
pub(crate) fn request(connection: &str, count: u32, seconds: u32) -> Value {
    let limit = json!({ "requestCount": count, "windowSeconds": seconds });
    json!({ "platform": "test", "connection": connection, "rateLimit": limit })
}

/// Among the flags of a fleet, it has the pods run the example `connectors_worker`.
pub(crate) const WORKERS: &str = "workers";

/// The example with the flags of `node` as its variables.
fn worker_like(node: &Command) -> Command {
    let mut worker =
        Command::new(Path::new(TEST_BUILD).with_file_name("examples/connectors_worker"));
    remove_settings(&mut worker);
    for flag in node.get_args().filter_map(|word| word.to_str()?.strip_prefix("--")) {
        let (name, value) = flag.split_once('=').unwrap_or((flag, "true"));
        worker.env(format!("TURNSTILE_{}", name.replace('-', "_").to_uppercase()), value);
    }
    worker
}

pub(crate) struct Pod {
    pub(crate) api: Api,
    /// A server of its own, so that pods can get different answers.
    pub(crate) names: NameServer,
    /// Whether its name server keeps its answers when the records change.
    pub(crate) is_stale: bool,
    pub(crate) data: PathBuf,
    is_listed: bool,
    /// Its latest process, which may have ended.
    process: Option<ServerProcess>,
}

pub(crate) struct Fleet {
    pub(crate) pods: Vec<Pod>,
    flags: Vec<String>,
    /// The time to live of the records that new pods get, in seconds.
    pub(crate) ttl: u32,
    /// The pods that a stale cache lists, instead of those that are listed.
    pub(crate) frozen_records: Option<Vec<usize>>,
    pub(crate) peer_port: u16,
    public_port: u16,
    http: reqwest::Client,
    home: tempfile::TempDir,
}

impl Fleet {
    /// A fleet without pods. Its nodes get these flags, and a data directory unless one is
    /// `--memory`.
    pub(crate) fn new(flags: &[&str]) -> Self {
        let ports = free_addresses(2);
        let has_delay = flags.iter().any(|flag| flag.starts_with("--heal-delay"));
        let delay = (!has_delay).then(|| format!("--heal-delay={}s", DELAY.as_secs()));
        Self {
            pods: Vec::new(),
            flags: flags.iter().map(ToString::to_string).chain(delay).collect(),
            ttl: 1,
            frozen_records: None,
            peer_port: ports[0].port(),
            public_port: ports[1].port(),
            http: reqwest::Client::builder().no_proxy().build().unwrap(),
            home: temporary_directory(),
        }
    }

    /// A fleet of four pods, which all have the log.
    pub(crate) async fn of_four(flags: &[&str]) -> Self {
        let mut fleet = Self::new(flags);
        let pods = fleet.start(4);
        fleet.until_complete(&pods).await;
        fleet
    }

    /// Changes a flag for the nodes that start from now on.
    pub(crate) fn replace_flag(&mut self, old: &str, new: &str) {
        self.flags.retain(|flag| flag != old);
        self.flags.push(new.to_owned());
    }

    /// Creates a pod that neither runs nor is listed yet.
    pub(crate) fn add(&mut self) -> usize {
        let index = self.pods.len();
        let ip = Ipv4Addr::new(127, 0, 3, u8::try_from(index + 1).unwrap());
        self.pods.push(Pod {
            api: Api { address: (ip, self.public_port).into(), http: self.http.clone() },
            names: NameServer::start(self.ttl).unwrap(),
            is_stale: false,
            data: self.home.path().join(format!("pod-{index}")),
            is_listed: false,
            process: None,
        });
        index
    }

    /// Starts new pods together.
    pub(crate) fn start(&mut self, count: usize) -> Vec<usize> {
        let pods: Vec<usize> = (0..count).map(|_| self.add()).collect();
        self.run(&pods);
        pods
    }

    /// Lists these pods, and starts their nodes with the data that they have.
    pub(crate) fn run(&mut self, pods: &[usize]) {
        self.set_listed(pods, true);
        for index in pods {
            let pod = &mut self.pods[*index];
            let mut command = turnstile(&["node", "--expect=3", "--enable-fault-injection"]);
            command.args(&self.flags).args([
                format!("--listen={}", pod.api.address),
                format!("--peer-listen={}:{}", pod.api.address.ip(), self.peer_port),
                format!("--peers=dns:{NAME}:{}", self.peer_port),
                format!("--nameserver={}", pod.names.address()),
            ]);
            if !self.flags.iter().any(|flag| flag == "--memory") {
                command.arg(format!("--data={}", pod.data.display()));
            }
            if self.flags.iter().any(|flag| flag == WORKERS) {
                command = worker_like(&command);
            }
            pod.process = Some(ServerProcess::spawn(command.stdin(Stdio::piped())));
        }
    }

    pub(crate) fn set_listed(&mut self, pods: &[usize], is_listed: bool) {
        pods.iter().for_each(|index| self.pods[*index].is_listed = is_listed);
        let current = (0..self.pods.len()).filter(|index| self.pods[*index].is_listed).collect();
        let listed: Vec<usize> = self.frozen_records.clone().unwrap_or(current);
        let listed: Vec<IpAddr> = listed.iter().map(|pod| self.api(*pod).address.ip()).collect();
        for pod in self.pods.iter().filter(|pod| !pod.is_stale) {
            pod.names.set_records(NAME, listed.iter().copied().map(Record::Address));
        }
    }

    /// Kills these pods without a warning. They stay listed.
    pub(crate) fn kill(&mut self, pods: &[usize]) {
        pods.iter().for_each(|index| self.pods[*index].process.as_mut().unwrap().kill());
    }

    /// Does what the worker of an embedded node does on SIGTERM. Needs `--until-input-ends`.
    pub(crate) fn announce_stop(&mut self, pods: &[usize]) {
        for index in pods {
            let input = self.process(*index).process.0.stdin.as_mut().unwrap();
            input.write_all(b"stopping\n").unwrap();
        }
    }

    pub(crate) fn signal(&self, pods: &[usize], name: &str) {
        for index in pods {
            self.pods[*index].process.as_ref().unwrap().signal(name);
        }
    }

    /// Removes the pods that have ended from the records. Returns whether all of `pods` have.
    pub(crate) fn unlist_ended(&mut self, pods: &[usize]) -> bool {
        let mut ended = pods.to_vec();
        ended.retain(|index| {
            self.pods[*index].process.as_mut().is_none_or(ServerProcess::has_ended)
        });
        self.set_listed(&ended, false);
        ended.len() == pods.len()
    }

    pub(crate) fn api(&self, pod: usize) -> &Api {
        &self.pods[pod].api
    }

    pub(crate) fn process(&mut self, pod: usize) -> &mut ServerProcess {
        self.pods[pod].process.as_mut().unwrap()
    }

    pub(crate) fn log(&self, pod: usize) -> String {
        self.pods[pod].process.as_ref().map(ServerProcess::log).unwrap_or_default()
    }

    /// Sorts pods: the leader, the other voters, and the rest.
    pub(crate) async fn by_role(&self, pods: &[usize]) -> Vec<usize> {
        let mut ranked = Vec::new();
        for pod in pods {
            let status = self.api(*pod).status().await;
            ranked.push((status["isLeader"] != true, status["role"] != "voter", *pod));
        }
        ranked.sort_unstable();
        ranked.into_iter().map(|(.., pod)| pod).collect()
    }

    /// Splits pods into two voters and the rest. The first of the two is the leader.
    pub(crate) async fn two_voters_and_rest(&self, pods: &[usize]) -> (Vec<usize>, Vec<usize>) {
        let mut voters = self.by_role(pods).await;
        let rest = voters.split_off(2);
        (voters, rest)
    }

    /// Waits until these pods are ready, and are the owners of one cluster with three voters.
    /// Returns its id.
    pub(crate) async fn until_complete(&self, pods: &[usize]) -> Value {
        let mut cluster = Value::Null;
        eventually("the pods are one cluster", async || {
            cluster = self.api(pods[0]).status().await["cluster"].clone();
            for pod in pods {
                let status = self.api(*pod).status().await;
                let count = |field: &str| status[field].as_array().map(Vec::len);
                let is_complete = status["cluster"] == cluster
                    && count("voters") == Some(3)
                    && count("members") == Some(pods.len().min(5));
                if !is_complete || !self.api(*pod).is_ready().await {
                    return false;
                }
            }
            true
        })
        .await;
        cluster
    }
}
