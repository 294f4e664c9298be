using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Agents;

[Trait("req", "WAL-04")]
[Trait("tier", "wide")]
public sealed class When_a_step_resumes
{
    private readonly Shop shop = new();

    [Fact]
    public async Task Parallel_tool_calls_give_the_same_prompt_whichever_ends_first()
    {
        async Task<IEnumerable<string>> RequestsAsync(bool failureFirst)
        {
            await using var provider = Shop.Provider(
                Reply.Of(new ToolCallItem("stock"), new ToolCallItem("find")),
                Reply.ToolCall("refund", """{"cents":500}""")
            );
            var context = new TestAgentContext();
            for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
            {
                var stock = Shop.Tool(
                    context,
                    "stock",
                    EffectClass.Pure,
                    async Task<string> () =>
                    {
                        await Task.Delay(failureFirst ? 0 : 50);
                        throw new PermanentFailure("Unknown item.");
                    }
                );
                var find = Shop.Tool(context, "find", EffectClass.Pure, () => Task.Delay(failureFirst ? 50 : 0));
                await Shop.TalkAsync(
                    context,
                    provider.Client(WireFormat.OpenAIChat),
                    [stock, find, shop.RefundTool(context)],
                    parallel: true
                );
            }

            return [.. provider.Requests.Select(request => request.Body)];
        }

        var slowFailure = await RequestsAsync(failureFirst: false);

        slowFailure.Count().ShouldBe(3);
        (await RequestsAsync(failureFirst: true)).ShouldBe(slowFailure);
    }

    [Fact]
    public async Task Parallel_calls_of_one_failing_effect_are_told_the_same_in_a_replay()
    {
        static async Task<string> FailAsync(AgentContext context, string text)
        {
            var call = context.Effect(
                "note",
                EffectClass.Keyed,
                new { text },
                async (_, token) =>
                {
                    await Task.Delay(20, token);
                    throw new PermanentFailure("Closed.");
                }
            );
            return (await Should.ThrowAsync<EffectFailure>(call)).Code;
        }

        var context = new TestAgentContext { Defaults = "0.5" };
        for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
        {
            (await Task.WhenAll(FailAsync(context, "a"), FailAsync(context, "a"), FailAsync(context, "b"))).ShouldBe([
                ReasonCode.NonRetryable,
                ReasonCode.DuplicateFailure,
                ReasonCode.IdempotencyConflict,
            ]);
        }
    }

    [Fact]
    public async Task An_id_taken_inside_a_finished_effect_does_not_shift_the_agents_own_ids()
    {
        static async Task<Guid> WorkAsync(AgentContext context)
        {
            await context.Effect("book", EffectClass.Keyed, null, (_, _) => Task.FromResult(context.NewId()));
            return context.NewId();
        }

        var context = new TestAgentContext();
        var first = await WorkAsync(context);

        (await WorkAsync(await context.NextAttemptAsync())).ShouldBe(first);
    }

    [Fact]
    public async Task Parallel_branches_keep_their_own_ids_and_a_changed_read_does_not_change_the_next_id()
    {
        static async Task<Guid[]> IdsAsync(AgentContext context)
        {
            async Task<Guid> BranchAsync(int delay)
            {
                await context.Read(
                    "wait",
                    new { delay },
                    async token =>
                    {
                        await Task.Delay(delay, token);
                        return 0;
                    }
                );
                return context.NewId();
            }

            var ids = await Task.WhenAll(BranchAsync(100), BranchAsync(1));
            await context.Read("poll", new { context.Attempt }, _ => Task.FromResult(0));
            return [.. ids, context.NewId()];
        }

        var context = new TestAgentContext { Defaults = "0.5" };
        var first = await IdsAsync(context);

        (await IdsAsync(await context.NextAttemptAsync())).ShouldBe(first);
    }

