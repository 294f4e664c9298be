using System.Text.Json.Nodes;
using Coordination.Testing;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>The values files with which users install the Helm chart in <c>deploy</c>.</summary>
[Trait("kind", "compatibility")]
public sealed class What_the_chart_is_given
{
    internal static string Chart => Path.Combine(ManualBlock.Root, "deploy");

    [Fact]
    public void Every_value_with_its_type_and_default_stands()
    {
        var schema = JsonNode.Parse(File.ReadAllText(Path.Combine(Chart, "values.schema.json")))!;
        var sections = schema["definitions"]!["settings"]!["propertyNames"]!["enum"]!.AsArray();

        Released.ShouldStand(
            "chart-values.txt",
            [
                .. new JsonSchemaItems(schema, Released.Needed).Of("values", schema),
                .. sections.Select(section => new Item($"settings = {section}", "value")),
                .. Defaults(),
            ]
        );
    }

    /// <summary>Reads <c>values.yaml</c>, which has one key on each line and indents by two spaces.</summary>
    private static IEnumerable<Item> Defaults()
    {
        List<string> path = [];
        foreach (var line in File.ReadLines(Path.Combine(Chart, "values.yaml")).Where(line => line.Trim() is not ("" or ['#', ..])))
        {
            var parts = line.Split(':', 2, StringSplitOptions.TrimEntries);
            path = [.. path.Take((line.Length - line.TrimStart().Length) / 2), parts[0]];
            if (parts[1].Length > 0)
                yield return new Item($"default {string.Join('.', path)}", parts[1]);
        }
    }
}
