using Coordination.Workers;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>The cases of release 0.4 and later: a conversation, held steps, a split run and an erased run.</summary>
internal sealed record StoredTypedWork
{
    public const string Split = "split";
    public const string Erased = "erased";

    /// <summary>The messages of the completed, the waiting and the queued turn. Each is also its own id.</summary>
    public static readonly string[] Messages = ["hello", "größer 杯", "thanks"];

    /// <summary>The steps of the split run. The first two had completed, the third was waiting, and the last was pending.</summary>
    public static readonly string[] Stages = ["pack", "weigh", PackerAgent.Address, "ship"];

    /// <summary>The text that the split run passes from step to step. It is larger than a run's row may hold.</summary>
    public static readonly string Contents = string.Join(',', Enumerable.Range(1_000, 2_000));

    /// <summary>The input of the erased run. No other run has its text.</summary>
    public static readonly Parcel ErasedInput = new(Erased, "DE-0815");

    /// <summary>Ids by the name of the case.</summary>
    public Dictionary<string, Guid> Runs { get; init; } = [];

    /// <summary>The ids of the open questions, by the name of the case.</summary>
    public Dictionary<string, string> Questions { get; init; } = [];

    /// <summary>The cursor of a reader that had followed the conversation to the end of its first turn.</summary>
    public string? Cursor { get; set; }

    public static Task<RunHandle<Parcel>> SubmitErasedAsync(RunClient runs, Parcel input, CancellationToken cancellationToken) =>
        runs.SubmitAsync(
            TypedAgents.Packer,
            input,
            new SubmitOptions
            {
                Requester = "shop",
                IdempotencyKey = "order-815",
                Labels = [new("customer", ErasedInput.Text)],
            },
            cancellationToken: cancellationToken
        );
}