    [Fact]
    public async Task Equal_prompts_inside_two_effects_keep_their_own_answers()
    {
        var answers = 0;
        await using var provider = ScriptedProvider.Start(_ => Reply.Text($"answer {++answers}"));
        Task<string> DraftAsync(AgentContext context, string tool) =>
            context.Effect(
                tool,
                EffectClass.Keyed,
                null,
                async (_, _) => (await context.Ask(provider.Client(WireFormat.OpenAIChat), Shop.Prompt)).Text
            );
        var context = new TestAgentContext();
        await DraftAsync(context, "first");

        context = await context.NextAttemptAsync();

        (await DraftAsync(context, "first"), await DraftAsync(context, "second")).ShouldBe(("answer 1", "answer 2"));
    }

    [Theory, InlineData(false, "bank B"), InlineData(true, "bank A")]
    public async Task A_backoff_that_the_agent_did_not_wait_for_is_replayed_unless_it_lets_it_pass(bool rethrows, string paidAt)
    {
        var (calls, paid) = (0, new List<string>());
        await using var embedded = await Embedded.StartAsync(defaults: "0.6");
        var run = await embedded.SubmitAsync(async context =>
        {
            Task PayAsync(string bank) =>
                context.Effect(
                    bank,
                    EffectClass.Keyed,
                    null,
                    (_, _) =>
                    {
                        paid.Add(++calls > 1 ? bank : throw new TransientFailure("Busy.") { RetryAfter = TimeSpan.FromSeconds(5.5) });
                        return Task.CompletedTask;
                    }
                );
            try
            {
                await PayAsync("bank A");
            }
            catch (EffectFailure failure)
            {
                context.Missing("the cheaper bank", failure);
                if (rethrows)
                {
                    throw;
                }

                await PayAsync("bank B");
            }

            return $"{context.Ask<bool>("go", "Go on?")}";
        });
        await embedded.QuestionAsync(run);
        // A wait of less than five seconds is spent in the slot, and then the call is made.
        await Task.Delay(rethrows ? 0 : 1_000);

        await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldBe("True");
        paid.ShouldBe([paidAt]);
    }

