using Coordination.Workers;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A run of <see cref="WaitingAgent"/> as the release left it.</summary>
internal sealed record StoredWait(WaitCase Case, Guid RunId)
{
    /// <summary>Whether its agent has strict replay.</summary>
    public bool IsStrict { get; init; }

    /// <summary>The reason in <c>coord_v1_waits</c>, or null if the step was not waiting.</summary>
    public string? Reason { get; init; }

    /// <summary>The id of its open question, if it had one.</summary>
    public string? QuestionId { get; init; }

    /// <summary>The events that a reader of its feed had received.</summary>
    public IReadOnlyList<string> Feed { get; init; } = [];

    /// <summary>That reader's cursor.</summary>
    public string? Cursor { get; init; }

    public static string Describe(FeedEvent item) => $"{item.Kind}/{item.StepId}/{item.Status}/{item.Text}";
}
