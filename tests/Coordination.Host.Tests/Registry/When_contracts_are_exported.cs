using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Client;
using Coordination.Contracts;
using Coordination.Host.Agents;
using Coordination.Host.CommandLine;
using Coordination.Workers;

namespace Coordination.Host.Tests.Registry;

public sealed class When_contracts_are_exported : IDisposable
{
    private static readonly string Sample = typeof(Claims.Contracts.Agents).Assembly.Location;
    private static readonly string Tests = typeof(When_contracts_are_exported).Assembly.Location;

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-contracts-");

    public static AgentContract<Order, Part> Orders { get; } = new("export-orders", version: 2);

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task Each_contract_of_an_assembly_gets_the_schemas_that_its_worker_announces()
    {
        var typed = await ExportAsync("--assembly", Sample);

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        folder.GetFiles().Length.ShouldBe(10);
        var file = Read("claim.v1.json");
        ((string?)file["name"]).ShouldBe("claim.v1");
        ShouldBe(file["input"], $"{AnnouncedSchema.Of(typeof(Claims.Contracts.Claim), isInput: true)}");
        ShouldBe(file["output"], $"{AnnouncedSchema.Of(typeof(Claims.Contracts.ClaimResult), isInput: false)}");
    }

    [Fact]
    public async Task The_form_for_generators_defines_each_type_once_under_its_name()
    {
        var typed = await ExportAsync("export-orders.v2", "--assembly", Tests);

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        var file = Read("export-orders.v2.schema.json");
        ShouldBe(file["properties"], """{ "input": { "$ref": "#/$defs/Order" }, "output": { "$ref": "#/$defs/Part" } }""");
        ShouldBe(
            file["$defs"],
            """
            {
              "Order": {
                "title": "Order", "type": "object", "required": ["id", "parts"],
                "properties": {
                  "id": { "type": "string", "maxLength": 8 },
                  "parts": { "type": "array", "items": { "$ref": "#/$defs/Part" } },
                  "spare": { "anyOf": [{ "$ref": "#/$defs/Part" }, { "type": "null" }], "default": null }
                }
              },
              "Part": {
                "title": "Part", "type": "object", "required": ["sizes", "next"],
                "properties": {
                  "sizes": { "type": "array", "items": { "type": ["integer", "null"] } },
                  "next": { "anyOf": [{ "$ref": "#/$defs/Part" }, { "type": "null" }] }
                }
              }
            }
            """
        );
    }

    [Fact]
    public void Without_titles_the_types_are_named_by_their_places_and_accept_the_same_values()
    {
        var form = GeneratorSchema.Of(new("orders.v1", AnnouncedSchema.Of(typeof(Order), isInput: true), Output: null));

        form["$defs"]!.AsObject().Select(one => one.Key).Take(2).ShouldBe(["OrdersV1Input", "OrdersV1InputPartsItem"]);
        Problems("1").ShouldBe(0);
        Problems("\"one\"").ShouldBeGreaterThan(0);

        int Problems(string size)
        {
            var part = $$"""{"sizes":[null,{{size}}],"next":null}""";
            var value = JsonElement.Parse($$"""{"input":{"id":"7","parts":[{{part}}],"spare":{{part}} },"output":0}""");
            return JsonShape.Problems(JsonSerializer.SerializeToElement(form), value, "value").Count;
        }
    }

    [Fact]
    public async Task A_wrong_name_or_file_is_reported_and_nothing_is_written()
    {
        (await ExportAsync("claim.v1", "payer", "--assembly", Sample)).ExitCode.ShouldBe(ExitCode.NotFound);
        (await ExportAsync("--assembly", Sample, "--agent", "nobody")).ExitCode.ShouldBe(ExitCode.NotFound);
        (await ExportAsync("--assembly", "missing.dll")).ExitCode.ShouldBe(ExitCode.Usage);
        (await ExportAsync("--assembly", Path.ChangeExtension(Tests, "deps.json"))).ExitCode.ShouldBe(ExitCode.Usage);

        folder.GetFiles().ShouldBeEmpty();
    }

    private static void ShouldBe(JsonNode? actual, string expected) =>
        JsonNode.DeepEquals(actual, JsonNode.Parse(expected)).ShouldBeTrue(actual?.ToJsonString());

    private Task<Typed> ExportAsync(params string[] words) => Typed.RunAsync(["contracts", "export", .. words, "--to", folder.FullName]);

    private JsonNode Read(string name) => JsonNode.Parse(File.ReadAllText(Path.Combine(folder.FullName, name)))!;

    public sealed record Order([MaxLength(8)] string Id, IReadOnlyList<Part> Parts, Part? Spare = null);

    public sealed record Part(int?[] Sizes, Part? Next);
}
