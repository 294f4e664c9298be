using System.Collections.ObjectModel;
using System.Text;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Api;

/// <summary>The listed tools, completed with the schemas that their agents have announced.</summary>
internal sealed class ToolCatalog(IReadOnlyList<ServedTool> tools, Reads reads)
{
    private readonly BatchedQuery<string[], AnnouncedContract> contracts = new(requests => ReadAsync(reads, requests));

    public IReadOnlyList<ServedTool> Tools => tools;

    public ServedTool? Find(string? name) => tools.FirstOrDefault(tool => tool.Name == name);

    /// <exception cref="ToolRefusal">There is no such entry.</exception>
    public ServedTool Get(string? name) => Find(name) ?? throw new ToolRefusal(RefusalCode.NotFound, "There is no such agent.");

    public async Task<ResolvedTool> ResolveAsync(ServedTool tool, CancellationToken cancellationToken) =>
        (await ResolveAsync(one => ReferenceEquals(one, tool), cancellationToken))[0];

    /// <summary>Reads the registry on every call, so that a deployment of an agent shows at once on all hosts. Concurrent calls share the query.</summary>
    public async Task<IReadOnlyList<ResolvedTool>> ResolveAsync(Func<ServedTool, bool> filter, CancellationToken cancellationToken)
    {
        var chosen = tools.Where(filter).ToList();
        string[] types = [.. chosen.SelectMany(StepsWithSchemas).Select(step => step.AgentType)];
        var announced = types.Length == 0 ? [] : await contracts.QueryAsync(types, cancellationToken);
        return chosen.ConvertAll(tool => Resolve(tool, announced));
    }

    private static async Task<IReadOnlyList<(int Index, AnnouncedContract Row)>> ReadAsync(Reads reads, IReadOnlyList<string[]> requests)
    {
        string[] types = [.. requests.SelectMany(request => request).Distinct(StringComparer.Ordinal)];
        var announced = await reads.QueryOftenAsync(
            $"""
            SELECT agent_type, contract, input_schema, output_schema, COALESCE(retired_from <= {Sql.Now}, FALSE) AS is_retired,
              deprecated_from IS NOT NULL AS is_deprecated, announced_at
            FROM coordination.coord_v1_agent_contracts WHERE agent_type {types:in} ORDER BY contract
            """,
            row => new AnnouncedContract(
                row.Text("agent_type"),
                row.Text("contract"),
                Schema(row.TextOrNull("input_schema")),
                Schema(row.TextOrNull("output_schema")),
                row.Bool("is_retired"),
                row.Bool("is_deprecated"),
                row.TimeOrNull("announced_at")
            ),
            CancellationToken.None
        );
        return
        [
            .. requests.SelectMany((request, index) => announced.Where(one => request.Contains(one.AgentType)).Select(one => (index, one))),
        ];
    }

    /// <summary>Returns the steps whose agents' schemas matter. In a plan, a schema only gives defaults for the names of locks.</summary>
    private static IEnumerable<PlanStep> StepsWithSchemas(ServedTool tool) =>
        tool.Plan.Steps.Where(step => tool.IsAgent || LockNames.AreUsed(step));

    private static ResolvedTool Resolve(ServedTool tool, IReadOnlyList<AnnouncedContract> announced)
    {
        var step = tool.Plan.Steps[0];
        var inputs = StepsWithSchemas(tool).ToDictionary(one => one.Id, one => Current(one, announced)?.Input, StringComparer.Ordinal);
        if (!tool.IsAgent || Current(step, announced) is not { } contract)
            return new ResolvedTool(tool, tool.InputSchema, tool.OutputSchema) { AgentInputs = inputs };
        var types = contract.Input is { } input ? JsonShape.Types(input) : [];
        var bound = tool with { Plan = tool.Plan with { Steps = [step with { Contract = contract.Contract }] } };
        return new ResolvedTool(bound, tool.InputSchema ?? contract.Input, tool.OutputSchema ?? contract.Output)
        {
            AgentInputs = inputs,
            Fault =
                types.Count == 0 || types.Contains("object")
                    ? null
                    : $"The input of agent type '{step.AgentType}' is not an object, so no run can call it. Its developer must wrap the input in a record.",
        };
    }

