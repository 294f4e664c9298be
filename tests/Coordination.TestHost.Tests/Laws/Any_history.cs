using System.Collections.Concurrent;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>
/// The laws of requests, on the whole product: whatever happens between a request and its repeat, it is paid once, and nothing is forgotten or stuck.
/// A seed determines a history but not the order of threads, so a failure of a race may need several runs to recur.
/// </summary>
[Trait("kind", "counterexample")]
[Trait("run", "alone")]
[Trait("tier", "ci")]
public sealed class Any_history(ITestOutputHelper output)
{
    /// <summary>Starting a host costs as much as several operations, so histories follow each other on one, each with its own customer.</summary>
    internal const int HistoriesPerInstallation = 10;

    /// <summary>The share of the histories that must contain each operation and reach each <see cref="Outcome"/>.</summary>
    private const int LeastPercent = 1;

    [Fact]
    public async Task Keeps_the_laws()
    {
        var histories = Enumerable.Range(TestSeed.First(0), TestSize.Of(100, 2_000)).Select(Generator.Draw).ToList();
        var batches = histories
            .GroupBy(history => (history.KeepConversations, history.KeepsAnswers, history.Defaults))
            .SelectMany(alike => alike.Chunk(HistoriesPerInstallation));
        var trials = new ConcurrentQueue<Trial>();
        await Parallel.ForEachAsync(
            batches,
            new ParallelOptions { MaxDegreeOfParallelism = 5 },
            async (batch, _) => (await RunAsync(batch)).ForEach(trials.Enqueue)
        );

        var reached = Coverage(trials);
        output.WriteLine(string.Join('\n', reached.Select(one => $"{one.Value, 5} {one.Key}")));
        output.WriteLine(SuiteFigure.Line(trials.Count, "histories"));
        output.WriteLine(SuiteFigure.Line(trials.Sum(trial => trial.Applied.Count), "operations"));
        output.WriteLine(SuiteFigure.Line(trials.Sum(trial => trial.Jobs.Continuations), "continued runs"));
        var failures = trials.Where(trial => trial.Violation is not null).GroupBy(trial => trial.Violation!.Law).OrderBy(law => law.Key);
        var reports = await Task.WhenAll(failures.Select(ReportAsync));
        Assert.True(reports is [], string.Concat(reports));
        reached.Where(one => one.Value < trials.Count * LeastPercent / 100).ShouldBeEmpty();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task That_repeats_an_erased_submission_without_its_run_stores_no_content(bool isRestored)
    {
        var send = new Send(new Request(1, Channel.Submission, Id: 1, Order: 1, Fate.Completes));
        Operation[] operations = isRestored
            ? [new BackUp(), send, new Erase(), new Restore(WithFile: true), send]
            : [send, new Erase(), new Pass(2 * Installation.KeepEnded), send];

        var trial = (await RunAsync(new History(Seed: 0, Installation.KeepEnded, operations)))[0];

        Assert.True(trial.Violation is null, $"{trial}");
        trial.View.Runs.Values.ShouldHaveSingleItem().Status.ShouldBe(RunInfo.Rejected);
    }

    [Fact]
    public async Task That_leaves_an_effect_in_doubt_beyond_the_retention_of_its_run_can_be_erased()
    {
        Operation[] operations =
        [
            new Send(new Request(1, Channel.Handwritten, Id: 1, Order: 1, Fate.IsInDoubt)),
            new Pass(TimeSpan.FromDays(32)),
            new Erase(),
        ];

        var trial = (await RunAsync(new History(Seed: 0, TimeSpan.FromDays(10), operations)))[0];

        Assert.True(trial.Violation is null, $"{trial}");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task That_repeats_a_turn_from_HTTP_with_the_client_after_a_restore_pays_once(bool withFile)
    {
        var send = new Send(new Request(1, Channel.Handwritten, Id: 1, Order: 1, Fate.Completes));
        Operation[] operations = [new BackUp(), send, new Restore(withFile), send with { InTransaction = true }];

        var trial = (await RunAsync(new History(Seed: 0, Installation.KeepEnded, operations) { UsesHttp = true }))[0];

        Assert.True(trial.Violation is null, $"{trial}");
        trial.Installation.Outside.Calls.Count(call => call.Target == Target.Bank).ShouldBe(2);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task That_repeats_a_lost_request_after_its_clean_up_is_rejected(bool isTurn)
    {
        var channel = isTurn ? Channel.Hosted : Channel.Submission;
        var send = new Send(new Request(1, channel, Id: 1, Order: 1, Fate.WaitsAfterPaying) { Reserves = true });
        Operation[] operations = [new BackUp(), send, new Pass(TimeSpan.FromDays(2)), new Restore(WithFile: true), send];

        var trial = (await RunAsync(new History(Seed: 0, TimeSpan.FromDays(60), operations) { UsesHttp = true }))[0];

        Assert.True(trial.Violation is null, $"{trial}");
        trial.Installation.Outside.Calls.Count(call => call.Target == Target.Bank).ShouldBe(1);
    }

    [Fact]
    public async Task That_repeats_a_rejected_submission_over_HTTP_after_more_than_a_week_pays_once()
    {
        var send = new Send(new Request(1, Channel.Submission, Id: 1, Order: 1, Fate.FailsAfterPaying) { Reserves = true });
        Operation[] operations = [new BackUp(), send, new Restore(WithFile: true), send, new Pass(TimeSpan.FromDays(11)), send];

        var trial = (await RunAsync(new History(Seed: 0, Installation.KeepEnded, operations) { UsesHttp = true }))[0];

        Assert.True(trial.Violation is null, $"{trial}");
    }

    [Fact]
    public async Task That_cancels_a_run_whose_step_still_returns_undoes_the_reservation()
    {
        var send = new Send(new Request(1, Channel.Submission, Id: 1, Order: 1, Fate.Completes) { Reserves = true });
        Operation[] operations = [new Interrupt(send, Target.Mailer, Crashes: false) { Replies = true }];

        var trial = (await RunAsync(new History(Seed: 0, Installation.KeepEnded, operations)))[0];

        Assert.True(trial.Violation is null, $"{trial}");
        trial.View.Runs.Values.ShouldHaveSingleItem().Status.ShouldBe(RunInfo.Cancelled);
        trial.Oracle.Outcomes.ShouldContain(Outcome.ReleasedAfterCancellation);
    }

    [Fact]
    public async Task That_cancels_a_restored_run_long_after_its_deadline_cleans_up_at_once()
    {
        var send = new Send(new Request(2, Channel.Hosted, Id: 2, Order: 2, Fate.WaitsAfterPaying));
        Operation[] operations = [send, new BackUp(), new Pass(TimeSpan.FromDays(13)), new Restore(true)];
        var history = new History(Seed: 1782, TimeSpan.FromDays(10), operations) { UsesHttp = true, KeepsAnswers = Channel.Handwritten };

        // The cancellation races with the overdue timer of the deadline, and wins about two times in three.
        for (var race = 0; race < 3; race++)
        {
            var trial = (await RunAsync(history))[0];

            Assert.True(trial.Violation is null, $"{trial}");
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task That_loses_an_answer_in_a_restore_names_its_run_unless_it_was_an_approval(bool approves)
    {
        var send = new Send(new Request(1, Channel.Submission, Id: 1, Order: 1, Fate.WaitsBeforePaying));

        var trial = (
            await RunAsync(new History(Seed: 0, Installation.KeepEnded, [send, new BackUp(), new Answer(approves), new Restore(true)]))
        )[0];

        Assert.True(trial.Violation is null, $"{trial}");
        trial.Oracle.Outcomes.Contains(Outcome.RestoreNamedADenial).ShouldBe(!approves);
    }

    internal static async Task<List<Trial>> RunAsync(params History[] histories)
    {
        List<Trial> trials = [];
        while (trials.Count < histories.Length)
        {
            // A failed history may leave work behind, so the next one gets a new installation.
            await using var installation = await EmbeddedInstallation.StartAsync(histories[0]);
            do trials.Add(await Trial.RunAsync(histories[trials.Count], installation));
            while (trials.Count < histories.Length && trials[^1].Violation is null);
        }

        return trials;
    }

    /// <summary>Shrinks the shortest history that breaks a law, and lists the others.</summary>
    private static async Task<string> ReportAsync(IGrouping<Law, Trial> failures)
    {
        var shortest = failures.OrderBy(trial => trial.Applied.Count).ThenBy(trial => trial.History.Seed).ToList();
        var shrunk = await History.ShrinkAsync(shortest[0], async history => (await RunAsync(history))[0]);
        var others = shortest.Skip(1).Take(20).Select(trial => $"  seed {trial.History.Seed}: {trial.Violation!.Message.Split('\n')[0]}\n");
        return $"\nHistories that break law {(int)failures.Key}: {shortest.Count}\n{shrunk}{string.Concat(others)}";
    }

    /// <summary>Counts the histories with each type of operation and each outcome.</summary>
    private static Dictionary<string, int> Coverage(IReadOnlyCollection<Trial> trials)
    {
        var operations = typeof(Operation)
            .Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(Operation)))
            .Select(type => (type.Name, trials.Count(trial => trial.Applied.Any(type.IsInstanceOfType))));
        var outcomes = Enum.GetValues<Outcome>().Select(one => ($"{one}", trials.Count(trial => trial.Oracle.Outcomes.Contains(one))));
        return operations.Concat(outcomes).ToDictionary();
    }
}
