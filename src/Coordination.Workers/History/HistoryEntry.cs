using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>One entry of a step's history. The journal stores these records as JSON, so their names must not change.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "type")]
[JsonDerivedType(typeof(Request), "request")]
[JsonDerivedType(typeof(Completion), "completion")]
[JsonDerivedType(typeof(AnswerVerdict), "verdict")]
[JsonDerivedType(typeof(Amendment), "amendment")]
[JsonDerivedType(typeof(CallText), "text")]
[JsonDerivedType(typeof(CallEvents), "events")]
[JsonDerivedType(typeof(CallEdits), "edits")]
[JsonDerivedType(typeof(TurnState), "turnState")]
internal abstract record HistoryEntry;

/// <summary>The agent has called its context.</summary>
/// <param name="Kind">What it has asked for.</param>
/// <param name="Name">The tool, child run, message, question, checkpoint or shared record.</param>
/// <param name="Hash">Stands for the arguments, the prompt, the plan or the question's text.</param>
internal sealed record Request(RequestKind Kind, string Name, string? Hash = null) : HistoryEntry
{
    public const string EmbeddingForm = "embedding";

    /// <summary>The <see cref="Hash"/> of a request that cancels the child run of its name, and waits for its end.</summary>
    public const string CancellationHash = "cancellation";

    /// <summary>Rises within the step, from 1.</summary>
    public int Number { get; init; }

    /// <summary>The previous awaited request of the same async flow; 0 at the start of the scope.</summary>
    public int After { get; init; }

    /// <summary>The checkpoint at which the flow had just continued. A replay that does not skip to it makes the request after it.</summary>
    public int? AfterCheckpoint { get; init; }

    /// <summary>The position at which the flow has left its recorded path; null if it has not. Strict replay does not set it.</summary>
    public int? Origin { get; init; }

    /// <summary>The recorded request of that path whose position this one takes, or a similar prompt that has got no answer.</summary>
    public int? Replaces { get; init; }

    /// <summary>The key of the effect whose call made the request; null for the agent's own code.</summary>
    public string? Scope { get; init; }

    /// <summary>Stands for the enclosing named branches and, after a slash, the tool call.</summary>
    public string? Branch { get; init; }

    /// <summary>The model that a prompt addresses. A request that names none matches any.</summary>
    public string? Model { get; init; }

    /// <summary>What a model is asked for: text, JSON of a named type, tool calls or an embedding. Null in the records of release 0.4.</summary>
    public string? Form { get; init; }

    /// <summary>The <see cref="CallingAgent"/> of a model call, a read or an effect. A replay ignores it. Operators read it with <see cref="Key"/>.</summary>
    public string? Agent { get; init; }

    /// <summary>The earlier requests whose results the same execution gave to requests equal to this one. A replay must match them first.</summary>
    public int[]? KeptEquals { get; init; }

    /// <summary>The tool whose call a question approves.</summary>
    public string? Tool { get; init; }

    /// <summary>What was allocated for the request: an idempotency key, or the id of a question or a submission.</summary>
    public string? Key { get; init; }

    /// <summary>What was decided with the request, such as a time, an id or the end of a sleep.</summary>
    public string? Value { get; init; }

    /// <summary>For a checkpoint, the text that its flow has published since the previous one.</summary>
    public Dictionary<string, string>? Texts { get; init; }

    /// <summary>For a checkpoint, the events that its flow has emitted since the previous one.</summary>
    public StepEvent[]? Events { get; init; }

    /// <summary>For a checkpoint, whether a call of its flow had not ended. Skipping to such a checkpoint would lose that call's result.</summary>
    public bool HasOpenCalls { get; init; }

    /// <summary>For a checkpoint, whether the code before it has changed the conversation's history. Skipping that code would lose the change.</summary>
    public bool ChangesMessages { get; init; }

    /// <summary>The arguments of an effect, to show them when the step is held. The history does not store them.</summary>
    internal byte[]? Arguments { get; init; }

    /// <summary>Returns the arguments, the prompt, the input or the question. Only <see cref="RequestState.Content"/> outlives the call.</summary>
    internal Func<JsonNode?>? Content { get; init; }

