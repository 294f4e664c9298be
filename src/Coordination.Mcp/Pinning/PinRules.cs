namespace Coordination.Mcp;

/// <summary>How a server's tool differs from its pin.</summary>
/// <param name="Tool">The tool's name.</param>
/// <param name="Kind"><c>added</c>, <c>changed</c> or <c>removed</c>.</param>
/// <param name="Details">The differences of a changed tool, and what pinning has decided.</param>
internal sealed record ToolChange(string Tool, string Kind, IReadOnlyList<string> Details);

/// <summary>Compares pins with a server's tools, and updates them. Pure.</summary>
internal static class PinRules
{
    private const string Added = "added";
    private const string Changed = "changed";
    private const string Removed = "removed";

    /// <summary>Returns the differences, except those of excluded tools, which no agent can call.</summary>
    public static IReadOnlyList<ToolChange> Compare(ServerPin server, IReadOnlyDictionary<string, ToolDefinition> live) =>
        [.. Changes(server, live).Where(change => server.Find(change.Tool) is not { IsExcluded: true })];

    /// <summary>Returns why a pinned tool must not be called, or null.</summary>
    public static string? Refusal(string server, ToolPin tool, IReadOnlyDictionary<string, ToolDefinition> live)
    {
        var difference =
            !live.TryGetValue(tool.Name, out var now) ? "The server no longer offers this tool"
            : tool.Definition.ChangesTo(now) is [_, ..] changes
                ? $"The tool has changed since it was pinned: {Text.Bounded(string.Join("; ", changes), 250)}"
            : null;
        return difference is null ? null : $"{difference}. Review the change with `{PrintedCommand.Of("mcp pin", server)}`.";
    }

    /// <summary>Takes over the server's definitions, and keeps every setting that a person can edit.</summary>
    public static (ServerPin Server, IReadOnlyList<ToolChange> Changes) Update(
        ServerPin server,
        IReadOnlyDictionary<string, ToolDefinition> live
    )
    {
        // An exclusion outlasts its tool, so that a tool that comes back is still excluded.
        var tools = server
            .Tools.Where(tool => live.ContainsKey(tool.Name) || tool.IsExcluded)
            .ToDictionary(tool => tool.Name, StringComparer.Ordinal);
        List<ToolChange> changes = [];
        foreach (var change in Changes(server, live))
        {
            if (change.Kind != Removed)
            {
                var (tool, remark) = tools.TryGetValue(change.Tool, out var pinned)
                    ? Updated(pinned, live[change.Tool])
                    : Proposed(live[change.Tool], isFull: tools.Values.Count(one => !one.IsExcluded) >= ServerPin.MaxTools);
                if (!tool.IsExcluded && tool.Unsupported(server.Name) is { } reason)
                {
                    (tool, remark) = (tool with { IsExcluded = true, Note = tool.Note ?? reason }, $"excluded: {reason}");
                }

                tools[change.Tool] = tool;
                changes.Add(remark is null ? change : change with { Details = [.. change.Details, remark] });
            }
            else if (!tools.ContainsKey(change.Tool))
            {
                changes.Add(change);
            }
        }

        return (server with { Tools = [.. tools.Values.OrderBy(tool => tool.Name, StringComparer.Ordinal)] }, changes);
    }

    private static (ToolPin Tool, string? Remark) Proposed(ToolDefinition definition, bool isFull) =>
        (
            new ToolPin(definition, definition.ProposedClass) { IsExcluded = isFull },
            isFull
                ? $"excluded: at most {ServerPin.MaxTools} tools of a server can be used"
                : $"proposed class: {EnumNames.Of(definition.ProposedClass)}"
        );

    /// <summary>A class that came from annotations follows them, but only to a stricter class.</summary>
    private static (ToolPin Tool, string? Remark) Updated(ToolPin pinned, ToolDefinition now)
    {
        var (tool, before, proposed) = (pinned with { Definition = now }, pinned.Definition.ProposedClass, now.ProposedClass);
        var isStricter = proposed == EffectClass.Irreversible || before == EffectClass.Pure;
        return proposed == before || proposed == pinned.Class ? (tool, null)
            : pinned.Class == before && isStricter ? (tool with { Class = proposed }, $"the class is now {EnumNames.Of(proposed)}")
            : (tool, $"the class stays {EnumNames.Of(pinned.Class)}, although the annotations now propose {EnumNames.Of(proposed)}");
    }

    private static IEnumerable<ToolChange> Changes(ServerPin server, IReadOnlyDictionary<string, ToolDefinition> live) =>
        server
            .Tools.Select(tool => tool.Name)
            .Union(live.Keys, StringComparer.Ordinal)
            .Order(StringComparer.Ordinal)
            .Select(name =>
                (server.Find(name), live.GetValueOrDefault(name)) switch
                {
                    (null, _) => new ToolChange(name, Added, []),
                    (_, null) => new ToolChange(name, Removed, []),
                    var (pinned, now) => new ToolChange(name, Changed, pinned.Definition.ChangesTo(now)),
                }
            )
            .Where(change => change.Kind != Changed || change.Details.Count > 0);
}
