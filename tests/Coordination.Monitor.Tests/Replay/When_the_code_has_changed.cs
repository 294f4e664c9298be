using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using static Coordination.Monitor.Tests.Replay.Recorder;
using Code = System.Func<Coordination.Monitor.Tests.Replay.Order, Coordination.Workers.AgentContext, System.Threading.Tasks.Task<string>>;

namespace Coordination.Monitor.Tests.Replay;

[Trait("req", "TRC-06")]
[Trait("tier", "wide")]
public sealed class When_the_code_has_changed(Recorder recorder) : IClassFixture<Recorder>, IAsyncDisposable
{
    private readonly ScriptedProvider provider = ScriptedProvider.Start(_ => Reply.Text("Refund it."));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => provider.DisposeAsync();

    [Fact]
    public async Task Other_arguments_of_an_effect_are_shown_beside_the_recorded_ones()
    {
        var file = await recorder.RecordAsync((_, context) => PayAsync(context, 49_900), "terse");

        var difference = await DivergesAsync(file, (_, context) => PayAsync(context, 4_990));

        (difference.Call, difference.Path, difference.Recorded, difference.Actual).ShouldBe(("pay@1", "cents", "49900", "4990"));
        difference.Message.ShouldBe(
            "Step 'step' left its recorded course: call 1, pay@1, has other arguments, first at cents.\n  recorded: 49900\n  today:    4990"
        );
    }

    [Fact]
    public async Task A_changed_prompt_is_shown_where_it_differs_or_the_option_that_keeps_it_is_named()
    {
        var rules = new string('r', 5_000);
        Code Asking(string tone) =>
            async (_, context) =>
                string.Concat(await Task.WhenAll(AskAsync(context, "Left", "stay"), AskAsync(context, "Right", $"{rules} Be {tone}.")));
        var (kept, terse) = (await recorder.RecordAsync(Asking("kind")), await recorder.RecordAsync(Asking("kind"), "terse"));

        var difference = await DivergesAsync(kept, Asking("brief"));
        var unknown = await DivergesAsync(terse, Asking("brief"));

        difference.Path.ShouldBe("messages[1].contents[0].text");
        difference.Recorded.ShouldEndWith("rrr Be kind.\"");
        difference.Actual.ShouldEndWith("rrr Be brief.\"");
        (unknown.Call, unknown.Recorded).ShouldBe(("model@1", "(not kept)"));
        unknown.Message.ShouldContain("option KeepPrompts in C#");
        difference.Message.ShouldNotContain("had not ended");
    }

    [Fact]
    public async Task Other_shown_values_are_no_difference_and_the_test_reads_the_new_ones()
    {
        static Code Showing(string name) =>
            (_, context) =>
            {
                context.Show(name, 1);
                return PayAsync(context, 49_900);
            };
        var replay = TestAgentContext.FromExport(await recorder.RecordAsync(Showing("old")), "step");

        await Showing("new")(null!, replay);

        (replay.Shown<int?>("old"), replay.Shown<int?>("new")).ShouldBe((null, 1));
    }

    [Fact]
    public async Task Another_model_or_option_is_a_difference()
    {
        static ChatOptions Options(string model, int tokens) => new() { ModelId = model, MaxOutputTokens = tokens };
        var file = await recorder.RecordAsync((_, context) => AskAsync(context, "a", "b", Options("small", 100)));

        var model = await DivergesAsync(file, (_, context) => AskAsync(context, "a", "b", Options("large", 100)));
        var option = await DivergesAsync(file, (_, context) => AskAsync(context, "a", "b", Options("small", 200)));

        (model.Path, model.Recorded, model.Actual).ShouldBe(("model", "\"small\"", "\"large\""));
        (option.Path, option.Recorded, option.Actual).ShouldBe(("options.maxOutputTokens", "100", "200"));
    }

