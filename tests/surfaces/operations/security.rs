//! TLS and roles, with real processes.

use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use rcgen::date_time_ymd;
use tokio::io::AsyncReadExt as _;
use turnstile::client::Credentials;
use turnstile::{Connection, RateLimit, Throttler};
use turnstile_server::api::{ACCESS_RULES, Needed};

use crate::support::{
    Authority, HttpResponse, ServerProcess, TIME_LIMIT, eventually, free_addresses, is_timed,
    raise_descriptor_limit, send_request, soon, start_proxy, start_request, temporary_directory,
    turnstile, wait_until,
};

const ROLES: [&str; 3] = ["client", "reader", "operator"];

/// Makes a token with `turnstile token`. Returns it with its line of the access file.
fn make_token(args: &[&str]) -> (String, String) {
    let output = turnstile(&[&["token"], args].concat()).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let line = |number| text.lines().nth(number).unwrap().trim().to_owned();
    (line(1), line(3))
}

/// Makes a token for each role, and writes the access file.
fn write_access_file(path: &Path) -> [String; 3] {
    let mut lines = String::new();
    let tokens = ROLES.map(|role| {
        let (token, line) = make_token(&[role, "tests"]);
        lines.push_str(&format!("{line}\n"));
        token
    });
    std::fs::write(path, lines).unwrap();
    tokens
}

/// The roles that a call needs, by the guide.
fn may_call(needed: Needed, role: &str) -> bool {
    match needed {
        Needed::Nothing | Needed::AnyRole => true,
        Needed::Client => role != "reader",
        Needed::Reader => role != "client",
        Needed::Operator => role == "operator",
    }
}

async fn call(address: SocketAddr, method: &str, path: &str, token: &str) -> HttpResponse {
    let header = format!("Turnstile-Token: {token}");
    let is_grpc = path.starts_with("/turnstile.") || path.starts_with("/grpc.");
    let headers = [(&*header, !token.is_empty()), ("Content-Type: application/grpc", is_grpc)];
    let headers: Vec<&str> = headers.iter().filter(|(_, is)| *is).map(|(line, _)| *line).collect();
    send_request(address, method, path, &headers, b"").await
}

#[tokio::test]
async fn each_call_is_refused_without_its_role() {
    let home = temporary_directory();
    let file = home.path().join("access");
    let tokens = write_access_file(&file);
    let args = ["node", "--memory", "--listen=127.0.0.1:0", "--access-file"];
    let node = ServerProcess::start(turnstile(&args).arg(&file));
    let further = [
        ("POST", "/turnstile.v1.AdminService/ResetConnection", Needed::Operator),
        ("POST", "/turnstile.v1.AdminService/EndColdStartWait", Needed::Operator),
        ("POST", "/turnstile.v1.AdminService/Unknown", Needed::Operator),
        ("GET", "/unknown", Needed::AnyRole),
    ];
    let rules = ACCESS_RULES.iter().map(|rule| (rule.method, rule.path, rule.needs));
    // A segment of the caller's may be the last one of another route.
    let segments = ["x", "query", "meta_knowledge_graph", "heartbeat", "penalize"];
    let cases = rules.chain(further).flat_map(|rule @ (_, path, _)| {
        let count = if path.contains('*') && !path.contains(".v1") { segments.len() } else { 1 };
        segments.into_iter().take(count).map(move |segment| (rule, segment))
    });
    for ((method, path, needs), segment) in cases {
        let method = if method == "*" { "POST" } else { method };
        let path = path.replace("**", segment).replace('*', segment);
        let is_refused = async |token: &str| {
            let answer = call(node.address(), method, &path, token).await;
            // PERMISSION_DENIED and UNAUTHENTICATED, for paths of gRPC.
            matches!(answer.status, 401 | 403)
                || matches!(answer.header("grpc-status"), Some("7" | "16"))
        };
        for (role, token) in ROLES.iter().zip(&tokens) {
            let is_allowed = !is_refused(token).await;
            assert_eq!(is_allowed, may_call(needs, role), "{method} {path} by a {role}");
        }
        for token in ["", "unknown"] {
            assert_eq!(is_refused(token).await, needs != Needed::Nothing, "{method} {path}");
        }
    }

    let refused = call(node.address(), "PUT", "/v1/limits/p/c", &tokens[1]).await;
    let detail = "\"tests\" has the role reader: this call needs operator";
    assert_eq!((refused.status, &refused.json()["detail"]), (403, &detail.into()));
    // The commands send the token of the environment.
    let status = |token: &str| {
        let address = node.address().to_string();
        let mut command = turnstile(&["status", "--node", &address]);
        command.env("TURNSTILE_TOKEN", token).output().unwrap()
    };
    assert!(status(&tokens[1]).status.success());
    let refused = String::from_utf8(status("unknown").stdout).unwrap();
    assert!(refused.contains("the token is not one of this node's callers"), "{refused}");

    let token_file = home.path().join("token");
    std::fs::write(&token_file, &tokens[1]).unwrap();
    let address = node.address().to_string();
    let args = ["status", "--node", &address, "--token-file"];
    assert!(turnstile(&args).arg(&token_file).status().unwrap().success());

    // Without its line, a caller has no access any more.
    let lines = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, lines.lines().next().unwrap()).unwrap();
    eventually("the removed reader is refused", async || {
        call(node.address(), "GET", "/v1/cluster", &tokens[1]).await.status == 401
    })
    .await;
    assert_eq!(call(node.address(), "POST", "/v1/acquire", &tokens[0]).await.status, 415);
    std::fs::write(&file, "").unwrap();
    eventually("the last caller is refused", async || {
        call(node.address(), "POST", "/v1/acquire", &tokens[0]).await.status == 401
    })
    .await;
}

