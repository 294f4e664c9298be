namespace Coordination.Client;

/// <summary>Builds the stop scopes ("places") of a piece of work. A stop on any of these scopes covers the work.</summary>
internal static class StopScopes
{
    public const string Everything = "everything";
    private const string OwnerPrefix = "owner:";
    private const string ToolPrefix = "tool:";
    private const string ModelPrefix = "model:";

    public static string Tenant(string tenant) => $"tenant:{tenant}";

    public static string Agent(string agentType) => $"agent:{agentType}";

    public static string Run(Guid runId) => $"run:{runId}";

    /// <summary>All runs of a tree share one transaction id.</summary>
    public static string Tree(Guid transactionId) => $"tree:{transactionId}";

    public static string Owner(string owner) => OwnerPrefix + InOneLine(owner);

    /// <summary>Returns a tool's scope from its name or id: <c>refund</c> and <c>refund@2</c> have the same scope.</summary>
    public static string Tool(string tool) => ToolPrefix + InOneLine(JournalKind.NameOfTool(tool));

    public static string Model(string model) => ModelPrefix + InOneLine(model);

    /// <summary>Returns all scopes of a step as one string, one per line.</summary>
    public static string Of(string tenant, IEnumerable<string> agentTypes, Guid runId, Guid transactionId) =>
        $"\n{Everything}\n{Tenant(tenant)}\n{Run(runId)}\n{Tree(transactionId)}\n{string.Concat(agentTypes.Select(type => Agent(type) + "\n"))}";

    /// <summary>Returns the additional scopes of one call, to be appended to those of its step.</summary>
    /// <param name="tool">The tool's name or id.</param>
    /// <param name="args">The call's arguments. For a model call they contain its <see cref="ModelAddress"/>.</param>
    public static string OfCall(string tool, byte[]? args) =>
        Lines([
            .. NamesOfTool(tool).Select(Tool),
            .. JournalKind.IsModelCall(tool) ? ModelAddress.In(args)?.Names.Select(Model) ?? [] : [],
        ]);

    /// <summary>Returns the names by which a stop covers a tool. <c>mcp:SERVER</c> covers all tools of that server.</summary>
    public static string[] NamesOfTool(string tool) =>
        McpToolName.ServerOf(tool) is { } server ? [JournalKind.NameOfTool(tool), $"mcp:{server}"] : [JournalKind.NameOfTool(tool)];

    /// <summary>Returns the model name in a model scope, or null for any other scope.</summary>
    public static string? ModelIn(string scope) =>
        scope.StartsWith(ModelPrefix, StringComparison.Ordinal) ? scope[ModelPrefix.Length..] : null;

    public static string Line(string scope) => $"\n{scope}\n";

    public static string Lines(IEnumerable<string> scopes) => string.Concat(scopes.Select(scope => scope + "\n"));

    public static bool IsOwner(string scope) => scope.StartsWith(OwnerPrefix, StringComparison.Ordinal);

    /// <summary>Removes control characters, so that an untrusted name cannot be read as several scopes.</summary>
    private static string InOneLine(string name) => name.Any(char.IsControl) ? string.Concat(name.Where(c => !char.IsControl(c))) : name;
}
