using System.Text;
using System.Text.Json;

namespace Coordination.Workers.Tests.Effects;

public sealed class A_shown_value
{
    private readonly MemoryJournal journal = new(TimeProvider.System);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Is_stored_once_if_a_loop_does_not_change_it()
    {
        var context = new TestAgentContext(journal);

        for (var poll = 0; poll < 5; poll++)
        {
            context.Show("status", "waiting");
            await ReadAsync(context, poll);
        }

        (await StoredAsync(context)).ShouldBe(["\"waiting\""]);
    }

    [Fact]
    public async Task Is_not_stored_again_by_a_replay()
    {
        var context = new TestAgentContext(journal);
        await CountAsync(context, to: 3);

        var next = await context.NextAttemptAsync();
        await CountAsync(next, to: 4);

        (await StoredAsync(next)).ShouldBe(["1", "2", "3", "4"]);
    }

    [Fact]
    public async Task Can_be_added_to_a_step_that_waits()
    {
        var context = new TestAgentContext(journal) { StrictReplay = true };
        await Should.ThrowAsync<InputRequiredException>(ReadAndAskAsync(context, shows: false));

        var next = await context.NextAttemptAsync();
        var question = await Should.ThrowAsync<InputRequiredException>(ReadAndAskAsync(next, shows: true));

        question.QuestionId.ShouldBe("go");
        (await StoredAsync(next)).ShouldBe(["2"]);

        static async Task ReadAndAskAsync(AgentContext context, bool shows)
        {
            for (var number = 1; number <= 2; number++)
            {
                if (shows)
                    context.Show("count", number);
                await context.Session.FlushAsync();
                await ReadAsync(context, number);
            }

            await context.AskPersonAsync<bool>("go", new("Go on?"), Token);
        }
    }

    [Fact]
    public async Task Of_a_function_that_a_replay_skips_is_not_replaced_by_an_older_one()
    {
        var context = new TestAgentContext(journal);
        await UploadAsync(context);

        var next = await context.NextAttemptAsync();
        await UploadAsync(next);
        await ReadAsync(next, 1);

        (await StoredAsync(next)).ShouldBe(["0", "100"]);
        next.Shown<int>("percent").ShouldBe(100);

        static async Task UploadAsync(AgentContext context)
        {
            context.Show("percent", 0);
            await context.Effect(
                "upload",
                EffectClass.Idempotent,
                new { },
                (_, _) =>
                {
                    context.Show("percent", 100);
                    return Task.CompletedTask;
                }
            );
        }
    }

    [Fact]
    public async Task Of_a_function_is_stored_with_its_result_while_a_parallel_function_still_replays()
    {
        var context = new TestAgentContext(journal);
        await Should.ThrowAsync<InputRequiredException>(CallAsync(context, "check", () => AskAsync(context)));

        var next = await context.NextAttemptAsync();
        var (hasBegun, mayReplay) = (new TaskCompletionSource(), new TaskCompletionSource());
        var check = CallAsync(
            next,
            "check",
            async () =>
            {
                hasBegun.SetResult();
                await mayReplay.Task;
                await AskAsync(next);
            }
        );
        await CallAsync(
            next,
            "upload",
            async () =>
            {
                await hasBegun.Task;
                next.Show("percent", 100);
            }
        );

        // A crash at this point would leave the result, and no replay would enter the function again.
        (await journal.LoadAsync(Token))
            .Select(JournalKind.ShownNameIn)
            .ShouldContain("percent");
        mayReplay.SetResult();
        await Should.ThrowAsync<InputRequiredException>(check);

        static Task CallAsync(AgentContext context, string name, Func<Task> function) =>
            context.Effect(name, EffectClass.Idempotent, new { }, (_, _) => function());

        static async Task AskAsync(AgentContext context)
        {
            await ReadAsync(context, 1);
            await context.AskPersonAsync<bool>("go", new("Go on?"), Token);
        }
    }

    [Fact]
    public async Task Of_a_loop_that_a_checkpoint_skips_is_not_replaced_by_an_older_one()
    {
        var context = new TestAgentContext(journal);
        await ShipAsync(context, orders: 2);

        var next = await context.NextAttemptAsync();
        await ShipAsync(next, orders: 2);
        await ReadAsync(next, 1);

        (await StoredAsync(next)).ShouldBe(["1", "2"]);

        static async Task ShipAsync(AgentContext context, int orders)
        {
            context.Show("shipped", 0);
            for (var order = context.Kept("next", 0); order < orders; order++)
            {
                context.Show("shipped", order + 1);
                await context.KeepAsync("next", order + 1);
            }
        }
    }

