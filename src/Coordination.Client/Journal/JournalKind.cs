namespace Coordination.Client;

/// <summary>
/// The kinds of journal records, and how a record's strings encode them. The column <c>kind</c> has four values. A decision's tool says what it is, and some
/// details are read as data. Journals, released workers and the functions in <c>schema/</c> depend on these bytes, and no other code spells them. Pure.
/// </summary>
internal static partial class JournalKind
{
    /// <summary>A call is about to be made.</summary>
    public const string Intent = "intent";

    /// <summary>How a call ended.</summary>
    public const string Outcome = "outcome";

    /// <summary>A value that the agent took from its context (time, id, random number), or a refusal or acceptance that it received.</summary>
    public const string Decision = "decision";

    /// <summary>The manual resolution of an effect in doubt.</summary>
    public const string Signal = "signal";

    /// <summary>The tool of the decisions that hold the history of a step.</summary>
    public const string HistoryTool = "history";

    /// <summary>The tool of a decision that reports a difference with which a replay went on.</summary>
    public const string DivergenceTool = "divergence";

    /// <summary>The tool of a decision which says that the step has acted after it caught a failure.</summary>
    public const string FallbackTool = "fallback";

    /// <summary>The tool of a decision whose result is the user's message of a turn, as the agent had worded it before an act.</summary>
    public const string TurnMessageTool = "turn-message";

    /// <summary>The tool of a decision with an excerpt of the arguments of a turn's submission, ballot or message, under the hash that its request has.</summary>
    public const string TurnCommandTool = "turn-command";

    /// <summary>The tool of a decision that describes an ended child run of a turn, which the turn's messages may not show.</summary>
    public const string TurnChildTool = "turn-child";

    /// <summary>The tool of a decision that a compensation's child run has started or has failed.</summary>
    public const string ReversingChildTool = "reversing-child";

    /// <summary>The tool of a decision that a failed child run is continued. Its detail is the child's name, and its hash the id of the new run.</summary>
    public const string ContinuedChildTool = "continued-child";

    /// <summary>The tool of a decision that reports what strict checks would have refused.</summary>
    public const string WarningTool = "warning";

    /// <summary>The tool of a decision that reports a call which no trusted fact has permitted.</summary>
    public const string StoppedCallTool = "stopped-call";

    /// <summary>Says that the step's clean-up is the undoing of its effects, which a pivot prevents.</summary>
    public const string UndoesTool = "undoes";

    /// <summary>The tool of a decision that says that the step has a clean-up. Its detail is the agent's contract.</summary>
    public const string CleanUpTool = "clean-up";

    /// <summary>The tool of a clean-up's decision that says how many records of the step's journal it has read.</summary>
    public const string CleanUpInputTool = "clean-up-input";

    /// <summary>The tool of a decision that takes back a <see cref="FallbackTool"/> in a step without a history.</summary>
    public const string RevokedFallbackTool = "fallback-revoked";

    /// <summary>The tool of a decision with what the agent has declared missing from its result.</summary>
    public const string MissingTool = "missing";

    /// <summary>The tool of a decision whose detail is the key of a tool call that has ended its loop.</summary>
    public const string LoopEndTool = "loop-end";

    /// <summary>The tool of a decision whose result is what a tool's function has noted. It has the call's key, and its hash is the request's number.</summary>
    public const string NotesTool = "notes";

    /// <summary>The tool of a decision with the judgement of a model's response.</summary>
    public const string QualityTool = "quality";

    /// <summary>The tool of a decision with the number of one use of a question's id.</summary>
    public const string QuestionTool = "question";

    /// <summary>The tool of a decision whose arguments identify an HTTP request and its idempotency key. Its hash is the key of the effect.</summary>
    public const string RequestTool = "http-request";

    /// <summary>The tool of a decision whose arguments are what an effect takes from the limits of its guard. Its hash is the key of the effect.</summary>
    public const string AmountsTool = "amounts";

    // The tools of the values that an agent takes from its context. The value of a sleep is its end.
    public const string TimeTool = "now";
    public const string IdTool = "id";
    public const string RandomTool = "random";
    public const string SleepTool = "sleep";

    /// <summary>The member of a failed outcome's result that marks a refusal after which an irreversible function may still have acted.</summary>
    public const string UndeclaredMember = "isUndeclared";

    /// <summary>The code of a decision with <see cref="ReversingChildTool"/> whose child run has failed.</summary>
    public const string FailedChildCode = "failed";

    /// <summary>Whether the record's result is a part of the history. An intent has no result of its own.</summary>
    public static bool IsHistory(JournalRecord record) =>
        record is { Kind: Decision, Key: null, Tool: HistoryTool } or { Kind: Intent, Result: not null };

    /// <summary>Whether the record's arguments say which earlier records a resumed step need not load.</summary>
    public static bool IsPastIndex(JournalRecord record) => record is { Kind: Decision, Key: null, Tool: HistoryTool, Args: not null };

    /// <summary>Whether the record changes the state of an effect. A decision with a key, such as a refusal, does not.</summary>
    public static bool IsOfEffect(JournalRecord record) => record is { Key: not null, Kind: not Decision };

    public static bool IsTakenValue(JournalRecord record) =>
        record is { Kind: Decision, Key: null, Tool: TimeTool or IdTool or RandomTool or SleepTool };

    public static bool IsRequest(JournalRecord record) =>
        record is { Kind: Decision, Key: null, Tool: RequestTool, ArgsHash: not null, Args: not null };

    public static bool IsAmounts(JournalRecord record) =>
        record is { Kind: Decision, Key: null, Tool: AmountsTool, ArgsHash: not null, Args: not null };

    public static bool IsNotes(JournalRecord record) => record is { Kind: Decision, Key: not null, Tool: NotesTool };

    public static bool IsQuestionNumber(JournalRecord record) => record is { Kind: Decision, Key: null, Tool: QuestionTool };

    /// <summary>Whether the record takes or revokes a fallback.</summary>
    public static bool IsAboutFallback(JournalRecord record) =>
        record is { Kind: Decision, Key: null, Tool: FallbackTool or RevokedFallbackTool };
}
