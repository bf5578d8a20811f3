//! nginx, as the peer of the gateway and as the upstream of both.

use std::net::SocketAddr;
use std::process::Command;

use super::Servers;
use crate::Error;
use crate::ports::free_addresses;

/// nginx would close a connection after 1,000 requests, which the gateway does not.
const KEEP_ALIVE: &str = "keepalive_requests 1000000000;";

/// Starts a server that answers every request with 200, and 1 KB of JSON.
pub fn upstream() -> Result<Servers, Error> {
    let body = format!(r#"{{"text":"{}"}}"#, "x".repeat(1013));
    start("default_type application/json;", &format!("location / {{ return 200 '{body}'; }}"))
}

/// Starts a proxy that forwards `limit` requests in a second from `/proxy/bench` to the upstream.
pub fn proxy(upstream: SocketAddr, limit: u32) -> Result<Servers, Error> {
    // The key must not be empty, because nginx does not count such requests.
    let http = format!(
        "limit_req_zone $server_port zone=bench:1m rate={limit}r/s;
        upstream bench {{ server {upstream}; keepalive 256; {KEEP_ALIVE} }}"
    );
    // Without the last two settings, nginx connects to the upstream anew for each request.
    let location = format!(
        "location /proxy/bench/ {{
            limit_req zone=bench burst={limit} nodelay;
            proxy_pass http://bench/;
            proxy_http_version 1.1;
            proxy_set_header Connection '';
        }}"
    );
    start(&http, &location)
}

/// Starts nginx with these settings in its blocks `http` and `server`.
fn start(http: &str, server: &str) -> Result<Servers, Error> {
    let mut servers = Servers::new(free_addresses(1)?)?;
    let address = servers.addresses[0];
    // Without a master, the process that is measured and ended is the one that does the work.
    // The paths replace those of the system, which only root may write.
    let settings = format!(
        "daemon off;
        master_process off;
        pid nginx.pid;
        error_log stderr;
        events {{ worker_connections 1000; }}
        http {{
            access_log off;
            client_body_temp_path body;
            proxy_temp_path proxy;
            fastcgi_temp_path fastcgi;
            scgi_temp_path scgi;
            uwsgi_temp_path uwsgi;
            {KEEP_ALIVE}
            {http}
            server {{ listen {address}; {server} }}
        }}"
    );
    std::fs::write(servers.files.path().join("nginx.conf"), settings)?;
    let mut command = Command::new("nginx");
    command.arg("-p").arg(servers.files.path()).args(["-c", "nginx.conf"]);
    servers.spawn(&mut command)?;
    servers.wait_for_port()?;
    Ok(servers)
}
