namespace Coordination.Bench.Peers;

/// <summary>One way of doing five steps in a row that survive a crash.</summary>
/// <param name="Name">In the table.</param>
/// <param name="What">For whoever reads it.</param>
/// <param name="Server">The program that keeps what is done, where it is one of its own; null: PostgreSQL does.</param>
/// <param name="Program">The program that has the steps, by its arguments; "ours" is this one.</param>
/// <param name="Path">What is called.</param>
internal sealed record Contender(string Name, string What, string? Server, string Program, string Path)
{
    private const string RestateServer = "restate-server";
    private const string ApiPath = "/api/v1/agents/rows/runs?wait=25";
    public const string Ours = "ours";

    /// <summary>The contender to which all are compared.</summary>
    public const string Baseline = "restate-calls";

    /// <summary>The second baseline, which has all steps in one handler.</summary>
    public const string SingleHandler = "restate-inside";

    /// <summary>The third baseline, which also keeps its state in PostgreSQL.</summary>
    public const string Dbos = "dbos";

    /// <summary>It is a program behind our gateway, which callers reach through the host's HTTP API.</summary>
    public bool IsDeployed => Path.StartsWith("/api/", StringComparison.Ordinal);

    /// <summary>What our agent does in each step.</summary>
    public AgentWork Work { get; init; }

    /// <summary>Our host and our agent are separate processes.</summary>
    public bool IsApart { get; init; }

    /// <summary>Our <c>Concurrency</c> settings are left at their defaults.</summary>
    public bool HasDefaults { get; init; }

    /// <summary>If false, every message passes through MassTransit's pipeline.</summary>
    public bool HasBatchLoop { get; init; } = true;

    /// <summary>Its database holds finished runs.</summary>
    public bool HasStored { get; init; }

    public static readonly IReadOnlyList<Contender> All =
    [
        new("api-typescript", "five journaled effects, through the HTTP API and a gateway", null, "agents.mjs", ApiPath),
        new("api-python", "the same in Python", null, "agents.py", ApiPath),
        new("coordination-apart", "a run whose five steps an agent in another process takes", null, Ours, "/run") { IsApart = true },
        new("coordination-apart-default", "the same with default settings", null, Ours, "/run") { IsApart = true, HasDefaults = true },
        new("coordination-apart-pipeline", "the same without the batch loop", null, Ours, "/run")
        {
            IsApart = true,
            HasDefaults = true,
            HasBatchLoop = false,
        },
        new("coordination-apart-effects", "one step with five journaled effects, in another process", null, Ours, "/run")
        {
            IsApart = true,
            Work = AgentWork.FiveEffects,
        },
        new("coordination", "host and agent in one process", null, Ours, "/run"),
        new("coordination-effect", "the same, each row as a journaled effect", null, Ours, "/run") { Work = AgentWork.Effect },
        new("coordination-model", "the same, and a model's answer in each step", null, Ours, "/run") { Work = AgentWork.Model },
        Stored,
        new(Baseline, "a handler that calls a second service five times", RestateServer, "restate.mjs", "/calling/run"),
        new(SingleHandler, "five steps inside one handler", RestateServer, "restate.mjs", "/inside/run"),
        new(Dbos, "a workflow of five steps in one process, over PostgreSQL", null, "dbos.mjs", "/run"),
    ];

    /// <summary>Measured where <c>--stored</c> asks for it.</summary>
    public static Contender Stored =>
        new("coordination-stored", "one process, beside finished runs", null, Ours, "/run") { HasStored = true };
}

/// <summary>What an agent of ours does besides its row.</summary>
internal enum AgentWork
{
    /// <summary>Nothing.</summary>
    Row,

    /// <summary>The row is an effect, journaled before and after.</summary>
    Effect,

    /// <summary>The run has one step, which inserts all five rows as such effects.</summary>
    FiveEffects,

    /// <summary>It asks a model, whose answer is kept.</summary>
    Model,

    /// <summary>It waits for a slow model at a declared backend, and its run has a budget.</summary>
    SlowModel,
}
