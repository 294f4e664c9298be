using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Host.Exports;

namespace Coordination.Host.Tests.Exports;

public sealed class When_a_module_cannot_be_generated : IDisposable
{
    private static readonly string Assembly = typeof(Awkward).Assembly.Location;

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-modules-");

    public void Dispose() => folder.Delete(recursive: true);

    [Theory]
    [InlineData("python", false)]
    [InlineData("typescript", true)]
    public async Task A_number_that_the_language_cannot_hold_is_refused_by_name_unless_a_loss_is_allowed(string language, bool lacksInt64)
    {
        var refused = await ExportAsync("inexact.v1", "--language", language);

        refused.ExitCode.ShouldBe(ExitCode.Usage);
        refused.Error.ShouldContain("inexact.v1 input/euros is a decimal");
        refused.Error.Contains("inexact.v1 output/cents/* is a 64-bit integer", StringComparison.Ordinal).ShouldBe(lacksInt64);
        refused.Error.ShouldNotContain("input/bounded");
        folder.GetFiles().ShouldBeEmpty();

        var allowed = await ExportAsync("inexact.v1", "--language", language, "--lossy");

        allowed.ExitCode.ShouldBe(ExitCode.Ok, allowed.All);
        allowed.Error.ShouldContain("Not exact: inexact.v1 input/euros is a decimal.");
    }

    [Theory]
    [InlineData("""{ "allOf": [{ "type": "string" }, { "minLength": 1 }] }""", "has a schema with 'allOf'")]
    [InlineData("""{ "$ref": "other.json" }""", "refers to a schema that the contract does not contain")]
    [InlineData("""{ "$ref": "#/properties/a" }""", "refers only to itself")]
    [InlineData("""{ "enum": [0.5] }""", "has fixed values other than strings, integers and Booleans")]
    [InlineData("""{ "type": "string", "pattern": "\\p{L}" }""", "has a pattern that the languages read differently")]
    [InlineData("""{ "type": "array", "prefixItems": [true], "items": true }""", "is a tuple of varying length")]
    public void A_schema_that_no_module_can_hold_is_named(string member, string reason)
    {
        var module = ModuleOf($$"""{ "type": "object", "properties": { "a": {{member}} } }""");

        foreach (var language in ModuleLanguage.All)
            language.LossesOf(module).ShouldBe([$"odd.v1 input/a {reason}"]);
    }

    [Fact]
    public void A_member_that_Zod_would_drop_is_named_only_for_TypeScript()
    {
        var module = ModuleOf("""{ "type": "object", "properties": { "__proto__": { "type": "string" } } }""");

        ModuleLanguage.All.SelectMany(language => language.LossesOf(module)).ShouldBe(["OddInput has a member named __proto__"]);
    }

    [Fact]
    public void A_schema_that_expands_without_bounds_is_refused()
    {
        var levels = Enumerable
            .Range(0, 40)
            .Select(level => $$"""{ "$ref": "#/$defs/{{level + 1}}" }""")
            .Select((next, level) => $$""" "{{level}}": { "type": "array", "prefixItems": [{{next}}, {{next}}] }""");
        var schema = $$"""{ "$ref": "#/$defs/0", "$defs": { {{string.Join(',', levels)}} } }""";

        Should.Throw<InvalidDataException>(() => ModuleOf(schema)).Message.ShouldContain("The input schema of odd.v1 cannot be read");
    }

    [Fact]
    public async Task A_file_that_a_person_has_written_is_kept()
    {
        var file = Path.Combine(folder.FullName, "index.ts");
        File.WriteAllText(file, "export const mine = 1");

        var typed = await ExportAsync("shop.v1", "--language", "typescript");

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        File.ReadAllText(file).ShouldBe("export const mine = 1");
    }

    [Fact]
    public async Task Options_that_do_not_fit_are_refused_and_names_may_follow_two_dashes()
    {
        (await ExportAsync("--language", "java")).ExitCode.ShouldBe(ExitCode.Usage);
        (await ExportAsync("--lossy")).Error.ShouldContain("--lossy needs --language");
        (await ExportAsync("--", "python", "agent.py")).Error.ShouldContain("either --assembly or a program");
        folder.GetFiles().ShouldBeEmpty();

        (await ExportAsync("--", "inexact.v1")).ExitCode.ShouldBe(ExitCode.Ok);
        folder.GetFiles().Length.ShouldBe(2);
    }

    private static ContractModule ModuleOf(string input) => new([new("odd.v1", JsonElement.Parse(input), Output: null)]);

    private Task<Typed> ExportAsync(params string[] words) =>
        Typed.RunAsync(["contracts", "export", "--assembly", Assembly, "--to", folder.FullName, .. words]);
}
