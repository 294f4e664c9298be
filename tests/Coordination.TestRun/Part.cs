using System.IO.Enumeration;

namespace Coordination.TestRun;

/// <summary>Tests of one program that run together, on one kind of server.</summary>
/// <param name="Program">The program.</param>
/// <param name="Servers">One of the <see cref="ServerKinds"/>.</param>
/// <param name="Folder">The name of the folder that takes the results.</param>
/// <param name="Choice">What xunit is told to choose.</param>
internal sealed record Part(TestProgram Program, string Servers, string Folder, IReadOnlyList<string> Choice)
{
    /// <summary>What the tests find in their environment, besides their servers.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Tests whose traits meet every one of these conditions.</summary>
    public static IReadOnlyList<string> Where(params string[] conditions) =>
        ["-filter", $"/[{string.Join('&', conditions.Select(condition => $"({condition})"))}]"];
}

/// <summary>Parts that may run at the same time, or must not.</summary>
internal sealed record Phase(string Name, int AtOnce, IReadOnlyList<Part> Parts)
{
    /// <summary>Names of programs, or pieces of the names of tests: a test of each must run in it. A filter that chooses nothing fails nothing by itself.</summary>
    public IReadOnlyList<string> Expects { get; init; } = [];

    /// <summary>What it expects, and none of these results has.</summary>
    public IReadOnlyList<string> MissingFrom(IEnumerable<ProjectResult> results)
    {
        var ran = results.SelectMany(result => result.Tests.Select(test => $"{result.Name} {test.Method}")).ToList();
        return [.. Expects.Where(name => !ran.Exists(test => FileSystemName.MatchesSimpleExpression($"*{name}*", test)))];
    }
}
