namespace Coordination.Workers;

/// <summary>The places a piece of work stands in: a stop of any of them covers it.</summary>
internal static class StopPlaces
{
    public const string Everything = "everything";
    private const string OwnerPrefix = "owner:";
    private const string ToolPrefix = "tool:";
    private const string ModelPrefix = "model:";

    /// <summary>The tool that calls of models are journaled as.</summary>
    public const string Models = "model";

    public static string Tenant(string tenant) => $"tenant:{tenant}";

    public static string Agent(string agentType) => $"agent:{agentType}";

    public static string Run(Guid runId) => $"run:{runId}";

    /// <summary>Runs of one tree have one transaction.</summary>
    public static string Tree(Guid transactionId) => $"tree:{transactionId}";

    public static string Owner(string owner) => OwnerPrefix + InOneLine(owner);

    /// <summary>A tool by its name or its id: <c>refund</c> and <c>refund@2</c> are one.</summary>
    public static string Tool(string tool) => ToolPrefix + InOneLine(NameOfTool(tool));

    public static string NameOfTool(string tool)
    {
        while (tool.LastIndexOf('@') is > 0 and var at && at < tool.Length - 1 && tool.AsSpan(at + 1).IndexOfAnyExceptInRange('0', '9') < 0)
        {
            tool = tool[..at];
        }

        return tool;
    }

    public static string Model(string model) => ModelPrefix + InOneLine(model);

    /// <summary>All of a step as one text, each in a line.</summary>
    public static string Of(string tenant, IEnumerable<string> agentTypes, Guid runId, Guid transactionId) =>
        $"\n{Everything}\n{Tenant(tenant)}\n{Run(runId)}\n{Tree(transactionId)}\n{string.Concat(agentTypes.Select(type => Agent(type) + "\n"))}";

    /// <summary>Those that one call has besides its step's, to be written behind them.</summary>
    /// <param name="tool">Its name or id.</param>
    /// <param name="args">What it is made with: for a model its <see cref="ModelAddress"/>.</param>
    public static string OfCall(string tool, byte[]? args) =>
        Lines([Tool(tool), .. IsModelCall(tool) ? ModelAddress.In(args)?.Names.Select(Model) ?? [] : []]);

    public static bool IsModelCall(string? tool) => tool is not null && NameOfTool(tool) == Models;

    /// <summary>The name in a place of a model; null for any other place.</summary>
    public static string? ModelIn(string place) =>
        place.StartsWith(ModelPrefix, StringComparison.Ordinal) ? place[ModelPrefix.Length..] : null;

    public static string Line(string place) => $"\n{place}\n";

    public static string Lines(IEnumerable<string> places) => string.Concat(places.Select(place => place + "\n"));

    public static bool IsOwner(string place) => place.StartsWith(OwnerPrefix, StringComparison.Ordinal);

    /// <summary>Whether it covers single calls: which runs make such a call shows only when one is held up.</summary>
    public static bool IsOfCalls(string place) =>
        place.StartsWith(ToolPrefix, StringComparison.Ordinal) || place.StartsWith(ModelPrefix, StringComparison.Ordinal);

    /// <summary>A name that somebody else gives must not be taken for several places.</summary>
    private static string InOneLine(string name) => name.Any(char.IsControl) ? string.Concat(name.Where(c => !char.IsControl(c))) : name;
}
