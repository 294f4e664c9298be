using System.Text.Json;
using Coordination.Sagas.Consensus;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>An attempt that a run has sent to an agent.</summary>
internal sealed record SentAttempt(Guid RunId, string StepId, bool Compensating, DateTimeOffset At);

/// <summary>The columns of a journal record that decide whether it is a use.</summary>
internal sealed record CallRecord(Guid RunId, long Seq, DateTimeOffset At, string Kind, string StepId, bool Compensating)
{
    public string? Tool { get; init; }
    public string? Class { get; init; }
    public bool HasDuration { get; init; }

    /// <summary>The start of a model call's arguments.</summary>
    public byte[]? Address { get; init; }
}

/// <summary>A run, with its steps by id.</summary>
internal sealed record UsingRun(UsageSubject Subject, IReadOnlyDictionary<string, UsingStep> Steps);

/// <summary>The members of a plan's step or compensation that name an agent. Inputs are skipped, because they can be large.</summary>
internal sealed record UsingStep(string Id, string AgentType, string? Contract, UsingStep? Compensation)
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { MaxDepth = 256 };

    public static Dictionary<string, UsingStep> In(string plan) =>
        JsonSerializer.Deserialize<StoredPlan>(plan, Json)!.Steps.ToDictionary(step => step.Id, StringComparer.Ordinal);

    private sealed record StoredPlan(List<UsingStep> Steps);
}

/// <summary>Defines what counts as a use. Pure.</summary>
internal sealed class UsageRules(IReadOnlyDictionary<string, Declarations> declared)
{
    public const string UnnamedModel = "unnamed";
    private const int MaxNameLength = 200;
    private static readonly string Pure = EnumNames.Of(EffectClass.Pure);
    private static readonly string[] Classes = [.. Enum.GetValues<EffectClass>().Select(one => EnumNames.Of(one))];

    /// <summary>An attempt uses its agent type, and its contract if the step names one or the type has only ever announced one.</summary>
    public IEnumerable<Use> Of(SentAttempt attempt, UsingRun run)
    {
        if (AgentOf(run, attempt.StepId, attempt.Compensating) is not { } agent)
            yield break;
        yield return new Use(new UsageKey(UsageKinds.Agent, agent, agent, "", run.Subject), attempt.At);
        var named = attempt.Compensating ? null : TurnContract.Unmark(run.Steps[attempt.StepId].Contract);
        if ((named ?? (declared.GetValueOrDefault(agent)?.Contracts is [var only] ? only : null)) is { } contract)
            yield return new Use(new UsageKey(UsageKinds.Contract, contract, agent, "", run.Subject), attempt.At);
    }

    /// <summary>A vote uses the voter's agent type, if the ballot has asked for it.</summary>
    public IEnumerable<Use> Of(BallotRecord line, UsageSubject ballot)
    {
        if (
            line.Vote is
            {
                Treatment: not (VoteTreatment.Duplicate or VoteTreatment.Stranger or VoteTreatment.Forged or VoteTreatment.NotAsked),
                Cast.Voter: var voter
            }
        )
            yield return new Use(new UsageKey(UsageKinds.Agent, Bounded(voter), Registered(voter), "", ballot), line.At);
    }

    /// <summary>A call uses its model, or its tool and the tool's MCP server. The journal belongs to a run or to a ballot.</summary>
    public IEnumerable<Use> Of(CallRecord line, UsingRun? run, UsageSubject? ballot)
    {
        var isVote = line.StepId.Contains('~', StringComparison.Ordinal);
        if (line.Tool is not { } tool || !IsCall(line) || (isVote ? ballot : run?.Subject) is not { } subject)
            yield break;
        var agent = isVote ? VoterOf(line.StepId) : AgentOf(run!, line.StepId, line.Compensating) ?? "";
        if (line.Class == Pure && JournalKind.IsModelCall(tool))
        {
            yield return new Use(new UsageKey(UsageKinds.Model, ModelOf(line.Address), agent, "", subject), line.At);
            yield break;
        }
        var name = Bounded(JournalKind.NameOfTool(tool));
        var effectClass = Array.Find(Classes, known => known == line.Class) ?? EnumNames.Of(EffectClass.Irreversible);
        yield return new Use(new UsageKey(UsageKinds.Tool, name, agent, effectClass, subject), line.At);
        if (McpToolName.ServerOf(name) is { } server)
            yield return new Use(new UsageKey(UsageKinds.Server, server, agent, "", subject), line.At);
    }

    public bool IsDeclared(UsageKey key) => declared.GetValueOrDefault(key.AgentType)?.Includes(key.Kind, key.Name) is true;

    /// <summary>Effects and model calls write an intent. A read writes only its outcome, which has no duration if the call was refused.</summary>
    private static bool IsCall(CallRecord line) =>
        line.Kind == JournalKind.Intent
        || (line is { Kind: JournalKind.Outcome, HasDuration: true } && line.Class == Pure && !JournalKind.IsModelCall(line.Tool));

    private static string? AgentOf(UsingRun run, string stepId, bool compensating) =>
        run.Steps.GetValueOrDefault(stepId) is not { } step ? null
        : compensating ? step.Compensation?.AgentType
        : step.AgentType;

    /// <summary>A vote's step id ends with the voter's name, which is shortened and hashed if it is long.</summary>
    private string VoterOf(string stepId) =>
        stepId.Split('~') switch
        {
            [_, var voter] => Registered(voter),
            [var vote, _, _] when int.TryParse(vote.Split('-')[^1], provider: null, out var round) => declared.Keys.FirstOrDefault(type =>
                VoteStep.Of(round, type) == stepId
            ) ?? "",
            _ => "",
        };

    /// <summary>The limits apply per agent type, so unregistered names share one.</summary>
    private string Registered(string agentType) => declared.ContainsKey(agentType) ? agentType : "";

    private static string ModelOf(byte[]? arguments)
    {
        try
        {
            return ModelAddress.In(arguments)?.Model is { Length: > 0 } model ? Bounded(model) : UnnamedModel;
        }
        catch (InvalidOperationException)
        {
            // The name is not valid Unicode. One record must not stop the counting.
            return UnnamedModel;
        }
    }

    private static string Bounded(string name) => Text.Bounded(name, MaxNameLength);
}
