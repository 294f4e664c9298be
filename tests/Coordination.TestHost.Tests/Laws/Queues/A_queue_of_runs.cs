using System.Collections.Concurrent;
using Coordination.Operations;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>The operations of <see cref="Any_history"/> on concurrency limits, without the rest of a history. On servers they run under a team's login.</summary>
[Trait("kind", "counterexample"), Trait("tier", "ci"), Trait("tier", "wide"), Trait("req", "BKP-02")]
public sealed class A_queue_of_runs(ITestOutputHelper output)
{
    private static readonly History Empty = new(Seed: 0, Installation.KeepEnded, []) { Defaults = TestDefaults.Newest };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Starts_as_many_as_its_limit_in_order_whatever_happens()
    {
        var batches = Enumerable
            .Range(TestSeed.First(0), TestSize.Of(40, 2_000))
            .Select(seed => Empty with { Seed = seed, Operations = [Crowd.Draw(new Random(seed))] })
            .Chunk(Any_history.HistoriesPerInstallation);
        var trials = new ConcurrentQueue<Trial>();
        await Parallel.ForEachAsync(
            batches,
            new ParallelOptions { MaxDegreeOfParallelism = 4 },
            async (batch, _) => (await Any_history.RunAsync(batch)).ForEach(trials.Enqueue)
        );

        output.WriteLine(SuiteFigure.Line(trials.Count, "histories"));
        var failures = trials.Where(trial => trial.Violation is not null).ToList();
        Assert.True(failures is [], $"{failures.Count} histories break a law.\n{string.Join('\n', failures.Take(10))}");
    }

    [Fact, Trait("needs", "servers")]
    public async Task Does_so_on_servers()
    {
        await using var installation = await ServerInstallation.StartAsync();
        var crowd = new Crowd(1, [.. Enum.GetValues<Incident>().SelectMany(incident => new[] { Incident.Submit, incident })]);

        await KeepsTheLawsAsync(installation, crowd);

        var imports = new Imports(installation);
        await imports.LimitAsync(atOnce: 1);
        var brief = await imports.SubmitAsync(Imports.Keys[0], deadline: TimeSpan.FromSeconds(3));
        await imports.CheckAsync();
        await imports.SubmitAsync(Imports.Keys[0]);
        imports.Ended(brief);
        await imports.CheckAsync();
        await imports.DrainAsync();
    }

    [Fact]
    public async Task Of_one_changes_no_result_of_child_runs_locks_questions_and_interrupted_turns()
    {
        await using var installation = await EmbeddedInstallation.StartAsync(Empty);

        await KeepsTheLawsAsync(installation, Programs());
    }

    [Fact, Trait("needs", "servers")]
    public async Task Of_one_changes_no_result_on_servers()
    {
        await using var installation = await ServerInstallation.StartAsync();

        await KeepsTheLawsAsync(installation, Programs());
    }

    [Fact]
    public async Task Takes_a_delayed_run_only_at_its_start_time()
    {
        await using var installation = await EmbeddedInstallation.StartAsync(Empty);
        var imports = new Imports(installation);
        await imports.LimitAsync(atOnce: 1);
        var options = new SubmitOptions { FairnessKey = "acme", StartAt = installation.Now.AddMinutes(10) };
        Guid delayed = await installation.Runs.SubmitAsync(Archive.Importer, new("a file"), options, cancellationToken: Token);
        var (running, waiting) = (await SubmitAsync(imports), await SubmitAsync(imports));

        await installation.PassAsync(TimeSpan.FromMinutes(11));
        await imports.FinishAsync(running);
        await imports.CheckAsync();
        await imports.FinishAsync(waiting);
        await installation.PassAsync(TimeSpan.FromSeconds(1));

        installation.Archive.Calls.ShouldBe([(running, true), (running, false), (waiting, true), (waiting, false), (delayed, true)]);
    }

