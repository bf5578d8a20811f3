//! `AdminService` at a single node: status, owners and partitions.

use tonic::Code;
use tonic::transport::Channel;
use tonic_types::StatusExt;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::admin_service_client::AdminServiceClient;
use turnstile_server::api::{Bounds, FaultInjection};

use super::support::HOUR;
use crate::support::{Server, acquire, acquire_request, connect, key, soon};

async fn admin(server: &Server) -> AdminServiceClient<Channel> {
    AdminServiceClient::new(connect(server.address).await)
}

fn partition_request(nodes: &[&str]) -> v1::InjectPartitionRequest {
    v1::InjectPartitionRequest { nodes: nodes.iter().map(|&node| node.to_owned()).collect() }
}

#[tokio::test]
async fn the_status_of_a_single_node_shows_its_role_and_waiters() {
    let server = Server::start().await;
    let mut callers = server.client().await;
    soon(callers.acquire(acquire_request(acquire("full", 1, HOUR)))).await.unwrap();
    let request = acquire_request(acquire("full", 1, HOUR));
    let waiting = tokio::spawn(async move { callers.acquire(request).await });
    server.wait_for_waiters(1).await;

    let status =
        soon(admin(&server).await.get_status(v1::GetStatusRequest {})).await.unwrap().into_inner();
    let node = server.node.id().to_string();
    assert_eq!(
        (&status.node, status.leader.as_ref(), status.is_leader),
        (&node, Some(&node), true)
    );
    assert_eq!(
        (status.voters, status.members, status.peers),
        (vec![node.clone()], vec![node], Vec::new())
    );
    assert_eq!((status.tracked, status.active_keys, status.waiters), (1, 1, 1));
    assert!(
        status.cluster.len() == 32 && status.term > 0 && status.epoch > 0,
        "{}",
        status.cluster
    );
    assert!(status.last_log_index >= status.applied_index && status.applied_index >= status.epoch);
    assert!(status.since_quorum.is_some());

    server.stop().await;
    assert_eq!(soon(waiting).await.unwrap().unwrap_err().code(), Code::Unavailable);
}

#[tokio::test]
async fn a_connection_of_a_single_node_is_owned_by_one_of_its_shards() {
    let server = Server::start().await;
    let mut admin = admin(&server).await;
    let owner = |name: &str| v1::GetOwnerRequest { key: key(name) };
    let first = soon(admin.get_owner(owner("a"))).await.unwrap().into_inner();
    assert_eq!(first.node, server.node.id().to_string());
    assert_eq!(soon(admin.get_owner(owner("a"))).await.unwrap().into_inner(), first);

    let nameless = soon(admin.get_owner(v1::GetOwnerRequest { key: None })).await.unwrap_err();
    let violations = nameless.get_details_bad_request().unwrap().field_violations;
    assert_eq!((nameless.code(), violations[0].field.as_str()), (Code::InvalidArgument, "key"));
    server.stop().await;
}

#[tokio::test]
async fn partitions_need_fault_injection_and_a_cluster() {
    let server = Server::start().await;
    let refused =
        soon(admin(&server).await.inject_partition(partition_request(&[]))).await.unwrap_err();
    assert_eq!(refused.code(), Code::Unimplemented);
    assert!(refused.message().contains("enable_fault_injection"), "{refused}");
    server.stop().await;

    let server = Server::start_with(Bounds::default(), FaultInjection::Enabled).await;
    let alone =
        soon(admin(&server).await.inject_partition(partition_request(&["0123456789abcdef"])))
            .await
            .unwrap_err();
    assert_eq!(alone.code(), Code::FailedPrecondition);
    assert_eq!(alone.message(), "the node has no peers: it is not part of a cluster");
    server.stop().await;
}

#[tokio::test]
async fn an_invalid_node_id_is_refused_with_its_rule() {
    let server = Server::start_with(Bounds::default(), FaultInjection::Enabled).await;
    let mut admin = admin(&server).await;
    for id in ["", "123", "0123456789abcdeg", "0123456789abcdef0", "+123456789abcdef"] {
        let refused = soon(admin.inject_partition(partition_request(&["0123456789abcdef", id])))
            .await
            .unwrap_err();
        assert_eq!(refused.code(), Code::InvalidArgument);
        let violations = refused.get_details_bad_request().unwrap().field_violations;
        assert_eq!(violations[0].field, "nodes[1]");
        assert_eq!(
            violations[0].description,
            format!("is {id:?}: a node id has 16 hexadecimal digits")
        );
    }
    let ids = vec!["0123456789abcdef"; 1001];
    let refused = soon(admin.inject_partition(partition_request(&ids))).await.unwrap_err();
    assert_eq!(
        refused.get_details_bad_request().unwrap().field_violations[0].description,
        "has 1001 ids: must have at most 1000"
    );
    server.stop().await;
}
