//! Tests of members: which run of which node may charge a connection.

use super::*;

#[test]
fn a_proposal_with_another_epoch_charges_nothing() {
    let mut log = Log::new();
    let epoch = log.ledger.ring().epoch();
    for wrong in [Epoch(LogIndex(0)), Epoch(LogIndex(epoch.0.0 + 1))] {
        let proposals =
            vec![Proposal { epoch: wrong, key: key("a"), action: demand(1, &per(5, 1000)) }];
        log.number += 1;
        assert_eq!(
            log.batch(1, run(NODE, 1), log.number, proposals),
            CommandOutcome::Verdicts(vec![Verdict::Moved { epoch }])
        );
    }
    assert_eq!(log.ledger.tracked(), 0);
}

#[test]
fn a_run_marked_down_owns_nothing_and_later_runs_are_unaffected() {
    let mut log = Log::new();
    let joined = log.join(0, run(OTHER, 1));
    let CommandOutcome::MarkedDown { epoch } =
        log.entry(1, Command::MarkDown { incarnation: run(OTHER, 1) })
    else {
        unreachable!()
    };
    assert!(epoch > joined, "the ring changes");
    assert_eq!(log.batch(2, run(OTHER, 1), 1, Vec::new()), CommandOutcome::NotMember);
    let again = log.join(3, run(OTHER, 2));
    // This concerns the earlier run, not the one that has joined since.
    assert_eq!(
        log.entry(4, Command::MarkDown { incarnation: run(OTHER, 1) }),
        CommandOutcome::MarkedDown { epoch: again }
    );
    assert_eq!(log.ledger.members().collect::<Vec<_>>(), [run(NODE, 1), run(OTHER, 2)]);
}

#[test]
fn a_delayed_join_does_not_bring_back_a_former_run() {
    let mut log = Log::new();
    let seen = log.ledger.ring().epoch();
    let shards = ShardCount::MIN;
    let late = Command::Join { incarnation: run(OTHER, 1), shards, seen };
    assert_eq!(log.entry(1, late.clone()), CommandOutcome::Joined { epoch: Epoch(LogIndex(2)) });
    // If the outcome is lost, the join is repeated, with the same outcome.
    assert_eq!(log.entry(2, late.clone()), CommandOutcome::Joined { epoch: Epoch(LogIndex(2)) });
    let epoch = log.join(3, run(OTHER, 2));
    assert_eq!(log.entry(4, late), CommandOutcome::Outdated { epoch });
    assert_eq!(log.ledger.incarnation(OTHER), Some(run(OTHER, 2)));
}

#[test]
fn a_batch_of_another_incarnation_charges_nothing() {
    let mut log = Log::new();
    log.propose(1, run(NODE, 1), "a", demand(1, &per(5, 1000)));
    for (stranger, outcome) in
        [(run(NODE, 2), CommandOutcome::Superseded), (run(OTHER, 1), CommandOutcome::NotMember)]
    {
        let epoch = log.ledger.ring().epoch();
        let proposals = vec![Proposal { epoch, key: key("a"), action: demand(1, &per(5, 1000)) }];
        assert_eq!(log.batch(2, stranger, 9, proposals), outcome);
    }
    assert_eq!(log.used("a"), 1);
}

#[test]
fn a_proposal_for_a_key_of_another_node_charges_nothing() {
    let mut log = Log::new();
    log.join(1, run(OTHER, 1));
    let owner_of = |log: &Log, name: &str| log.ledger.ring().owner(&key(name)).unwrap().node;
    let names: Vec<String> = (0..50).map(|number| format!("connection {number}")).collect();
    let mut owned = 0;
    for name in &names {
        let verdict = log.propose(2, run(NODE, 1), name, demand(1, &per(5, 1000)));
        let owns = owner_of(&log, name) == NODE;
        assert_eq!(matches!(verdict, Verdict::Charged { .. }), owns, "{name}: {verdict:?}");
        assert_eq!(log.used(name), u64::from(owns));
        owned += u64::from(owns);
    }
    assert!((10..40).contains(&owned), "one of two nodes owns {owned} of 50 keys");
}

#[test]
fn a_repeated_batch_gets_the_same_verdicts_and_charges_once() {
    let mut log = Log::new();
    let epoch = log.ledger.ring().epoch();
    let proposal =
        |name: &str| Proposal { epoch, key: key(name), action: demand(2, &per(5, 1000)) };
    let first = log.batch(1, run(NODE, 1), 1, vec![proposal("a"), proposal("b")]);
    let stamp = log.ledger.now();
    assert_eq!(first, CommandOutcome::Verdicts(vec![charged(stamp, 2), charged(stamp, 2)]));
    for millis in [2, 3, 500] {
        assert_eq!(log.batch(millis, run(NODE, 1), 1, vec![proposal("a"), proposal("b")]), first);
    }
    assert_eq!((log.used("a"), log.used("b")), (2, 2));
}

