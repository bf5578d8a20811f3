//! The settings of a cluster: their defaults, and the errors for invalid ones.

use serde_json::{Value, json};

use super::support::run;
use crate::support::{temporary_directory, turnstile};

fn check_config(flags: &[&str]) -> (Option<i32>, Vec<String>) {
    let output = run(turnstile(&["config", "check", "--memory", "--insecure"]).args(flags));
    (
        output.code,
        output
            .stderr
            .lines()
            .map(|line| line.trim_start_matches("turnstile: ").to_owned())
            .collect(),
    )
}

fn config_errors(flags: &[&str]) -> Vec<String> {
    let (code, errors) = check_config(flags);
    assert_eq!(code, Some(2), "{flags:?}");
    errors
}

fn show_config(flags: &[&str]) -> Value {
    let output =
        run(turnstile(&["config", "show", "--json", "--memory", "--insecure"]).args(flags));
    assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""), "{flags:?}");
    serde_json::from_str(&output.stdout).unwrap()
}

const LISTEN: &str = "--peer-listen=10.0.0.1:7978";
const THREE: &str = "--peers=10.0.0.1:7978,10.0.0.2:7978,10.0.0.3:7978";

#[test]
fn peers_in_a_flag_override_the_environment_and_the_file() {
    let directory = temporary_directory();
    let file = directory.path().join("node.toml");
    let text = "memory = true\npeer_listen = \"10.0.0.1:1\"\npeers = [\"10.0.0.2:1\", \
                \"10.0.0.3:1\"]\nexpect = 3\nenable_fault_injection = true\n";
    std::fs::write(&file, text).unwrap();
    let file = file.to_str().unwrap();
    let show = |variable: Option<&str>, flags: &[&str]| -> Value {
        let mut command = turnstile(&["config", "show", "--json", "--insecure", "--config", file]);
        let output =
            run(command.args(flags).envs(variable.map(|peers| ("TURNSTILE_PEERS", peers))));
        assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""));
        serde_json::from_str(&output.stdout).unwrap()
    };
    let by_file = show(None, &[]);
    assert_eq!(
        by_file["peers"],
        json!({ "value": ["10.0.0.2:1", "10.0.0.3:1"], "source": "file", "name": file })
    );
    assert_eq!(by_file["expect"], json!({ "value": 3, "source": "file", "name": file }));
    assert_eq!(by_file["enable_fault_injection"]["value"], true);
    let variable = Some("10.0.0.4:1, 10.0.0.5:1");
    let by_variable = show(variable, &[]);
    assert_eq!(by_variable["peers"]["value"], "10.0.0.4:1, 10.0.0.5:1");
    assert_eq!(by_variable["peers"]["name"], "TURNSTILE_PEERS");
    let by_flag =
        show(variable, &["--peers", "10.0.0.6:1,10.0.0.7:1", "--enable-fault-injection=false"]);
    assert_eq!(by_flag["peers"]["value"], "10.0.0.6:1,10.0.0.7:1");
    assert_eq!(
        by_flag["enable_fault_injection"],
        json!({ "value": false, "source": "flag", "name": "--enable-fault-injection" })
    );
}

#[test]
fn expect_defaults_to_the_number_of_all_nodes() {
    assert_eq!(show_config(&[])["expect"], json!({ "value": null, "source": "default" }));
    assert_eq!(show_config(&[LISTEN, THREE])["expect"], json!({ "value": 3, "source": "default" }));
    assert_eq!(show_config(&[LISTEN, "--peers=10.0.0.2:7978,10.0.0.3:7978"])["expect"]["value"], 3);
    assert_eq!(
        show_config(&[LISTEN, THREE, "--expect=2"])["expect"],
        json!({ "value": 2, "source": "flag", "name": "--expect" })
    );
}

#[test]
fn incomplete_cluster_settings_are_refused() {
    assert_eq!(
        config_errors(&[THREE]),
        ["--peers is set, but the other nodes cannot reach this one; set --peer-listen \
             ADDRESS:PORT"]
    );
    let no_peers = "is set, but there are no peers; set --peers HOST:PORT,…, or remove it if the \
                    node runs alone";
    assert_eq!(config_errors(&[LISTEN]), [format!("--peer-listen {no_peers}")]);
    assert_eq!(config_errors(&["--expect=3"]), [format!("--expect {no_peers}")]);
    assert_eq!(
        config_errors(&["--nameserver=127.0.0.1:8600"]),
        [format!("--nameserver {no_peers}")]
    );
}

