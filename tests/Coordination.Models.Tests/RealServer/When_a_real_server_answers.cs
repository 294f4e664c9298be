using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Coordination.Contracts;
using Coordination.Models.Tests.Conformance;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using OpenAI.Chat;
using ChatMessage = Microsoft.Extensions.AI.ChatMessage;

namespace Coordination.Models.Tests.RealServer;

/// <summary>
/// The model calls a tool whenever it can, and otherwise writes random characters. So it gives a valid typed answer only under a grammar,
/// and the server makes one from a response format only on Chat Completions.
/// </summary>
[Trait("needs", "model-server")]
public sealed class When_a_real_server_answers(LocalModel model) : IClassFixture<LocalModel>
{
    public enum Mood
    {
        Calm,
        Angry,
    }

    public static TheoryData<WireFormat> Formats => [.. ScriptedProvider.Formats];

    public static MatrixTheoryData<WireFormat, bool> WholeAndStreamed => new(ScriptedProvider.Formats, Sdks.WholeAndStreamed);

    [Theory, MemberData(nameof(Formats))]
    public async Task A_typed_question_calls_its_tool_and_then_asks_for_the_value_without_tools(WireFormat format)
    {
        using var route = model.Connect(format);
        var reads = 0;

        var run = await model.RunAsync(async context =>
        {
            var options = new ChatOptions { Tools = [context.ReadTool(() => $"{++reads} charge-backs", "history")] };
            return $"{await context.Ask<Finding>(context.ToolLoop(route.Client, Route.Price), Shop.Prompt, options: options)}";
        });

        reads.ShouldBePositive();
        route.Requests[^1]["tools"].ShouldBeNull();
        Route.PromptOf(route.Requests[^1]).ShouldContain("1 charge-backs");
        (run.Status, run.Reason).ShouldBe(format == WireFormat.OpenAIChat ? ("completed", null) : ("failed", ReasonCode.QualityRejected));
    }

    [Theory, MemberData(nameof(Formats))]
    public async Task The_repair_prompt_has_the_formats_ranges_and_descriptions_of_the_type(WireFormat format)
    {
        using var route = model.Connect(format);

        var run = await model.RunAsync(async context => $"{await context.Ask<Refund>(route.Client, Shop.Prompt, price: Route.Price)}");

        run.Reason.ShouldBe(ReasonCode.QualityRejected);
        route.Requests.Count.ShouldBe(2);
        var prompt = Route.PromptOf(route.Requests[1]);
        foreach (var part in (string[])["uuid", "date", "5000", "What the customer gets back"])
            prompt.ShouldContain(part, Case.Sensitive);
    }

    [Fact]
    public async Task A_nullable_answer_may_be_null()
    {
        using var route = model.Connect(WireFormat.OpenAIChat);
        // Of the values that the grammar allows, only null begins with this token.
        var options = new ChatOptions { RawRepresentationFactory = _ => new ChatCompletionOptions { LogitBiases = { [233 + 'n'] = 30 } } };

        var run = await model.RunAsync(async context =>
            await context.Ask<Mood?>(route.Client, Shop.Prompt, options: options, price: Route.Price) is { } mood ? $"{mood}" : "no mood"
        );

        (await model.Host.OutputAsync(run.RunId)).ShouldBe("no mood");
        route.Requests.ShouldHaveSingleItem();
    }

    [Theory, MemberData(nameof(WholeAndStreamed))]
    public async Task A_prompt_that_is_too_long_has_the_common_code_and_is_not_retried(WireFormat format, bool isStreamed)
    {
        using var route = model.Connect(format);
        ChatMessage[] prompt = [new(ChatRole.User, new string('a', LlamaServer.ContextTokens))];
        string? code = null;

        await model.RunAsync(async context =>
        {
            try
            {
                return (await context.Model(route.Client, Route.Price).AskAsync(prompt, isStreamed)).Text;
            }
            catch (EffectFailure failure)
            {
                code = failure.ProviderCode;
                throw;
            }
        });

        (code, route.Requests.Count).ShouldBe(("context_length_exceeded", 1));
    }

    [Theory, MemberData(nameof(WholeAndStreamed))]
    public async Task Half_a_surrogate_pair_in_a_tool_s_arguments_is_paid_for_and_asked_for_again(WireFormat format, bool isStreamed)
    {
        using var route = model.Connect(format);
        var notes = new List<string>();
        // The server copies a pattern into its grammar, so the model has to write this escape. Anthropic's SDK would remove the pattern.
        route.BeforeRequest = request =>
        {
            var tool = request["tools"]![0]!;
            var schema = tool["input_schema"] ?? (tool["function"] ?? tool)["parameters"]!;
            schema["properties"]!["text"]!["pattern"] = route.Requests.Count == 1 ? @"^a\\uDCFD$" : "^valid$";
            return Task.CompletedTask;
        };

        var run = await model.RunAsync(async context =>
        {
            var note = context.ReadTool((string text) => notes.Add(text), "note");
            return (await context.ToolLoop(route.Client, Route.Price).AskAsync(isStreamed, new() { Tools = [note] })).Text;
        });

        run.Status.ShouldBe("completed", $"{run.Reason}: {run.Detail}");
        // In a whole answer on Anthropic's route, the server itself drops such arguments.
        notes.Distinct().ShouldBe(format == WireFormat.Anthropic && !isStreamed ? [] : ["valid"]);
    }

    public sealed record Finding(Mood Mood, bool IsUrgent);

    public sealed record Refund(Guid Order, DateOnly Day, [property: Range(0, 5000), Description("What the customer gets back")] int Cents);
}
