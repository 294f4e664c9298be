using System.Text.Json;

namespace Coordination.Mcp.Server;

/// <summary>A caller's run.</summary>
internal sealed record ToolRun(Guid Id, string Tenant, string Requester, string? Scope, DateTimeOffset AcceptedAt, DateTimeOffset? EndedAt)
{
    /// <summary>How long after its acceptance the run is certain to be retained.</summary>
    public TimeSpan Retained { get; init; }

    /// <summary>The open questions that a client may see.</summary>
    public IReadOnlyList<RunQuestion> Questions { get; init; } = [];

    /// <summary>Whether any question is open, including those that only the monitor shows.</summary>
    public bool NeedsPerson { get; init; }

    /// <summary>Null while the run has not ended.</summary>
    public RunOutcome? Outcome { get; init; }
}

/// <summary>An open question of an agent.</summary>
/// <param name="Key">Identifies the question to the client. It is different each time that the question is asked.</param>
/// <param name="StepId">The step that asks.</param>
/// <param name="Text">The agent's text.</param>
/// <param name="Asked">Its id and the schema of its answer.</param>
internal sealed record RunQuestion(string Key, string StepId, string Text, StepQuestion Asked);

/// <summary>How a run ended.</summary>
/// <param name="Status">The run's final status.</param>
/// <param name="Output">The output of its last step or, if it has several last steps or is partial, the outputs by step id.</param>
/// <param name="Error">Why the call did not succeed; null if it did.</param>
internal sealed record RunOutcome(string Status, JsonElement? Output, string? Error)
{
    /// <summary>What the output lacks although the run has completed.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];
}
