using System.Collections.Concurrent;
using System.Diagnostics;
using Coordination.EndToEnd.Tests.CommonDay;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Batches;

/// <summary>Keeps the counts of <c>bench/run.sh growth fixed</c>. The limits leave room for the smaller batches of a short run.</summary>
[Collection<NoOtherTest>]
[Trait("needs", "servers"), Trait("run", "alone")]
[Trait("tier", "wide")]
public sealed class A_run_of_five_steps
{
    private const int InFlight = 64;
    private const int Rounds = 4;
#if DEBUG
    private const long MaxBytes = 950_000;
#else
    private const long MaxBytes = 850_000;
#endif

    [Fact]
    public async Task Among_others_needs_few_statements_and_little_memory_and_reads_no_journal()
    {
        await using var fleet = await Fleet.StartAsync(TestContext.Current.CancellationToken);
        await fleet.WorkAsync(services => services.AddAgent<Courier>(Courier.Type, agent => agent.Concurrency = 256), Courier.Type);
        await RepeatAsync(fleet);

        var before = GC.GetTotalAllocatedBytes(precise: true);
        await RepeatAsync(fleet);
        var allocated = GC.GetTotalAllocatedBytes(precise: true) - before;
        var statements = await RecordStatementsAsync(() => RepeatAsync(fleet));

        statements.Where(text => text.Contains("effect_key, args_hash", StringComparison.Ordinal)).ShouldBeEmpty();
        ((double)statements.Count / (InFlight * Rounds)).ShouldBeInRange(1, 12);
        (allocated / (InFlight * Rounds)).ShouldBeLessThan(MaxBytes);
    }

    private static Task RepeatAsync(Fleet fleet) =>
        Task.WhenAll(
            Enumerable
                .Range(0, InFlight)
                .Select(async _ =>
                {
                    for (var round = 0; round < Rounds; round++)
                        (await fleet.Runs.WaitAsync(await fleet.SubmitAsync(Courier.Chain(5)), Fleet.Soon)).Status.ShouldBe("completed");
                })
        );

    /// <summary>Npgsql has one span for a round trip, with the text of all its statements.</summary>
    private static async Task<List<string>> RecordStatementsAsync(Func<Task> work)
    {
        var roundTrips = new ConcurrentQueue<string>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Npgsql",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = span => roundTrips.Enqueue(span.GetTagItem("db.query.text") as string ?? ""),
        };
        ActivitySource.AddActivityListener(listener);
        await work();
        return [.. roundTrips.SelectMany(text => text.Split(';', StringSplitOptions.RemoveEmptyEntries))];
    }
}
