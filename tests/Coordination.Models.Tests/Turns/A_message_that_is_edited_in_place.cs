using Coordination.AgentFramework;
using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

#pragma warning disable OPENAI001 // The Responses API is experimental.

namespace Coordination.Models.Tests.Turns;

public sealed class A_message_that_is_edited_in_place
{
    private const string Card = "4111";

    private int edits;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("effect", "text")]
    [InlineData("effect", "contents")]
    [InlineData("read", "list")]
    [InlineData("read", "properties")]
    [InlineData("tool", "text")]
    [InlineData("nested", "text")]
    [InlineData("parallel", "text")]
    [InlineData("failing", "text")]
    public async Task Inside_a_call_stays_edited_after_a_wait(string call, string part)
    {
        using var calling = new CountingModel(script: prompt =>
            prompt[^1].Role == ChatRole.User ? [new FunctionCallContent("1", "redact")] : null
        );
        var seen = "";

        var stored = await AfterWaitAsync(async context =>
        {
            var history = context.Conversation.History;
            history.Add(new(ChatRole.User, part == "properties" ? "Hello." : $"It is {Card}."));
            var text = (TextContent)history[1].Contents[0];
            Task<int> RedactAsync() => context.Read("redact", null, _ => Task.FromResult(Redact(history, part)));
            await (
                call switch
                {
                    "effect" => context.Effect("redact", EffectClass.Irreversible, null, (_, _) => Task.FromResult(Redact(history, part))),
                    "read" => RedactAsync(),
                    "tool" => context
                        .ToolLoop(calling)
                        .GetResponseAsync(
                            history,
                            new() { Tools = [AIFunctionFactory.Create(() => Redact(history, part), "redact")] },
                            Token
                        ),
                    "nested" => context.Effect(
                        "outer",
                        EffectClass.Idempotent,
                        null,
                        async (_, _) => await RedactAsync() + (context.AskPerson<bool>("inside", "Go on?") ? 1 : 0)
                    ),
                    "parallel" => Task.WhenAll(context.Read("other", null, _ => Task.FromResult(1)), RedactAsync()),
                    _ => FailingAsync(),
                }
            );
            seen = part == "text" ? text.Text : history[1].Text;

            async Task FailingAsync()
            {
                try
                {
                    await context.Read<int>("redact", null, _ => throw new PermanentFailure($"{Redact(history, part)}"));
                }
                catch (EffectFailure failure)
                {
                    context.Missing("the scan", failure);
                }
            }
        });

        (edits, calling.Prompts.Count).ShouldBe((1, call == "tool" ? 2 : 0));
        seen.ShouldNotContain(Card);
        stored.ShouldNotContain(Card);
        stored.ShouldContain("****");
    }

    [Fact]
    public async Task By_two_calls_in_turn_has_both_edits_once()
    {
        var stored = await AfterWaitAsync(async context =>
        {
            foreach (var name in new[] { "a", "b", "a" })
                await context.Read(
                    new EffectTool(name) { Once = true },
                    null,
                    _ => Task.FromResult(((TextContent)context.Conversation.History[0].Contents[0]).Text += name)
                );
        });

        stored.ShouldContain($"\"My card is {Card}.ab\"");
    }

    [Fact]
    public async Task By_the_agent_while_a_call_runs_is_edited_once()
    {
        var (started, edited) = (new TaskCompletionSource(), new TaskCompletionSource());

        var stored = await AfterWaitAsync(async context =>
        {
            var read = context.Read(
                "slow",
                null,
                async _ =>
                {
                    started.SetResult();
                    await edited.Task;
                    return 1;
                }
            );
            // The replay delivers the read before the edit, and the first execution after it.
            await (context.Attempt == 1 ? started.Task : read);
            await Task.Yield();
            ((TextContent)context.Conversation.History[0].Contents[0]).Text += "!";
            edited.TrySetResult();
            await read;
        });

        stored.ShouldContain($"\"My card is {Card}.!\"");
    }

    [Fact]
    public async Task By_the_agent_from_a_stream_has_each_part_once()
    {
        await using var provider = ScriptedProvider.Start(_ => Testing.Providers.Reply.Text("One two three."));
        using var model = provider.Client(WireFormat.OpenAIChat);

        var stored = await AfterWaitAsync(async context =>
        {
            var (history, answer) = (context.Conversation.History, new TextContent(""));
            history.Add(new(ChatRole.Assistant, [answer]));
            await foreach (var part in context.Model(model).GetStreamingResponseAsync([history[0]], cancellationToken: Token))
                answer.Text += part.Text;
        });

        stored.ShouldContain("\"One two three.\"");
    }

    [Fact]
    public async Task By_the_tool_of_a_hosted_agent_stays_edited_on_a_worker()
    {
        using var model = new CountingModel(script: prompt => prompt[^1].Text == "Go." ? [new FunctionCallContent("1", "redact")] : null);
        await using var host = await Embedded.StartAsync();
        var chat = host.Runs.Conversation(new AgentContract<Job, Done>("agent"), "ada");
        await chat.SendAsync(host.Define(context => SayAsync(context, $"My card is {Card}.")), "1");
        var turn = await chat.SendAsync(host.Define(context => SayAsync(context, "Go.")), "2");
        await host.AnswerAsync(turn, true);

        var last = await chat.SendAsync(host.Define(context => Task.FromResult(context.Conversation.History[0].Text)), "3");

        (await host.Runs.WaitAsync(last, Embedded.MaxWait)).Value.Text.ShouldBe("My card is ****.");
        (edits, model.Prompts.Count).ShouldBe((1, 3));

        async Task<string> SayAsync(AgentContext context, string text)
        {
            var factory = new Redactor(model, () => Redact(context.Conversation.History, "text"));
            await new AIAgentStep<Redactor>(factory).ExecuteAsync(new() { Prompt = text }, context, Token);
            return $"{text == "Go." && context.AskPerson<bool>("go", "Go on?")}";
        }
    }

    [Fact]
    public async Task Fails_the_turn_if_the_replay_has_another_message_even_if_the_agent_catches_that()
    {
        var failure = await Should.ThrowAsync<PermanentFailure>(() =>
            AfterWaitAsync(async context =>
            {
                var history = context.Conversation.History;
                history.Add(new(ChatRole.User, $"Attempt {context.Attempt} has {Card}."));
                Task read = context.Read("redact", null, _ => Task.FromResult(Redact(history, "text")));
                await read.ContinueWith(_ => { }, Token, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            })
        );

        failure.Message.ShouldContain("redact@1");
    }

    [Fact]
    public void Does_not_survive_in_the_providers_own_item()
    {
        var call = new FunctionCallContent("1", "pay", new Dictionary<string, object?> { ["card"] = Card })
        {
            RawRepresentation = OpenAI.Responses.ResponseItem.CreateFunctionCallItem(
                "1",
                "pay",
                new BinaryData($$"""{"card":"{{Card}}"}""")
            ),
        };
        var text = new TextContent(Card) { RawRepresentation = OpenAI.Responses.ResponseContentPart.CreateOutputTextPart(Card, []) };
        var context = new TestAgentContext().InConversation([new(ChatRole.User, "Pay."), new(ChatRole.Assistant, [text, call])]);
        var contents = context.Conversation.History[1].Contents;
        contents.ShouldAllBe(content => content.RawRepresentation != null);

        (((TextContent)contents[0]).Text, ((FunctionCallContent)contents[1]).Arguments!["card"]) = ("****", "****");

        context.Conversation.Changes()!.Added!.ShouldNotContain(Card);
    }

    /// <summary>Executes the code and a wait after it, and returns what the turn stores.</summary>
    private async Task<string> AfterWaitAsync(Func<AgentContext, Task> code)
    {
        var context = new TestAgentContext { StrictChecks = true, StrictReplay = true }.InConversation([
            new(ChatRole.User, $"My card is {Card}."),
        ]);
        while (!context.Answers.ContainsKey("go"))
            context = await context.NextAttemptAsync((await Should.ThrowAsync<InputRequiredException>(ExecuteAsync)).QuestionId, true);
        await ExecuteAsync();
        return context.Conversation.Changes()?.Added ?? "";

        Task ExecuteAsync() =>
            context.RunAsync(async () =>
            {
                await code(context);
                return context.AskPerson<bool>("go", "Go on?");
            });
    }

    private int Redact(IList<ChatMessage> history, string part)
    {
        foreach (var message in history.Where(one => one.Text.Contains(Card)))
        {
            var redacted = new TextContent(message.Text.Replace(Card, "****"));
            if (part == "list")
                message.Contents = [redacted];
            else if (part == "contents")
                message.Contents[0] = redacted;
            else if (part == "properties")
                (message.Contents, message.AdditionalProperties) = ([], new() { ["card"] = "****" });
            else
                ((TextContent)message.Contents[0]).Text = redacted.Text;
        }

        return ++edits;
    }

    private sealed class Redactor(IChatClient model, Func<int> redact) : IAIAgentFactory
    {
        public AIAgent Create(AgentContext context) =>
            new ChatClientAgent(context.Model(model), tools: [context.ReadTool(redact, "redact")]);
    }
}
