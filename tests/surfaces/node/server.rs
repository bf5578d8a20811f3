//! The complete node in a Rust program: its settings, its probes and its declared limits.

use std::net::SocketAddr;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;
use turnstile::client::AcquireErrorKind;
use turnstile::{Connection, RateLimit, Server, ServerError, Settings, SettingsBuilder};

use crate::support::{
    ServerProcess, eventually, free_addresses, get, remove_settings, soon, temporary_directory,
    test_again, turnstile,
};

/// Settings that keep the log out of the home directory.
fn in_memory() -> SettingsBuilder {
    Settings::builder().set("memory", true)
}

async fn start(settings: SettingsBuilder) -> Server {
    soon(Server::start(settings.load().unwrap())).await.unwrap()
}

fn problems(settings: SettingsBuilder) -> Vec<String> {
    settings.load().unwrap_err().problems().map(str::to_owned).collect()
}

async fn listens(address: SocketAddr) -> bool {
    TcpStream::connect(address).await.is_ok()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_without_settings_serves_its_probes_and_its_program_until_the_shutdown() {
    let [address] = free_addresses(1).try_into().unwrap();
    let settings = in_memory().set("listen", address).load().unwrap();
    let server = Server::start(settings.with_metrics(|| "own 1\n".to_owned())).await.unwrap();
    let beside = start(in_memory()).await;
    assert_eq!(server.address(), address);
    assert!(beside.address().ip().is_loopback() && beside.address().port() != 7878);
    eventually("it is ready", async || get(address, "/readyz").await.status == 200).await;
    assert_eq!(get(address, "/metrics").await.body, "own 1\n");

    let slack = Connection::new("slack", "acme", "1/1h".parse::<RateLimit>().unwrap()).unwrap();
    let throttler = server.throttler();
    assert_eq!(soon(throttler.throttle(&slack, || async { 7 })).await, Ok(7));
    soon(server.shutdown()).await;
    assert!(!listens(address).await);
    assert_eq!(throttler.acquire(&slack).await.unwrap_err().kind(), AcquireErrorKind::Stopped);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_limits_of_the_file_apply_from_the_start_and_follow_its_changes() {
    let home = temporary_directory();
    let file = home.path().join("turnstile.toml");
    let declare =
        |limit| std::fs::write(&file, format!("[limits]\n'slack/*' = '{limit}'")).unwrap();
    declare("1/1h");
    let server = start(in_memory().file(&file)).await;
    let slack = Connection::new("slack", "acme", "9/1h".parse::<RateLimit>().unwrap()).unwrap();
    let throttler = server.throttler();
    let too_much = throttler.request(&slack).cost(2).acquire().await.unwrap_err();
    assert_eq!(too_much.kind(), AcquireErrorKind::CostOverLimit);
    declare("2/1h");
    let fits = async || throttler.request(&slack).cost(2).acquire().await.is_ok();
    eventually("the higher limit applies", fits).await;
}

/// One run of a program, in the home directory that the next test has chosen.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "the next test runs it"]
async fn a_program_calls_once() {
    let server = start(Settings::builder()).await;
    let second = Server::start(Settings::from_environment().unwrap()).await.unwrap_err();
    assert!(matches!(second, ServerError::SecondLoneNode), "{second:?}");
    let mail = Connection::new("mail", "acme", "1/1d".parse::<RateLimit>().unwrap()).unwrap();
    let permit = server.throttler().request(&mail).try_acquire().await.unwrap();
    println!("granted: {}", permit.is_some());
    // A permit that is dropped without a call is given back.
    std::mem::forget(permit);
}

#[test]
fn a_server_without_peers_grants_nothing_that_its_last_run_has_granted() {
    let home = temporary_directory();
    for is_granted in [true, false] {
        let mut program = test_again("node::server::a_program_calls_once");
        remove_settings(&mut program);
        let output = program.env("HOME", home.path()).output().unwrap();
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(printed.contains(&format!("granted: {is_granted}")), "{output:?}");
    }
}

#[test]
fn a_proxy_grants_nothing_that_its_last_run_has_granted() {
    let home = temporary_directory();
    for is_granted in [true, false] {
        let mut command = turnstile(&["proxy", "--listen=127.0.0.1:0"]);
        let mut proxy = ServerProcess::start(command.env("HOME", home.path()));
        let node = format!("--node={}", proxy.address());
        let tried = turnstile(&["try", "mail/acme", "--limit=1/1d", &node]).output().unwrap();
        assert_eq!(tried.status.success(), is_granted);
        proxy.kill();
    }
}

#[test]
fn a_port_that_other_machines_can_reach_is_refused_with_the_variables_that_protect_it() {
    let open = || Settings::builder().set("listen", "0.0.0.0:7878");
    assert_eq!(
        problems(open()),
        ["listen is 0.0.0.0:7878, which other machines can reach: set TURNSTILE_TLS_CERT, \
          TURNSTILE_TLS_KEY and TURNSTILE_ACCESS_FILE, or TURNSTILE_INSECURE if only trusted \
          machines can"]
    );
    assert!(open().set("insecure", true).load().is_ok());
}

#[test]
fn a_remedy_shows_a_variable_with_its_value() {
    let problems = problems(Settings::builder().set("peers", "127.0.0.1:1,127.0.0.1:2"));
    assert!(problems[0].contains("set TURNSTILE_PEER_LISTEN=ADDRESS:PORT"), "{problems:?}");
}

#[test]
fn all_problems_are_reported_together_and_without_secrets() {
    let settings = Settings::builder().set("max-keys", 5).set("shards", 0);
    let settings = settings.set("gateway_proxy", "ftp://user:hunter2@127.0.0.1");
    assert!(!format!("{settings:?}").contains("hunter2"));
    let problems = problems(settings);
    assert_eq!(problems[0], "max-keys is not a setting; did you mean max_keys?");
    assert_eq!(problems[1], "shards is 0; it must be a whole number from 1 to 65535");
    assert!(problems[2].starts_with(r#"gateway_proxy is "***""#), "{problems:?}");
}

#[tokio::test]
async fn an_address_in_use_is_named_with_its_setting() {
    let taken = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = taken.local_addr().unwrap();
    let settings = in_memory().set("listen", address).load().unwrap();
    let error = Server::start(settings).await.unwrap_err();
    assert!(matches!(error, ServerError::Listen { .. }), "{error:?}");
    assert_eq!(error.to_string(), format!("listen: cannot listen on {address}"));
    let in_use = TcpListener::bind(address).await.unwrap_err();
    assert_eq!(format!("{error:?}"), format!("{error}: {in_use}"), "`main` prints this form");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_waits_for_its_cluster_is_alive_but_not_ready_and_can_give_up() {
    let [address, own, absent] = free_addresses(3).try_into().unwrap();
    let settings = Settings::builder().set("listen", address).set("peer_listen", own);
    let settings = settings.set("peers", format!("{own},{absent}")).load().unwrap();
    let (cancel, cancelled) = oneshot::channel();
    let starting = tokio::spawn(Server::start_unless(settings, async { cancelled.await.unwrap() }));
    eventually("it listens", async || listens(address).await).await;
    assert_eq!(get(address, "/livez").await.status, 200);
    assert_eq!(get(address, "/readyz").await.status, 503);
    cancel.send(()).unwrap();
    assert!(soon(starting).await.unwrap().unwrap().is_none());
    eventually("its port is closed", async || !listens(address).await).await;
}
