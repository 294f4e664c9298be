using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Coordination.Contracts.Gate;

namespace Coordination.Contracts.Tests.AsyncApi;

[Trait("req", "CTR-14")]
[Trait("tier", "wide")]
public sealed class The_AsyncAPI_document
{
    private const string MessageId = "0198c5a0-7c1e-7d52-9a3b-2f6d1e0c4b5a";
    private static readonly string Text = File.ReadAllText(Repository.Path("docs/reference/asyncapi.json"));
    private static readonly PublishedContracts Published = new(Repository.Path("src/Coordination.Contracts"));
    private readonly JsonNode document = JsonNode.Parse(Text)!;

    [Fact]
    [Trait("tier", "ci")]
    public async Task Passes_the_official_parser_which_refuses_planted_errors()
    {
        var (wrongSchema, wrongExamples) = (document.DeepClone(), document.DeepClone());
        At("components/schemas/ExecuteStep/properties/attempt", wrongSchema)["type"] = "whole";
        At("channels/runs/bindings/amqp/exchange", wrongSchema)["type"] = "broadcast";
        var example = At("components/messages/step.execute.v1/examples", wrongExamples)[1]!;
        example["payload"]!["retry"]!["maxAttempts"] = "three";
        example["headers"]!["coord-hops"] = "33";

        var errors = await AsyncApiParser.ValidateAsync(document, wrongSchema, wrongExamples);

        errors[0].ShouldBeEmpty();
        errors[1].ShouldContain(error => error.Contains("properties/attempt/type"));
        errors[1].ShouldContain(error => error.Contains("amqp/exchange/type"));
        errors[2].ShouldContain(error => error.Contains("maxAttempts"));
        errors[2].ShouldContain(error => error.Contains("coord-hops"));
    }

