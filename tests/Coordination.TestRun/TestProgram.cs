using System.Globalization;
using System.Text;

namespace Coordination.TestRun;

/// <summary>A test project as the build left it: a program that runs its own tests.</summary>
internal sealed record TestProgram(string Name, string File)
{
    // Those that take longest go first, so that none of them is left over at the end. Others follow by name.
    private static readonly string[] Longest =
    [
        "Coordination.Monitor.Browser.Tests",
        "Coordination.Host.Tests",
        "Coordination.Monitor.Tests",
        "Coordination.Sagas.Tests",
        "Coordination.EndToEnd.Tests",
        "Coordination.Workers.Tests",
        "Coordination.Packages.Tests",
        "Coordination.Compatibility.Tests",
        "Coordination.Gateway.Tests",
        "Coordination.Simulation.Tests",
        "Coordination.Models.Tests",
        "Coordination.Persistence.Tests",
        "Coordination.Edges.Tests",
        "Coordination.TestHost.Tests",
        "Coordination.Mcp.Tests",
        "Coordination.Contracts.Tests",
        "Coordination.TicketTriage.Tests",
    ];

    /// <summary>Whether those of its tests that run alone leave the processors idle: they wait for servers that come and go.</summary>
    public bool IsIdle => Name is "Coordination.Edges.Tests" or "Coordination.Monitor.Tests";

    /// <summary>Such as <c>Gateway</c> or <c>Monitor.Browser</c>.</summary>
    public string Subject => Name.Replace("Coordination.", "", StringComparison.Ordinal)[..^".Tests".Length];

    /// <summary>How many of a phase's places it takes: a browser needs as much as a second program.</summary>
    public int Places => Name is "Coordination.Monitor.Browser.Tests" ? 2 : 1;

    /// <summary>False where a condition asks for a trait that the program does not name: starting it only to hear that takes most of a second.</summary>
    public bool MayMeet(string condition)
    {
        if (condition.Split('=') is not [var name, var value] || name.EndsWith('!') || value.Contains('*'))
            return true;
        // As an assembly stores an attribute's short texts: each behind its length (ECMA-335, II.23.3).
        var stored = Encoding.UTF8.GetBytes($"{(char)name.Length}{name}{(char)value.Length}{value}");
        return System.IO.File.ReadAllBytes(File + ".dll").AsSpan().IndexOf(stored) >= 0;
    }

    /// <summary>Selects every Nth program, beginning with the Ith, for a <paramref name="shard"/> of the form I/N.</summary>
    public static IReadOnlyList<TestProgram> Shard(IReadOnlyList<TestProgram> programs, string shard)
    {
        var numbers = Array.ConvertAll(shard.Split('/'), number => int.Parse(number, CultureInfo.InvariantCulture));
        return [.. programs.Where((_, index) => index % numbers[1] == numbers[0] - 1)];
    }

    /// <summary>The folder of its project. A sample's tests are named after the sample, and lie in its folder.</summary>
    public string Folder =>
        Name.StartsWith("Coordination.", StringComparison.Ordinal) ? $"tests/{Name}" : $"samples/{Name.Split('.')[0]}/{Name}";

    public static IReadOnlyList<TestProgram> All(string root, string configuration = "release") =>
        [
            .. Directory
                .EnumerateFiles(Path.Combine(root, "tests"), "*.Tests.csproj", SearchOption.AllDirectories)
                .Concat(Directory.EnumerateFiles(Path.Combine(root, "samples"), "*.Tests.csproj", SearchOption.AllDirectories))
                .Select(project => Path.GetFileNameWithoutExtension(project))
                .OrderBy(name => Array.IndexOf(Longest, name) is var place and >= 0 ? place : Longest.Length)
                .ThenBy(name => name, StringComparer.Ordinal)
                .Select(name => new TestProgram(name, Path.Combine(root, "artifacts", "bin", name, configuration, name))),
        ];
}
