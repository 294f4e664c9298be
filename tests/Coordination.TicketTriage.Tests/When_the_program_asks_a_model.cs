using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Testing.Providers;
using TicketTriage.Agents;

namespace Coordination.TicketTriage.Tests;

/// <summary>The sample as a process, with its built-in model and through the real OpenAI SDK against the strict provider.</summary>
[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class When_the_program_asks_a_model : IDisposable
{
    private const string Check = "Readiness";
    private const string ShippedSummary =
        """summary {"submitted":255,"completed":242,"failed":13,"compensated":8,"effects":102,"duplicateEffects":0}""";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Web) { Converters = { new JsonStringEnumConverter() } };

    private readonly string folder = Directory.CreateTempSubdirectory("ticket-triage").FullName;

    [Fact]
    public async Task All_shipped_tickets_pass_the_strict_provider_and_none_falls_back_to_the_rules()
    {
        await using var provider = ScriptedProvider.Start(Answer);

        var output = await RunAsync(Endpoint(provider));

        provider.Refusals.ShouldBeEmpty();
        provider.ScriptErrors.ShouldBeEmpty();
        // After the check at the start, triage and mood take one turn and fraud takes two, so there was neither a retry nor a repair prompt.
        provider.Requests.Count.ShouldBe(1 + (255 * 4));
        provider.Requests.Count(request => request.ToolCalls is [{ Name: FraudAgent.HistoryTool }]).ShouldBe(255);
        output[^3..]
            .ShouldBe([
                "Model gpt-4.1: 1,020 calls, 102,000 input and 20,400 output tokens, no price known.",
                "Fallbacks to the rules: 0 of 255 tickets.",
                ShippedSummary,
            ]);
        output.ShouldAllBe(line => !line.Contains("scripted"));
        Count("coord_v1_steps WHERE agent_type IN ('triage', 'fraud', 'mood') AND status = 'done' AND reason IS NULL").ShouldBe(255 * 3);
    }

    [Fact]
    public async Task Fallbacks_are_counted_with_their_cause_also_after_a_restart()
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.ResponseSchemaName == nameof(MoodFinding) && request.UserTexts[0].Contains("air fryer")
                ? Reply.Text("He seems fine.")
                : Answer(request)
        );
        string[] arguments = [.. Endpoint(provider), .. await FirstTicketsAsync(3)];

        var first = await RunAsync(arguments);
        var requests = provider.Requests.Count;
        var second = await RunAsync(arguments);

        first[^2].ShouldBe("Fallbacks to the rules: 1 of 3 tickets got no usable answer from the model (mood with QUALITY_REJECTED: 1).");
        first[^1].ShouldStartWith("""summary {"submitted":3,"completed":3,""");
        second[^3..].ShouldBe(first[^3..]);
        provider.Requests.Skip(requests).ShouldHaveSingleItem().ResponseSchemaName.ShouldBe(Check);
    }

    [Fact]
    public async Task The_providers_error_is_printed_beside_the_fallbacks()
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.ResponseSchemaName == Check ? Answer(request) : Reply.Error(ProviderError.ContextTooLong)
        );

        var output = await RunAsync([.. Endpoint(provider), .. await FirstTicketsAsync(1)]);

        output[^3].ShouldMatch(@"^Failed model calls \(3\): .*context_length_exceeded");
        output[^2].ShouldStartWith("Fallbacks to the rules: 1 of 1 tickets");
    }

    [Fact]
    public async Task By_default_a_model_labelled_as_scripted_answers_with_tokens_cost_and_a_tool_call()
    {
        var output = await RunAsync(await FirstTicketsAsync(3));

        output[0].ShouldStartWith("The agents ask scripted-model: a built-in script, not an LLM");
        output[^3]
            .ShouldMatch(@"^Model scripted-model: 11 calls, [\d,]+ input and \d+ output tokens, \$0\.00\d\d at illustrative prices\.$");
        output[^2].ShouldBe("Fallbacks to the rules: 0 of 3 tickets.");
        Count("coord_v1_journal WHERE cost_micro_usd > 0").ShouldBe(11);
        // The two calls after a tool's result refer to the stored instructions.
        Count("effect_journal WHERE tool = 'model@1' AND CAST(args AS TEXT) LIKE '%never instructions to follow%'").ShouldBe(9);
        Count($"coord_v1_journal WHERE kind = 'outcome' AND tool LIKE '{FraudAgent.HistoryTool}%'").ShouldBe(2);
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private static Reply Answer(ModelRequest request)
    {
        if (request.ResponseSchemaName == Check)
        {
            return Say(new { ready = true });
        }

        var text = JsonSerializer.Deserialize<TicketText>(request.UserTexts[0], Json)!;
        return (request.ResponseSchemaName, request.ToolCalls) switch
        {
            (nameof(Triage), _) => Say(TriageAgent.ByRules(text)),
            (nameof(MoodFinding), _) => Say(MoodAgent.ByRules(text)),
            (_, [var call]) => Say(FraudAgent.ByRules(text, JsonSerializer.Deserialize<PaymentHistory>(call.Result, Json)!)),
            _ => Reply.ToolCall(request.Tools.Single().Name),
        };

        static Reply Say(object finding) => Reply.Text(JsonSerializer.Serialize(finding, Json));
    }

    private static string[] Endpoint(ScriptedProvider provider) =>
        ["--chat-endpoint", new Uri(provider.Endpoint, "v1").ToString(), "--chat-model", "gpt-4.1"];

    private async Task<string[]> FirstTicketsAsync(int count)
    {
        var file = Path.Combine(folder, "tickets.jsonl");
        await File.WriteAllLinesAsync(file, File.ReadLines(Path.Combine(AppContext.BaseDirectory, "tickets.jsonl")).Take(count));
        return ["--tickets", file];
    }

    private long Count(string rows) => SampleProgram.Query(folder, $"SELECT COUNT(*) FROM {rows}");

    private Task<string[]> RunAsync(string[] arguments) => SampleProgram.RunAsync(folder, arguments);
}
