using System.Collections.Concurrent;
using Coordination.AgentFramework;
using Coordination.Contracts;
using Coordination.Models.Tests.Backends;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Agents;

[Trait("req", "WAL-04"), Trait("tier", "wide")]
public sealed class When_an_answer_is_streamed
{
    private static readonly CancellationToken Token = CancellationToken.None;

    public static TheoryData<WireFormat> Formats => [.. ScriptedProvider.Formats];

    public static MatrixTheoryData<WireFormat, StreamFault> Faults => new(ScriptedProvider.Formats, Enum.GetValues<StreamFault>());

    [Theory, MemberData(nameof(Formats))]
    public async Task Each_part_arrives_before_the_provider_sends_the_next_and_the_whole_answer_is_recorded_with_its_cost(WireFormat format)
    {
        using var seen = new SemaphoreSlim(1);
        await using var provider = ScriptedProvider.Start(_ =>
            Reply.Text("one two three") with
            {
                BeforeWord = (_, token) => seen.WaitAsync(token),
            }
        );
        await using var worker = await Embedded.StartAsync();
        var parts = new List<string>();

        var run = await worker.SubmitAsync(async context =>
        {
            var model = context.Model(provider.Client(format), ModelPrice.FromUsd(1, 10));
            if (context.Attempt > 1)
                return (await model.GetResponseAsync(Shop.Prompt, cancellationToken: Token)).Text;

            await foreach (
                var part in model.GetStreamingResponseAsync(Shop.Prompt, cancellationToken: Token).Where(part => part.Text != "")
            )
            {
                parts.Add(part.Text);
                seen.Release();
            }

            throw new TransientFailure("Once more, without streaming.");
        });

        (await worker.OutputAsync(run)).ShouldBe("one two three");
        parts.ShouldBe(["one", " two", " three"]);
        provider.Requests.ShouldHaveSingleItem();
        (await worker.JournalAsync(run, "cost_micro_usd")).ShouldBe(["300"]);
    }

