//! Bugs that can be planted on purpose, to check that the simulation and the chaos tests find them.
//!
//! Only this repository's tests enable the feature `planted-faults`. Without it,
//! [`Fault::is_planted`] is a constant `false`.

/// A bug that can be planted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Fault {
    /// Slots are granted when they are proposed, before the commit.
    GrantBeforeCommit = 1,
    /// An earlier run of a node still counts as the owner.
    IncarnationIgnored,
    /// The charges of a failed owner are refunded.
    FailedOwnerRefunded,
    /// Windows are fixed, not rolling: they start at multiples of their length.
    FixedWindow,
    /// Requests of equal priority are served last in, first out.
    Lifo,
    /// Requests that were queued at a failed owner are dropped.
    QueueDroppedOnFailover,
    /// A batch or request that is sent again is counted again.
    NoDeduplication,
    /// A proposal based on an old ring is accepted.
    EpochIgnored,
    /// A leader continues from the last stamp of its earlier term, even if that entry was never
    /// committed.
    LargestStamp,
    /// The margins for the way to the platform are ignored.
    MarginIgnored,
    /// A call is reported to have started when its slot was proposed.
    StartReportedTooEarly,
    /// A call whose end is not seen counts as if it had returned immediately.
    UnseenCallUnguarded,
    /// The calls under a bucket get only the shortest guard.
    BucketUnguarded,
    /// A call is reported as early as its shortest window needs.
    ShortestWindowDecides,
    /// An owner on another node does not hear that a caller is gone.
    CancelLost,
    /// The answers to a batch are given to its owners twice.
    AnswerAppliedTwice,
    /// A router that has ended still counts as responsive.
    PresenceNeverEnds,
    /// A batch gets a new number when it is sent again, as after a change of the leader.
    BatchRenumbered,
    /// A call starts with a grant that is older than its delivery bound.
    LateGrantStarted,
    /// The lease of a client shrinks before the client has confirmed it.
    LeaseShrunkEarly,
    /// What leases have given up does not count any more.
    EndedLeaseForgotten,
    /// A cluster keeps its mandate for ever, so it goes on granting beside its successor.
    OldGenerationGrants,
    /// The ledger charges the connection for a call although one of its scopes has no capacity.
    PartialCharge,
    /// A request whose scope is full stays first at the connection, and holds up all others.
    BlockedScopeHoldsUp,
    /// A renewal brings back a hold that has ended or lapsed.
    RenewalRevives,
    /// The second end of a hold frees the concurrency slot of another hold.
    EndCountedTwice,
    /// No capacity is kept for the holder of a ticket that is due.
    HolderNeverExpected,
    /// An owner does not notice that a hold has ended, and waits for the end of its lease.
    FreedPlaceIgnored,
    /// The concurrency slots of unused slots stay taken if their connection has moved.
    PlaceStrandedOnMove,
    /// A new cluster writes itself into the Lease without compare-and-swap.
    LeaseTakenBlindly,
    /// A reading counts although that of a later grant has arrived before it.
    StaleReadingUsed,
    /// A reading is not lowered by the calls that were granted after its own.
    LaterCallsForgotten,
    /// A reading is believed although its call may have overtaken others.
    OvertakingIgnored,
    /// No call goes alone to find out what is left of a budget.
    NoProbe,
    /// A long limit runs further ahead of the checkpoint than its lead.
    LeadUnbounded,
    /// A checkpoint lacks the costs that are announced.
    AnnouncementNotSaved,
    /// After a crash, the lead of a long limit does not count as used.
    LostLeadForgotten,
    /// After a second crash, the loss of the first one does not count any more.
    EarlierLossForgotten,
    /// The cold-start wait ends after a minute, however long the windows are.
    ColdStartWaitCapped,
    /// A cluster whose nodes all answer each other renews its mandate with old records from DNS.
    OldRecordsRenew,
    /// A remainder is believed although it may lack the most recent calls.
    LagIgnored,
    /// A partial policy also replaces the callers' limits of other kinds and windows.
    PartialPolicyReplacesAll,
    /// A partial policy drops the headroom of the limits that it replaces.
    PartialPolicyDropsHeadroom,
    /// A partial policy drops the limits that the operator has set for its pattern before.
    EarlierPolicyDropped,
    /// The limit that was declared last is merged into the next lower count, however low that is.
    LatestLimitMerged,
    /// A call that states no count of limited tokens is granted, and counts as one token.
    UnstatedTokensGranted,
}

impl Fault {
    /// The faults that only calls with long delays reveal.
    pub const OF_GUARDS: [Self; 3] =
        [Self::UnseenCallUnguarded, Self::BucketUnguarded, Self::ShortestWindowDecides];

    /// The faults that change which limits apply to a call.
    pub const OF_STATED_LIMITS: [Self; 5] = [
        Self::PartialPolicyReplacesAll,
        Self::PartialPolicyDropsHeadroom,
        Self::EarlierPolicyDropped,
        Self::LatestLimitMerged,
        Self::UnstatedTokensGranted,
    ];

    /// All other faults.
    pub const ALL: [Self; 38] = [
        Self::GrantBeforeCommit,
        Self::IncarnationIgnored,
        Self::FailedOwnerRefunded,
        Self::FixedWindow,
        Self::Lifo,
        Self::QueueDroppedOnFailover,
        Self::NoDeduplication,
        Self::EpochIgnored,
        Self::LargestStamp,
        Self::MarginIgnored,
        Self::StartReportedTooEarly,
        Self::CancelLost,
        Self::AnswerAppliedTwice,
        Self::PresenceNeverEnds,
        Self::BatchRenumbered,
        Self::LateGrantStarted,
        Self::LeaseShrunkEarly,
        Self::EndedLeaseForgotten,
        Self::OldGenerationGrants,
        Self::PartialCharge,
        Self::BlockedScopeHoldsUp,
        Self::RenewalRevives,
        Self::EndCountedTwice,
        Self::HolderNeverExpected,
        Self::FreedPlaceIgnored,
        Self::PlaceStrandedOnMove,
        Self::LeaseTakenBlindly,
        Self::StaleReadingUsed,
        Self::LaterCallsForgotten,
        Self::OvertakingIgnored,
        Self::NoProbe,
        Self::LeadUnbounded,
        Self::AnnouncementNotSaved,
        Self::LostLeadForgotten,
        Self::EarlierLossForgotten,
        Self::ColdStartWaitCapped,
        Self::OldRecordsRenew,
        Self::LagIgnored,
    ];

    /// Whether this fault is planted.
    #[cfg(not(feature = "planted-faults"))]
    #[must_use]
    pub const fn is_planted(self) -> bool {
        false
    }

    /// Whether this fault is planted.
    #[cfg(feature = "planted-faults")]
    #[must_use]
    pub fn is_planted(self) -> bool {
        planted::PLANTED.load(std::sync::atomic::Ordering::Relaxed) == self as u8
    }

    /// Plants this fault in the current process, replacing any other.
    #[cfg(feature = "planted-faults")]
    pub fn plant(self) {
        planted::PLANTED.store(self as u8, std::sync::atomic::Ordering::Relaxed);
    }
}

#[cfg(feature = "planted-faults")]
mod planted {
    /// The planted [`Fault`](super::Fault) as a number. 0 if there is none.
    pub(crate) static PLANTED: std::sync::atomic::AtomicU8 = std::sync::atomic::AtomicU8::new(0);
}