#[tokio::test]
async fn a_client_may_use_only_its_platforms() {
    let home = temporary_directory();
    let file = home.path().join("access");
    let (token, line) = make_token(&["client", "importer", "--platforms", "slack,notion-*"]);
    let (other, other_line) = make_token(&["client", "other"]);
    std::fs::write(&file, format!("{line}\n{other_line}\n")).unwrap();
    let args = ["node", "--memory", "--listen=127.0.0.1:0", "--access-file"];
    let node = ServerProcess::start(turnstile(&args).arg(&file));

    let header = format!("Turnstile-Token: {token}");
    let headers = [header.as_str(), "Content-Type: application/json"];
    for (platform, status) in [("slack", 200), ("notion-eu", 200), ("github", 403)] {
        let limits = r#""rateLimits": [{"requestCount": 9, "windowSeconds": 1}]"#;
        let body = format!(r#"{{"platform": "{platform}", "connection": "a", {limits}}}"#);
        let answer =
            send_request(node.address(), "POST", "/v1/try", &headers, body.as_bytes()).await;
        assert_eq!(answer.status, status, "{platform}");
        let resources = format!(r#"{{"resources": [{{"resourceId": "{platform}/a"}}]}}"#);
        let path = "/v1/clients/w/heartbeat";
        let answer =
            send_request(node.address(), "POST", path, &headers, resources.as_bytes()).await;
        assert_eq!(answer.status == 403, status == 403, "{platform}");
    }

    // The same in a session, which a removed caller cannot use any more.
    let credentials = Credentials::default().with_token(&token).unwrap();
    let address = [node.address().to_string()];
    let throttler = Throttler::connect(address).credentials(credentials).await.unwrap();
    let limit = RateLimit::new(1_000, Duration::from_secs(1)).unwrap();
    let acquire = async |platform: &str| {
        let connection = Connection::new(platform, "a", limit).unwrap();
        let acquired = throttler.request(&connection).timeout(TIME_LIMIT).acquire();
        acquired.await.map(drop).map_err(|error| error.to_string())
    };
    assert_eq!(acquire("slack").await, Ok(()));
    let refused = acquire("github").await.unwrap_err();
    assert!(refused.contains("\"importer\" may not use the platform \"github\""), "{refused}");
    let (as_client, _) = line.rsplit_once(':').unwrap();
    std::fs::write(&file, as_client.replacen("client", "reader", 1)).unwrap();
    eventually("the caller with another role is refused", async || {
        acquire("slack").await.is_err_and(|error| error.contains("has the role reader"))
    })
    .await;
    std::fs::write(&file, other_line).unwrap();
    eventually("the removed caller is refused", async || {
        acquire("slack").await.is_err_and(|error| error.contains("not one of this node's callers"))
    })
    .await;
    assert_eq!(call(node.address(), "GET", "/v1/allocations/w/a", &other).await.status, 200);
}

#[tokio::test]
async fn an_open_overview_follows_the_role_of_its_caller() {
    let home = temporary_directory();
    let file = home.path().join("access");
    let (token, line) = make_token(&["operator", "viewer"]);
    std::fs::write(&file, &line).unwrap();
    let args = ["node", "--memory", "--listen=127.0.0.1:0", "--access-file"];
    let node = ServerProcess::start(turnstile(&args).arg(&file));
    let headers = [&format!("Turnstile-Token: {token}"), "Accept: text/event-stream"];
    let mut stream = start_request(node.address(), "GET", "/v1/overview", &headers, b"").await;
    let mut read_until = async |text: &str| {
        let mut bytes = Vec::new();
        while !String::from_utf8_lossy(&bytes).contains(text) {
            assert_ne!(stream.read_buf(&mut bytes).await.unwrap(), 0, "{text:?} is missing");
        }
    };
    soon(read_until("\"mayOperate\":true")).await;
    std::fs::write(&file, line.replacen("operator", "reader", 1)).unwrap();
    soon(read_until("\"mayOperate\":false")).await;
    std::fs::write(&file, "").unwrap();
    // The last chunk of a response.
    soon(read_until("\r\n0\r\n\r\n")).await;
}

#[tokio::test]
async fn the_id_of_an_allocation_client_belongs_to_its_caller() {
    let home = temporary_directory();
    let file = home.path().join("access");
    let [owner, other, operator] = [["client", "owner"], ["client", "other"], ["operator", "ops"]]
        .map(|names| make_token(&names));
    std::fs::write(&file, [&*owner.1, &other.1, &operator.1].join("\n")).unwrap();
    let args =
        ["node", "--memory", "--listen=127.0.0.1:0", "--client-timeout=10m", "--access-file"];
    let node = ServerProcess::start(turnstile(&args).arg(&file));
    let send = async |(token, _): &(String, String), method: &str, path: &str, body: &str| {
        let headers = [&format!("Turnstile-Token: {token}"), "Content-Type: application/json"];
        let answer = send_request(node.address(), method, path, &headers, body.as_bytes()).await;
        assert!(answer.status < 300, "{method} {path}: {answer:?}");
        answer
    };
    let rate = async |caller| send(caller, "GET", "/v1/allocations/w/api", "").await.json();
    let rate = async |caller| rate(caller).await["rate"].as_f64().unwrap();
    send(&operator, "PUT", "/v1/resources/resource/api", r#"{"rate": 100}"#).await;
    send(&owner, "PUT", "/v1/clients/w", "{}").await;
    eventually("the client has the rate", async || {
        let interest = r#"{"resources": [{"resourceId": "api"}]}"#;
        send(&owner, "POST", "/v1/clients/w/heartbeat", interest).await;
        rate(&owner).await > 99.0
    })
    .await;

    send(&other, "PUT", "/v1/clients/w", "{}").await;
    send(&other, "DELETE", "/v1/clients/w", "").await;
    assert!(rate(&other).await < 1.0 && rate(&owner).await > 99.0 && rate(&operator).await > 99.0);
    send(&operator, "DELETE", "/v1/clients/w", "").await;
    assert!(rate(&owner).await < 1.0);
}

fn with_tls(command: &mut Command, [cert, key]: &[String; 2], ca: &str) {
    command.args(["--tls-cert", cert, "--tls-key", key, "--tls-ca", ca]);
}

/// The status of a cluster over TLS, as an operator sees it.
fn status(nodes: &str, ca: &str, identity: Option<&[String; 2]>) -> (bool, String) {
    let mut command = turnstile(&["status", "--node", nodes]);
    command.env("TURNSTILE_TLS_CA", ca);
    if let Some([cert, key]) = identity {
        command.env("TURNSTILE_TLS_CERT", cert).env("TURNSTILE_TLS_KEY", key);
    }
    let output = command.output().unwrap();
    (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
}

#[tokio::test]
async fn only_valid_certificates_are_accepted() {
    let home = temporary_directory();
    let [ca, other] = ["ca", "other"].map(|name| Authority::new(home.path(), name));
    let server = ca.issue("server", &["127.0.0.1"]);
    let access = home.path().join("access");
    std::fs::write(&access, "reader:alice:cert=alice.example\n").unwrap();
    let args = ["node", "--memory", "--log=info", "--listen=127.0.0.1:0", "--access-file"];
    let mut command = turnstile(&args);
    with_tls(command.arg(&access), &server, &ca.file());
    let node = ServerProcess::start(&mut command);
    let address = format!("https://{}", node.address());

    let alice = ca.issue("alice", &["alice.example"]);
    let (is_served, page) = status(&address, &ca.file(), Some(&alice));
    assert!(is_served, "{page}");
    for identity in [None, Some(&ca.issue("eve", &["eve.example"]))] {
        let (is_served, page) = status(&address, &ca.file(), identity);
        assert!(!is_served && page.contains("this node serves only known callers"), "{page}");
    }
    let expired = ca.issue_with("old", &["alice.example"], |params| {
        params.not_after = date_time_ymd(2020, 1, 1);
    });
    for identity in [expired, other.issue("x", &["alice.example"])] {
        assert!(!status(&address, &ca.file(), Some(&identity)).0, "{identity:?}");
    }
    // Flags take the place of variables.
    let mut command = turnstile(&["status", "--node", &address, "--tls-ca", &ca.file()]);
    let [cert, key] = &alice;
    assert!(command.args(["--tls-cert", cert, "--tls-key", key]).status().unwrap().success());
    // The client refuses a server with a certificate of another CA.
    let (is_served, page) = status(&address, &other.file(), Some(&alice));
    assert!(!is_served && page.contains("invalid peer certificate"), "{page}");
    wait_until("the refusals are logged", || {
        let log = node.log();
        log.matches("refused a connection").count() >= 2
            && log.contains("invalid peer certificate: certificate expired")
    });

    // Connections that never finish their handshake do not disturb others.
    raise_descriptor_limit();
    let silent: Vec<_> = (0..1_000).map(|_| TcpStream::connect(node.address()).unwrap()).collect();
    // The command gives up after 2 s, and a busy machine may accept the others more slowly.
    let is_served = || status(&address, &ca.file(), Some(&alice)).0;
    assert!(is_served() || !is_timed() && (is_served() || is_served()));
    drop(silent);

    // The certificate of the server is replaced while it runs.
    let replaced = other.issue("server", &["127.0.0.1"]);
    assert_eq!(replaced, server);
    eventually("the new certificate is in use", async || {
        status(&address, &other.file(), Some(&alice)).0
    })
    .await;
}

#[tokio::test]
async fn a_node_needs_a_certificate_of_its_cluster() {
    let home = temporary_directory();
    let ca = Authority::new(home.path(), "ca");
    let peers = free_addresses(4);
    let command = |index: usize, identity: &[String; 2]| {
        let args =
            ["node", "--memory", "--log=error", "--listen=127.0.0.1:0", "--cold-start-hold=0s"];
        let mut command = turnstile(&args);
        let addresses: Vec<String> = peers.iter().map(ToString::to_string).collect();
        command.args(["--peer-listen", &addresses[index], "--peers", &addresses.join(",")]);
        command.args(["--expect=3", "--tls-peer-name=nodes.example"]);
        with_tls(&mut command, identity, &ca.file());
        command
    };
    let identity = ca.issue("node", &["nodes.example", "127.0.0.1"]);
    let nodes = ServerProcess::start_all((0..3).map(|index| command(index, &identity)));
    // This process has the certificate of a client, and cannot even start as a node.
    let worker = ca.issue("worker", &["worker.example", "127.0.0.1"]);
    assert!(!ServerProcess::spawn(&mut command(3, &worker)).wait().success());
    let nodes: Vec<_> = nodes.iter().map(|node| format!("https://{}", node.address())).collect();
    wait_until("the cluster has a leader", || {
        let (is_served, page) = status(&nodes.join(","), &ca.file(), None);
        is_served && page.contains("leader")
    });
    // The port for peers refuses the certificate of a client, and answers that of a node.
    let at_peer_port = |identity| status(&format!("https://{}", peers[0]), &ca.file(), identity).1;
    let as_worker = at_peer_port(Some(&worker));
    let as_node = at_peer_port(Some(&identity));
    assert!(as_node.contains("its port for peers"), "{as_node}");
    assert_ne!(as_worker, as_node);
    // A plain connection gets no answer.
    assert!(is_refused(peers[0]).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_with_tls_form_a_cluster_at_a_round_trip_of_150_ms() {
    let home = temporary_directory();
    let ca = Authority::new(home.path(), "ca");
    let identity = ca.issue("node", &["nodes.example", "127.0.0.1"]);
    let listen = free_addresses(3);
    let mut peers = Vec::new();
    for address in &listen {
        peers.push(start_proxy(address.to_string(), Duration::from_millis(75)).await);
    }
    let start = |(listen, own): (&SocketAddr, &String)| {
        let mut command = turnstile(&["node", "--memory", "--log=error", "--listen=127.0.0.1:0"]);
        command.args(["--peer-listen", &listen.to_string(), "--peer-advertise", own]);
        command.args(["--peers", &peers.join(","), "--tls-peer-name=nodes.example"]);
        with_tls(&mut command, &identity, &ca.file());
        command
    };
    // A node prints its address when the cluster has committed its place in the ring.
    drop(ServerProcess::start_all(listen.iter().zip(&peers).map(start)));
}

/// Whether the port for peers closes a connection without TLS.
async fn is_refused(address: SocketAddr) -> bool {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
    stream.write_all(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n").await.unwrap();
    let mut answer = Vec::new();
    drop(stream.read_to_end(&mut answer).await);
    !String::from_utf8_lossy(&answer).contains("HTTP")
}