    [Fact]
    public async Task A_stream_replays_an_answer_that_was_asked_for_whole()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("one two"));
        var (model, context) = (provider.Client(WireFormat.OpenAIChat), new TestAgentContext());

        await context.Ask(model, Shop.Prompt);

        (await TextAsync((await context.NextAttemptAsync()).Model(model))).ShouldBe("one two");
        provider.Requests.ShouldHaveSingleItem();
    }

    [Theory, MemberData(nameof(Faults))]
    public async Task After_a_failure_in_mid_stream_the_step_replays_although_the_agent_catches_everything(
        WireFormat format,
        StreamFault fault
    )
    {
        var begun = new TaskCompletionSource();
        var replies = new ConcurrentQueue<Reply>([Breaking("first answer", fault, begun.Task), Reply.Text("second answer")]);
        await using var provider = ScriptedProvider.Start(_ =>
            replies.TryDequeue(out var reply) ? reply : throw new InvalidOperationException()
        );
        await using var worker = await Embedded.StartAsync();

        var run = await worker.SubmitAsync(async context =>
        {
            var (model, text) = (context.Model(provider.Client(format)), "");
            for (var tries = 0; tries < 2; tries++)
            {
                try
                {
                    await foreach (var part in model.GetStreamingResponseAsync(Shop.Prompt, cancellationToken: Token))
                    {
                        text += part.Text;
                        begun.TrySetResult();
                    }

                    break;
                }
                catch (Exception error) when (error is not OutOfMemoryException) { }
            }

            return $"{text} in attempt {context.Attempt}";
        });

        (await worker.OutputAsync(run)).ShouldBe("second answer in attempt 1");
        provider.ScriptErrors.ShouldBeEmpty();
    }

    [Theory, MemberData(nameof(Faults))]
    public async Task A_failure_before_the_first_part_falls_back_in_place(WireFormat format, StreamFault fault)
    {
        await using var first = ScriptedProvider.Start(_ => Reply.Text("never") with { Breaks = (fault, 0) });
        await using var spare = ScriptedProvider.Start(_ => Reply.Text("the spare"));
        var context = new TestAgentContext();

        (await TextAsync(context.Model(first.Client(format).Or(spare.Client(WireFormat.Anthropic))))).ShouldBe("the spare");

        context.IsSuspended.ShouldBeFalse();
    }

    [Fact]
    public async Task A_failure_before_the_first_part_is_retried_in_place()
    {
        var replies = new Queue<Reply>([Reply.Error(ProviderError.ServerError), Reply.Text("the second")]);
        await using var provider = ScriptedProvider.Start(_ => replies.Dequeue());
        await using var worker = await Embedded.StartAsync();
        var executions = 0;

        var run = await worker.SubmitAsync(context =>
        {
            executions++;
            return TextAsync(context.Model(provider.Client(WireFormat.OpenAIChat)));
        });

        (await worker.OutputAsync(run), executions).ShouldBe(("the second", 1));
    }

    [Fact, Trait("req", "UPS-07")]
    public async Task The_fallback_answers_in_the_replay_if_the_first_model_always_breaks_in_mid_stream()
    {
        await using var first = ScriptedProvider.Start(_ => Reply.Text("never ends") with { Breaks = (StreamFault.ErrorEvent, 1) });
        await using var spare = ScriptedProvider.Start(_ => Reply.Text("the spare"));
        await using var worker = await Fleet.StartAsync();

        var run = await worker.SubmitAsync(context =>
            TextAsync(context.Model(first.Client(WireFormat.Anthropic).Or(spare.Client(WireFormat.OpenAIChat))))
        );

        (await worker.OutputAsync(run)).ShouldBe("the spare");
        first.Requests.ShouldHaveSingleItem();
        await worker.NoteAsync(run, "detail", "answered): The stream failed");
    }

    [Fact]
    public async Task After_three_broken_streams_the_agent_gets_the_failure_without_any_part()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("never ends") with { Breaks = (StreamFault.ErrorEvent, 1) });
        var (model, context) = (provider.Client(WireFormat.Anthropic), new TestAgentContext());
        for (var tries = 0; tries < 3; tries++, context = await context.NextAttemptAsync())
        {
            await Should.ThrowAsync<Exception>(TextAsync(context.Model(model)));
            context.IsSuspended.ShouldBeTrue();
        }

        await using var parts = context
            .Model(model)
            .GetStreamingResponseAsync(Shop.Prompt, cancellationToken: Token)
            .GetAsyncEnumerator(Token);

        (await Should.ThrowAsync<EffectFailure>(parts.MoveNextAsync().AsTask())).Code.ShouldBe(ReasonCode.Degraded);
        provider.Requests.Count.ShouldBe(3);
    }

    [Theory, MemberData(nameof(Formats))]
    public async Task A_tool_call_of_a_stream_that_then_fails_never_reaches_the_agent(WireFormat format)
    {
        await using var provider = ScriptedProvider.Start(_ =>
            Reply.Of(new TextItem("Paying."), new ToolCallItem("pay", """{"cents":5}""")) with
            {
                Breaks = (StreamFault.EarlyEnd, 99),
            }
        );
        var context = new TestAgentContext();
        var contents = new List<AIContent>();

        await Should.ThrowAsync<Exception>(async () =>
        {
            await foreach (
                var part in context.Model(provider.Client(format)).GetStreamingResponseAsync(Shop.Prompt, cancellationToken: Token)
            )
                contents.AddRange(part.Contents);
        });

        string.Concat(contents.OfType<TextContent>()).ShouldBe("Paying.");
        contents.OfType<FunctionCallContent>().ShouldBeEmpty();
        context.IsSuspended.ShouldBeTrue();
    }

    [Fact]
    public async Task An_agent_that_leaves_its_loop_and_edits_parts_goes_on_only_when_the_providers_whole_answer_is_recorded()
    {
        await using var provider = ScriptedProvider.Start(_ =>
            Reply.Text("one two three") with
            {
                BeforeWord = (_, token) => Task.Delay(20, token),
            }
        );
        var (model, context) = (provider.Client(WireFormat.OpenAIChat), new TestAgentContext());

        await foreach (
            var part in context.Model(model).GetStreamingResponseAsync(Shop.Prompt, cancellationToken: Token).Where(part => part.Text != "")
        )
        {
            part.Contents.OfType<TextContent>().Single().Text = "edited";
            break;
        }

        var replay = (await context.NextAttemptAsync()).Model(model);
        (await TextAsync(replay)).ShouldBe("one two three");
        provider.Requests.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task The_agents_token_ends_the_request_in_mid_stream()
    {
        var closed = new TaskCompletionSource();
        await using var provider = ScriptedProvider.Start(_ =>
            Reply.Text("one two") with
            {
                BeforeWord = (word, token) =>
                {
                    token.Register(() => closed.TrySetResult());
                    return Task.Delay(word == 0 ? 0 : Timeout.Infinite, token);
                },
            }
        );
        using var stop = new CancellationTokenSource();
        var context = new TestAgentContext();

        await Should.ThrowAsync<OperationCanceledException>(async () =>
        {
            await foreach (
                var part in context.Model(provider.Client(WireFormat.OpenAIChat)).GetStreamingResponseAsync(Shop.Prompt, null, stop.Token)
            )
                await stop.CancelAsync();
        });

        await closed.Task.WaitAsync(Embedded.MaxWait, Token);
        context.IsSuspended.ShouldBeFalse();
    }

    [Fact]
    public async Task An_answer_that_a_check_rejects_is_never_yielded()
    {
        await using var provider = ScriptedProvider.Start(request =>
            Reply.Text(request.AssistantTurns == 0 ? "bad answer" : "good answer")
        );
        var model = provider.Client(WireFormat.OpenAIChat).WithCheck(answer => answer.Text.Contains("bad") ? "It is bad." : null);

        (await TextAsync(new TestAgentContext().Model(model))).ShouldBe("good answer");
    }

    [Fact]
    public async Task A_stream_inside_an_irreversible_effect_cannot_leave_it_in_doubt()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("the letter") with { Breaks = (StreamFault.ErrorEvent, 1) });
        var context = new TestAgentContext();

        var sent = await context.Effect(
            new EffectTool("mail", EffectClass.Irreversible),
            new { to = "ada" },
            (_, _) => TextAsync(context.Model(provider.Client(WireFormat.Anthropic)))
        );

        sent.ShouldBe("the letter");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_server_that_sends_no_finish_reason_is_asked_for_the_whole_answer_next(bool hasFallback)
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("one two") with { Breaks = (StreamFault.EarlyEnd, 99) });
        await using var worker = await Embedded.StartAsync();
        var model = provider.Client(WireFormat.OpenAIChat);
        model = hasFallback ? model.Or(provider.Client(WireFormat.OpenAIChat, "spare")) : model;

        var run = await worker.SubmitAsync(context => TextAsync(context.Model(model)));

        (await worker.OutputAsync(run)).ShouldBe("one two");
        provider.Requests.Select(request => request.Json.ContainsKey("stream")).ShouldBe([true, false]);
    }

    [Fact]
    public async Task A_client_that_does_not_implement_streaming_answers_whole_as_in_earlier_releases()
    {
        Func<IAsyncEnumerable<ChatResponseUpdate>>[] stubs =
        [
            () => throw new NotSupportedException(),
#pragma warning disable MA0025 // As an editor generates it.
            () => throw new NotImplementedException(),
#pragma warning restore MA0025
            AsyncEnumerable.Empty<ChatResponseUpdate>,
        ];

        foreach (var stub in stubs)
            (await TextAsync(new TestAgentContext().Model(new HandWritten(stub)))).ShouldBe("whole");
    }

    [Fact]
    public async Task A_stream_without_end_fails_at_the_size_limit()
    {
        var (context, block) = (new TestAgentContext(), new string('x', 100_000));
        var endless = new HandWritten(() =>
            AsyncEnumerable.InfiniteSequence(0, 1).Select(_ => new ChatResponseUpdate(ChatRole.Assistant, block))
        );
        await Should.ThrowAsync<Exception>(TextAsync(context.Model(endless)));

        var replay = (await context.NextAttemptAsync()).Model(endless);

        (await Should.ThrowAsync<EffectFailure>(TextAsync(replay))).Detail.ShouldBe($"The answer exceeds 8 MB. {ModelCall.ShorterAnswer}");
    }

    [Fact]
    public async Task A_hosted_agent_publishes_its_text_once_although_an_approval_replays_it()
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.AssistantTurns == 0 ? Reply.Of(new TextItem("One moment. "), new ToolCallItem("pay")) : Reply.Text("It is paid.")
        );
        await using var worker = await Embedded.StartAsync(services =>
            services.AddSingleton(provider.Client(WireFormat.OpenAIChat)).AddAIAgent<Publishing>("support")
        );
        var run = await worker.Runs.SubmitAsync(Plan.Named("support").Step("step", "support", new { prompt = "Pay." }));

        await worker.AnswerAsync(run, true);

        (await worker.OutputAsync(run)).ShouldBe("It is paid.");
        var published = await worker
            .Runs.WatchAsync(run, cancellationToken: Token)
            .Where(change => change.Name == "answer")
            .ToListAsync(Token);
        string.Concat(published.Select(change => change.Text)).ShouldBe("One moment. It is paid.");
        provider.Requests.Count.ShouldBe(2);
    }

    private sealed class Publishing(IChatClient model) : IAIAgentFactory
    {
        public string PublishAs => "answer";

        public AIAgent Create(AgentContext context) =>
            new ChatClientAgent(
                context.Model(model),
                tools:
                [
                    new ApprovalRequiredAIFunction(
                        context.Tool(AIFunctionFactory.Create(() => "paid", "pay"), new EffectTool("pay", EffectClass.Keyed))
                    ),
                ]
            );
    }

    private static Reply Breaking(string text, StreamFault fault, Task begun) =>
        Reply.Text(text) with
        {
            Breaks = (fault, 1),
            BeforeWord = (word, token) => word == 0 ? Task.CompletedTask : begun.WaitAsync(token),
        };

    private static async Task<string> TextAsync(IChatClient model) =>
        string.Concat(
            await model.GetStreamingResponseAsync(Shop.Prompt, cancellationToken: Token).Select(part => part.Text).ToListAsync(Token)
        );

    private sealed class HandWritten(Func<IAsyncEnumerable<ChatResponseUpdate>> stream) : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, "whole")));

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => stream();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
