//! Tables of what a node knows, and what it decides.
//!
//! A history is a list of phases. A phase lasts some seconds, and has one letter for each address.
//! A capital letter is an address that is not listed. After `!`, lookups fail. The delay is zero,
//! except in `delay` and `kubernetes`.
//!
//! | own cluster                    | other cluster                    | no cluster            |
//! |--------------------------------|----------------------------------|-----------------------|
//! | `o` this node                  | `f` waits, with an empty ledger  | `u` unbound           |
//! | `m` a member                   | `g` gathers, with a longer log   | `r` refuses           |
//! | `h` holds a mandate, and grants| `k` gathers, with a shorter log  | `s` silent            |
//! | `x` has lapsed                 | `v` grants, with a shorter log   | `.` not known         |
//! | `l` lost, with a shorter log   | `t` lost, shorter, a later term  |                       |
//! | `b` lost, with a longer log    | `d` forced, with a shorter log   |                       |
//! | `e` is about to end            |                                  |                       |
//! | `n` has healing off            | `p` serves on probation          |                       |
//! | `z` has no delay               |                                  |                       |

mod delay;
mod kubernetes;

use std::collections::{BTreeMap, BTreeSet};
use std::num::{NonZeroU64, NonZeroUsize};

use super::MandateState::{Awaited, Held, Lapsed};
use super::Predecessor::{AccountedFor, DeclaredDead, MayRun, MayRunAt, Unknown};
use super::*;
use crate::base::time::Timestamp;
use crate::model::grant::{ClusterId, Incarnation, NodeId};

