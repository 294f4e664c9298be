namespace Coordination.TestRun;

/// <summary>Which test programs test a project directly. Programs that only depend on it are left to the ordinary run.</summary>
internal static class AffectedTests
{
    private const string Prefix = "Coordination.";
    private const string Suffix = ".Tests";

    // A project that is not listed has the test program of its own name.
    private static readonly Dictionary<string, string[]> Programs = new(StringComparer.OrdinalIgnoreCase)
    {
        ["AgentFramework"] = ["Models"],
        ["Analyzers"] = ["EndToEnd"],
        ["Api"] = ["Api", "Mcp.Server"],
        ["AspNetCore"] = ["Monitor"],
        ["Claims"] = ["Claims", "Host"],
        ["Client"] = ["Workers", "Sagas"],
        ["Hosting"] = ["Monitor"],
        ["Operations"] = ["Monitor"],
        ["Persistence"] = ["Persistence", "Simulation"],
        ["Refunds"] = ["Monitor.Browser"],
        ["Research"] = ["Monitor.Browser"],
        ["Sagas"] = ["Sagas", "Simulation"],
        ["Store"] = ["Persistence", "Simulation"],
        ["Store.Sqlite"] = ["Persistence"],
        ["TestHost"] = ["TestHost", "Claims"],
        ["Trip"] = ["Gateway"],
        ["Workers"] = ["Workers", "Models", "Simulation"],
        ["Api.Worker"] = ["Api"],
        ["TestHost.Site"] = ["TestHost"],
        ["Contracts.Gate"] = ["Contracts"],
        ["Faults.Node"] = ["Faults"],
        ["Faults.Sink"] = ["Faults"],
        ["Mcp.Worker"] = ["Mcp"],
        ["Mcp.Server.Worker"] = ["Mcp.Server"],
        ["ScriptedProvider"] = ["Models"],
        ["Stored.Maker"] = ["Compatibility"],
        ["Telemetry.Worker"] = ["Telemetry"],
        ["TestRun"] = ["Testing"],
    };

    /// <summary>The programs for a project, which is given by its name, with or without "Coordination.", or by a path in its folder.</summary>
    public static IReadOnlyList<TestProgram> OfProject(string project, IReadOnlyList<TestProgram> programs)
    {
        var name = WithoutPrefix(ProjectOf(project) ?? project.TrimEnd('/'));
        string[] tested = name.EndsWith(Suffix, StringComparison.OrdinalIgnoreCase)
            ? [name[..^Suffix.Length]]
            : Programs.GetValueOrDefault(name, [name]);
        return
        [
            .. programs.Where(program =>
                tested.Any(one => WithoutPrefix(program.Name).Equals(one + Suffix, StringComparison.OrdinalIgnoreCase))
            ),
        ];
    }

    /// <summary>The programs for a changed file, whose path is relative to the repository's root. The monitor's page has tests of its own.</summary>
    public static IReadOnlyList<TestProgram> OfFile(string path, IReadOnlyList<TestProgram> programs) =>
        path is "test.sh" or "tests/apt-install.sh" or "tests/short.slnf" ? OfProject("Testing", programs)
        : ProjectOf(path) is { } project && !IsOfPage(path) ? OfProject(project, programs)
        : [];

    public static bool IsOfPage(string path) => path.StartsWith(QuickRun.Page + "/", StringComparison.Ordinal);

    private static string WithoutPrefix(string name) =>
        name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) ? name[Prefix.Length..] : name;

    private static string? ProjectOf(string path) =>
        path.Split('/').SkipWhile(part => part == ".").ToArray() is ["src" or "tests" or "samples", var project, ..] ? project : null;
}
