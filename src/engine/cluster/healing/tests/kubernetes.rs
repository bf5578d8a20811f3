//! The same tables with records from Kubernetes, and a delay of 60 s.
//!
//! A phase begins with the Lease: `-` unused, `own` or `other` for its holder, and `(own)` or
//! `(other)` if that has released it. There are two more letters: `w` is a pod that is not ready
//! and refuses connections, and `Y` one that has ended. After the Lease, `+` is a further write by
//! its holder, and `?` the claim of another founder.

use super::*;

const DELAY: Duration = Duration::from_secs(60);
const OTHER: ClusterId = ClusterId(2);

const EMPTY: RaftStatus = RaftStatus { needs_probation: true, needs_lease: true, ..FOUNDER };
const INHERITS: RaftStatus = RaftStatus { needs_lease: true, ..SUCCESSOR };
const LEADS: RaftStatus = RaftStatus { needs_lease: true, ..LEADER };
const FOLLOWS: RaftStatus = RaftStatus { needs_lease: true, ..FOLLOWER };

/// Like [`changes`], with Kubernetes. `ttl` applies to the peers that use DNS.
fn watched<T: PartialEq>(
    ttl: u64,
    history: History<'_>,
    mut decide: impl FnMut(PeerView<'_, usize>) -> T,
) -> Vec<(u64, T)> {
    let phases = history.iter().map(|(seconds, phase)| (*seconds, phase.split_once(' ').unwrap()));
    let plain = |pods: &str| pods.replace('w', "r").replace('Y', "S");
    let pings: Vec<_> = phases.clone().map(|(seconds, ping)| (seconds, plain(ping.1))).collect();
    let pings: Vec<_> = pings.iter().map(|(seconds, pods)| (*seconds, pods.as_str())).collect();
    let mut steps = phases.flat_map(|(seconds, phase)| (0..seconds * 2).map(move |_| phase));
    let mut ended = BTreeMap::new();
    changes_with(DELAY, ttl, &pings, |view| {
        let (lease, pods) = steps.next().unwrap();
        let version = LeaseVersion {
            transitions: lease.ends_with('+').into(),
            founder: lease.ends_with('?').then_some(NodeId::new(99)),
        };
        let lease = match lease.trim_end_matches(['+', '?']) {
            "own" => Lease::Held(OWN),
            "other" => Lease::Held(OTHER),
            "(own)" => Lease::Released(OWN),
            "(other)" => Lease::Released(OTHER),
            _ => Lease::Unused,
        };
        let with = |letter| pods.trim_start_matches('!').match_indices(letter).map(|found| found.0);
        for address in with('Y') {
            ended.entry(address).or_insert(view.now);
        }
        let pod_view = Some(PodView {
            lease,
            version,
            ended: ended.clone(),
            unready: with('w').collect(),
            restarting: addresses([]),
            pods: pods.len(),
        });
        let records = view.records.map(|records| Records { pod_view, ..records.clone() });
        decide(PeerView { records: records.as_ref(), ..view })
    })
}

/// Each change of what `read` finds in the mandate.
fn mandates<T: PartialEq>(
    raft: RaftStatus,
    predecessor: Predecessor<usize>,
    ttl: u64,
    history: History<'_>,
    read: impl Fn(&Mandate<usize>) -> T,
) -> Vec<(u64, T)> {
    let mut mandate = Mandate::new(predecessor);
    watched(ttl, history, |mut view| {
        view.own.healing = mandate.status_at(view.now, view.own.healing);
        view.own.healing.known_to = raft.is_successor.then_some(OTHER);
        view.own.healing.log = view.own.healing.log.filter(|_| !raft.needs_probation);
        mandate.update(&view, raft);
        read(&mandate)
    })
}

/// When the node first requests a write to the Lease, and whether the node has skipped the wait.
fn first_write(
    raft: RaftStatus,
    predecessor: Predecessor<usize>,
    ttl: u64,
    history: History<'_>,
) -> Option<(u64, bool)> {
    let writes = mandates(raft, predecessor, ttl, history, Mandate::lease_write);
    writes.into_iter().find_map(|(second, lease_write)| Some((second, lease_write?.skips_wait)))
}

fn tracked<const N: usize>(remaining: [usize; N]) -> Predecessor<usize> {
    Predecessor::PodsTracked {
        cluster: OTHER,
        remaining: addresses(remaining),
        bound: addresses([2]),
    }
}

/// Reports all rows whose result is not the expected one.
fn assert_rows<T: PartialEq + std::fmt::Debug>(rows: impl Iterator<Item = (&'static str, T, T)>) {
    let wrong: Vec<_> = rows.filter(|(_, actual, expected)| actual != expected).collect();
    assert!(wrong.is_empty(), "row, actual, expected: {wrong:?}");
}

#[test]
fn an_empty_cluster_takes_the_lease_at_once_only_if_nothing_hints_at_another() {
    let at_once = |second| Some((second, true));
    let at = |second| Some((second, false));
    let cases: [(&str, History<'_>, _); 17] = [
        ("a first deploy", &[(90, "- omm")], at_once(0)),
        ("a pod is starting", &[(90, "- omw")], at_once(0)),
        ("a ready pod refuses", &[(90, "- omr")], at(71)),
        ("a pod is silent", &[(90, "- oms")], at(71)),
        ("it is not listed yet", &[(2, "- Omm"), (90, "- omm")], at_once(2)),
        ("another pod is not", &[(90, "- omU")], at_once(0)),
        ("an orderly end", &[(90, "(other) ommY")], at_once(0)),
        ("an old pod still runs", &[(3, "(other) ommf"), (90, "(other) ommY")], at_once(3)),
        ("all old pods have crashed", &[(90, "other ommY")], at(11)),
        ("an old pod may run", &[(900, "other omms")], None),
        ("it ends at last", &[(200, "other omms"), (90, "other ommY")], at(211)),
        ("a new pod does not start", &[(90, "other ommw")], at(71)),
        ("a cluster without the Lease", &[(3, "- ommf"), (90, "- ommR")], at(14)),
        ("a pod has ended", &[(90, "- ommY")], at(11)),
        ("a pod was deleted by force", &[(3, "- omms"), (90, "- ommS")], at(14)),
        ("the Lease was deleted", &[(3, "other omm"), (90, "- omm")], at(11)),
        ("the API is down", &[(1, "- oms"), (9, "- !oms"), (90, "- !omm")], None),
    ];
    assert_rows(cases.into_iter().map(|(case, history, expected)| {
        (case, first_write(EMPTY, Unknown, 0, history), expected)
    }));
    assert_eq!(first_write(EMPTY, MayRun, 0, &[(90, "- omm")]), at(71));
    assert_eq!(first_write(EMPTY, MayRun, 0, &[(90, "(other) omm")]), at_once(0));
}

#[test]
fn a_released_lease_says_nothing_about_a_later_cluster_that_found_its_peers_by_dns() {
    let mut mandate = Mandate::new(Unknown);
    let writes = watched(0, &[(3, "- ommf"), (30, "- ommY")], |mut view| {
        let mut records = view.records.unwrap().clone();
        records.pod_view.as_mut().unwrap().lease = Lease::Released(ClusterId(3));
        view.own.healing.log = None;
        mandate.update(&PeerView { records: Some(&records), ..view }, EMPTY);
        mandate.lease_write().map(|lease_write| lease_write.skips_wait)
    });
    assert_eq!(writes[1..], [(14, Some(false))]);
}

#[test]
fn a_successor_takes_the_lease_without_a_wait_only_if_it_has_seen_each_pod_end() {
    let hands_over: History<'_> =
        &[(5, "other oms"), (1, "other omY"), (5, "other omYs"), (90, "other omYS")];
    let cases: [(&str, _, History<'_>, _); 10] = [
        ("all have ended", tracked([]), &[(90, "other omY")], Some(0)),
        ("a new pod is starting", tracked([3]), &[(90, "other om.w")], Some(0)),
        ("an old one restarts", tracked([2]), &[(90, "other omw")], Some(71)),
        ("the last one ends", tracked([2]), &[(5, "other oms"), (90, "other omY")], Some(7)),
        ("it has handed over", tracked([2]), hands_over, Some(71)),
        ("it was deleted by force", tracked([2]), &[(90, "other omS")], Some(71)),
        ("the Lease was deleted", tracked([]), &[(90, "- omY")], Some(7)),
        ("the node was cut off", MayRun, &[(90, "other omY")], Some(71)),
        ("another cluster takes it", MayRun, &[(30, "- omm"), (90, "other omm")], Some(101)),
        ("the API is down", MayRun, &[(30, "other omm"), (90, "other !omm")], None),
    ];
    assert_rows(cases.into_iter().map(|(case, predecessor, history, second)| {
        (case, first_write(INHERITS, predecessor, 0, history).map(|write| write.0), second)
    }));
}

#[test]
fn a_cluster_that_grants_takes_the_lease_unless_its_holder_may_run() {
    let dead = || DeclaredDead(addresses([2]));
    let cases: [(&str, _, _, History<'_>, _); 6] = [
        ("it has come from DNS", FOLLOWS, Unknown, &[(9, "- ohs")], Some(0)),
        ("it was deleted", FOLLOWS, Unknown, &[(5, "own ohm"), (9, "- ohm")], Some(5)),
        ("it is left over", FOLLOWS, Unknown, &[(5, "other ohs"), (9, "other ohm")], Some(5)),
        ("it has lost it", FOLLOWS, Unknown, &[(5, "own ohm"), (9, "other ohm")], None),
        ("it has restarted", LEADS, Unknown, &[(9, "(own) omm")], Some(0)),
        ("an operator has chosen it", LEADS, dead(), &[(9, "other oms")], Some(0)),
    ];
    assert_rows(cases.into_iter().map(|(case, raft, predecessor, history, second)| {
        // A forced cluster acquires the mandate before committing the first entry.
        let mut mandate = Mandate::new(predecessor.clone());
        if predecessor == dead() {
            watched(0, &[(1, "other oms")], |view| mandate.update(&view, INHERITS));
        }
        let writes = watched(0, history, |view| {
            mandate.update(&view, raft);
            mandate.lease_write().is_some()
        });
        (case, writes.into_iter().find(|write| write.1).map(|write| write.0), second)
    }));
}

#[test]
fn a_cluster_grants_only_while_the_lease_names_no_other() {
    let late: History<'_> = &[(1, "other omm"), (20, "other !omm"), (9, "own !omm")];
    let cases: [(&str, RaftStatus, History<'_>, &[u64]); 12] = [
        ("a successor", INHERITS, &[(80, "other omm"), (9, "own omm")], &[80]),
        ("an empty cluster", EMPTY, &[(30, "- omm"), (9, "own omm")], &[30]),
        ("a successor reads its write late", INHERITS, late, &[]),
        ("an empty cluster does", EMPTY, late, &[]),
        ("the other half has lost the race", EMPTY, &[(1, "- omww"), (90, "own ompp")], &[1]),
        ("a restart", LEADS, &[(9, "own omm")], &[0]),
        ("it was replaced meanwhile", LEADS, &[(90, "other omm")], &[]),
        ("the API is down", LEADS, &[(1, "own omm"), (600, "own !omm")], &[0]),
        ("the Lease is deleted", LEADS, &[(1, "own omm"), (90, "- omm")], &[0]),
        ("another takes it", LEADS, &[(5, "own ohm"), (5, "other ohm"), (9, "- ohm")], &[0, 5]),
        ("it is released", LEADS, &[(5, "own ohm"), (9, "(own) ohm")], &[0, 5]),
        ("and taken back", LEADS, &[(5, "own omm"), (2, "(own) omm"), (9, "own omm")], &[0, 5, 7]),
    ];
    // Each row expects the seconds at which the cluster starts and stops granting.
    assert_rows(cases.into_iter().map(|(case, raft, history, seconds)| {
        let grants =
            |mandate: &Mandate<usize>| mandate.state() == Held && !mandate.is_on_probation();
        let changes = mandates(raft, Unknown, 0, history, grants).into_iter();
        (
            case,
            changes.skip_while(|change| !change.1).map(|change| change.0).collect(),
            seconds.to_vec(),
        )
    }));
}

#[test]
fn a_replaced_cluster_gets_no_mandate_while_its_log_is_not_applied() {
    let mut mandate = Mandate::new(Unknown);
    let states = watched(0, &[(9, "other omm")], |view| {
        mandate.update(&view, if view.now == Timestamp::ZERO { EMPTY } else { LEADS });
        mandate.state()
    });
    assert_eq!(states, [(0, Awaited), (0, Lapsed)]);
}

#[test]
fn the_time_to_live_of_other_nodes_lengthens_waits_but_no_mandate() {
    assert_eq!(first_write(INHERITS, MayRun, 30, &[(200, "other ommss")]), Some((131, false)));
    let history: History<'_> = &[(10, "own omm"), (1, "own oee"), (200, "own oss")];
    let states = |ttl| mandates(LEADS, Unknown, ttl, history, Mandate::state);
    assert_eq!([states(0), states(30)], [[(0, Held), (75, Lapsed)]; 2]);
}

#[test]
fn a_node_has_tracked_the_end_of_its_cluster_if_no_pod_was_out_of_sight() {
    let granted = (5, "own ohm");
    let cases: [(&str, History<'_>, Option<&[usize]>); 8] = [
        ("both have ended", &[granted, (9, "own oYYu")], Some(&[])),
        ("they are reported late", &[granted, (5, "own oss"), (9, "own oYYu")], Some(&[1, 2])),
        (
            "a new pod is known before it is listed",
            &[granted, (2, "own oss"), (1, "own oYYS"), (9, "own oYYu")],
            Some(&[]),
        ),
        ("half are starting", &[(5, "own ohmm"), (9, "own oYYlww")], Some(&[3, 4, 5])),
        ("a firewall refuses them", &[granted, (20, "own orruu")], Some(&[1, 2])),
        ("they were deleted by force", &[granted, (9, "own oSSu")], Some(&[1, 2])),
        ("that was long ago", &[granted, (20, "own oSSss"), (9, "own oSSuu")], None),
        ("the API was down", &[granted, (20, "own !oss"), (9, "own oYYu")], None),
    ];
    // Each row expects the addresses at which old nodes may remain, if all pods were tracked.
    assert_rows(cases.into_iter().map(|(case, history, remaining)| {
        let mut succession = succession(Origin::New);
        let steps = watched(0, history, |view| next(&mut succession, view));
        let tracked = steps.into_iter().find_map(|(_, step)| match step {
            Step::Inherit(Predecessor::PodsTracked { remaining, .. }) => {
                Some(Some(Vec::from_iter(remaining)))
            }
            Step::Inherit(_) => Some(None),
            Step::Stay | Step::Wait(_) | Step::StartAsNewNode => None,
            Step::StartEmpty(_) | Step::Follow => None,
        });
        (case, tracked, Some(remaining.map(<[_]>::to_vec)))
    }));
}

#[test]
fn a_node_founds_a_cluster_at_once_only_if_no_other_can_exist() {
    let cases: [(&str, History<'_>, _); 7] = [
        ("a single pod", &[(30, "- o")], Some(0)),
        ("an orderly end", &[(30, "(other) oss")], Some(0)),
        ("the holder's pods are gone", &[(30, "other ou")], Some(0)),
        ("the holder may be slow", &[(30, "other ous")], Some(8)),
        ("the holder may be as many", &[(30, "other os")], None),
        ("the founder has died", &[(30, "-? ou")], Some(8)),
        ("the founder has taken the Lease", &[(5, "-? ous"), (30, "other+ ous")], Some(13)),
    ];
    assert_rows(cases.into_iter().map(|(name, history, expected)| {
        let mut candidacy = Candidacy::default();
        let claims = watched(0, history, |view| candidacy.claim(&view).is_some());
        (name, claims.into_iter().find_map(|(second, may)| may.then_some(second)), expected)
    }));
}

#[test]
fn without_the_api_a_mandate_lasts_while_the_holder_misses_no_node() {
    let cases: [(&str, History<'_>, _); 4] = [
        ("a node leaves", &[(10, "own omm"), (1, "own !ome"), (200, "own !oms")], None),
        ("a node is silent", &[(10, "own omm"), (90, "own !oms")], Some(77)),
        ("a later node is", &[(1, "own omm"), (19, "own !ommM"), (90, "own !ommS")], Some(83)),
        ("it is the successor", &[(1, "own omm"), (19, "own !ommM"), (90, "own !ommG")], Some(83)),
    ];
    assert_rows(cases.into_iter().map(|(case, history, ends_at)| {
        let states = mandates(LEADS, Unknown, 0, history, Mandate::state);
        (case, states.get(1).map(|(second, _)| *second), ends_at)
    }));
}

#[test]
fn a_lapsed_holder_resumes_only_after_its_fence() {
    let cases = [
        ("the fence lands", 0, "own+ omms", true),
        ("the fence is lost", 0, "own omms", false),
        ("another cluster has written first", 0, "other+ omms", false),
        ("a cluster with DNS may have granted", 60, "own+ omms", false),
    ];
    assert_rows(cases.into_iter().map(|(name, ttl, last, expected)| {
        let history = [(2, "own ommm"), (100, "own !omms"), (3, "own omms"), (2, last)];
        let held = mandates(LEADS, Unknown, ttl, &history, |mandate| mandate.until().is_some());
        (name, held.last().unwrap().1, expected)
    }));
}

#[test]
fn a_fence_makes_the_wait_of_a_successor_begin_again() {
    let history = [(30, "other oms"), (200, "other+ oms")];
    assert_eq!(first_write(INHERITS, MayRun, 0, &history), Some((30 + 71, false)));
}
