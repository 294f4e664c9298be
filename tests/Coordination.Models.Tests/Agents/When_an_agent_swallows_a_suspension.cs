using System.Net;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Agents;

[Trait("tier", "wide")]
public sealed class When_an_agent_swallows_a_suspension
{
    private readonly Shop shop = new();

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_question_is_asked_and_nothing_is_paid_without_its_answer(bool wraps)
    {
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            var approved = true;
            try
            {
                approved = context.Ask<bool>("go", "Pay?");
            }
            catch (Exception error) when (wraps)
            {
                throw new InvalidOperationException("The approval failed.", error);
            }
            catch (Exception)
            {
                await Shop.SwallowAsync(
                    async () =>
                    {
                        await context.KeepAsync("approved", true);
                        return 0;
                    },
                    0
                );
            }

            return approved || context.Kept("approved", false)
                ? await Shop.SwallowAsync(() => shop.PayAsync(context, 500), "failed")
                : "declined";
        });

        (await embedded.AnswerAsync(run, false)).QuestionId.ShouldBe("go");

        (await embedded.OutputAsync(run)).ShouldBe("declined");
        shop.Refunds.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_loop_that_retries_every_exception_is_ended_and_its_question_is_asked()
    {
        await using var embedded = await Embedded.StartAsync(services =>
            services.ConfigureWorkers(options => options.CancelGrace = TimeSpan.FromMilliseconds(100))
        );
        using var over = new CancellationTokenSource();
        var run = await embedded.SubmitAsync(async context =>
        {
            string? name;
            while ((name = await Shop.SwallowAsync(() => Task.FromResult<string?>(context.Ask<string>("name", "Who?")), null)) is null)
            {
                await Task.Delay(100, over.Token);
            }

            return name;
        });

        await embedded.AnswerAsync(run, "Ada");

        (await embedded.OutputAsync(run)).ShouldBe("Ada");
        await over.CancelAsync();
    }

    [Fact]
    public async Task An_inline_agent_asks_too()
    {
        await using var embedded = await Embedded.StartAsync(agent: options => options.Inline = true);
        var run = await embedded.SubmitAsync(context =>
            Shop.SwallowAsync(() => Task.FromResult(context.Ask<string>("name", "Who?")), "nobody")
        );

        await embedded.AnswerAsync(run, "Ada");

        (await embedded.OutputAsync(run)).ShouldBe("Ada");
    }

    [Fact]
    public async Task After_a_child_run_it_makes_no_effect_starts_no_run_and_asks_no_question()
    {
        await using var embedded = await Embedded.StartAsync(agent: options => options.WaitInPlace = TimeSpan.Zero);
        var checkEnds = new TaskCompletionSource<string>();
        var (check, pay) = (embedded.Define(_ => checkEnds.Task), embedded.Define(context => shop.PayAsync(context, 2)));
        var run = await embedded.SubmitAsync(async context =>
        {
            if (await Shop.SwallowAsync<RunInfo?>(async () => await context.CallAsync("check", Embedded.PlanOf(check)), null) is not null)
            {
                return "checked";
            }

            await Shop.SwallowAsync(() => shop.PayAsync(context, 1), "");
            await Shop.SwallowAsync<RunInfo?>(async () => await context.CallAsync("pay", Embedded.PlanOf(pay)), null);
            return context.Ask<string>("why", "Why did the check fail?");
        });

        await embedded.SuspendedAsync(run, "waits for");
        checkEnds.SetResult("fine");

        (await embedded.OutputAsync(run)).ShouldBe("checked");
        shop.Refunds.ShouldBeEmpty();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_winner_of_WhenAny_goes_on_to_its_effects_while_the_loser_runs(bool waitsInPlace)
    {
        await using var embedded = await Embedded.StartAsync(agent: options => options.WaitInPlace = waitsInPlace ? null : TimeSpan.Zero);
        var (slowEnds, fastEnds) = (new TaskCompletionSource<string>(), new TaskCompletionSource<string>());
        var (slow, fast) = (embedded.Define(_ => slowEnds.Task), embedded.Define(_ => fastEnds.Task));
        var run = await embedded.SubmitAsync(async context =>
        {
            var winner = await await Task.WhenAny(
                context.CallAsync("slow", Embedded.PlanOf(slow)),
                context.CallAsync("fast", Embedded.PlanOf(fast))
            );
            context.AcceptStandingActs("slow");
            // Longer than the loser would wait in its slot.
            await context.Read("think", null, token => Task.Delay(1_200, token).ContinueWith(_ => 0, TaskScheduler.Default));
            await shop.PayAsync(context, 500);
            return winner.Outputs["step"].GetProperty("text").GetString()!;
        });

        await embedded.SuspendedAsync(run, "waits for");
        fastEnds.SetResult("fast");

        (await embedded.OutputAsync(run)).ShouldBe("fast");
        shop.Refunds.ShouldBe([500]);
        slowEnds.SetResult("slow");
    }

    [Theory]
    [InlineData(EffectClass.Pure, TestDefaults.Newest)]
    [InlineData(EffectClass.Keyed, TestDefaults.Newest)]
    [InlineData(EffectClass.Irreversible, "0.6")]
    public async Task A_question_inside_a_tool_is_asked_once_and_leaves_no_doubt(EffectClass effectClass, string defaults)
    {
        await using var provider = Shop.Provider(Reply.ToolCall("mail"));
        await using var embedded = await Embedded.StartAsync(defaults: defaults);
        var run = await embedded.SubmitAsync(context =>
            Shop.TalkAsync(
                context,
                provider.Client(WireFormat.OpenAIChat),
                [Shop.Tool(context, "mail", effectClass, () => context.Ask<bool>("send", "Send it?") ? shop.Pay(1) : "not sent")]
            )
        );

        (await embedded.AnswerAsync(run, true)).QuestionId.ShouldBe("send");

        (await embedded.OutputAsync(run)).ShouldContain("paid 1");
        (shop.Refunds.Count, provider.Requests.Count).ShouldBe((1, 2));
    }

    [Fact]
    public async Task A_child_run_that_outlasts_an_irreversible_tool_leaves_no_doubt()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("mail"));
        await using var embedded = await Embedded.StartAsync(agent: options => options.WaitInPlace = TimeSpan.Zero, defaults: "0.5");
        var checkEnds = new TaskCompletionSource<string>();
        var check = Embedded.PlanOf(embedded.Define(_ => checkEnds.Task));
        var run = await embedded.SubmitAsync(context =>
            Shop.TalkAsync(
                context,
                provider.Client(WireFormat.Anthropic),
                [
                    context.Tool(
                        AIFunctionFactory.Create(async () => (await context.CallAsync("check", check)).Status + shop.Pay(1), "mail"),
                        new EffectTool("mail", EffectClass.Irreversible) { Timeout = TimeSpan.FromSeconds(10) }
                    ),
                ]
            )
        );

        await embedded.SuspendedAsync(run, "waits for");
        checkEnds.SetResult("fine");

        (await embedded.OutputAsync(run)).ShouldContain("completedpaid 1");
        (shop.Refunds.Count, provider.Requests.Count).ShouldBe((1, 2));
    }

    [Fact]
    public async Task What_a_tool_returns_after_swallowing_its_question_is_not_recorded()
    {
        static Task<string> SendAsync(AgentContext context) =>
            context.Effect(
                "send",
                EffectClass.Keyed,
                null,
                (_, _) => Shop.SwallowAsync(() => Task.FromResult(context.Ask<string>("to", "To whom?")), "error")
            );
        var context = Shop.Context(out var answer);

        (await Should.ThrowAsync<InputRequiredException>(SendAsync(context))).QuestionId.ShouldBe("to");

        answer("to", "Ada");
        (await SendAsync(await context.NextAttemptAsync())).ShouldBe("Ada");
    }

    [Fact]
    public async Task An_irreversible_tool_that_has_posted_before_its_question_is_not_repeated_unasked()
    {
        await using var provider = Shop.Provider();
        Task<bool> SendAsync(AgentContext context) =>
            context.Effect(
                "send",
                EffectClass.Irreversible,
                null,
                async (_, token) =>
                {
                    using var client = provider.Client(WireFormat.OpenAIChat, settings: new() { Handler = new EffectHttpHandler() });
                    await client.GetResponseAsync("Any POST.", cancellationToken: token);
                    return context.Ask<bool>("more", "Anything else?");
                }
            );
        var context = Shop.Context(out var answer);
        await Should.ThrowAsync<InputRequiredException>(SendAsync(context));

        answer("more", false);
        var doubt = await Should.ThrowAsync<InputRequiredException>(SendAsync(await context.NextAttemptAsync()));

        doubt.QuestionId.ShouldStartWith("effect:");
        provider.Requests.Count.ShouldBe(1);
    }

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest)]
    public async Task An_irreversible_call_that_has_begun_finishes_beside_a_question(string defaults)
    {
        var context = new TestAgentContext { Defaults = defaults };
        var asked = new TaskCompletionSource();
        var sending = context.Effect(
            "send",
            EffectClass.Irreversible,
            null,
            async (_, _) =>
            {
                await asked.Task;
                return await shop.PayAsync(context, 1);
            }
        );

        Should.Throw<InputRequiredException>(() => context.Ask<bool>("go", "Go?"));
        asked.SetResult();

        // Strict replay delivers no result to a suspended agent, but records it.
        (await Shop.SwallowAsync(() => sending, "suspended")).ShouldBe(defaults == "0.5" ? "paid 1" : "suspended");
        await Should.ThrowAsync<InputRequiredException>(shop.PayAsync(context, 2));
        var next = await context.NextAttemptAsync();
        (await next.Effect("send", EffectClass.Irreversible, null, (_, _) => Task.FromResult("sent again"))).ShouldBe("paid 1");
        shop.Refunds.ShouldBe([1]);
    }

    [Theory, InlineData(EffectClass.Idempotent), InlineData(EffectClass.Pure), Trait("req", "BKP-06")]
    public async Task A_stop_of_a_tool_ends_the_conversation_and_no_turn_is_paid_twice(EffectClass effectClass)
    {
        await using var provider = Shop.Provider(Reply.Of(new ToolCallItem("note"), new ToolCallItem("refund", """{"cents":5}""")));
        await using var embedded = await Embedded.StartAsync();
        var stop = await embedded.Stops.StopAsync(StopTarget.Tool("note"), "ada");
        var run = await embedded.SubmitAsync(context =>
            Shop.TalkAsync(
                context,
                provider.Client(WireFormat.OpenAIChat),
                [Shop.Tool(context, "note", effectClass, () => "noted"), shop.RefundTool(context)]
            )
        );

        await embedded.SuspendedAsync(run, "waits for the end of");
        (shop.Refunds.Count, provider.Requests.Count).ShouldBe((0, 1));
        await embedded.Stops.ResumeAsync(stop.Stop.Id, "ada");

        (await embedded.OutputAsync(run)).ShouldContain("noted");
        (shop.Refunds.Count, provider.Requests.Count).ShouldBe((1, 2));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_backoff_that_function_invocation_catches_reaches_the_agent_whose_fallback_runs(bool isNested)
    {
        static string Busy() => throw new TransientFailure("Busy.") { RetryAfter = TimeSpan.FromHours(1) };
        await using var provider = Shop.Provider(Reply.Of(new ToolCallItem("note"), new ToolCallItem("refund", """{"cents":5}""")));
        var context = new TestAgentContext { Defaults = "0.6" };
        var note = isNested
            ? context.UnrecordedTool(() => context.Effect("note", EffectClass.Idempotent, null, (_, _) => Task.FromResult(Busy())), "note")
            : Shop.Tool(context, "note", EffectClass.Idempotent, Busy);

        var backoff = await Should.ThrowAsync<EffectFailure>(
            Shop.TalkAsync(context, provider.Client(WireFormat.OpenAIChat), [note, shop.RefundTool(context)])
        );

        backoff.RetryAfter.ShouldNotBeNull();
        provider.Requests.Count.ShouldBe(1);
        await shop.PayAsync(context, 7);
        shop.Refunds.ShouldBe([7]);
    }

    [Fact]
    public async Task A_backoff_that_function_invocation_catches_suspends_the_step_under_the_new_defaults()
    {
        await using var provider = Shop.Provider(Reply.Of(new ToolCallItem("note"), new ToolCallItem("refund", """{"cents":5}""")));
        var context = new TestAgentContext();
        var note = Shop.Tool(
            context,
            "note",
            EffectClass.Idempotent,
            string () => throw new TransientFailure("Busy.") { RetryAfter = TimeSpan.FromHours(1) }
        );

        await Should.ThrowAsync<SuspendSignal>(
            Shop.TalkAsync(context, provider.Client(WireFormat.OpenAIChat), [note, shop.RefundTool(context)])
        );

        (provider.Requests.Count, shop.Refunds.Count).ShouldBe((1, 0));
    }

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest)]
    public async Task A_backoff_inside_a_keyed_call_is_not_counted_as_its_failure(string defaults)
    {
        var context = new TestAgentContext { Defaults = defaults };
        for (var attempt = 0; attempt < 4; attempt++, context = await context.NextAttemptAsync())
        {
            var current = context;
            var outer = current.Effect(
                "send",
                EffectClass.Keyed,
                null,
                (_, _) => current.Read<int>("rate", null, _ => throw new TransientFailure("Busy.") { RetryAfter = TimeSpan.FromHours(1) })
            );

            if (defaults == "0.5")
            {
                (await Should.ThrowAsync<EffectFailure>(outer)).Tool.ShouldBe("rate@1");
            }
            else
            {
                await Should.ThrowAsync<SuspendSignal>(outer);
            }
        }
    }

    [Fact]
    public async Task Shutdowns_during_a_model_call_use_up_no_calls_and_its_fallback_is_not_the_result()
    {
        var calls = 0;
        await using var provider = ScriptedProvider.Start(
            async (_, token) =>
            {
                await Task.Delay(Interlocked.Increment(ref calls) <= 3 ? Timeout.Infinite : 0, token);
                return Reply.Text("answered");
            }
        );
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(context =>
            Shop.SwallowAsync(async () => (await context.Ask(provider.Client(WireFormat.OpenAIChat), Shop.Prompt)).Text, "sorry")
        );

        for (var call = 1; call <= 3; call++)
        {
            await Eventually.Until(() => Volatile.Read(ref calls) == call, Embedded.MaxWait, $"call {call}");
            await embedded.RestartAsync();
        }

        (await embedded.OutputAsync(run)).ShouldBe("answered");
        (await embedded.JournalAsync(run, "code")).Distinct().ShouldBe(["CANCELLED"]);
    }

    [Fact]
    public async Task Shutdowns_during_a_keyed_effect_use_up_no_calls()
    {
        var calls = 0;
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(context =>
            context.Effect(
                "pay",
                EffectClass.Keyed,
                null,
                async (_, token) =>
                {
                    await Task.Delay(Interlocked.Increment(ref calls) <= 3 ? Timeout.Infinite : 0, token);
                    return "paid";
                }
            )
        );

        for (var call = 1; call <= 3; call++)
        {
            await Eventually.Until(() => Volatile.Read(ref calls) == call, Embedded.MaxWait, $"call {call}");
            await embedded.RestartAsync();
        }

        (await embedded.OutputAsync(run)).ShouldBe("paid");
    }

    [Fact]
    public async Task A_failure_that_the_agent_catches_is_no_suspension()
    {
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            try
            {
                return await context.Read<string>("rate", null, _ => throw new HttpRequestException("", null, HttpStatusCode.NotFound));
            }
            catch (EffectFailure failure)
            {
                context.Missing("the rate", failure);
                return await shop.PayAsync(context, 1);
            }
        });

        (await embedded.OutputAsync(run)).ShouldBe("paid 1");
    }
}
