using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Models;

/// <summary>After an upgrade of a client, a new member fails these tests. Find out how it is billed, and list it here or in <c>BillableParts</c>.</summary>
public sealed class The_types_of_the_official_clients
{
    private const int Size = 40_000;

    private static readonly Lazy<JsonElement> Types = new(Walk);

    [Fact]
    public void Have_no_text_that_an_estimate_misses()
    {
        Samples("requests").Count.ShouldBeGreaterThan(300);
        Samples("requests").Where(sample => SizeWith(sample, '?') < Size).ShouldBeEmpty();
    }

    [Fact]
    public void Have_Base64_that_counts_as_an_attachment_only_in_their_media() =>
        string.Join(
                '\n',
                Samples("requests")
                    .Where(sample => SizeWith(sample, 'A') < Size)
                    .Select(sample => sample[sample.LastIndexOf('{')..].TrimEnd('}', ']'))
                    .Distinct()
                    .Order(StringComparer.Ordinal)
            )
            .ShouldBe(
                """
                {"data":"TEXT"
                {"file_data":"TEXT"
                {"type":"base64","data":"TEXT"
                {"type":"image_generation_call","result":"TEXT"
                {"type":"input_file","file_data":"TEXT"
                """
            );

    [Fact]
    public void Have_only_these_counts_without_a_price()
    {
        string[] files =
        [
            "openai/resources/completions.d.ts",
            "openai/resources/responses/responses.d.ts",
            "@anthropic-ai/sdk/resources/beta/messages/messages.d.ts",
        ];
        var ofTypeScript =
            from file in files
            let text = File.ReadAllText(Path.Combine(ManualBlock.Root, "sdks/typescript/node_modules", file))
            from type in Matches(
                text,
                @"(?ms)^export (?:interface|declare namespace) \w+(?:Usage|TokensDetails|CacheCreation) (?<found>.*?)^}"
            )
            from count in Matches(type, @"(?<found>\w+)\??: number")
            select count;
        var ofPython = Samples("usages").SelectMany(sample => Matches(sample, @"(?<found>\w+).:7"));

        ofPython
            .Union(ofTypeScript)
            .Where(name => BillableParts.HasUnpricedUsage(JsonNode.Parse($$"""{"{{name}}":7}""")))
            .ShouldBe(["audio_tokens", "image_tokens", "ttl_12h_tokens"], ignoreOrder: true);
    }

    [Fact]
    public void Have_only_these_items_that_are_billed_apart() =>
        Samples("items")
            .Where(item => BillableParts.IsUnpricedItem(item, name: null))
            .ShouldBe(
                [
                    "file_search_call",
                    "image_generation_call",
                    "code_interpreter_call",
                    "shell_call_output",
                    "apply_patch_call_output",
                    "advisor",
                    "advisor_tool_result",
                    "fallback",
                    "container_upload",
                    "code_execution",
                    "code_execution_tool_result",
                    "bash_code_execution",
                    "bash_code_execution_tool_result",
                    "text_editor_code_execution",
                    "text_editor_code_execution_tool_result",
                ],
                ignoreOrder: true
            );

    private static IEnumerable<string> Matches(string text, string pattern) =>
        Regex.Matches(text, pattern, RegexOptions.None, TimeSpan.FromMinutes(1)).Select(match => match.Groups["found"].Value);

    private static long SizeWith(string sample, char filler) =>
        BodySize.Of(JsonElement.Parse(sample.Replace("TEXT", new string(filler, Size))));

    private static List<string> Samples(string kind) => [.. Types.Value.At(kind).AsItems().Select(sample => $"{sample}")];

    private static JsonElement Walk()
    {
        var command = Sdk.Python("sdk_types.py");
        using var python = Process.Start(
            new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true, UseShellExecute = false }
        )!;
        return JsonElement.Parse(python.StandardOutput.ReadToEnd());
    }
}