    [Fact]
    public async Task Fails_the_gate_while_it_is_stale_and_is_rewritten_on_request()
    {
        var folder = Directory.CreateTempSubdirectory("coordination-asyncapi-");
        try
        {
            var path = Path.Combine(folder.FullName, "asyncapi.json");
            File.WriteAllText(path, Text.Replace("Reports that an attempt succeeded.", "An older comment."));

            var (code, output) = await GateAsync(path);
            code.ShouldBe(1);
            output.ShouldContain("error CTR10: asyncapi.json: does not match the contracts");
            output.ShouldContain("-p:AcceptContractChanges=true");

            (await GateAsync(path, "--accept")).ShouldBe((0, ""));
            File.ReadAllText(path).ShouldBe(Text.ReplaceLineEndings("\n"));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void Has_the_newest_published_schema_of_every_contract()
    {
        var schemas = Published.Schemas();
        At("components/messages").AsObject().Select(message => message.Key).ShouldBe(ContractCatalog.All.Select(contract => contract.Id));
        foreach (var contract in ContractCatalog.All)
        {
            var published = schemas.Single(schema => schema.Id == contract.Id && schema.Minor == contract.Minor).Schema;

            Shape(At($"components/messages/{contract.Id}/payload")).ShouldBe(Shape(published), contract.Id);
        }
    }

    [Fact]
    public void Has_examples_that_a_receiver_accepts()
    {
        foreach (var contract in ContractCatalog.All)
        {
            var examples = At($"components/messages/{contract.Id}/examples").AsArray();
            examples.Select(example => (string)example!["name"]!).ShouldBe(["minimal", "full"]);
            foreach (var example in examples)
            {
                var headers = example!["headers"].Deserialize<Dictionary<string, string>>()!;
                headers[EnvelopeHeaders.Contract].ShouldBe(contract.Id);
                Accepts(headers, example["payload"]!).ShouldBeTrue(contract.Id);
            }
        }
    }

    [Fact]
    public void Requires_and_restricts_headers_as_a_receiver_does()
    {
        var (schema, example) = (At("components/schemas/Envelope"), At("components/messages/step.execute.v1/examples")[0]!);
        string?[] values =
        [
            null,
            "",
            "0",
            "1",
            "32",
            "33",
            "-1",
            "1.5",
            "a_b",
            "Shop",
            "ü",
            MessageId,
            "2026-03-01T09:30:00Z",
            "2026-03-01T09:30:00.000Z",
            new('a', 64),
            new('a', 65),
            new('a', 101),
            new('a', 201),
        ];
        foreach (var name in CatalogTests.Constants(typeof(EnvelopeHeaders)))
        {
            var pattern = (string?)schema["properties"]![name].ShouldNotBeNull(name)["pattern"] ?? "";
            foreach (var value in values)
            {
                var headers = example["headers"].Deserialize<Dictionary<string, string?>>()!;
                headers[name] = value;
                var needed = schema["dependencies"]!.AsObject().Select(one => one.Value).Append(schema["required"]);
                var isValid = value is null
                    ? !needed.SelectMany(names => names!.AsArray()).Any(one => (string)one! == name)
                    : Regex.IsMatch(value, pattern, RegexOptions.None, TimeSpan.FromSeconds(30));

                Accepts(headers!, example["payload"]!).ShouldBe(isValid, $"{name}: {value ?? "absent"}");
            }
        }
    }

    [Theory]
    [InlineData("run.cancel.v1", "send", "runs", "submitter person host", "host")]
    [InlineData("agent.announced.v1", "send", "registry", "agent voter host", "host")]
    [InlineData("ballot.request-vote.v1", "receive", "agent", "host", "voter")]
    [InlineData("run.completed.v1", "receive", "run.completed.v1", "host", "subscriber")]
    [InlineData("run.timer-due.v1", null, "runs", "host", "host")]
    public void Says_who_sends_and_who_receives(string contract, string? action, string channel, string senders, string receiver)
    {
        var message = At($"components/messages/{contract}");

        message["x-senders"].Deserialize<string[]>().ShouldBe(senders.Split(' '));
        ((string)message["x-receiver"]!).ShouldBe(receiver);
        At("operations")
            .AsObject()
            .Where(operation => (string)operation.Value!["messages"]![0]!["$ref"]! == $"#/channels/{channel}/messages/{contract}")
            .Select(operation => (string?)operation.Value!["action"])
            .ShouldBe(action is null ? [] : [action]);
    }

    [Theory]
    [InlineData("SubmitRun", "the same `runId` and plan")]
    [InlineData("SubmitRerun", "`run.accepted.v1` or `run.rejected.v1`")]
    [InlineData("StepFailed/properties/class", "`transient`, `permanent`, `timeout`, `cancelled`")]
    [InlineData("StepFailed/properties/attempt", "from 1")]
    [InlineData("PlanStep/properties/retry", "3 attempts")]
    public void Takes_descriptions_from_the_comments_with_the_names_on_the_wire(string schema, string words) =>
        ((string)At($"components/schemas/{schema}/description")!).ShouldContain(words, Case.Sensitive);

    private static bool Accepts(Dictionary<string, string> headers, JsonNode body) =>
        EnvelopeHeaders.Read(headers.GetValueOrDefault, MessageId).Ok
        && ContractReader
            .Read(
                headers[EnvelopeHeaders.Contract],
                headers[EnvelopeHeaders.Minor],
                JsonSerializer.SerializeToUtf8Bytes(body),
                ContractLimits.Default
            )
            .Ok;

    private static async Task<(int Code, string Output)> GateAsync(params string[] arguments)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var gate = Process.Start(
            new ProcessStartInfo("dotnet", [typeof(ContractGate).Assembly.Location, Published.Root, .. arguments])
            {
                RedirectStandardOutput = true,
                UseShellExecute = false,
            }
        )!;
        var output = await gate.StandardOutput.ReadToEndAsync(deadline.Token);
        await gate.WaitForExitAsync(deadline.Token);
        return (gate.ExitCode, output);
    }

    private JsonNode At(string path, JsonNode? root = null) =>
        path.Split('/').Aggregate(root ?? document, (node, name) => node[name].ShouldNotBeNull(path));

    /// <summary>Writes what a schema accepts, with references resolved and without descriptions.</summary>
    private string Shape(JsonNode? schema) =>
        schema is not JsonObject node ? "any"
        : node["allOf"] is JsonArray all ? Shape(all.Single())
        : node["$ref"] is { } reference ? Shape(At(((string)reference!)[2..]))
        : node["type"] is null ? "any"
        : $"{node["type"]} {node["format"]} {node["required"]?.ToJsonString()} [{Shape(node["items"] ?? node["additionalProperties"])}] "
            + $"({string.Join(", ", (node["properties"]?.AsObject() ?? []).Select(member => $"{member.Key}: {Shape(member.Value)}"))})";
}