#[test]
fn invalid_and_repeated_peers_are_refused() {
    let each = "each must be HOST:PORT, dns:NAME:PORT or srv:NAME, such as 10.0.0.1:7978, \
                [::1]:7978, dns:workers.example:7978 or \
                srv:_turnstile._tcp.example, the port from 1; \
                in Kubernetes, the only entry may be kubernetes:SERVICE";
    let errors = config_errors(&[
        LISTEN,
        "--peers=node-1,b:0,c:1,C:1,c:1,,dns:workers,srv:,srv:workers,SRV:workers,srv:Workers",
    ]);
    let wrong = ["node-1", "b:0", "dns:workers", "srv:", "SRV:workers"]
        .map(|entry| format!("--peers has {entry:?}; {each}"));
    let twice = [("c:1", 3), ("srv:workers", 2)]
        .map(|(entry, count)| format!("--peers has {entry:?} {count} times; list each node once"));
    let expected = [wrong.as_slice(), twice.as_slice()].concat();
    assert_eq!(errors, expected);
    let rule = "it must be an IP address and a port from 1, such as 10.0.0.1:7978 or [::1]:7978";
    assert_eq!(
        config_errors(&["--peer-listen=10.0.0.1:0", THREE]),
        [format!("--peer-listen is \"10.0.0.1:0\"; {rule}")]
    );
    assert!(
        config_errors(&[LISTEN, "--peers="])[0]
            .starts_with("--peers is \"\"; it must be at least one address or name")
    );
}

#[test]
fn expect_must_be_a_majority_and_at_most_all_nodes() {
    let larger = "--expect is 4; it must be at most 3, the number of nodes in --peers";
    assert_eq!(config_errors(&[LISTEN, THREE, "--expect=4"]), [larger]);
    let with_this = format!("{larger} plus this node");
    assert_eq!(
        config_errors(&[LISTEN, "--peers=10.0.0.2:7978,10.0.0.3:7978", "--expect=4"]),
        [with_this]
    );
    let half = |expect, nodes, least| {
        format!(
            "--expect is {expect}; it must be {least} to {nodes}, more than half of all nodes, so \
             that two clusters cannot form"
        )
    };
    assert_eq!(config_errors(&[LISTEN, THREE, "--expect=1"]), [half(1, 3, 2)]);
    assert_eq!(
        config_errors(&[LISTEN, "--peers=10.0.0.2:1,10.0.0.3:1,10.0.0.4:1", "--expect=2"]),
        [half(2, 4, 3)]
    );
    assert_eq!(
        config_errors(&[LISTEN, THREE, "--expect=0"]),
        ["--expect is 0; it must be a whole number from 1"]
    );
}

#[test]
fn expect_is_required_if_peers_may_include_this_node() {
    for (listen, peers) in [
        ("--peer-listen=0.0.0.0:7978", "--peers=10.0.0.1:7978,10.0.0.2:7978"),
        (LISTEN, "--peers=node-1:7978,node-2:7978"),
    ] {
        let errors = config_errors(&[listen, peers]);
        assert!(errors.len() == 1 && errors[0].starts_with("--peer-listen ("), "{errors:?}");
        assert!(errors[0].ends_with("set --expect COUNT to the number of all nodes"), "{errors:?}");
        assert_eq!(check_config(&[listen, peers, "--expect=2"]).0, Some(0));
        assert_eq!(check_config(&[listen, peers, "--expect=3"]).0, Some(0));
        assert_eq!(config_errors(&[listen, peers, "--expect=4"]).len(), 1);
    }
}

#[test]
fn expect_is_required_if_peers_are_dns_names() {
    let names = "--peers=10.0.0.1:7978,dns:workers.example:7978,srv:workers.service.consul";
    let unstated = "--peers has dns:workers.example:7978, which may resolve to any number of \
                    nodes; \
                    set --expect COUNT to more than half of the nodes that may start together";
    assert_eq!(config_errors(&[LISTEN, names]), [unstated]);
    let stated = show_config(&[LISTEN, names, "--expect=17", "--nameserver=127.0.0.1:8600"]);
    assert_eq!(stated["expect"]["value"], 17);
    assert_eq!(
        stated["nameserver"],
        json!({ "value": "127.0.0.1:8600", "source": "flag", "name": "--nameserver" })
    );
    assert_eq!(
        show_config(&[LISTEN, names, "--expect=1"])["nameserver"],
        json!({ "value": null, "source": "default" })
    );
}

#[test]
fn nameserver_needs_an_address_and_names_to_resolve() {
    let names = [LISTEN, "--peers=dns:workers.example:7978", "--expect=2"];
    let rule = "it must be an IP address and a port from 1, such as 127.0.0.1:8600 or [::1]:53";
    for wrong in ["127.0.0.1", "127.0.0.1:0", "consul:8600"] {
        let flag = format!("--nameserver={wrong}");
        let errors = config_errors(&[names.as_slice(), &[flag.as_str()]].concat());
        assert_eq!(errors, [format!("--nameserver is {wrong:?}; {rule}")]);
    }
    let nothing = "--nameserver is set, but --peers has no names to resolve; add dns:NAME:PORT or \
                   srv:NAME, or remove it";
    assert_eq!(config_errors(&[LISTEN, THREE, "--nameserver=127.0.0.1:8600"]), [nothing]);
}