type History<'a> = &'a [(u64, &'a str)];

const OWN: ClusterId = ClusterId(1);
const FOLLOWER: RaftStatus = RaftStatus {
    is_replica: true,
    leads: false,
    is_only_voter: false,
    is_new: false,
    is_successor: false,
    needs_probation: false,
    needs_lease: false,
};
const LEADER: RaftStatus = RaftStatus { leads: true, ..FOLLOWER };
const FOUNDER: RaftStatus = RaftStatus { is_new: true, ..LEADER };
const SUCCESSOR: RaftStatus = RaftStatus { is_successor: true, is_only_voter: true, ..FOUNDER };

fn report(address: usize, letter: char, delay: Duration) -> Report {
    let log = match letter {
        'u' => None,
        'f' => Some(LogPosition::EMPTY),
        'b' | 'g' => Some(LogPosition { term: 2, index: 200 }),
        't' => Some(LogPosition { term: 9, index: 50 }),
        'l' | 'k' | 'v' | 'd' => Some(LogPosition { term: 2, index: 50 }),
        _ => Some(LogPosition { term: 2, index: 100 }),
    };
    let serves = "hvp".contains(letter);
    let cluster = if "fgkvtdp".contains(letter) { ClusterId(2) } else { OWN };
    Report {
        incarnation: Incarnation { node: NodeId::new(address as u64), run: NonZeroU64::MIN },
        cluster: (letter != 'u').then_some(cluster),
        serves,
        is_leaving: letter == 'e',
        healing: HealingStatus {
            heals: letter != 'n',
            mandate: if serves {
                Held
            } else if letter == 'x' {
                Lapsed
            } else {
                Awaited
            },
            gathers: "gkd".contains(letter),
            is_lost: "lbt".contains(letter),
            log,
            replaces: (letter == 'd').then_some(OWN),
            delay: if letter == 'z' { Duration::ZERO } else { delay },
            mandate_left: if serves { delay } else { Duration::ZERO },
            is_on_probation: letter == 'p',
            ..HealingStatus::default()
        },
    }
}

/// Calls `decide` twice a second. Returns each change of the result, with the time in seconds.
fn changes<T: PartialEq>(
    ttl: u64,
    history: History<'_>,
    decide: impl FnMut(PeerView<'_, usize>) -> T,
) -> Vec<(u64, T)> {
    changes_with(Duration::ZERO, ttl, history, decide)
}

fn changes_with<T: PartialEq>(
    delay: Duration,
    ttl: u64,
    history: History<'_>,
    mut decide: impl FnMut(PeerView<'_, usize>) -> T,
) -> Vec<(u64, T)> {
    let mut contacts: BTreeMap<usize, Contact> = BTreeMap::new();
    let mut records = None;
    let mut changes = Vec::<(u64, T)>::new();
    let steps = history.iter().flat_map(|(seconds, phase)| (0..seconds * 2).map(move |_| phase));
    for (step, phase) in (0..).zip(steps) {
        let now = Timestamp::ZERO + Duration::from_millis(500 * step);
        let letters = phase.trim_start_matches('!').chars().enumerate();
        if !phase.starts_with('!') {
            let addresses =
                letters.clone().filter(|(_, letter)| letter.is_lowercase()).map(|entry| entry.0);
            let ttl = Duration::from_secs(ttl);
            records = Some(Records {
                addresses: addresses.collect(),
                asked_at: now,
                ttl,
                pod_view: None,
            });
        }
        for (address, letter) in letters.filter(|(_, letter)| *letter != '.') {
            let contact = contacts.entry(address).or_default();
            match letter.to_ascii_lowercase() {
                's' => {}
                'r' => contact.refused_at = Some(now),
                kind => {
                    contact.answer =
                        Some(Answer { asked_at: now, report: report(address, kind, delay) })
                }
            }
        }
        let own = report(0, 'o', delay);
        let result = decide(PeerView { now, own, records: records.as_ref(), contacts: &contacts });
        if changes.last().is_none_or(|(_, last)| *last != result) {
            changes.push((step / 2, result));
        }
    }
    changes
}

fn mandates(
    raft: RaftStatus,
    predecessor: Predecessor<usize>,
    ttl: u64,
    history: History<'_>,
) -> Vec<(u64, MandateState)> {
    let mut mandate = Mandate::new(predecessor);
    changes(ttl, history, |view| {
        mandate.update(&view, raft);
        mandate.state()
    })
}

/// The second in which a node that started without a cluster reaches a final step, and that step.
fn last_step(history: History<'_>) -> (u64, Step<usize>) {
    let mut succession = succession(Origin::New);
    changes(0, history, |view| next(&mut succession, view)).pop().unwrap()
}

fn succession(origin: Origin) -> Succession {
    Succession::new(Timestamp::ZERO, origin, NonZeroUsize::new(3).unwrap())
}

fn next(succession: &mut Succession, mut view: PeerView<'_, usize>) -> Step<usize> {
    view.own.healing = succession.status(view.own.healing);
    succession.next(&view)
}

fn addresses<const N: usize>(addresses: [usize; N]) -> BTreeSet<usize> {
    addresses.into()
}

#[test]
fn a_mandate_lasts_while_no_other_cluster_can_have_a_majority() {
    let cases: &[(&str, History<'_>, Option<u64>)] = &[
        ("one of three is silent", &[(10, "omm"), (30, "oms")], None),
        ("two of three are silent", &[(10, "omm"), (30, "oss")], Some(13)),
        ("two of three refuse", &[(10, "omm"), (30, "orr")], None),
        ("new pods have no cluster", &[(10, "omm"), (30, "ommuuuu")], None),
        ("half are silent", &[(10, "ommm"), (30, "omss")], None),
        ("half grant in another cluster", &[(10, "ommm"), (30, "omvv")], Some(13)),
        ("silent pods become the majority", &[(10, "omm"), (30, "omsss")], Some(13)),
        ("it is no longer listed", &[(10, "omm"), (30, "Oms")], Some(13)),
        ("DNS fails briefly", &[(10, "omm"), (7, "!omm"), (30, "omm")], None),
        ("DNS fails", &[(10, "omm"), (90, "!omm")], Some(17)),
        ("DNS fails, and a node is silent", &[(10, "omm"), (30, "!oms")], Some(17)),
        ("stale records lack a node", &[(9, "ommM"), (1, "ommS"), (30, "!ommS")], Some(17)),
        ("most have left", &[(10, "omm"), (1, "oee"), (10, "oss"), (30, "oSS")], None),
        // New pods there could have a mandate after 10 + 2 * 5 + 11 s.
        ("their addresses stay listed", &[(10, "omm"), (1, "oee"), (40, "oss")], Some(25)),
    ];
    for (case, history, ends_at) in cases {
        let states = mandates(LEADER, MayRun, 5, history);
        assert_eq!(states[0], (0, Held), "{case}");
        assert_eq!(states.get(1).map(|(second, _)| *second), *ends_at, "{case}");
    }
}

#[test]
fn a_new_mandate_begins_when_any_other_has_ended() {
    let only_voter = RaftStatus { is_only_voter: true, ..LEADER };
    let cases: &[(RaftStatus, Predecessor<usize>, History<'_>, Option<u64>)] = &[
        (FOUNDER, MayRun, &[(40, "omu")], Some(0)),
        (FOUNDER, MayRun, &[(40, "oms")], Some(21)),
        (FOUNDER, MayRun, &[(40, "omss")], None),
        // Records without any node of the cluster are too old.
        (FOUNDER, MayRun, &[(4, "OMrr"), (1, "omRR")], Some(4)),
        // The majority must last, and the records must be current.
        (FOUNDER, MayRun, &[(10, "oms"), (8, "oss"), (40, "oms")], Some(39)),
        (FOUNDER, MayRun, &[(10, "oms"), (40, "!oms")], None),
        (LEADER, MayRun, &[(40, "!omm")], None),
        (only_voter, MayRun, &[(40, "!o")], None),
        (RaftStatus { is_new: true, ..only_voter }, MayRun, &[(1, "!o")], Some(0)),
        (SUCCESSOR, MayRun, &[(40, "omm")], Some(16)),
        (SUCCESSOR, MayRun, &[(40, "ommss")], Some(21)),
        (SUCCESSOR, AccountedFor, &[(40, "omr")], Some(7)),
        (SUCCESSOR, MayRunAt(addresses([2])), &[(2, "omt"), (40, "omm")], Some(9)),
        // The node that has remained may go on, and learn late that it is not listed.
        (SUCCESSOR, MayRunAt(addresses([2])), &[(2, "omt"), (40, "omS")], Some(18)),
        (SUCCESSOR, DeclaredDead(addresses([1, 2])), &[(40, "oss")], Some(0)),
        // A new cluster yields to a longer ledger, unless an operator has forced the cluster.
        (FOUNDER, MayRun, &[(40, "omk")], Some(21)),
        (FOUNDER, MayRun, &[(40, "omg")], None),
        (SUCCESSOR, DeclaredDead(addresses([])), &[(40, "omg")], Some(21)),
        // A restarted cluster would lack the other cluster's charges, and makes no cold-start wait.
        (LEADER, MayRun, &[(40, "omv")], None),
        (LEADER, MayRun, &[(40, "omx")], None),
        (FOLLOWER, MayRun, &[(5, "omm"), (5, "ohm")], Some(5)),
        (FOLLOWER, MayRun, &[(40, "ohsss")], None),
        (RaftStatus::default(), MayRun, &[(40, "ohh")], None),
    ];
    for (raft, predecessor, history, held_at) in cases {
        let states = mandates(*raft, predecessor.clone(), 5, history);
        let first = states.iter().find(|(_, state)| *state == Held).map(|(second, _)| *second);
        assert_eq!(first, *held_at, "{raft:?}, {predecessor:?}, {history:?}");
    }
}

#[test]
fn a_lapse_ends_only_if_no_other_cluster_can_have_granted() {
    let cases: &[(&str, History<'_>, MandateState)] = &[
        ("all are back", &[(5, "omm"), (30, "oss"), (1, "omm")], Held),
        ("all are back, and so is DNS", &[(5, "omm"), (30, "!omm"), (30, "omm")], Lapsed),
        ("the missing node was no majority", &[(5, "omm"), (30, "oss"), (15, "oms")], Held),
        ("it did not see the records", &[(5, "omm"), (30, "!oss"), (30, "oms")], Lapsed),
        ("new pods were a majority with it", &[(5, "omm"), (30, "omsss"), (30, "omSSS")], Lapsed),
        ("new pods alone were", &[(5, "omm"), (30, "ommssss"), (30, "ommSSSS")], Lapsed),
        ("new pods were slow to answer", &[(5, "omm"), (30, "ommssss"), (1, "ommuuuu")], Held),
        ("the others are new nodes", &[(5, "omm"), (30, "oss"), (30, "ouu")], Lapsed),
    ];
    for (case, history, state) in cases {
        let states = mandates(LEADER, MayRun, 0, history);
        assert_eq!(states[1].1, Lapsed, "{case}");
        assert_eq!(states.last().unwrap().1, *state, "{case}");
    }
}

#[test]
fn a_stored_lapse_ends_only_when_a_member_has_a_mandate() {
    let cases: [(RaftStatus, History<'_>, &[_]); 3] = [
        (LEADER, &[(40, "omm")], &[(0, (Lapsed, Some(true)))]),
        (
            FOLLOWER,
            &[(5, "omm"), (5, "ohm")],
            &[(0, (Lapsed, Some(true))), (5, (Held, Some(false)))],
        ),
        (
            RaftStatus::default(),
            &[(5, "omm"), (5, "ohm")],
            &[(0, (Lapsed, Some(true))), (5, (Awaited, Some(false)))],
        ),
    ];
    for (raft, history, expected) in cases {
        let mut mandate = Mandate::after_lapse();
        let states = changes(0, history, |view| {
            mandate.update(&view, raft);
            (mandate.state(), mandate.lapse_to_store(&view, raft))
        });
        assert_eq!(states, expected, "{raft:?}");
    }
}

#[test]
fn a_node_differs_in_healing_unless_its_cluster_is_mixed_already() {
    for (peers, differing) in [("omm", None), ("onn", Some(2)), ("onm", None), ("onv", Some(1))] {
        let found = changes(0, &[(1, peers)], |view| view.differs_in_healing(Some(OWN)).copied());
        assert_eq!(found, [(0, differing)], "{peers}");
    }
}

#[test]
fn a_mandate_that_expires_during_a_pause_is_not_reported() {
    let mut mandate = Mandate::new(MayRun);
    changes(0, &[(1, "omm")], |view| mandate.update(&view, LEADER));
    let until = mandate.until().unwrap();
    assert_eq!(mandate.state_at(until.saturating_sub(Duration::from_nanos(1))), Held);
    assert_eq!(mandate.state_at(until), Lapsed);
}

#[test]
fn a_node_gives_its_cluster_up_only_for_a_better_one() {
    let too_few = |ready, needed, listed| Step::Wait(Obstacle::TooFew { ready, needed, listed });
    let unguarded = Step::Wait(Obstacle::PeerWithoutHealing(NodeId::new(1)));
    let cases: &[(History<'_>, (u64, Step<usize>))] = &[
        (&[(30, "ohm")], (0, Step::Stay)),
        (&[(5, "ohm"), (30, "oSSuu")], (9, Step::Inherit(MayRun))),
        (&[(5, "ohm"), (30, "ossuu")], (10, Step::Inherit(MayRun))),
        (&[(5, "ohm"), (30, "oRRuu")], (8, Step::Inherit(MayRunAt(addresses([]))))),
        (&[(5, "ohmm"), (30, "oRRlu")], (8, Step::Inherit(MayRunAt(addresses([3]))))),
        // The missing voters may be restarting.
        (&[(5, "ohm"), (30, "orruu")], (13, Step::Inherit(MayRunAt(addresses([]))))),
        // While silent, the voters may have handed over to nodes that this node does not know.
        (&[(5, "ohm"), (5, "oss"), (30, "oRRuu")], (11, Step::Inherit(MayRun))),
        // Without DNS, the node cannot know whether new nodes have founded another cluster.
        (&[(5, "ohm"), (20, "!omm"), (30, "oRRuu")], (26, Step::Inherit(MayRun))),
        (&[(5, "ohm"), (30, "oSSbu")], (8, Step::Wait(Obstacle::InProgress))),
        (&[(5, "ohm"), (30, "oSStu")], (9, Step::Inherit(MayRun))),
        // Only an empty cluster needs `expect` nodes.
        (&[(5, "ohm"), (30, "oSS")], (10, Step::Inherit(MayRun))),
        (&[(5, "oh"), (30, "ou")], (9, Step::Inherit(MayRunAt(addresses([]))))),
        (&[(5, "ohmmm"), (30, "ossssuu")], (9, too_few(3, 4, 7))),
        (&[(5, "ohm"), (30, "OSSuuu")], (8, Step::Wait(Obstacle::NotListed))),
        (&[(5, "ohm"), (30, "!oss")], (12, Step::Wait(Obstacle::NoRecords))),
        (&[(5, "onh"), (30, "oSSuu")], (8, unguarded.clone())),
        (&[(5, "onh"), (30, "onSuu")], (8, unguarded.clone())),
        (&[(5, "onh"), (30, "orSuu")], (8, unguarded)),
        (&[(5, "onh"), (30, "oRSuu")], (9, Step::Inherit(MayRun))),
        (&[(5, "ohm"), (30, "oSSg")], (8, Step::Follow)),
        (&[(5, "ohm"), (30, "oSSv")], (8, Step::Follow)),
        (&[(5, "ohm"), (30, "oSSd")], (8, Step::StartAsNewNode)),
        (&[(5, "ohm"), (30, "oSSk")], (8, Step::Wait(Obstacle::InProgress))),
    ];
    let wrong = cases.iter().map(|(history, step)| (history, step, last_step(history)));
    let wrong: Vec<_> = wrong.filter(|(_, expected, actual)| *expected != actual).collect();
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[test]
fn leases_stand_still_only_while_the_old_voters_cannot_grant() {
    for (history, since) in [
        (&[(5, "ohm"), (30, "oRR")], Some(7)),
        // The voters may be partitioned.
        (&[(5, "ohm"), (30, "oSS")], None),
        // The voters may restart from disk.
        (&[(5, "ohm"), (30, "orr")], None),
        (&[(5, "ohm"), (30, "oRRv")], None),
    ] {
        let mut succession = succession(Origin::New);
        let changes = changes(0, history, |view| {
            next(&mut succession, view);
            succession.is_between_clusters(&view, true)
        });
        assert_eq!(changes.get(1).map(|(second, _)| *second), since, "{history:?}");
    }
}

#[test]
fn a_restarted_node_waits_longer_and_assumes_the_worst() {
    let mut succession = succession(Origin::Restarted);
    let mut steps = changes(0, &[(40, "orruu")], |view| next(&mut succession, view));
    assert_eq!(steps.pop(), Some((31, Step::Inherit(MayRun))));
}

#[test]
fn a_node_without_a_ledger_starts_anew() {
    let empty = Some(LogPosition::EMPTY);
    // the node's log, whether the node has served callers -> when the node starts anew
    for (log, has_served, step) in [
        (None, false, (3, Step::StartAsNewNode)),
        (None, true, (5, Step::StartEmpty(MayRun))),
        (empty, false, (5, Step::StartEmpty(MayRun))),
    ] {
        let mut succession = succession(Origin::New);
        if has_served {
            succession.on_serving();
        }
        let mut steps = changes(0, &[(1, "ohh"), (30, "oSSuu")], |mut view| {
            view.own.healing.log = log;
            next(&mut succession, view)
        });
        assert_eq!(steps.pop(), Some(step), "{log:?}, {has_served}");
    }
}

/// Voters that end together can leave before they have made new nodes a majority.
#[test]
fn a_new_node_that_does_not_heal_starts_anew_if_the_hand_over_to_it_breaks_off() {
    let anew = Step::StartAsNewNode;
    let waits = Step::Wait(Obstacle::HealingOff);
    let aborted: History<'_> = &[(1, "ohhnn"), (1, "oeenn"), (60, "oSSnn")];
    let cases: [(Origin, History<'_>, _); 10] = [
        (Origin::New, aborted, (8, anew.clone())),
        // One voter has ended without announcing it, and another new node has started anew.
        (Origin::New, &[(1, "ohhnn"), (1, "oehnn"), (60, "oSRnu")], (9, anew.clone())),
        // A voter still tries to hand over.
        (Origin::New, &[(1, "ohhnn"), (10, "oeenn"), (60, "oRRnn")], (11, anew)),
        // The voters have crashed, and may return with their logs.
        (Origin::New, &[(1, "ohhnn"), (60, "orrnn")], (3, waits.clone())),
        // The voters have crashed after another node has left (simulator, seed 98).
        (Origin::New, &[(1, "ohhnnn"), (5, "ohhnne"), (60, "orrnnS")], (8, waits.clone())),
        // A voter may be cut off.
        (Origin::New, &[(1, "ohhnn"), (1, "oehnn"), (60, "oSsnn")], (5, waits.clone())),
        // The node has been a member for a while.
        (Origin::New, &[(14, "ohhnn"), (1, "oeenn"), (60, "oSSnn")], (16, waits.clone())),
        (Origin::Restarted, aborted, (3, waits.clone())),
        // Too few nodes are left for a new cluster.
        (Origin::New, &[(1, "ohhn"), (1, "oeen"), (60, "oSSn")], (3, waits)),
        // The hand-over has succeeded.
        (Origin::New, &[(1, "ohhnn"), (1, "oeenn"), (60, "oSShn")], (0, Step::Stay)),
    ];
    for (origin, history, expected) in cases {
        let mut succession = succession(origin);
        succession.on_serving();
        let mut steps = changes(0, history, |mut view| {
            view.own.healing.heals = false;
            next(&mut succession, view)
        });
        assert_eq!(steps.pop(), Some(expected), "{origin:?} {history:?}");
    }
}

/// Overloaded voters may elect no leader for a while, also in a young cluster that a node has left.
#[test]
fn a_node_keeps_its_log_while_a_majority_of_the_voters_answers() {
    let history: History<'_> = &[(1, "ohh"), (1, "ohe"), (60, "onn")];
    // the voters -> the last step
    for (voters, expected) in
        [([0, 1, 2], Step::Wait(Obstacle::HealingOff)), ([0, 3, 4], Step::StartAsNewNode)]
    {
        let mut succession = succession(Origin::New);
        succession.on_serving();
        succession.set_voter_sets(VoterSets(vec![voters.map(NodeId::new).into()]));
        let mut steps = changes(0, history, |mut view| {
            view.own.healing.heals = false;
            next(&mut succession, view)
        });
        assert_eq!(steps.pop().unwrap().1, expected, "{voters:?}");
    }
}

#[test]
fn an_empty_cluster_is_on_probation_until_it_has_waited_like_a_successor() {
    let founder = RaftStatus { needs_probation: true, ..FOUNDER };
    let follower = RaftStatus { needs_probation: true, ..FOLLOWER };
    // Raft status, time to live, history -> the second in which probation ends
    let cases: [(RaftStatus, u64, History<'_>, Option<u64>); 9] = [
        (founder, 5, &[(30, "omm")], Some(16)),
        (follower, 5, &[(30, "ohm")], Some(16)),
        (follower, 5, &[(30, "omm")], None),
        (founder, 5, &[(3, "omm"), (30, "omms")], Some(21)),
        (founder, 0, &[(3, "omm"), (30, "ommsss")], None),
        (founder, 0, &[(1, "omm"), (30, "!omm")], None),
        (RaftStatus { is_only_voter: true, ..founder }, 0, &[(30, "!o")], None),
        (FOUNDER, 5, &[(30, "omm")], Some(0)),
        (RaftStatus::default(), 5, &[(30, "ohm")], None),
    ];
    for (raft, ttl, history, expected) in cases {
        let mut mandate = Mandate::new(Unknown);
        let changes = changes(ttl, history, |view| {
            mandate.update(&view, raft);
            mandate.is_on_probation()
        });
        let ended = changes.iter().find(|(_, is_on)| !is_on).map(|(second, _)| *second);
        assert_eq!(ended, expected, "{raft:?} {history:?}");
    }
}
