using System.Text.Json;

namespace Coordination.Api;

/// <summary>Reads the file that lists the tools, and reports all its faults with their lines.</summary>
internal static class ToolsFileReader
{
    private const int MaxTools = 200;

    public static (IReadOnlyList<ServedTool> Tools, IReadOnlyList<string> Faults) Read(string file) =>
        JsonListFile.Read(file, FileLimits.Tools, Read);

    /// <summary>Reads the content of such a file, and adds its faults to <paramref name="problems"/>.</summary>
    public static List<ServedTool> Read(JsonElement root, List<Problem> problems)
    {
        var file = new StrictObject(root, "", "a list of tools", ["tools"], problems);
        var (tools, names) = (new List<ServedTool>(), new HashSet<string>(StringComparer.Ordinal));
        foreach (var entry in file.Objects("tools", "a tool", ToolEntry.Members))
        {
            if (ToolEntry.Read(entry, problems) is not { } tool)
                continue;
            if (!names.Add(tool.Name))
                entry.Fault("name", $"is '{tool.Name}', like that of an earlier tool");
            tools.Add(tool);
        }
        if (problems.Count == 0 && tools.Count is 0 or > MaxTools)
            file.Fault("tools", $"must list 1 to {MaxTools} tools");
        return tools;
    }
}
