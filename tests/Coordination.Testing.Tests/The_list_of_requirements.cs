using System.Text.RegularExpressions;

namespace Coordination.Testing.Tests;

public sealed partial class The_list_of_requirements
{
    [Fact]
    public void Has_a_row_for_every_id_that_a_test_carries()
    {
        var tests = Path.Combine(ManualBlock.Root, "tests");
        var list = File.ReadAllText(Path.Combine(tests, "requirements.md"));

        var ids = Directory
            .EnumerateFiles(tests, "*.cs", SearchOption.AllDirectories)
            .SelectMany(file => IdsIn(File.ReadAllText(file)))
            .ToHashSet(StringComparer.Ordinal);

        ids.ShouldNotBeEmpty();
        ids.Where(id => !list.Contains($"\n| {id} | ", StringComparison.Ordinal))
            .ShouldBeEmpty("Add a row for each of these ids to tests/requirements.md.");
    }

    internal static IEnumerable<string> IdsIn(string source) =>
        RequirementTrait().Matches(source).Select(trait => trait.Groups["id"].Value);

    [GeneratedRegex("""Trait\(\s*"req",\s*"(?<id>[^"]+)"\s*\)""", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex RequirementTrait();
}