    /// <summary>The parts of a prompt that the code is requesting, under defaults that record them.</summary>
    internal Lazy<PromptOutline>? Prompt { get; init; }

    /// <summary>What the history keeps of <see cref="Prompt"/>.</summary>
    public StoredOutline? Outline { get; init; }

    /// <summary>Lets a replay recognize the model call of a gateway's program without its body.</summary>
    public BodyDigest? Body { get; init; }

    /// <summary>Whether a model's answer was to be checked; null if the step records no <see cref="AnswerVerdict"/> for it.</summary>
    public bool? IsChecked { get; init; }

    /// <summary>For the step's first request, its <see cref="AgentContext.StartedAt"/>.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>Positive if the flow had awaited something other than the context: an upper bound on how long that took.</summary>
    public int LagMs { get; init; }

    /// <summary>Whether every equal request of the step has the same result, because the arguments determine its key.</summary>
    public bool IsKeyed { get; init; }

    /// <summary>Whether the step would stop or call again if this request repeated an equal one. The history does not store it.</summary>
    internal bool MayBeRepeat { get; init; }

    /// <summary>Whether a model repeats an earlier call, which is not made again.</summary>
    public bool IsSuppressed { get; init; }

    internal (RequestKind, string, string?, string?) Identity => (Kind, Name, Hash, Branch);

    /// <summary>The named branches around the tool call; null outside a tool call.</summary>
    internal string? BranchOfToolCall => Branch?.Split('/') is [var named, _] ? named : null;

    /// <summary>Whether only its position in a flow distinguishes the request from equal ones that have other results.</summary>
    internal bool IsNameless =>
        Kind is RequestKind.Value or RequestKind.Sleep or RequestKind.RecordRead or RequestKind.Question
        || this is { Kind: RequestKind.Message, Hash: null };

    internal bool CancelsChild => this is { Kind: RequestKind.ChildRun, Hash: CancellationHash };

    internal bool IsTimeLimit => this is { Kind: RequestKind.Sleep, Name: PendingCall.TimeLimitName };

    internal bool IsPrompt => Kind == RequestKind.Model && Form != EmbeddingForm;

    internal bool IsAwaited => IsAct || IsWait || Kind is RequestKind.Checkpoint or RequestKind.Read or RequestKind.Model;

    internal bool IsAct => Kind is RequestKind.Effect or RequestKind.Command or RequestKind.ChildRun;

    /// <summary>Whether it may cost money.</summary>
    internal bool Spends => IsAct || Kind == RequestKind.Model;

    /// <summary>Whether its result is an event with a stored time, which may lie before the step resumed.</summary>
    internal bool IsWait => Kind is RequestKind.Sleep or RequestKind.Message or RequestKind.ChildRun or RequestKind.Question;
}

/// <summary>What stands for the body of a forwarded request in a replay.</summary>
/// <param name="Value">Covers the body's bytes, and all else by which the gateway has judged the request.</param>
/// <param name="Summary">A body with only those members that the gateway needs to deliver the recorded answer.</param>
/// <param name="Subject">The subject of the prompt.</param>
internal sealed record BodyDigest(string Value, JsonElement Summary, PromptSubject Subject);

/// <summary>What a prompt asks for, whichever model gets it.</summary>
/// <param name="Messages">The digest of the messages.</param>
/// <param name="Instructions">The digest of the instructions in the call's options.</param>
internal sealed record PromptSubject(string Messages, string? Instructions);

internal enum RequestKind
{
    Value = 1,
    Branch,
    CheckpointRead,
    Checkpoint,
    RecordRead,
    RecordChange,
    Read,
    Model,
    Effect,

    /// <summary>A submission, a ballot or a sent message.</summary>
    Command,
    ChildRun,
    Sleep,
    Message,
    Question,
}

/// <summary>The agent has seen the end of a request. The result itself is usually elsewhere: in an outcome, a child run or an answer.</summary>
internal sealed record Completion(int Request) : HistoryEntry
{
    /// <summary>A result that is stored nowhere else, as JSON.</summary>
    public string? Value { get; init; }
    public bool Threw { get; init; }
    public RecordedFailure? Failure { get; init; }