    [Fact]
    public async Task Of_a_loop_is_not_replaced_by_its_start_when_a_parallel_loop_has_skipped_further()
    {
        var context = new TestAgentContext(journal);
        await Task.WhenAll(LoopAsync(context, "long", turns: 4), LoopAsync(context, "short", turns: 2));
        await ReadAsync(context, 1);

        var next = await context.NextAttemptAsync();
        await Task.WhenAll(LoopAsync(next, "long", turns: 4), LoopAsync(next, "short", turns: 2));
        await ReadAsync(next, 1);
        await ReadAsync(next, 2);

        (next.Shown<int>("long"), next.Shown<int>("short")).ShouldBe((4, 2));

        static async Task LoopAsync(AgentContext context, string name, int turns)
        {
            context.Show(name, 0);
            for (var turn = context.Kept(name, 0); turn < turns; turn++)
            {
                await context.Read(name, new { turn }, _ => Task.FromResult(turn));
                context.Show(name, turn + 1);
                await context.KeepAsync(name, turn + 1);
            }

            await context.Read(name, new { turns }, _ => Task.FromResult(turns));
        }
    }

    [Fact]
    public async Task That_skipped_code_has_set_back_to_the_stored_one_stays_so()
    {
        var context = new TestAgentContext(journal);
        await PollAsync(context);

        var next = await context.NextAttemptAsync();
        await PollAsync(next);
        await ReadAsync(next, 3);

        next.Shown<string>("status").ShouldBe("idle");

        static async Task PollAsync(AgentContext context)
        {
            context.Show("status", "idle");
            await context.Session.FlushAsync();
            await ReadAsync(context, 1);
            context.Show("status", "starting");
            if (!context.Kept("started", false))
            {
                context.Show("status", "idle");
                await context.KeepAsync("started", true);
            }

            await ReadAsync(context, 2);
        }
    }

    [Fact]
    public async Task Of_a_retry_that_takes_a_shorter_path_counts_once_the_step_goes_on()
    {
        var context = new TestAgentContext(journal);
        Array.ForEach(["working", "trying again", "failed"], status => context.Show("status", status));

        var next = await context.NextAttemptAsync();
        next.Show("status", "done");
        (await StoredAsync(next)).ShouldBe(["\"failed\""]);
        next.Shown<string>("status").ShouldBe("done");
        await ReadAsync(next, 1);

        (await StoredAsync(next)).ShouldBe(["\"failed\"", "\"done\""]);
    }

    [Fact]
    public async Task Is_ignored_after_the_agent_has_caught_a_suspension()
    {
        var context = new TestAgentContext(journal);
        context.Show("status", JsonElement.Parse("\"asking\""));
        await Should.ThrowAsync<InputRequiredException>(() => context.AskPersonAsync<bool>("go", new("Go on?"), Token));

        context.Show("status", "failed");

        context.Shown<string>("status").ShouldBe("asking");
        context.Shown<string>("other").ShouldBeNull();
    }

    [Fact]
    public void Is_refused_past_a_limit()
    {
        var context = new TestAgentContext();
        context.Show(new string('n', 100), new string('x', (64 * 1024) - 2));
        foreach (var name in Enumerable.Range(1, 99))
            context.Show($"{name}", name);

        Should.Throw<ArgumentException>(() => context.Show("1", new string('x', 64 * 1024))).Message.ShouldContain("can be shown");
        Should.Throw<ArgumentException>(() => context.Show("100", 0)).Message.ShouldContain("100 names");
        foreach (var name in new[] { "", " ", "a\0", "\ud800", new string('n', 101) })
            Should.Throw<ArgumentException>(() => context.Show(name, 0)).Message.ShouldContain("1 to 100 characters");
        context.Shown<int>("1").ShouldBe(1);
    }

    [Fact]
    public void Is_refused_in_an_inline_agent()
    {
        var context = new StepContext(progress: null)
        {
            RunId = Guid.Empty,
            StepId = "step",
            Attempt = 1,
            AgentType = "quick",
            Tenant = "default",
            Logger = Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance,
        };

        Should.Throw<InvalidOperationException>(() => context.Show("status", 1)).Message.ShouldContain("Remove AgentOptions.Inline");
    }

    private static Task<int> ReadAsync(AgentContext context, int number) =>
        context.Read("stock", new { number }, _ => Task.FromResult(number));

    /// <summary>Flushes the journal after each value, as the timer may.</summary>
    private static async Task CountAsync(AgentContext context, int to)
    {
        for (var number = 1; number <= to; number++)
        {
            context.Show("count", number);
            await context.Session.FlushAsync();
            await ReadAsync(context, number);
        }
    }

    private async Task<IEnumerable<string>> StoredAsync(AgentContext context)
    {
        await context.Session.FlushAsync();
        var records = await journal.LoadAsync(Token);
        return records
            .Where(record => JournalKind.ShownNameIn(record) is not null)
            .Select(record => Encoding.UTF8.GetString(record.Result!));
    }
}