    /// <summary>
    /// Keeps a tool on its contract while a new version is rolled out, until the old one is deprecated or its workers are gone. If all are retired, the host
    /// rejects the run and names the successor.
    /// </summary>
    private static AnnouncedContract? Current(PlanStep step, IReadOnlyList<AnnouncedContract> announced)
    {
        var fitting = announced.Where(one => one.AgentType == step.AgentType && one.Contract == (step.Contract ?? one.Contract)).ToList();
        var aliveSince = fitting.Max(one => one.AnnouncedAt) - TimeSpan.FromSeconds(90);
        return fitting
            .OrderBy(one => one.IsRetired)
            .ThenByDescending(one => one.AnnouncedAt > aliveSince)
            .ThenBy(one => one.IsDeprecated)
            .ThenBy(one => one.Contract.Length)
            .ThenBy(one => one.Contract, StringComparer.Ordinal)
            .FirstOrDefault();
    }

    /// <summary>A team's schema may be any text. One that is not a plain JSON object counts as absent.</summary>
    private static JsonElement? Schema(string? text) =>
        text is not null && UntrustedJson.Parse(Encoding.UTF8.GetBytes(text)) is { ValueKind: JsonValueKind.Object } schema ? schema : null;

    private sealed record AnnouncedContract(
        string AgentType,
        string Contract,
        JsonElement? Input,
        JsonElement? Output,
        bool IsRetired,
        bool IsDeprecated,
        DateTimeOffset? AnnouncedAt
    );
}

/// <summary>A tool with the schemas that apply to it now. A null schema allows everything.</summary>
internal sealed record ResolvedTool(ServedTool Tool, JsonElement? Input, JsonElement? Output)
{
    /// <summary>The argument that makes an MCP call safe to repeat.</summary>
    public const string RequestKey = "requestKey";

    /// <summary>The input schemas that the agents have announced, by step id.</summary>
    public IReadOnlyDictionary<string, JsonElement?> AgentInputs { get; init; } = ReadOnlyDictionary<string, JsonElement?>.Empty;

    /// <summary>Why the tool cannot be called; null if it can.</summary>
    public string? Fault { get; init; }

    /// <summary>Whether the input has a member of that name itself, so that the key is also passed on.</summary>
    public bool TakesRequestKey =>
        Input is { } schema && JsonShape.Resolved(schema, schema).At("properties").At(RequestKey).ValueKind != JsonValueKind.Undefined;

    /// <summary>Validates the arguments of a call, and returns its plan.</summary>
    /// <param name="arguments">Any JSON value.</param>
    /// <param name="name">What the protocol calls them: <c>arguments</c> or <c>input</c>.</param>
    /// <exception cref="ToolRefusal">The tool is unavailable, or the arguments are invalid.</exception>
    public RunPlan PlanFor(JsonElement arguments, string name)
    {
        if (Fault is not null)
            throw new ToolRefusal(RefusalCode.Rejected, Fault);
        return Problems(arguments, name) is { Count: > 0 } problems
            ? throw ToolRefusal.Invalid(name, string.Join(" ", problems.Take(10).Select(problem => $"{problem.Path}: {problem.Message}")))
            : Tool.PlanFor(arguments, AgentInputs);
    }

    private IReadOnlyList<ShapeProblem> Problems(JsonElement arguments, string name) =>
        arguments.ValueKind != JsonValueKind.Object ? [new ShapeProblem(name, "It must be an object.")]
        : Tool.InputSchema is { } own
            ? new JsonShapeCheck(own, allowUnknownMembers: false, SchemaConstraints.Violation).Run(arguments, name)
        : Input is { } announced ? JsonShape.Problems(announced, arguments, name)
        : [];
}