    [Fact]
    public async Task A_read_of_something_else_shows_both_arguments()
    {
        static Code Reading(string order) => (_, context) => context.Read("find", new { order }, _ => NotInReplay(context, "found"));

        var difference = await DivergesAsync(await recorder.RecordAsync(Reading("A-100")), Reading("A-200"));

        (difference.Recorded, difference.Actual).ShouldBe(("\"A-100\"", "\"A-200\""));
    }

    [Fact]
    public async Task A_call_that_is_added_replaced_or_left_out_is_named()
    {
        static Task<string> MailAsync(AgentContext context) =>
            context.Effect("mail", EffectClass.Keyed, null, (_, _) => NotInReplay(context, ""));
        var file = await recorder.RecordAsync((_, context) => PayAsync(context, 5));

        var added = await DivergesAsync(file, async (_, context) => await PayAsync(context, 5) + await MailAsync(context));
        var replaced = await DivergesAsync(file, (_, context) => MailAsync(context));
        var omitted = await DivergesAsync(file, (_, _) => Task.FromResult(""));
        var asked = await DivergesAsync(file, (_, context) => Task.FromResult(context.AskPerson<string>("why", "Why?")));

        (added.Call, added.Recorded).ShouldBe(("mail@1", "(nothing)"));
        replaced.Message.ShouldContain("call 1 was pay@1, and the agent now calls mail@1");
        (omitted.Recorded, omitted.Actual).ShouldBe(("""pay@1 {"cents":5}""", "(nothing)"));
        asked.Actual.ShouldBe("'why': Why?");
    }

    [Fact]
    public async Task A_child_run_with_another_plan_is_a_difference()
    {
        var child = recorder.Define((_, _) => Task.FromResult("done"), "tea");
        Code Calling(string text) =>
            async (_, context) => (await context.CallAsync<Said>("c", "agent", child with { Text = text }, Cancel)).Text;
        var file = await recorder.RecordAsync(Calling("tea"));

        var difference = await DivergesAsync(file, Calling("coffee"));

        (difference.Path, difference.Recorded, difference.Actual).ShouldBe(("steps[0].input.text", "\"tea\"", "\"coffee\""));
        (await DivergesAsync(file, (_, _) => Task.FromResult(""))).Recorded.ShouldBe("child run 'c'");
    }

