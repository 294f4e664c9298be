using System.Text.Json;
using Coordination.AgentFramework;
using Coordination.Contracts;
using Coordination.Models.Tests.Conformance;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.LongChats;

public sealed class An_answer_that_cannot_be_sent_or_stored
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Way.History, Sdk.Gateway)]
    [InlineData(Way.HostedStreaming, Sdk.Gateway)]
    [InlineData(Way.Hosted, Sdk.Anthropic)]
    [InlineData(Way.History, Sdk.Google)]
    [InlineData(Way.Id, Sdk.OpenAIResponses)]
    public async Task Because_it_is_empty_fails_no_later_turn(Way way, Sdk sdk)
    {
        Reply[] empty = [Reply.Text(""), Reply.Text(" \n"), Reply.Of(new ReasoningItem("Hm.")), Reply.Of()];
        await using var provider = Sdks.InTurn([
            Reply.ToolCall("refund", """{"cents":500}"""),
            .. empty,
            way == Way.History ? Reply.Refusal("No.") : empty[0],
            Reply.Text("Done."),
        ]);
        var dialog = new Dialog(way, provider.Chat(sdk));

        foreach (var text in "abcde")
            await dialog.SayAsync($"{text}");

        (await dialog.SayAsync("f")).ShouldBe("Done.");
        string.Concat(provider.Requests[^1].UserTexts).ShouldBe("abcdef");
    }

    [Theory]
    [InlineData(Sdk.OpenAIChat, false)]
    [InlineData(Sdk.OpenAIResponses, true)]
    [InlineData(Sdk.Anthropic, true)]
    [InlineData(Sdk.Google, false)]
    [InlineData(Sdk.Ollama, true)]
    public async Task Because_of_a_character_is_asked_for_again_or_has_a_replacement_for_it_in_every_attempt(Sdk sdk, bool isStreamed)
    {
        await using var provider = Sdks.InTurn(
            Reply.ToolCall("note", sdk is Sdk.OpenAIChat or Sdk.OpenAIResponses ? """{"text":"b\udcfd"}""" : """{"text":"bHALF"}""") with
            {
                Rewrite = WithHalf,
            },
            Reply.ToolCall("note", """{"text":"a\u0000"}"""),
            Reply.Text("K\0f2 HALF 😀 \\u0000") with
            {
                Rewrite = WithHalf,
            }
        );
        var (context, notes) = (new TestAgentContext(), new List<string>());

        for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
        {
            var note = Shop.Tool(context, "note", EffectClass.Keyed, (string text) => notes.Add(text), "text");
            var answer = await context.ToolLoop(provider.Chat(sdk)).AskAsync(isStreamed, new() { Tools = [note] });
            answer.Text.ShouldBe("K\uFFFDf2 \uFFFD 😀 \\u0000");
        }

        notes.ShouldBe(["a\uFFFD"]);
        provider.Requests.Count.ShouldBe(3);
        context.Session.Resumed.Count(record => record.OutputTokens > 0).ShouldBe(3);
    }

    [Fact]
    public async Task Because_of_a_character_in_a_typed_value_has_a_replacement_for_it()
    {
        await using var provider = Sdks.InTurn(Reply.Text("""{"text":"a\u0000"}"""));

        (await new TestAgentContext().Ask<Done>(provider.Chat(Sdk.OpenAIChat), Shop.Prompt)).Text.ShouldBe("a\uFFFD");
    }

    [Fact, Trait("needs", "servers")]
    public async Task Because_of_a_character_fails_no_hosted_agent_after_its_payment()
    {
        var broker = $"{await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token)}";
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);
        await using var provider = ScriptedProvider.Start(request =>
            request.ToolCalls.Count == 0
                ? Reply.Of(new ToolCallItem("pay", """{"to":"K\u0000"}"""), new ToolCallItem("find"))
                : Reply.Text("Paid in K\0f2rsou.")
        );
        await using var host = await Embedded.StartAsync(
            services => services.AddSingleton(new Payer(provider.Chat(Sdk.OpenAIChat))).AddAIAgent<Payer>("payer"),
            servers: c => c.UseRabbitMq(broker).UsePostgres(database)
        );
        var chat = host.Runs.Conversation(new AgentContract<AIAgentRequest, AIAgentReply>("payer"), "ada");

        var step = await host.Runs.SubmitAsync(Plan.Named("pay").Step("step", "payer", new { prompt = "Pay." }));
        await host.AnswerAsync(step, true);
        (await host.OutputAsync(step)).ShouldBe("Paid in K\uFFFDf2rsou.");
        await host.AnswerAsync(await chat.SendAsync(new() { Prompt = "Pay." }, "1"), true);
        var next = await host.Runs.WaitAsync(await chat.SendAsync(new() { Prompt = "Thanks." }, "2"), Embedded.MaxWait);

        (next.Value.Text, provider.Requests[^1].AssistantTurns).ShouldBe(("Paid in K\uFFFDf2rsou.", 2));
    }

    private static string WithHalf(string json) => json.Replace("HALF", @"\ud83d");

    private sealed class Payer(IChatClient model) : IAIAgentFactory
    {
        public AIAgent Create(AgentContext context)
        {
            var pay = AIFunctionFactory.Create((string to) => $"paid\0\ud83d {to}", "pay");
            var find = AIFunctionFactory.Create(
                () => 0,
                new AIFunctionFactoryOptions
                {
                    Name = "find",
                    MarshalResult = (_, _, _) => new(JsonElement.Parse("""{"name":"\ud83d\u0000"}""")),
                }
            );
            return new ChatClientAgent(
                context.Model(model),
                tools:
                [
                    new ApprovalRequiredAIFunction(context.Tool(pay, new EffectTool("pay", EffectClass.Keyed) { Scope = ["to"] })),
                    context.Tool(find, new EffectTool("find", EffectClass.Keyed)),
                ]
            );
        }
    }
}
