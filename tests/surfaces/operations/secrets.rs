//! Keys and certificates as people save them, and what errors and logs show.

use std::fs;

use std::process::{Command, Output};

use rcgen::date_time_ymd;
use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;

use crate::support::{
    Authority, ServerProcess, eventually, memory_node, send_request, temporary_directory, turnstile,
};

const EXPIRY: &str = "turnstile_certificate_expiry_timestamp_seconds";

fn node_with([cert, key]: &[String; 2]) -> Command {
    let mut command = memory_node();
    command.args(["--tls-cert", cert, "--tls-key", key]);
    command
}

fn printed(Output { stdout, stderr, .. }: Output) -> String {
    String::from_utf8([stdout, stderr].concat()).unwrap()
}

/// The head and the body of the answer to a GET request with TLS. Empty if there is none.
fn curl(node: &ServerProcess, path: &str, ca: &Authority) -> String {
    let url = format!("https://{}{path}", node.address());
    let args = ["--silent", "--include", "--noproxy", "*", "--cacert", &ca.file(), &url];
    printed(Command::new("curl").args(args).output().unwrap())
}

#[test]
fn no_error_has_the_content_of_a_key() {
    let home = temporary_directory();
    let [cert, path] = Authority::new(home.path(), "ca").issue("node", &["127.0.0.1"]);
    let key = fs::read_to_string(&path).unwrap();
    let secret = key.lines().nth(2).unwrap();
    let in_bytes = format!("{:?}", &secret.as_bytes()[..8]).replace(['[', ']'], "");
    let check = |command: &mut Command, cause: &str| {
        let printed = printed(command.output().unwrap());
        assert!(printed.contains(cause), "{printed}");
        assert!(!printed.contains(secret) && !printed.contains(&in_bytes), "{printed}");
    };
    for (saved, cause) in [
        (key.replace('\n', " "), "its lines are joined"),
        (key.replace('\n', "\\n"), "its lines are joined"),
        (key.split("-----END").next().unwrap().to_owned(), "it is cut off"),
        (key.replace("PRIVATE", "ENCRYPTED PRIVATE"), "if the key is encrypted, decrypt it"),
    ] {
        fs::write(&path, saved).unwrap();
        check(&mut node_with(&[cert.clone(), path.clone()]), cause);
        let files = ["--tls-cert", &cert, "--tls-key", &path];
        check(turnstile(&["config", "check", "--memory"]).args(files), cause);
        check(turnstile(&["status", "--node=https://127.0.0.1:1"]).args(files), cause);
    }
    // The content, where its path belongs.
    for command in [&["node", "--memory"][..], &["config", "show", "--memory"], &["status"]] {
        let mut command = turnstile(command);
        command.env("TURNSTILE_NODES", "https://127.0.0.1:1").env("TURNSTILE_TLS_CERT", &cert);
        check(command.env("TURNSTILE_TLS_KEY", &key), "path of a file");
    }
    let encoded = Command::new("base64").args(["-w0", &cert]).output().unwrap().stdout;
    let body: Vec<&str> = key.lines().filter(|line| !line.starts_with('-')).collect();
    for key in [String::from_utf8(encoded).unwrap(), body.join("\n")] {
        let mut command = turnstile(&["config", "show", "--memory", "--tls-cert", &cert]);
        let printed = printed(command.env("TURNSTILE_TLS_KEY", &key).output().unwrap());
        assert!(printed.contains("path of a file") && !printed.contains(&key[70..90]), "{printed}");
    }
    let token = format!("turnstile-{:032x}", 7);
    let mut command = turnstile(&["status", "--node=127.0.0.1:1", "--token-file", &token]);
    assert!(!printed(command.output().unwrap()).contains(&token));
}

#[test]
fn a_bundle_keeps_each_ca_or_is_refused() {
    let home = temporary_directory();
    let [ca, other] = ["ca", "other"].map(|name| Authority::new(home.path(), name));
    let node = ServerProcess::start(&mut node_with(&ca.issue("node", &["127.0.0.1"])));
    let [own, other] = [ca, other].map(|ca| fs::read_to_string(ca.file()).unwrap());
    let address = format!("https://{}", node.address());
    let wide = |text: &str| text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>();
    let status_with = |bundle: &[u8]| {
        let path = home.path().join("bundle.pem");
        fs::write(&path, bundle).unwrap();
        turnstile(&["status", "--node", &address, "--tls-ca"]).arg(path).output().unwrap()
    };
    for bundle in [
        format!("\u{feff}{own}{other}").into_bytes(),
        format!("{other}{own}").replace('\n', "\r\n").into_bytes(),
        [b"# \xe9\n", own.as_bytes()].concat(),
        wide(&format!("\u{feff}{own}")),
    ] {
        let output = status_with(&bundle);
        assert!(output.status.success(), "{}", printed(output));
    }
    // The library would skip the second certificate of each.
    for bundle in [
        format!("{own}\u{feff}{other}"),
        format!("{}{other}", own.trim_end()),
        format!("{own}  {other}"),
    ] {
        let output = status_with(bundle.as_bytes());
        assert!(!output.status.success());
        let printed = printed(output);
        assert!(printed.contains("does not begin at the start of a line"), "{printed}");
    }
}

