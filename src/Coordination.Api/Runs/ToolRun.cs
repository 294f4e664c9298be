using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>A caller's run.</summary>
internal sealed record ToolRun(Guid Id, string Tenant, string Requester, string? Scope, DateTimeOffset AcceptedAt, DateTimeOffset? EndedAt)
{
    /// <summary>The name of its plan. For a run of the HTTP API, that is the name of its entry.</summary>
    public string Name { get; init; } = "";

    /// <summary>As <see cref="RunInfo.Status"/>.</summary>
    public string Status { get; init; } = RunInfo.Running;

    /// <summary>How long after its acceptance the run is certain to be retained.</summary>
    public TimeSpan Retained { get; init; }

    /// <summary>The revision as of which it was read.</summary>
    public RunRevision Revision { get; init; }

    /// <summary>False if it is certain to have no open question and no ballot.</summary>
    public bool MayNeedPerson { get; init; } = true;

    /// <summary>An answer is on its way to the host. If it is lost, its question reappears without a new revision.</summary>
    public bool HasClaimedQuestion { get; init; }

    /// <summary>The open questions that the caller may see. Over HTTP, these are those that it may answer.</summary>
    public IReadOnlyList<RunQuestion> Questions { get; init; } = [];

    /// <summary>The ballots that await the caller; null if the run's entry admits none.</summary>
    public IReadOnlyList<PeopleInboxItem>? Ballots { get; init; }

    /// <summary>Whether any question is open, including those that only the monitor shows. Ballots count if the entry admits any.</summary>
    public bool NeedsPerson { get; init; }

    /// <summary>Null while the run has not ended.</summary>
    public RunOutcome? Outcome { get; init; }
}

/// <summary>An open question of an agent.</summary>
/// <param name="Key">Identifies the question to the client. It is different each time that the question is asked.</param>
/// <param name="StepId">The step that asks.</param>
/// <param name="Text">The agent's text, followed by the subject.</param>
/// <param name="Asked">Its id and the schema of its answer.</param>
internal sealed record RunQuestion(string Key, string StepId, string Text, StepQuestion Asked)
{
    /// <summary>The run that asks, which may be a child run.</summary>
    public Guid RunId => Open.RunId;

    /// <summary>The question with its text and its subject apart, and its deadline.</summary>
    public required Workers.OpenQuestion Open { get; init; }
}

/// <summary>How a run ended.</summary>
/// <param name="Status">The run's final status.</param>
/// <param name="Output">The output of its last step or, if it has several last steps or is partial, the outputs by step id.</param>
/// <param name="Error">Why the call did not succeed; null if it did.</param>
internal sealed record RunOutcome(string Status, JsonElement? Output, string? Error)
{
    /// <summary>What the run and its child runs have cost; null for a turn without a run.</summary>
    public Spend? Cost { get; init; }

    public string? Reason { get; init; }
    public string? FailedStep { get; init; }

    /// <summary>What the output lacks although the run has completed.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];
}
