using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Client;
using Coordination.Host.CommandLine;
using Coordination.Testing;

namespace Coordination.Host.Tests.Exports;

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class When_modules_are_generated(GeneratedModules modules) : IClassFixture<GeneratedModules>
{
    public static MatrixTheoryData<string, string> Directions => new(GeneratedModules.Languages, GeneratedModules.Languages);

    [Theory]
    [MemberData(nameof(Directions))]
    public async Task A_round_trip_keeps_the_JSON_applies_defaults_and_refuses_faults(string owner, string language)
    {
        var results = (await modules.ResultsAsync(language))[owner]!.AsArray();

        results.Count.ShouldBe(modules.Samples[owner].Count);
        foreach (var ((given, expected), actual) in modules.Samples[owner].Zip(results))
            JsonNode.DeepEquals(actual, expected).ShouldBeTrue($"{given.ToJsonString()}\nbecame\n{actual?.ToJsonString()}");
    }

    [Theory]
    [InlineData("python")]
    [InlineData("typescript")]
    public async Task A_new_input_is_written_as_the_dotnet_agent_writes_it_again(string language)
    {
        var built = (await modules.ResultsAsync(language))["built"]!;

        var again = JsonSerializer.SerializeToNode(built.Deserialize<Awkward.Order>(AgentJson.Options), AgentJson.Options);

        ((string?)built["at"]).ShouldBe("2027-01-02T03:04:05.12+00:00");
        JsonNode.DeepEquals(built, again).ShouldBeTrue($"{built}\nbecame\n{again}");
    }

    [Theory]
    [InlineData("csharp")]
    [InlineData("python")]
    [InlineData("typescript")]
    public async Task A_contract_with_a_name_of_its_own_keeps_its_agent_type(string language) =>
        ((string?)(await modules.ResultsAsync(language))["agentType"]).ShouldBe("awkward");

    [Theory]
    [InlineData("python")]
    [InlineData("typescript")]
    public async Task A_program_that_serves_a_generated_contract_announces_the_original_schemas(string language)
    {
        await modules.ExportAsync("original", modules.SourceOf("csharp"));

        await modules.ExportAsync(language, ["--", .. modules.Program(language, "user"), "serve"]);

        var (original, served) = (Read("original"), Read(language));
        ((string?)original["agentType"]).ShouldBe("awkward");
        JsonNode.DeepEquals(served["input"], original["input"]).ShouldBeTrue();
        JsonNode.DeepEquals(served["output"], original["output"]).ShouldBeTrue();

        JsonNode Read(string folder) => JsonNode.Parse(File.ReadAllText(modules.PathOf($"{folder}/shop.v1.json")))!;
    }

    [Fact]
    public async Task The_Python_modules_pass_strict_mypy() =>
        (await modules.RunAsync([.. GeneratedModules.Python, "-m", "mypy", "user.py"])).ShouldContain("Success");

    [Fact]
    public async Task The_TypeScript_modules_pass_the_strict_options_of_the_SDK()
    {
        var sdk = $"{GeneratedModules.Sdks}/typescript";
        var options = new { extends = $"{sdk}/tsconfig.json", include = (string[])["user.ts"] };
        await File.WriteAllTextAsync(
            modules.PathOf("tsconfig.json"),
            JsonSerializer.Serialize(options),
            TestContext.Current.CancellationToken
        );

        (await modules.RunAsync([NodeEnvironment.Current, $"{sdk}/node_modules/typescript/bin/tsc"])).ShouldBeEmpty();
    }

    [Fact]
    public async Task Another_export_replaces_the_module_with_the_same_text()
    {
        var before = File.ReadAllText(modules.PathOf("from_csharp/__init__.py"));

        await modules.ExportAsync("from_csharp", ["--language", "python", .. modules.SourceOf("csharp")]);

        File.ReadAllText(modules.PathOf("from_csharp/__init__.py")).ShouldBe(before);
    }

    [Fact]
    public async Task A_program_that_fails_is_reported_with_what_it_printed()
    {
        string[] program = [.. GeneratedModules.Python, "-c", "import missing_package"];

        var typed = await Typed.RunAsync(["contracts", "export", "--to", modules.PathOf("failed"), "--", .. program]);

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain("No module named 'missing_package'");
        typed.Error.ShouldContain("exited with code 1");
    }
}
