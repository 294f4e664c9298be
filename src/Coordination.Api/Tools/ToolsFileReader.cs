using System.Text;
using System.Text.Json;

namespace Coordination.Api;

/// <summary>Reads the file that lists the tools, and reports all its faults with their lines.</summary>
internal static class ToolsFileReader
{
    private const int MaxTools = 200;
    private static readonly Encoding Utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    public static (IReadOnlyList<ServedTool> Tools, IReadOnlyList<string> Faults) Read(string file)
    {
        try
        {
            var json = Utf8.GetBytes(TextFile.Read(file, FileLimits.Tools, Utf8));
            var lines = new JsonLines(json);
            var problems = new List<Problem>();
            var tools = Read(JsonElement.Parse(json), problems);
            return (
                tools,
                [.. problems.Select(problem => $"{file}, line {lines.LineOf(problem.Path)}: {Text.Bounded(problem.Message, 1_000)}")]
            );
        }
        catch (JsonException fault)
        {
            return ([], [Text.Bounded(JsonFault.In(file, fault), 1_000)]);
        }
        catch (DecoderFallbackException foreign)
        {
            return (
                [],
                [$"{file} is not in UTF-8: it has the byte 0x{Convert.ToHexString(foreign.BytesUnknown ?? [])}. Save it as UTF-8."]
            );
        }
        catch (FileTooLargeException large)
        {
            return ([], [large.Message]);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return ([], [$"{file} cannot be read: {error.Message}"]);
        }
    }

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