    [Fact]
    public async Task Takes_a_turn_only_when_it_is_current_and_lets_a_message_interrupt_it_there()
    {
        await using var installation = await EmbeddedInstallation.StartAsync(Empty);
        var imports = new Imports(installation);
        await imports.LimitAsync(atOnce: 1);
        var (chat, options) = (installation.Runs.Conversation(Archive.Importer, "chat"), new SubmitOptions { FairnessKey = "acme" });
        var running = await SubmitAsync(imports);
        Guid first = await chat.SendAsync(new("one"), "1", options, Token);
        await chat.SendAsync(new("two"), "2", options, Token);
        await imports.CheckAsync();
        (await QueuedAsync(installation)).ShouldBe([first]);

        Guid third = await chat.SendAsync(new("three"), "3", options with { WhenBusy = WhenBusy.Interrupt }, Token);
        await imports.CheckAsync();
        (await QueuedAsync(installation)).ShouldBe([third]);
        await imports.FinishAsync(running);
        await installation.PassAsync(TimeSpan.FromSeconds(1));

        installation.Archive.Calls.ShouldBe([(running, true), (running, false), (third, true)]);
    }

    [Fact]
    public async Task Whose_limit_is_removed_starts_all_its_runs()
    {
        await using var installation = await EmbeddedInstallation.StartAsync(Empty);
        var imports = new Imports(installation);
        await imports.LimitAsync(atOnce: 1);
        for (var run = 0; run < 4; run++)
            await SubmitAsync(imports);

        await imports.LimitAsync(atOnce: null);
        await imports.CheckAsync();

        imports.Running.Count.ShouldBe(4);
        await imports.DrainAsync();
    }

    [Fact]
    public async Task Keeps_a_run_from_erasure_until_it_is_cancelled_and_then_keeps_nothing_of_its_key()
    {
        await using var installation = await EmbeddedInstallation.StartAsync(Empty);
        var (imports, key) = (new Imports(installation), "a-customer-to-forget");
        await imports.LimitAsync(atOnce: 1);
        var (running, waiting) = (await SubmitAsync(imports, key), await SubmitAsync(imports, key));
        var erasure = installation.Operator.GetRequiredService<ErasureClient>();

        (await erasure.EraseRunAsync(waiting, cancellationToken: Token)).Refusals.ShouldNotBeEmpty();
        await imports.CancelAsync(waiting);
        await imports.CheckAsync();
        await imports.DrainAsync();

        (await erasure.EraseRunAsync(waiting, cancellationToken: Token)).Refusals.ShouldBeEmpty();
        (await erasure.EraseRunAsync(running, cancellationToken: Token)).Refusals.ShouldBeEmpty();
        (await installation.FindAsync([key])).ShouldBeEmpty();
    }

    private static async Task<Guid> SubmitAsync(Imports imports, string key = "acme")
    {
        var run = await imports.SubmitAsync(key);
        await imports.CheckAsync();
        return run;
    }

    private static Task<IReadOnlyList<Guid>> QueuedAsync(Installation installation) =>
        installation
            .Operator.GetRequiredService<IUnitOfWorkFactory>()
            .QueryAsync(
                $"SELECT run_id FROM coordination.coord_v1_waits WHERE reason = 'concurrency-limit'",
                row => row.Id("run_id"),
                Token
            );

    private static async Task KeepsTheLawsAsync(Installation installation, Operation operation)
    {
        var trial = await Trial.RunAsync(Empty with { Operations = [operation] }, installation);

        Assert.True(trial.Violation is null, $"{trial}");
    }

    /// <summary>The sagas call child runs of their own agent type, lock records, and are compensated. The other tests run them without a limit.</summary>
    private static OneAtATime Programs()
    {
        var count = 0;
        return new([
            .. A_saga.Histories.Values,
            New(Channel.Submission, Fate.WaitsBeforePaying),
            new AnswerAll(),
            New(Channel.Hosted, Fate.WaitsAfterPaying),
            New(Channel.Hosted, Fate.Completes),
            new AnswerAll(),
            New(Channel.Handwritten, Fate.WaitsAfterPaying),
            New(Channel.Handwritten, Fate.Completes) with
            {
                WhenBusy = WhenBusy.Interrupt,
            },
        ]);

        Send New(Channel channel, Fate fate) => new(new Request(++count, channel, count, count, fate));
    }
}
