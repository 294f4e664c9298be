using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>The format in which every command is stored with its claim, since the first release.</summary>
internal sealed record StoredCommand
{
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }
    public required int Attempt { get; init; }
    public required string AgentType { get; init; }
    public string? Contract { get; init; }

    /// <summary>The step's input or, for a vote, the request.</summary>
    public required JsonElement Input { get; init; }
    public JsonElement? Output { get; init; }
    public required long TimeoutMs { get; init; }
    public IReadOnlyDictionary<string, JsonElement>? Answers { get; init; }
    public bool Compensating { get; init; }
    public DecisionToken? Decision { get; init; }
    public RetryPolicy? Retry { get; init; }
    public bool? Budgeted { get; init; }
    public IReadOnlyList<string>? LockTemplates { get; init; }
    public long? HoldLeftMs { get; init; }
    public bool? RenewsTimeout { get; init; }
    public long? WorkLeftMs { get; init; }
    public long? FencingToken { get; init; }
    public IReadOnlyDictionary<string, RecordValue>? Records { get; init; }
    public string? Priority { get; init; }
    public string? FairnessKey { get; init; }
    public Guid? RootRunId { get; init; }
    public StepContinuation? Continuation { get; init; }
    public RunRequest? Request { get; init; }
    public JsonElement? OmittedInput { get; init; }
    public int? RequestedAfterAttempt { get; init; }

    /// <summary>Set for a vote.</summary>
    public int? Round { get; init; }

    /// <summary>Tolerant, because another build of this program may have written it.</summary>
    public static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        MaxDepth = 64,
    };

    public static byte[] Write(StepCommand command) => JsonSerializer.SerializeToUtf8Bytes(Of(command), Json);

    /// <summary>Leaves out the command's sender and cause, which every reply replaces. All releases require the sender's members.</summary>
    public static string Write(Envelope envelope) =>
        JsonSerializer.Serialize(envelope with { CausationId = null, Sender = NoSender }, Json);

    private static readonly Sender NoSender = new()
    {
        Type = "",
        Instance = "",
        Build = "",
    };

    public static StepCommand Read(ReadOnlySpan<byte> stored) => JsonSerializer.Deserialize<StoredCommand>(stored, Json)!.Command;

    private static StoredCommand Of(StepCommand command)
    {
        var stored = new StoredCommand
        {
            RunId = command.RunId,
            StepId = command.StepId,
            Attempt = command.Attempt,
            AgentType = command.AgentType,
            Contract = command.Contract,
            Input = default,
            TimeoutMs = command.TimeoutMs,
            FencingToken = command.FencingToken,
            Records = command.Records,
            Priority = command.Priority,
            FairnessKey = command.FairnessKey,
            RootRunId = command.RootRunId,
            Continuation = command.Continuation,
            Request = command.RunRequest,
            OmittedInput = command.OmittedInput,
        };
        return command switch
        {
            ExecuteCommand step => stored with
            {
                Input = step.Input,
                Answers = step.Answers.Count == 0 ? null : step.Answers,
                Decision = step.Decision,
                Retry = step.Retry,
                Budgeted = step.Budgeted,
                LockTemplates = step.LockTemplates,
                HoldLeftMs = step.HoldLeftMs,
                RenewsTimeout = step.RenewsTimeout,
                WorkLeftMs = step.WorkLeftMs,
            },
            CompensateCommand undo => stored with
            {
                Input = undo.Input,
                Output = undo.Output,
                Compensating = true,
                RequestedAfterAttempt = undo.RequestedAfterAttempt,
            },
            VoteCommand vote => stored with { Input = vote.Asked, Round = vote.Round },
            _ => throw new ArgumentOutOfRangeException(nameof(command)),
        };
    }

    private StepCommand Command =>
        OfItsKind with
        {
            Contract = Contract,
            FencingToken = FencingToken,
            Records = Records,
            Priority = Priority,
            FairnessKey = FairnessKey,
            RootRunId = RootRunId,
            Continuation = Continuation,
            RunRequest = Request,
            OmittedInput = OmittedInput,
        };

    private StepCommand OfItsKind =>
        Round is { } round
            ? new VoteCommand
            {
                RunId = RunId,
                StepId = StepId,
                Attempt = Attempt,
                AgentType = AgentType,
                TimeoutMs = TimeoutMs,
                Asked = Input,
                Round = round,
            }
        : Compensating
            ? new CompensateCommand
            {
                RunId = RunId,
                StepId = StepId,
                Attempt = Attempt,
                AgentType = AgentType,
                TimeoutMs = TimeoutMs,
                Input = Input,
                Output = Output,
                RequestedAfterAttempt = RequestedAfterAttempt,
            }
        : new ExecuteCommand
        {
            RunId = RunId,
            StepId = StepId,
            Attempt = Attempt,
            AgentType = AgentType,
            TimeoutMs = TimeoutMs,
            Input = Input,
            Answers = Answers ?? ExecuteCommand.NoAnswers,
            Decision = Decision,
            Retry = Retry,
            Budgeted = Budgeted,
            LockTemplates = LockTemplates,
            HoldLeftMs = HoldLeftMs,
            RenewsTimeout = RenewsTimeout,
            WorkLeftMs = WorkLeftMs,
        };
}