#[test]
fn https_to_a_node_without_tls_names_the_cause() {
    let home = temporary_directory();
    let node = ServerProcess::start(&mut memory_node());
    let address = format!("https://{}", node.address());
    let ca = Authority::new(home.path(), "ca");
    let output = turnstile(&["status", "--node", &address, "--tls-ca", &ca.file()]).output();
    let printed = printed(output.unwrap());
    assert!(printed.contains("it does not use TLS: remove https://"), "{printed}");
}

#[tokio::test]
async fn an_expired_certificate_does_not_replace_a_valid_one() {
    let home = temporary_directory();
    let ca = Authority::new(home.path(), "ca");
    let issue = |year| {
        let not_after = date_time_ymd(year, 1, 1);
        let files = ca.issue_with("node", &["127.0.0.1"], |params| params.not_after = not_after);
        (files, format!("{EXPIRY} {}\n", not_after.unix_timestamp()))
    };
    let (files, first) = issue(2200);
    let node = ServerProcess::start(&mut node_with(&files));
    issue(2020);
    eventually("the certificate is refused", async || {
        assert!(curl(&node, "/metrics", &ca).contains(&first));
        node.log().contains("has expired: renew it")
    })
    .await;
    let (_, renewed) = issue(2300);
    let is_renewed = async || curl(&node, "/metrics", &ca).contains(&renewed);
    eventually("the renewed certificate is in use", is_renewed).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_with_tls_rewrites_links_to_https() {
    let home = temporary_directory();
    let ca = Authority::new(home.path(), "ca");
    let platform = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", platform.local_addr().unwrap());
    let answer = format!("HTTP/1.0 200 OK\r\nLink: <{url}/items?page=2>; rel=next\r\n\r\n");
    let _platform = tokio::spawn(async move {
        while let Ok((mut stream, _)) = platform.accept().await {
            drop(stream.read(&mut [0; 4096]).await);
            drop(stream.write_all(answer.as_bytes()).await);
        }
    });
    let mut command = node_with(&ca.issue("node", &["127.0.0.1"]));
    let node = ServerProcess::start(command.arg("--gateway-allow-hosts=127.0.0.1"));
    let address = format!("https://{}", node.address());
    let mut set = turnstile(&["upstreams", "set", "u", "--url", &url, "--node", &address]);
    assert!(set.args(["--tls-ca", &ca.file()]).output().unwrap().status.success());
    let page = curl(&node, "/proxy/u/items", &ca);
    assert!(page.contains(&format!("<{address}/proxy/u/items?page=2>")), "{page}");
}

#[tokio::test]
async fn the_text_of_a_caller_cannot_control_the_log_or_a_terminal() {
    let node = ServerProcess::start(memory_node().arg("--log=debug"));
    let name = "a\nERROR forged\u{1b}[2J\u{202e}";
    for count in [1, 2] {
        let limit = json!({ "requestCount": count, "windowSeconds": 3600 });
        let body = json!({ "platform": name, "connection": name, "rateLimit": limit }).to_string();
        let kind = ["Content-Type: application/json"];
        send_request(node.address(), "POST", "/v1/try", &kind, body.as_bytes()).await;
    }

    eventually("the name is logged", async || node.log().contains("forged")).await;
    let mut texts = vec![node.log()];
    let key = ["--platform", name, "--connection", name];
    for args in [
        [&["limits", "set", "--limit=1/1h"][..], &key].concat(),
        [&["limits", "get"][..], &key].concat(),
        [&["connections", "show"][..], &key].concat(),
        [&["pause"][..], &key].concat(),
        [&["resume"][..], &key].concat(),
        [&["try", "--limit=1/1h"][..], &key].concat(),
        [&["reset"][..], &key].concat(),
        vec!["limits", "list"],
        vec!["top", "--once"],
        [&["limits", "delete"][..], &key].concat(),
    ] {
        let output = turnstile(&args).env("TURNSTILE_NODES", node.address().to_string()).output();
        let text = printed(output.unwrap());
        assert!(args[0] == "try" || text.contains("forged"), "{args:?}: {text}");
        texts.push(text);
    }
    for text in texts {
        assert!(!text.contains(['\u{1b}', '\u{202e}']) && !text.contains("\nERROR"), "{text}");
    }
}
