using System.Text.RegularExpressions;

namespace Coordination.Compatibility.Tests.Rooms;

public sealed partial class A_statement_in_the_source
{
    [Fact]
    public void Has_no_interpolation_that_the_formatter_has_broken_across_lines() =>
        Source
            .Projects()
            .SelectMany(project => Directory.EnumerateFiles(Path.Combine(Source.Folder(), project), "*.cs", SearchOption.AllDirectories))
            .SelectMany(file =>
                File.ReadLines(file)
                    .Index()
                    .Where(line => OpenInterpolation().IsMatch(line.Item))
                    .Select(line => $"{file}:{line.Index + 1}")
            )
            .ShouldBeEmpty("Put the interpolation on one line, and break the statement's text before it.");

    [GeneratedRegex(@"\{[\w.]*\((\w+\))?$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex OpenInterpolation();
}