#[test]
fn cold_start_hold_is_a_duration() {
    assert_eq!(
        show_config(&[LISTEN, THREE])["cold_start_hold"],
        json!({ "value": null, "source": "default" })
    );
    for span in ["0s", "1500ms", "2m", "1h", "1d", "1.5s"] {
        let flag = format!("--cold-start-hold={span}");
        assert_eq!(show_config(&[LISTEN, THREE, &flag])["cold_start_hold"]["value"], span);
    }
    for span in ["", "s", "-1s", "1M", "1h30", "99999999999999999999s", "18446744073709551615h"] {
        let rule = "it must be a number of seconds or a duration with units (ms, s, m, h or d), \
                    such as \"60s\" or \"1h30m\"";
        let errors = config_errors(&[LISTEN, THREE, &format!("--cold-start-hold={span}")]);
        assert_eq!(errors, [format!("--cold-start-hold is {span:?}; {rule}")]);
    }
}

#[test]
fn peer_advertise_may_differ_from_peer_listen() {
    let stated = show_config(&[LISTEN, THREE, "--peer-advertise=node-1.example:17978"]);
    assert_eq!(
        stated["peer_advertise"],
        json!({ "value": "node-1.example:17978", "source": "flag", "name": "--peer-advertise" })
    );
    assert_eq!(
        show_config(&[LISTEN, THREE])["peer_advertise"],
        json!({ "value": null, "source": "default" })
    );
    // The advertised address is in the list, so the list includes this node.
    let advertised =
        ["--peer-listen=0.0.0.0:1", "--peers=a:7978,b:7978", "--peer-advertise=a:7978"];
    assert_eq!(show_config(&advertised)["expect"]["value"], 2);
    for wrong in ["node-1", "node-1:0", ":7978", "https://node-1:7978"] {
        let rule =
            "it must be a host and a port from 1, such as 203.0.113.7:7978 or node-1.example:7978";
        let errors = config_errors(&[LISTEN, THREE, &format!("--peer-advertise={wrong}")]);
        assert_eq!(errors, [format!("--peer-advertise is {wrong:?}; {rule}")]);
    }
}

#[test]
fn a_service_of_kubernetes_is_the_only_peer_and_brings_a_checkpoint() {
    let shown = show_config(&[LISTEN, "--peers=kubernetes:nodes", "--expect=3"]);
    assert_eq!(shown["heal"]["value"], true);
    assert_eq!(shown["checkpoint"]["value"], "secret:nodes-checkpoint");
    for peers in ["kubernetes:", "kubernetes:a:7978", "kubernetes:a.b", "kubernetes:a,dns:b:1"] {
        let errors = config_errors(&[LISTEN, "--peers", peers, "--expect=3"]);
        assert!(errors[0].contains("must be the only entry"), "{errors:?}");
    }
    assert_eq!(show_config(&[LISTEN, "--peers=kubernetes:nodes"])["expect"]["value"], 1);
    let errors = config_errors(&[LISTEN, "--peers=dns:a:1", "--expect=3", "--peer-key-dir=/run"]);
    assert!(errors[0].contains("needs kubernetes:SERVICE"), "{errors:?}");
    let errors = config_errors(&[LISTEN, "--peers=kubernetes:nodes", "--heal=false"]);
    assert!(errors[0].contains("set --expect"), "{errors:?}");
    let of_host = show_config(&[LISTEN, "--peers=kubernetes:7978", "--expect=2"]);
    assert_eq!(of_host["heal"]["value"], false, "this is the address of a host");
}

#[test]
fn commit_interval_is_a_short_duration() {
    assert_eq!(show_config(&[LISTEN, THREE])["commit_interval"]["value"], "0s");
    for span in ["0s", "5ms", "25ms"] {
        let flag = format!("--commit-interval={span}");
        assert_eq!(show_config(&[LISTEN, THREE, &flag])["commit_interval"]["value"], span);
    }
    // A number without a unit means seconds.
    for span in ["26ms", "5", "-1ms"] {
        let rule = "it must be a duration from \"0s\" to \"25ms\"";
        let errors = config_errors(&[LISTEN, THREE, &format!("--commit-interval={span}")]);
        assert_eq!(errors, [format!("--commit-interval is {span:?}; {rule}")]);
    }
}
