using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>The format in which every command is stored with its claim, since the first release.</summary>
internal sealed record StoredOrder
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

    /// <summary>Set for a vote.</summary>
    public int? Round { get; init; }

    /// <summary>Tolerant, because another build of this program may have written it.</summary>
    public static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        MaxDepth = 64,
    };

    public static byte[] Write(StepOrder order) => JsonSerializer.SerializeToUtf8Bytes(Of(order), Json);

    public static StepOrder Read(ReadOnlySpan<byte> stored) => JsonSerializer.Deserialize<StoredOrder>(stored, Json)!.Order;

    private static StoredOrder Of(StepOrder order)
    {
        var stored = new StoredOrder
        {
            RunId = order.RunId,
            StepId = order.StepId,
            Attempt = order.Attempt,
            AgentType = order.AgentType,
            Input = default,
            TimeoutMs = order.TimeoutMs,
        };
        return order switch
        {
            CarryOutOrder step => stored with
            {
                Contract = step.Contract,
                Input = step.Input,
                Answers = step.Answers.Count == 0 ? null : step.Answers,
                Decision = step.Decision,
                Retry = step.Retry,
            },
            UndoOrder undo => stored with { Input = undo.Input, Output = undo.Output, Compensating = true },
            VoteOrder vote => stored with { Input = vote.Asked, Round = vote.Round },
            _ => throw new ArgumentOutOfRangeException(nameof(order)),
        };
    }

    private StepOrder Order =>
        Round is { } round
            ? new VoteOrder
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
            ? new UndoOrder
            {
                RunId = RunId,
                StepId = StepId,
                Attempt = Attempt,
                AgentType = AgentType,
                TimeoutMs = TimeoutMs,
                Input = Input,
                Output = Output,
            }
        : new CarryOutOrder
        {
            RunId = RunId,
            StepId = StepId,
            Attempt = Attempt,
            AgentType = AgentType,
            TimeoutMs = TimeoutMs,
            Contract = Contract,
            Input = Input,
            Answers = Answers ?? CarryOutOrder.NoAnswers,
            Decision = Decision,
            Retry = Retry,
        };
}