    /// <summary>Set if the agent's token cancelled the request: how long after the start of the scope.</summary>
    public int? CancelledAfterMs { get; init; }

    /// <summary>Whether a child run has completed while no code awaited it, after it had lost a race against something else than a child run.</summary>
    public bool IsUnseen { get; init; }
}

/// <summary>What the checks have said of a model's answer.</summary>
internal sealed record AnswerVerdict(int Request) : HistoryEntry
{
    /// <summary>What the model is told; null if the answer is accepted.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the answer does not fit the requested type.</summary>
    public bool IsMisfit { get; init; }
}

/// <summary>An <see cref="EffectFailure"/> as the agent saw it.</summary>
internal sealed record RecordedFailure(
    string Tool,
    string Code,
    bool Retryable,
    TimeSpan? RetryAfter,
    string? Detail,
    string? Key,
    IReadOnlyList<string> StillWorks
)
{
    public RecordedError? Error { get; init; }

    public static RecordedFailure Of(EffectFailure failure) =>
        new(failure.Tool, failure.Code, failure.Retryable, failure.RetryAfter, failure.Detail, failure.Key, failure.StillWorks)
        {
            Error = failure.Error,
        };

    public EffectFailure ToException() => new(Error, Tool, Code, Retryable, RetryAfter, Detail) { Key = Key, StillWorks = StillWorks };
}

/// <summary>Changes how later replays treat earlier requests.</summary>
internal sealed record Amendment(AmendmentKind Kind, int[] Requests) : HistoryEntry;

internal enum AmendmentKind
{
    /// <summary>Their failures or cancellations no longer count, so the calls are made again.</summary>
    Retry = 1,

    /// <summary>They were made after a failure that is retried, so the agent may not make them again.</summary>
    FollowsRetry,

    /// <summary>A replay did not reach their completions in order. Each takes a new position when it is delivered.</summary>
    Unordered,

    /// <summary>A replay need not make them again, but gets their results if it does.</summary>
    Excused,

    /// <summary>They match nothing any more: an answer or a checkpoint no longer counts, and a change of a shared record is undone.</summary>
    Withdrawn,

    /// <summary>The step was held for their absence, so a replay must make them again even without strict replay.</summary>
    Required,

    /// <summary>The code before these checkpoints does not reproduce their values, so a replay must skip it.</summary>
    Pinned,

    /// <summary>The verdicts on their answers no longer count, so the checks run again.</summary>
    Recheck,
}

/// <summary>The conversation's state at the start of the turn. The conversation keeps only its latest state, and an offline replay needs this one.</summary>
internal sealed record TurnState(string? Json) : HistoryEntry;

/// <summary>The messages of the conversation's history that were edited in place during a call. A later entry replaces an earlier one.</summary>
internal sealed record CallEdits(string Key, MessageEdit[] Edits) : HistoryEntry
{
    /// <summary>Whether the agent's own code has resumed meanwhile after an await that the history does not record.</summary>
    public bool MayBeAgents { get; init; }

    /// <summary>Whether the agent has got the result of another call meanwhile.</summary>
    public bool OverlapsOthers { get; init; }
}

/// <param name="Index">The message's position.</param>
/// <param name="Before">Its digest before the edit.</param>
/// <param name="After">Its digest after the edit.</param>
/// <param name="Json">The edited message; null if it cannot be stored.</param>
/// <param name="Sources">For each content, the position that the same object had before; -1 for a new one.</param>
/// <param name="KeepsList">Whether the list of contents is the same object as before.</param>
internal sealed record MessageEdit(int Index, string Before, string After, string? Json, int[] Sources, bool KeepsList);

/// <summary>The text that one try of a call has published, by name.</summary>
internal sealed record CallText(string Key, Dictionary<string, string> Texts) : HistoryEntry;

/// <summary>The events that one try of a call has emitted. Those of the last try count if the call succeeds.</summary>
internal sealed record CallEvents(string Key, StepEvent[] Events) : HistoryEntry
{
    /// <summary>The request of the agent's own code that has led to the call. It places the events among the others.</summary>
    public int Request { get; init; }
}
