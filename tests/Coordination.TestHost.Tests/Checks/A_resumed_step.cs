using System.Collections.Concurrent;
using Coordination.Client;
using Coordination.Store;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Checks;

/// <summary>The test host and <see cref="TestAgentContext.RunToEndAsync"/> compare it with the execution that was suspended.</summary>
[Trait("kind", "counterexample")]
public sealed class A_resumed_step
{
    private readonly ConcurrentQueue<string> calls = [];

    public static TheoryData<string, bool> Waits =>
        [
            .. from wait in (string[])["question", "sleep", "child", "message", "backoff"]
            from onHost in (bool[])[true, false]
            select (wait, onHost),
        ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Waits))]
    public async Task That_lacks_what_a_function_has_assigned_fails_the_test_with_both_values(string wait, bool onHost)
    {
        var fault = await Should.ThrowAsync<InvalidOperationException>(RunAsync(onHost, Paying(wait, returnsFee: false)));

        fault.Message.ShouldContain("behaves differently because it was resumed at");
        fault.Message.ShouldContain(
            "the effect 'pay@1', differs, first at cents.\n  without the interruption: 70\n  after the replay:         100\n"
        );
        fault.Message.ShouldContain("The replay skipped the function");
        fault.Message.ShouldContain(" of reserve@1");
        calls.Where(call => call != "busy").ShouldBe(["reserve", "pay 100"]);
    }

    [Theory, MemberData(nameof(Waits))]
    public async Task That_uses_the_result_of_its_function_passes_and_calls_each_fake_once(string wait, bool onHost)
    {
        (await RunAsync(onHost, Paying(wait, returnsFee: true))).ShouldBe("pay 70");

        calls.Where(call => call != "busy").ShouldBe(["reserve", "pay 70"]);
    }

    [Fact]
    public async Task Is_not_compared_with_an_execution_whose_worker_was_killed_while_it_suspended()
    {
        var executions = 0;

        var result = await OnHostAsync(
            async (job, context, token) =>
            {
                if (Interlocked.Increment(ref executions) == 1)
                {
                    var services = ((StepContext)context).Services!;
                    var attempt = services.GetRequiredService<RunningAttempts>().All.Single();
                    attempt.ProcessesEnded = KillAsync(attempt, context.Session, services.GetRequiredService<ClaimStore>());
                }

                try
                {
                    return await Paying("question", returnsFee: true)(job, context, token);
                }
                catch (OperationCanceledException)
                {
                    throw new PermanentFailure("The payment was interrupted.");
                }
            }
        );

        result.ShouldBe("pay 70");
        calls.ShouldBe(["reserve", "pay 70"]);

        // The worker awaits this task after it has kept the execution, and before it stores the suspension.
        static Task KillAsync(Attempt attempt, EffectSession session, ClaimStore claims) =>
            Detached.Run(async () =>
            {
                await Eventually.Until(() => session.IsDetached, TimeSpan.FromSeconds(30), "the kept execution", CancellationToken.None);
                attempt.Crash();
                await claims.ExpireAsync(attempt.Claim, CancellationToken.None);
            });
    }

    [Theory, InlineData("0.6", true), InlineData(TestDefaults.Newest, false)]
    public async Task Is_not_compared_under_older_defaults_or_without_replays(string defaults, bool replays) =>
        (await OnHostAsync(Paying("question", returnsFee: false), new() { Defaults = defaults, ReplayEveryStep = replays })).ShouldBe(
            "pay 100"
        );

    [Theory, InlineData(true), InlineData(false)]
    public async Task Whose_tools_have_filled_a_cart_before_an_approval_is_reported(bool onHost)
    {
        using var model = new FakeModel(prompt =>
            prompt.Count switch
            {
                1 => FakeModel.Call("add", ("cents", 900)),
                3 => FakeModel.Call("confirm"),
                _ => new TextContent("Done."),
            }
        );

        var fault = await Should.ThrowAsync<InvalidOperationException>(
            RunAsync(
                onHost,
                async (_, context, token) =>
                {
                    var total = 0;
                    AITool[] tools =
                    [
                        context.Tool(
                            AIFunctionFactory.Create((int cents) => total += cents, "add"),
                            new EffectTool("add", EffectClass.Keyed) { Scope = ["cents"] }
                        ),
                        context.UnrecordedTool(() => context.AskPersonAsync<bool>("approve", new("Buy?"), token), "confirm"),
                    ];
                    await context.ToolLoop(model).GetResponseAsync("Shop.", new() { Tools = tools }, token);
                    return await PayAsync(context, total);
                }
            )
        );

        fault.Message.ShouldContain(
            "without the interruption: 900\n  after the replay:         0\nThe replay skipped the function of add@1."
        );
        model.Prompts.Count.ShouldBe(3);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Whose_tool_has_ended_its_loop_passes(bool onHost)
    {
        using var model = new FakeModel(_ => FakeModel.Call("stop"));

        var result = await RunAsync(
            onHost,
            async (_, context, token) =>
            {
                var stop = AIFunctionFactory.Create(() => FunctionInvokingChatClient.CurrentContext!.Terminate = true, "stop");
                var options = new ChatOptions { Tools = [context.Tool(stop, new EffectTool("stop", EffectClass.Keyed))] };
                await context.ToolLoop(model).GetResponseAsync("Work.", options, token);
                await WaitAsync("sleep", context);
                await context
                    .ToolLoop(model)
                    .GetResponseAsync(
                        "Work again.",
                        new() { Tools = [context.Tool(stop, new EffectTool("halt", EffectClass.Keyed))] },
                        token
                    );
                return "stopped";
            }
        );

        (result, model.Prompts.Count).ShouldBe(("stopped", 2));
    }

    [
        Theory,
        InlineData("output", "The output differs"),
        InlineData("event", "The emitted events differ"),
        InlineData("branch", "They end differently")
    ]
    public async Task Is_reported_wherever_the_lost_state_shows(string place, string summary)
    {
        var fault = await Should.ThrowAsync<InvalidOperationException>(
            OnHostAsync(
                async (_, context, _) =>
                {
                    var seat = "none";
                    await context.Effect("move", EffectClass.Keyed, null, (_, _) => Task.FromResult(seat = "23A"));
                    await WaitAsync("question", context);
                    context.Emit(new Note(place == "event" ? seat : $"{TimeProvider.System.GetUtcNow():O} {Guid.NewGuid()}"));
                    if (place == "branch" && seat != "none")
                        await PayAsync(context, 5);
                    return place == "output" ? seat : "done";
                }
            )
        );

        fault.Message.ShouldContain(summary);
        calls.ShouldBeEmpty();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Whose_prompt_lacks_a_date_that_a_function_has_assigned_is_reported(bool onHost)
    {
        using var model = new FakeModel("yes");

        var fault = await Should.ThrowAsync<InvalidOperationException>(
            RunAsync(
                onHost,
                async (_, context, token) =>
                {
                    var due = "2001-01-01";
                    await context.Read("terms", null, _ => Task.FromResult((due = "2001-03-15").Length));
                    await WaitAsync("question", context);
                    return (await context.Model(model).GetResponseAsync($"It is due on {due}.", cancellationToken: token)).Text;
                }
            )
        );

        fault.Message.ShouldContain("without the interruption: \"It is due on 2001-03-15.\"");
    }

    [Fact]
    public async Task That_makes_a_call_at_which_the_uninterrupted_one_throws_is_told_that_exception()
    {
        var fault = await Should.ThrowAsync<InvalidOperationException>(
            OnHostAsync(
                async (_, context, _) =>
                {
                    var isBlocked = false;
                    await context.Read("sanctions", null, _ => Task.FromResult(isBlocked = true));
                    await WaitAsync("question", context);
                    return isBlocked ? throw new FormatException("Blocked.") : await PayAsync(context, 5);
                }
            )
        );

        fault.Message.ShouldContain("without the interruption: (throws FormatException: Blocked.)");
    }

    [Fact]
    public async Task That_makes_every_call_inside_a_shared_lock_is_suspended_at_only_one()
    {
        using var shared = new SemaphoreSlim(1);
        ConcurrentDictionary<AgentContext, bool> executions = [];

        await RunAsync(
            onHost: false,
            async (_, context, token) =>
            {
                executions[context] = true;
                foreach (var index in Enumerable.Range(0, 6))
                {
                    await shared.WaitAsync(token);
                    await ((Task)context.Read("rate", index, _ => NoteAsync("read"))).ConfigureAwait(
                        ConfigureAwaitOptions.SuppressThrowing
                    );
                    shared.Release();
                }

                return "done";
            },
            suspends: true
        );

        (calls.Count, executions.Count).ShouldBe((6, 3));
    }

    [Fact]
    public async Task That_lacks_a_variable_which_its_checkpoint_does_not_save_is_reported()
    {
        var fault = await Should.ThrowAsync<InvalidOperationException>(
            OnHostAsync(
                async (_, context, _) =>
                {
                    var rounds = 0;
                    for (var next = context.Kept("next", 0); next < 2; next++, rounds++)
                    {
                        await WaitAsync("sleep", context);
                        await context.KeepAsync("next", next + 1);
                    }

                    await WaitAsync("question", context);
                    return $"{rounds}";
                }
            )
        );

        fault.Message.ShouldContain("without the interruption: \"2\"\n  after the replay:         \"0\"");
        fault.Message.ShouldContain("a variable that a checkpoint does not save");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task That_has_no_wait_is_told_which_function_its_replay_skips(bool onHost)
    {
        var fault = await Should.ThrowAsync<InvalidOperationException>(RunAsync(onHost, Paying("none", returnsFee: false)));

        fault.Message.ShouldContain("differs from its first execution");
        fault.Message.ShouldContain("reserve@1");
    }

    [Theory, InlineData(true, false, 900), InlineData(true, true, 0), InlineData(false, false, 900), InlineData(false, true, 0)]
    public async Task Whose_later_function_reads_the_state_shows_that_to_the_fake_if_it_suspends_at_every_call(
        bool onHost,
        bool suspends,
        int charged
    )
    {
        await RunAsync(
            onHost,
            async (_, context, _) =>
            {
                var total = 0;
                await context.Effect("add", EffectClass.Keyed, null, (_, _) => Task.FromResult(total += 900));
                return await context.Effect("checkout", EffectClass.Irreversible, null, (_, _) => NoteAsync($"charge {total}"));
            },
            suspends
        );

        calls.ShouldBe([$"charge {charged}"]);
    }

    [Fact]
    public async Task That_waits_inside_a_shared_lock_completes()
    {
        using var shared = new SemaphoreSlim(1);

        var result = await OnHostAsync(
            async (job, context, token) =>
            {
                await shared.WaitAsync(token);
                try
                {
                    return await Paying("question", returnsFee: true)(job, context, token);
                }
                finally
                {
                    shared.Release();
                }
            }
        );

        result.ShouldBe("pay 70");
    }

    [Fact]
    public async Task Whose_retry_makes_a_failed_read_again_is_not_compared_with_the_abandoned_path()
    {
        var reads = 0;

        var result = await OnHostAsync(
            async (_, context, _) =>
            {
                try
                {
                    return await context.Read(
                        "rate",
                        null,
                        _ => ++reads == 1 ? throw new FormatException("Garbage.") : Task.FromResult("7")
                    );
                }
                catch (EffectFailure)
                {
                    await WaitAsync("sleep", context);
                    throw;
                }
            }
        );

        (result, reads).ShouldBe(("7", 2));
    }

    [Fact]
    public async Task Has_the_same_start_time_in_every_execution()
    {
        ConcurrentQueue<DateTimeOffset> seen = [];
        var before = TimeProvider.System.GetUtcNow().AddSeconds(-1);

        await OnHostAsync(
            async (_, context, _) =>
            {
                seen.Enqueue(context.StartedAt);
                await WaitAsync("sleep", context);
                await WaitAsync("question", context);
                return $"{context.StartedAt:O}";
            }
        );

        seen.Count.ShouldBeGreaterThan(2);
        seen.Distinct().ShouldHaveSingleItem().ShouldBeInRange(before, TimeProvider.System.GetUtcNow());
    }

    [Fact]
    public async Task Under_a_test_context_shows_what_it_has_done_or_what_it_waits_for()
    {
        var (answered, unanswered) = (ContextOf(suspends: false), new TestAgentContext { Defaults = TestDefaults.Newest });

        await answered.RunToEndAsync(ExecuteAsync);
        await Should.ThrowAsync<InputRequiredException>(unanswered.RunToEndAsync(ExecuteAsync));

        answered.Published["text"].ShouldBe("default");
        answered.Slept.ShouldBeGreaterThanOrEqualTo(TimeSpan.FromDays(2));
        answered.Called.Keys.ShouldBe(["check"]);
        unanswered.Question!.QuestionId.ShouldBe("approve");

        async Task<bool> ExecuteAsync(AgentContext context)
        {
            context.Publish(
                await context.AskPersonAsync<string>("name", new("Name?") { Default = (TimeSpan.FromDays(2), "default") }, Token)
            );
            await WaitAsync("question", context);
            await WaitAsync("child", context);
            return true;
        }
    }

    private static TestAgentContext ContextOf(bool suspends) =>
        new()
        {
            Defaults = TestDefaults.Newest,
            SuspendAtEveryCall = suspends,
            Answers = TestAgentContext.WithAnswer("approve", true).Answers,
            Runs = { ["check"] = TestAgentContext.Completed("scripted", new Note("checked")) },
        };

    private static Task<string> RunAsync(bool onHost, Script script, bool suspends = false) =>
        onHost
            ? OnHostAsync(script, new() { Defaults = TestDefaults.Newest, SuspendAtEveryCall = suspends })
            : ContextOf(suspends).RunToEndAsync(context => script("job", context, Token));

    private static async Task<string> OnHostAsync(Script script, TestHostOptions? options = null)
    {
        await using var host = await Scripted.StartAsync(
            (job, context, token) => job == "child" ? Task.FromResult("checked") : script(job, context, token),
            options ?? new() { Defaults = TestDefaults.Newest }
        );
        var run = await host.SubmitAsync("job");
        await host.AdvanceAsync(TimeSpan.FromDays(1), Token);
        if (await host.Runs.GetQuestionsAsync(run, Token) is [_])
            await host.AnswerAsync(run, "approve", true, Token);
        return (await host.RunToEndAsync(run, Token)).Value.Text;
    }

    private Script Paying(string wait, bool returnsFee) =>
        async (_, context, _) =>
        {
            var fee = 0;
            var returned = await context.Effect(
                "reserve",
                EffectClass.Keyed,
                null,
                async (_, _) =>
                {
                    await NoteAsync("reserve");
                    return fee = 30;
                }
            );
            await WaitAsync(wait, context);
            return await PayAsync(context, 100 - (returnsFee ? returned : fee));
        };

    private Task WaitAsync(string wait, AgentContext context) =>
        wait switch
        {
            "question" => context.AskPersonAsync<bool>("approve", new("Pay?")),
            "sleep" => context.SleepAsync(TimeSpan.FromHours(1)),
            "child" => Task.WhenAll(
                context.CallAsync("check", Scripted.Contract, new Job("child")),
                context.SleepAsync(TimeSpan.FromHours(1))
            ),
            "message" => context.ReceiveAsync<string>("note", TimeSpan.FromHours(1)),
            "backoff" => context.Read("rate", null, _ => calls.Contains("busy") ? Task.FromResult("ok") : BusyAsync()),
            _ => Task.CompletedTask,
        };

    private async Task<string> BusyAsync() => throw new TransientFailure(await NoteAsync("busy")) { RetryAfter = TimeSpan.FromMinutes(1) };

    private Task<string> PayAsync(AgentContext context, int cents) =>
        context.Effect("pay", EffectClass.Keyed, new { cents }, (_, _) => NoteAsync($"pay {cents}"));

    private Task<string> NoteAsync(string call)
    {
        calls.Enqueue(call);
        return Task.FromResult(call);
    }
}
