namespace Coordination.TestHost.Tests.Laws;

/// <summary>The laws, by their numbers in the manual's guarantees.</summary>
internal enum Law
{
    /// <summary>No operation throws what its documentation does not name, and none hangs.</summary>
    OperationsSucceed = 0,
    ARepeatIsTheSameRequest = 1,
    ACallerGetsItsOwnResult = 2,
    NoActIsForgotten = 3,
    NoApprovalIsDropped = 4,
    ACertainFailureStaysCertain = 5,
    NothingWaitsForEver = 6,
    NoCallEvadesItsApproval = 7,
    ASendersChoiceHolds = 8,
    AReservationIsReleasedOnce = 9,
}

internal sealed class Violation(Law law, string message) : Exception(message)
{
    public Law Law => law;
}

/// <summary>The situations in which a law could break. The test fails if its histories do not reach each of them.</summary>
internal enum Outcome
{
    RepeatWithAnotherContract,
    RepeatAfterDeletion,
    RepeatAfterRetention,
    RepeatOfWhatARestoreLost,
    RepeatAfterErasure,
    RepeatAfterErasureAndRestore,
    BankSawKeyAgain,
    OtherInputRefused,
    OtherInputRefusedInRace,
    OtherInputAcceptedLater,
    PromptAfterFailedActs,
    PromptAfterCancelledActs,
    PromptAfterExpiredActs,
    PromptAfterTurnWithoutActs,
    PromptAfterTrim,
    StandingActs,
    ApprovalUsed,
    ApprovalReported,
    HeldByNewPrompt,
    DeclineHandled,
    DoubtResolved,
    CrashDuringCall,
    CancellationDuringCall,
    LostTurnRepaired,
    LostTurnCancelled,
    LostRequestRepeated,
    ErasureRefused,
    RestoreWithFile,
    RestoreWithoutFile,
    HandwrittenAgentKeptAnswer,
    HostedAgentKeptAnswer,
    PaidBelowThreshold,
    PaidAboveThreshold,
    RejectedAboveThreshold,
    ThresholdMovedDuringApproval,
    InterruptionDuringCall,
    InterruptionInRace,
    InterruptionLost,
    LostTurnInterrupted,
    PromptAfterInterruptedActs,
    PromptAfterInterruptedQueuedTurn,
    RefusedWhileBusy,
    RefusedWhileBusyInRace,
    AcceptedWhileIdle,
    RepeatNotRefused,
    RepeatInterruptedNothing,
    RepeatWhileBusyAfterRestore,
    BudgetEndedLaterTurn,
    BudgetReplaced,
    ErasureByKey,
    ErasureByKeyAfterDeletion,
    SentInTransaction,
    WaitReturnedQuestion,
    WaitReturnedEnd,
    ReservationKept,
    ReleasedAfterFailure,
    ReleasedAfterCancellation,
    ReleasedAfterInterruption,
    ReleasedAfterExpiry,
    ReleaseRepeatedAfterCrash,
    ReleaseLostByRestore,
}
