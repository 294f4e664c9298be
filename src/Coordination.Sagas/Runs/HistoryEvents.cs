namespace Coordination.Sagas.Runs;

/// <summary>What a run's history tells, by the names that its view shows. A name is never changed.</summary>
internal static class HistoryEvents
{
    public const string Accepted = "accepted";

    /// <summary>The same plan was submitted again.</summary>
    public const string Joined = "joined";
    public const string Ended = "ended";
    public const string DeadlinePassed = "deadline-passed";
    public const string CancelRequested = "cancel-requested";
    public const string UndoRequested = "undo-requested";
    public const string UndoRefused = "undo-refused";

    /// <summary>Nothing more is undone of a run that is over.</summary>
    public const string UndoEnded = "undo-ended";

    /// <summary>A run that the step had called is asked to undo itself.</summary>
    public const string CalledUndoing = "called-undoing";
    public const string CalledUndone = "called-undone";

    /// <summary>Something of a called run is not undone: its own history says what.</summary>
    public const string CalledNotUndone = "called-not-undone";

    /// <summary>A run that the step had called has passed its pivot: nothing is undone any more.</summary>
    public const string CalledPastPivot = "called-past-pivot";

    /// <summary>A person said what became of an effect of a run that is over.</summary>
    public const string DoubtSettled = "doubt-settled";

    /// <summary>A message came too late, and had no effect.</summary>
    public const string Stale = "stale";

    /// <summary>Several agents gave the same answer.</summary>
    public const string AgentsAgree = "agents-agree";

    /// <summary>Several agents gave different answers.</summary>
    public const string AgentsDiffer = "agents-differ";
    public const string BallotOpened = "ballot-opened";
    public const string BallotDecided = "ballot-decided";
    public const string QuestionAsked = "question-asked";
    public const string QuestionAnswered = "question-answered";

    /// <summary>An answer was not accepted, and the question stays open.</summary>
    public const string AnswerRefused = "answer-refused";
    public const string StepDispatched = "step-dispatched";
    public const string StepCompleted = "step-completed";

    /// <summary>An attempt failed, and another follows.</summary>
    public const string StepRetry = "step-retry";
    public const string StepFailed = "step-failed";
    public const string StepSkipped = "step-skipped";
    public const string StepStopped = "step-stopped";
    public const string StepCompensating = "step-compensating";
    public const string StepCompensated = "step-compensated";

    /// <summary>An attempt to undo a step failed, and another follows.</summary>
    public const string CompensationRetry = "compensation-retry";
    public const string CompensationFailed = "compensation-failed";
}