    [Fact]
    public async Task An_agent_that_catches_everything_cannot_hide_the_difference()
    {
        var file = await recorder.RecordAsync((_, context) => PayAsync(context, 5));
        using var ended = new CancellationTokenSource();
        Code Stubborn(int tries) =>
            async (_, context) =>
            {
                for (var i = 0; i < tries && !ended.IsCancellationRequested; i++)
                {
                    await ((Task)PayAsync(context, 6 + i)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    await Task.Delay(10, Cancel);
                }

                return "fine";
            };

        (await DivergesAsync(file, Stubborn(2))).Actual.ShouldBe("6");
        (await DivergesAsync(file, Stubborn(int.MaxValue))).Actual.ShouldBe("6");
        await ended.CancelAsync();
    }

    [Fact]
    public async Task A_recorded_failure_is_thrown_again_and_a_fix_can_handle_it()
    {
        static Task<string> ChargeAsync(AgentContext context) =>
            context.Effect<string>(
                "charge",
                EffectClass.Keyed,
                null,
                (_, _) => throw new PermanentFailure(context is TestAgentContext ? "Called." : "Card expired.")
            );
        var file = await recorder.RecordAsync((_, context) => ChargeAsync(context));

        (await Should.ThrowAsync<EffectFailure>(ReplayAsync(file, (_, context) => ChargeAsync(context)))).Message.ShouldContain(
            "Card expired."
        );
        var fixedOutput = await ReplayAsync(
            file,
            async (_, context) =>
            {
                context.Missing("the charge", await Should.ThrowAsync<EffectFailure>(ChargeAsync(context)));
                return "invoice instead";
            }
        );

        fixedOutput.ShouldBe("invoice instead");
        Should.Throw<InvalidOperationException>(() => RecordedText(file)).Message.ShouldContain("it is failed");
    }

    [Fact]
    public async Task Checkpoints_and_nested_calls_are_no_difference()
    {
        var turns = 0;
        async Task<string> Code(Order order, AgentContext context)
        {
            for (var i = context.Kept("next", 0); i < 3; i++, turns++)
            {
                await context.Effect(
                    new EffectTool("batch", EffectClass.Idempotent) { Scope = ["i"] },
                    new { i },
                    async (_, _) =>
                        await context.Read("row", new { i }, _ => NotInReplay(context, "")) + await AskAsync(context, "a", $"{i}")
                );
                await context.KeepAsync("next", i + 1);
            }

            return "done";
        }

        var file = await recorder.RecordAsync(Code);

        (await ReplayAsync(file, Code)).ShouldBe("done");
        turns.ShouldBe(6);
    }

    [Fact]
    public async Task A_loop_that_retries_a_recorded_failure_ends()
    {
        static Task<string> ChargeAsync(AgentContext context) =>
            context.Effect<string>("charge", EffectClass.Keyed, null, (_, _) => throw new PermanentFailure("Card expired."));
        var file = await recorder.RecordAsync((_, context) => ChargeAsync(context));

        var difference = await DivergesAsync(
            file,
            async (_, context) =>
            {
                for (var i = 0; i < 1_000; i++)
                    await ((Task)ChargeAsync(context)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return "never";
            }
        );

        difference.Message.ShouldContain("keeps retrying charge@1");
    }

    [Fact]
    public async Task A_race_has_its_recorded_winner()
    {
        static async Task<string> Code(Order order, AgentContext context)
        {
            var (started, decided) = (new TaskCompletionSource(), new TaskCompletionSource());
            var slow = context.Read(
                "slow",
                null,
                async _ =>
                {
                    started.SetResult();
                    await decided.Task;
                    return "slow";
                }
            );
            Stall();
            var fast = context.Read(
                "fast",
                null,
                async _ =>
                {
                    await started.Task;
                    return await NotInReplay(context, "fast");
                }
            );
            Stall();
            var winner = await await Task.WhenAny(slow, fast);
            decided.SetResult();
            return winner;

            // Holds the thread for longer than the replay's timers, as a busy machine may.
            void Stall() => SpinWait.SpinUntil(() => context is not TestAgentContext || slow.IsCompleted, 400);
        }

        (await ReplayAsync(await recorder.RecordAsync(Code), Code)).ShouldBe("fast");
    }

    [Fact]
    public async Task A_model_call_that_the_agent_timed_out_is_cancelled_again()
    {
        await using var silent = ScriptedProvider.Start(
            async (_, token) =>
            {
                await Task.Delay(Timeout.Infinite, token);
                return Reply.Text("Too late.");
            }
        );
        async Task<string> Code(Order order, AgentContext context)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1));
            try
            {
                return (await context.Model(silent.Client(WireFormat.OpenAIChat)).GetResponseAsync("Hello", null, limit.Token)).Text;
            }
            catch (OperationCanceledException) when (limit.IsCancellationRequested)
            {
                return "gave up";
            }
        }

        (await ReplayAsync(await recorder.RecordAsync(Code), Code)).ShouldBe("gave up");
    }

    private static Task<ReplayDivergedException> DivergesAsync(string file, Code code) =>
        Should.ThrowAsync<ReplayDivergedException>(ReplayAsync(file, code));

    private static Task<string> PayAsync(AgentContext context, int cents) =>
        context.Effect("pay", EffectClass.Irreversible, new { cents }, (_, _) => NotInReplay(context, "paid"));

    private async Task<string> AskAsync(AgentContext context, string system, string user, ChatOptions? options = null)
    {
        var model = context is TestAgentContext ? TestAgentContext.OfflineModel : provider.Client(WireFormat.OpenAIChat);
        return (await context.Ask(model, [new(ChatRole.System, system), new(ChatRole.User, user)], options)).Text;
    }
}