    [Fact]
    public async Task A_backoff_in_whose_place_the_agent_did_nothing_is_tried_again_after_its_failure()
    {
        var calls = 0;
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            try
            {
                return await context.Read(
                    "rate",
                    null,
                    _ =>
                        ++calls > 1
                            ? Task.FromResult("1.1")
                            : throw new TransientFailure("Busy.") { RetryAfter = TimeSpan.FromSeconds(5.5) }
                );
            }
            catch (EffectFailure failure)
            {
                context.Missing("the rate", failure);
                throw new TransientFailure("No other source either.") { RetryAfter = TimeSpan.FromSeconds(1) };
            }
        });

        (await embedded.OutputAsync(run)).ShouldBe("1.1");
    }

    [Fact]
    public async Task A_refusal_of_one_diverged_call_does_not_refuse_another()
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.UserTexts[0] == "It is 12:01"
                ? (request.AssistantTurns == 0 ? Reply.ToolCall("refund", """{"cents":500}""") : Reply.Text("Done."))
                : Reply.ToolCall(
                    "refund",
                    request.AssistantTurns == 0 ? $$"""{"cents":{{request.UserTexts[0][^1]}}}""" : """{"cents":80}"""
                )
        );
        var context = Shop.Context(out var answer, "0.5");
        await TalkWithClockAsync(context, provider, clock: 1);
        context = await context.NextAttemptAsync();
        answer((await Should.ThrowAsync<InputRequiredException>(TalkWithClockAsync(context, provider, clock: 2))).QuestionId, false);

        var next = await Should.ThrowAsync<InputRequiredException>(
            TalkWithClockAsync(await context.NextAttemptAsync(), provider, clock: 3)
        );

        next.Question.ShouldContain("""New call: {"cents":80}""");
        shop.Refunds.ShouldBe([500]);
    }

    [Theory, InlineData("another model"), InlineData("another endpoint")]
    public async Task A_fallback_gets_the_same_prompt_and_its_answer_is_the_result(string fallbackIs)
    {
        await using var first = ScriptedProvider.Start(request =>
            request.Model == "old" ? Reply.Error(ProviderError.ModelNotFound) : Reply.Text("second")
        );
        await using var second = ScriptedProvider.Start(_ => Reply.Text("second"));
        var fallback =
            fallbackIs == "another model" ? first.Client(WireFormat.OpenAIChat, "new") : second.Client(WireFormat.OpenAIChat, "old");
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            var answer = await Shop.SwallowAsync<ChatResponse?>(
                async () => await context.Ask(first.Client(WireFormat.OpenAIChat, "old"), Shop.Prompt),
                null
            );
            answer ??= await context.Ask(fallback, Shop.Prompt);
            context.Ask<bool>("go", "Go on?");
            return answer.Text;
        });

        await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldBe("second");
        (first.Requests.Count + second.Requests.Count).ShouldBe(2);
    }

    [Fact]
    public async Task Each_model_gets_its_own_answer_in_any_order_and_through_any_endpoint()
    {
        await using var provider = ScriptedProvider.Start(request => Reply.Text(request.Model));
        await using var proxy = ScriptedProvider.Start(request => Reply.Text(request.Model));
        var context = new TestAgentContext();
        await context.Ask(provider.Client(WireFormat.OpenAIChat, "a"), Shop.Prompt);
        await context.Ask(provider.Client(WireFormat.OpenAIChat, "b"), Shop.Prompt);

        context = await context.NextAttemptAsync();
        foreach (var model in new[] { "c", "b", "a" })
        {
            (await context.Ask(proxy.Client(WireFormat.OpenAIChat, model), Shop.Prompt)).Text.ShouldBe(model);
        }

        proxy.Requests.Select(request => request.Model).ShouldBe(["c"]);
    }

    [Fact]
    public async Task Equal_messages_in_two_stored_conversations_keep_their_own_answers()
    {
        await using var provider = ScriptedProvider.Start(request => Reply.Text(request.UserTexts[0]));
        async Task<string[]> SummariesAsync(AgentContext context, params string[] topics)
        {
            var (model, summaries) = (context.Model(provider.Client(WireFormat.OpenAIResponses)), new List<string>());
            foreach (var topic in topics)
            {
                var opened = await model.GetResponseAsync(topic);
                summaries.Add(
                    (await model.GetResponseAsync("Summarize.", new ChatOptions { ConversationId = opened.ConversationId })).Text
                );
            }

            return [.. summaries];
        }

        var context = new TestAgentContext();
        await SummariesAsync(context, "cats", "dogs");

        (await SummariesAsync(await context.NextAttemptAsync(), "dogs", "cats")).ShouldBe(["dogs", "cats"]);
        provider.Requests.Count.ShouldBe(4);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_new_effect_after_a_fresh_answer_waits_for_a_person_who_sees_both(bool allowed)
    {
        await using var provider = Forgetful();
        await using var embedded = await Embedded.StartAsync(defaults: "0.5");
        var run = await embedded.SubmitAsync(async context =>
        {
            var text = await TalkWithClockAsync(context, provider, context.Attempt);
            context.Ask<bool>("close", "Close the ticket?");
            return text;
        });
        await embedded.AnswerAsync(run, true);

        var question = await embedded.QuestionAsync(run);
        shop.Refunds.ShouldBe([500]);
        question.Question.ShouldMatch("""(?s)New call: \{"cents":700\}.*Earlier call .*\{"cents":500\}""");
        await embedded.AnswerAsync(run, allowed);

        (await embedded.OutputAsync(run)).ShouldContain(allowed ? "paid 700" : ReasonCode.IdempotencyConflict);
        shop.Refunds.ShouldBe(allowed ? [500, 700] : [500]);
    }

    [Fact]
    public async Task The_question_survives_a_crash_right_after_the_fresh_answer()
    {
        await using var provider = Forgetful();
        var context = new TestAgentContext { Defaults = "0.5" };
        await TalkWithClockAsync(context, provider, clock: 1);
        for (var attempt = 2; attempt <= 3; attempt++)
        {
            context = await context.NextAttemptAsync();
            await Should.ThrowAsync<InputRequiredException>(TalkWithClockAsync(context, provider, clock: 2));
        }

        (shop.Refunds.Count, provider.Requests.Count).ShouldBe((1, 3));
    }

    [Fact]
    public async Task A_compensation_cannot_ask_and_fails_with_the_cause()
    {
        await using var provider = Forgetful();
        var attempts = 0;
        Func<AgentContext, Task> undo = async context =>
        {
            await TalkWithClockAsync(context, provider, ++attempts);
            throw new TransientFailure("Once more.") { RetryAfter = TimeSpan.FromMilliseconds(1) };
        };
        await using var embedded = await Embedded.StartAsync(
            services => services.AddSingleton(undo).AddAgent<Booker>("booker"),
            defaults: "0.5"
        );
        var run = await embedded.Runs.SubmitAsync(
            Plan.Named("trip")
                .Step("book", "booker", new Job(""), compensateWith: "booker")
                .Step("step", "agent", embedded.Define(_ => throw new PermanentFailure("No seats.")), after: ["book"])
        );

        await embedded.NoteAsync(run, "detail", "its model gave a new answer");

        shop.Refunds.ShouldBe([500]);
    }

    [Fact]
    public async Task Nobody_is_asked_about_a_read_or_about_an_effect_that_a_replayed_tool_contains()
    {
        await using var provider = Shop.Provider(
            Reply.ToolCall("settle", """{"cents":1}"""),
            Reply.ToolCall("wait"),
            Reply.ToolCall("settle", """{"cents":2}""")
        );
        Task<string> TalkAsync(AgentContext context) =>
            Shop.TalkAsync(
                context,
                provider.Client(WireFormat.OpenAIChat),
                [
                    context.Tool(
                        AIFunctionFactory.Create((int cents) => shop.PayAsync(context, cents), "settle"),
                        new("settle", EffectClass.Keyed) { Scope = ["cents"] }
                    ),
                    AIFunctionFactory.Create(
                        async () =>
                            await context.Read("clock", new { context.Attempt }, _ => Task.FromResult(true))
                            && context.Ask<bool>("go", "Go?"),
                        "wait"
                    ),
                ]
            );
        var context = Shop.Context(out var answer, "0.5");
        await Should.ThrowAsync<InputRequiredException>(TalkAsync(context));

        answer("go", true);
        await TalkAsync(await context.NextAttemptAsync());

        shop.Refunds.ShouldBe([1, 2]);
    }

    /// <summary>A model that names another sum when it is asked anew.</summary>
    private static ScriptedProvider Forgetful() =>
        ScriptedProvider.Start(request =>
            request.ToolCalls is [var call]
                ? Reply.Text(call.Result)
                : Reply.ToolCall(
                    "refund",
                    $$"""{"cents":{{(request.UserTexts[0].EndsWith(":01", StringComparison.Ordinal) ? 500 : 700)}}}"""
                )
        );

    private Task<string> TalkWithClockAsync(AgentContext context, ScriptedProvider provider, int clock) =>
        Shop.TalkAsync(context, provider.Client(WireFormat.OpenAIChat), [shop.RefundTool(context)], $"It is 12:{clock:00}");

    internal sealed class Booker(Func<AgentContext, Task> undo) : ICompensatingAgent<Job, Done>
    {
        public Task<Done> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(new Done("booked"));

        public Task CompensateAsync(Job input, Done output, AgentContext context, CancellationToken cancellationToken) => undo(context);
    }
}
