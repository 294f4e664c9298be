using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>The defaults under which a compilation's agents run.</summary>
/// <param name="Release">Null for a library that does not say.</param>
/// <param name="IsNamed">False if the program may name other defaults in its settings, which the compiler cannot see.</param>
internal sealed record ProgramDefaults(Version? Release, bool IsNamed)
{
    /// <summary>Stands before the last period in the message of a rule that depends on the defaults.</summary>
    public string Hint =>
        IsNamed
            ? ""
            : ". If the defaults are named elsewhere, repeat them in the project file: <CoordinationDefaults>0.7</CoordinationDefaults>";

    /// <summary>Takes the project's property, or else the oldest release that the code names.</summary>
    public static ProgramDefaults Of(AnalyzerOptions options, SourceCode source)
    {
        if (
            options.AnalyzerConfigOptionsProvider.GlobalOptions.TryGetValue("build_property.CoordinationDefaults", out var property)
            && Parse(property) is { } declared
        )
        {
            return new(declared, IsNamed: true);
        }

        var calls = source
            .CallsOf("AddCoordination")
            .Where(call =>
                call.TargetMethod.ContainingAssembly.Name.StartsWith("Coordination", StringComparison.Ordinal)
                && !source.Declares(call.TargetMethod)
            )
            .ToList();
        var named = calls
            .SelectMany(call => call.Arguments)
            .Where(argument => argument.Parameter?.Name is "defaults" or "release")
            .ToList();
        var oldest = named.Select(ReleaseIn).Min();
        return new(calls.Count > 0 && named.Count == 0 ? new Version(0, 5) : oldest, IsNamed: oldest is not null);
    }

    /// <summary>Whether they are known to be older than those of the release 0.<paramref name="minor"/>.</summary>
    public bool AreBefore(int minor) => Release is not null && Release < new Version(0, minor);

    private static Version? ReleaseIn(IArgumentOperation argument) =>
        Parse(argument.Value.ConstantValue is { HasValue: true, Value: string text } ? text : null);

    private static Version? Parse(string? release) => Version.TryParse(release, out var version) ? version : null;
}
