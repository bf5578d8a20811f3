//! The same tables with a delay of 60 s, and a time to live of 5 s.

use super::*;

const DELAY: Duration = Duration::from_secs(60);

/// Each change of the mandate's state or of probation.
fn states(
    raft: RaftStatus,
    predecessor: Predecessor<usize>,
    history: History<'_>,
) -> Vec<(u64, (MandateState, bool))> {
    let mut mandate = Mandate::new(predecessor);
    changes_with(DELAY, 5, history, |mut view| {
        view.own.healing = mandate.status_at(view.now, view.own.healing);
        mandate.update(&view, raft);
        (mandate.state(), mandate.is_on_probation())
    })
}

#[test]
fn a_mandate_outlasts_suspicion_by_the_delay_unless_a_new_cluster_may_not_wait_for_it() {
    let cases: &[(&str, RaftStatus, History<'_>, Option<u64>)] = &[
        ("stale records", LEADER, &[(10, "ommmm"), (50, "omsss"), (90, "omSSS")], None),
        ("slow pods", LEADER, &[(10, "omm"), (50, "ommrrss"), (90, "ommuuuu")], None),
        ("no DNS, and a dead pod", LEADER, &[(10, "ommm"), (50, "!omms"), (90, "omms")], None),
        ("most stay silent", LEADER, &[(10, "omm"), (90, "omsss")], Some(73)),
        ("most keep refusing", LEADER, &[(10, "omm"), (90, "omrrr")], Some(73)),
        ("no DNS", LEADER, &[(10, "omm"), (60, "!omm"), (90, "omm")], None),
        ("no DNS for longer", LEADER, &[(10, "omm"), (90, "!omm")], Some(77)),
        ("DNS stays away", LEADER, &[(10, "omm"), (90, "!oms")], Some(77)),
        ("most are on probation", LEADER, &[(10, "om"), (50, "omppp"), (90, "omuuu")], None),
        ("it is no longer listed", LEADER, &[(10, "omm"), (30, "Omsss")], Some(15)),
        ("one answer lacks it", LEADER, &[(10, "omm"), (1, "Omsss"), (40, "oMsss")], None),
        ("most grant elsewhere", LEADER, &[(10, "omm"), (30, "omvvv")], Some(14)),
        ("a node has no delay", LEADER, &[(10, "omz"), (30, "omsss")], Some(13)),
        ("that node has ended", LEADER, &[(5, "omz"), (5, "omr"), (50, "omSsss")], None),
        ("refusals are proof then", LEADER, &[(10, "omz"), (90, "omzrrrr")], None),
    ];
    for (case, raft, history, ends_at) in cases {
        let states = states(*raft, Unknown, history);
        assert_eq!(states[0], (0, (Held, false)), "{case}");
        assert_eq!(states.get(1).map(|(second, _)| *second), *ends_at, "{case}");
    }
}

#[test]
fn only_a_cluster_that_cannot_rule_out_its_predecessor_waits_out_the_delay() {
    let founder = RaftStatus { needs_probation: true, ..FOUNDER };
    let stalls: History<'_> = &[(4, "omm"), (3, "osm"), (4, "omm"), (3, "oms"), (90, "omm")];
    let cases: &[(RaftStatus, Predecessor<usize>, History<'_>, Option<u64>)] = &[
        (SUCCESSOR, AccountedFor, &[(90, "omR")], Some(7)),
        (SUCCESSOR, AccountedFor, &[(10, "omr"), (90, "omR")], Some(17)),
        (SUCCESSOR, AccountedFor, &[(90, "omr")], Some(81)),
        // Unknown nodes have had the time to replace this cluster.
        (SUCCESSOR, AccountedFor, &[(70, "!omR"), (90, "omR")], Some(146)),
        (SUCCESSOR, MayRun, &[(90, "omS")], Some(76)),
        (SUCCESSOR, MayRun, stalls, Some(76)),
        (SUCCESSOR, Unknown, &[(90, "omm")], Some(76)),
        (SUCCESSOR, DeclaredDead(addresses([1, 2])), &[(40, "ors")], Some(0)),
        // The successor yields to the cluster that has survived the partition.
        (SUCCESSOR, MayRun, &[(200, "ommv")], None),
        (founder, Unknown, &[(90, "omm")], Some(76)),
        (founder, Unknown, stalls, Some(76)),
        (founder, Unknown, &[(2, "ommr"), (90, "ommu")], Some(78)),
        (founder, Unknown, &[(90, "ommr")], Some(81)),
        (founder, Unknown, &[(9, "ommr"), (200, "ommv")], None),
        (founder, MayRun, &[(90, "omm")], Some(76)),
        // All nodes have restarted with their data.
        (LEADER, Unknown, &[(90, "omr")], Some(0)),
        (LEADER, Unknown, &[(90, "omrrr")], None),
        // The follower has started while most peers are suspected.
        (FOLLOWER, Unknown, &[(40, "ohsss")], Some(0)),
    ];
    for (raft, predecessor, history, grants_at) in cases {
        let states = states(*raft, predecessor.clone(), history);
        let first = states.iter().find(|(_, state)| *state == (Held, false)).map(|change| change.0);
        assert_eq!(first, *grants_at, "{raft:?}, {predecessor:?}, {history:?}");
    }
}

#[test]
fn a_cached_answer_after_an_outage_of_dns_says_nothing_about_a_new_node() {
    let history: History<'_> = &[(20, "!OH"), (6, "Os"), (30, "!Os")];
    assert_eq!(states(FOLLOWER, Unknown, history), [(0, (Held, false))]);
}

#[test]
fn a_lapse_ends_when_the_slow_pods_answer() {
    let states = states(LEADER, Unknown, &[(5, "omm"), (200, "ommrrrr"), (1, "ommuuur")]);
    assert_eq!(states[1..], [(68, (Lapsed, false)), (205, (Held, false))]);
}

#[test]
fn a_cluster_knows_when_its_wait_ends() {
    for (raft, history, second) in
        [(SUCCESSOR, "omm", Some(76)), (SUCCESSOR, "omms", Some(81)), (SUCCESSOR, "omss", None)]
    {
        let mut mandate = Mandate::new(MayRun);
        let ends = changes_with(DELAY, 5, &[(30, history)], |view| {
            mandate.update(&view, raft);
            mandate.waits_until(&view, raft)
        });
        let end = second.map(|second| Timestamp::ZERO + Duration::from_secs(second));
        assert_eq!(ends, [(0, end)], "{history}");
    }
}
