//! A fleet that does not heal explains its outage, and an operator ends it without a restart.

use super::pods::Fleet;
use crate::support::eventually;

const CAUSE: &str = "2 of its 3 voters do not answer";
const REMEDY: &str = "turnstile force-new-cluster --node";

#[tokio::test(flavor = "multi_thread")]
async fn an_outage_names_cause_and_remedy_and_a_running_node_becomes_a_new_cluster() {
    let mut fleet = Fleet::of_four(&["--heal=false", "--cold-start-hold=0s"]).await;
    let (killed, mut running) = fleet.two_voters_and_rest(&[0, 1, 2, 3]).await;
    let [voter, learner] = [0, 1].map(|index| fleet.api(running[index]).clone());
    voter.succeed("limits set --platform test --connection strict --limit 1/1h").await;
    let limits = voter.succeed("limits list").await;
    let refused = voter.command("force-new-cluster --yes").await;
    assert!(String::from_utf8_lossy(&refused.stderr).contains("has a majority"), "{refused:?}");

    fleet.kill(&killed);
    fleet.set_listed(&killed, false);
    let explains = |text: &str| text.contains(CAUSE) && text.contains(REMEDY);
    eventually("the log explains", async || explains(&fleet.log(running[1]))).await;
    let (status, problem) = learner.get("/readyz").await.unwrap();
    assert!(status == 503 && explains(&problem.to_string()), "{problem}");
    eventually("the status explains", async || {
        let status = learner.command("status").await;
        assert_eq!(status.status.code(), Some(1));
        let page = String::from_utf8_lossy(&status.stdout);
        explains(&page) && page.contains("2 of 4 replicas are up")
    })
    .await;

    // A node that restarts without a majority never finishes its start.
    fleet.kill(&running[..1]);
    fleet.run(&running[..1]);
    eventually("a starting node explains", async || {
        voter.get("/readyz").await.is_some_and(|(_, problem)| explains(&problem.to_string()))
    })
    .await;
    let preview = voter.command("force-new-cluster").await;
    let page = String::from_utf8_lossy(&preview.stdout);
    assert!(
        page.contains("Nothing was changed") && preview.status.code() == Some(1),
        "{preview:?}"
    );
    assert!(!voter.is_ready().await);

    let done = voter.succeed("force-new-cluster --yes").await;
    running.extend(fleet.start(2));
    let cluster = fleet.until_complete(&running).await;
    assert!(done.contains(cluster.as_str().unwrap()), "{done}");
    assert_eq!(learner.succeed("limits list").await, limits);
    eventually("a grant", async || learner.take("short", 1, 1).await).await;
    assert!(!learner.take("long", 9, 3600).await, "each connection is held for its whole window");

    // After a restart, the successor no longer tells former voters to join it.
    fleet.kill(&running[..1]);
    fleet.run(&running[..1]);
    fleet.until_complete(&running).await;
    fleet.set_listed(&killed[..1], true);
    fleet.run(&killed[..1]);
    let (former, rival) =
        (fleet.api(killed[0]), format!("grants in cluster {}", cluster.as_str().unwrap()));
    eventually("a former voter names the new cluster", async || {
        former.get("/readyz").await.is_some_and(|(_, problem)| problem.to_string().contains(&rival))
    })
    .await;
    let refused = former.command("force-new-cluster --yes").await;
    assert!(String::from_utf8_lossy(&refused.stderr).contains(&rival), "{refused:?}");
}