#[test]
fn an_older_batch_number_is_superseded() {
    let mut log = Log::new();
    let proposal = Proposal {
        epoch: log.ledger.ring().epoch(),
        key: key("a"),
        action: demand(1, &per(5, 1000)),
    };
    log.batch(1, run(NODE, 1), 7, vec![proposal.clone()]);
    assert_eq!(log.batch(2, run(NODE, 1), 6, vec![proposal.clone()]), CommandOutcome::Superseded);
    assert_eq!(log.used("a"), 1);
    // Batch numbers may have gaps.
    log.batch(3, run(NODE, 1), 9, vec![proposal]);
    assert_eq!(log.used("a"), 2);
}

#[test]
fn a_new_incarnation_starts_a_new_epoch_and_its_own_batch_numbers() {
    let mut log = Log::new();
    let old = log.ledger.ring().epoch();
    let proposal = |epoch| Proposal { epoch, key: key("a"), action: demand(1, &per(5, 1000)) };
    log.batch(1, run(NODE, 1), 7, vec![proposal(old)]);
    let new = log.join(2, run(NODE, 2));
    assert!(new > old);
    assert_eq!(log.ledger.incarnation(NODE), Some(run(NODE, 2)));
    assert_eq!(log.batch(3, run(NODE, 1), 7, vec![proposal(old)]), CommandOutcome::Superseded);
    let outcome = log.batch(4, run(NODE, 2), 1, vec![proposal(new)]);
    assert_eq!(outcome, CommandOutcome::Verdicts(vec![charged(log.ledger.now(), 1)]));
    assert_eq!(log.used("a"), 2, "charges of the former incarnation still count");
}

#[test]
fn a_repeated_join_changes_nothing() {
    let mut log = Log::new();
    let epoch = log.ledger.ring().epoch();
    log.propose(1, run(NODE, 1), "a", demand(1, &per(5, 1000)));
    assert_eq!(log.join(2, run(NODE, 1)), epoch);
    let proposals = vec![Proposal { epoch, key: key("a"), action: demand(1, &per(5, 1000)) }];
    assert!(matches!(log.batch(3, run(NODE, 1), 1, proposals), CommandOutcome::Verdicts(_)));
    assert_eq!(log.used("a"), 1, "the last batch is still remembered");
}

#[test]
fn a_run_marked_down_gets_the_verdicts_of_its_last_batch_again() {
    let mut log = Log::new();
    let incarnation = run(NODE, 1);
    log.entry(1, Command::RaiseLevel { to: Level::of_departed_answers() });
    let charged = log.propose(2, incarnation, "a", demand(1, &per(5, 1000)));
    log.entry(3, Command::MarkDown { incarnation });
    log.ledger = through_a_snapshot(&log.ledger);
    let repeated = log.batch(4, incarnation, log.number, Vec::new());
    assert_eq!((repeated, log.used("a")), (CommandOutcome::Verdicts(vec![charged]), 1));
    assert_eq!(log.batch(5, incarnation, log.number + 1, Vec::new()), CommandOutcome::NotMember);
}

/// Applies a batch with one charge, of a connection that is named after the batch.
fn pipelined(log: &mut Log, number: u64, unanswered: u8) -> CommandOutcome {
    let epoch = log.ledger.ring().epoch();
    let key = key(&number.to_string());
    let proposals = vec![Proposal { epoch, key, action: demand(1, &per(5, 1000)) }];
    let number = BatchNumber(NonZeroU64::new(number).unwrap());
    log.entry(1, Command::Propose(Batch { owner: run(NODE, 1), number, proposals, unanswered }))
}

#[test]
fn a_batch_that_overtakes_another_is_refused() {
    let mut log = Log::new();
    let refused = CommandOutcome::Outdated { epoch: log.ledger.ring().epoch() };
    assert_eq!(pipelined(&mut log, 2, 1), refused);
    pipelined(&mut log, 1, 0);
    assert_eq!(pipelined(&mut log, 3, 2), refused);
    pipelined(&mut log, 2, 0);
    assert_eq!(["1", "2", "3"].map(|name| log.used(name)), [1, 1, 0]);
}

#[test]
fn the_verdicts_of_all_batches_in_flight_are_kept() {
    let mut log = Log::new();
    log.entry(1, Command::RaiseLevel { to: Level::newest() });
    let [_, in_flight @ ..] = [(1, 0), (2, 1), (3, 2), (4, 2)]
        .map(|(number, unanswered)| pipelined(&mut log, number, unanswered));
    assert_eq!(pipelined(&mut log, 1, 0), CommandOutcome::Superseded);
    for command in [Command::Tick, Command::MarkDown { incarnation: run(NODE, 1) }] {
        log.entry(1, command);
        log.ledger = through_a_snapshot(&log.ledger);
        assert_eq!([2, 3, 4].map(|number| pipelined(&mut log, number, 0)), in_flight);
    }
    assert_eq!(["1", "2", "3", "4"].map(|name| log.used(name)), [1; 4]);
}
