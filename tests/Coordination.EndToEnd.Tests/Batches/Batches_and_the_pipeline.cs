using System.Collections.Concurrent;
using System.Diagnostics;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using MassTransit;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Batches;

[Collection<NoOtherTest>]
[Trait("needs", "servers"), Trait("run", "alone")]
[Trait("tier", "wide")]
public sealed class Batches_and_the_pipeline
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Write_the_same_rows_and_messages_for_the_same_history()
    {
        await using var batched = await StartAsync(_ => { });
        await using var piped = await StartAsync(
            _ => { },
            engine: engine => engine.ConfigureBus(bus => bus.AddReceiveObserver<Observer>())
        );
        await Task.WhenAll(PathTrial.RecordMessagesAsync(batched), PathTrial.RecordMessagesAsync(piped));

        foreach (var seed in Enumerable.Range(TestSeed.First(1), TestSize.Of(2, 40)))
        {
            var both = await Task.WhenAll(new PathTrial(batched, seed).RunAsync(), new PathTrial(piped, seed).RunAsync());
            foreach (var (inBatches, inPipeline) in both[0].Zip(both[1]))
            {
                // The descriptions are long, so a failure shows only the place where they begin to differ.
                var from = Math.Max(0, inBatches.AsSpan().CommonPrefixLength(inPipeline) - 200);
                string Excerpt(string text) => text[from..Math.Min(text.Length, from + 300)];
                Excerpt(inBatches).ShouldBe(Excerpt(inPipeline), $"{TestSeed.Variable}={seed}");
            }
        }

        batched.All<PersistenceMetrics>().ShouldAllBe(process => process.BatchedTotal > 50);
        piped.All<PersistenceMetrics>().ShouldAllBe(process => process.BatchedTotal == 0);
    }

    [Fact]
    public async Task A_message_that_the_database_refuses_fails_alone()
    {
        await using var fleet = await StartAsync(_ => { });
        await fleet.Units.ExecuteAsync(new Statement("ALTER TABLE coordination.run ADD CHECK (name <> 'poison')"), Token);

        var runs = await Task.WhenAll(
            Enumerable.Range(0, 40).Select(i => fleet.SubmitAsync(Courier.Chain(2, i == 20 ? "poison" : "good")))
        );

        (await fleet.EndsAsync(runs.Except([runs[20]]))).ShouldAllBe(run => run.Status == "completed");
        await fleet.UntilAsync(1, "dead_letter", $"group_id = '{runs[20]}'");
        (await fleet.CountAsync("dead_letter", "TRUE")).ShouldBe(1);
    }

    [Fact]
    public async Task A_host_does_not_overwrite_a_cached_run_that_another_host_has_changed()
    {
        await using var fleet = await Fleet.StartAsync(Token, runs => runs.AgentTypes.Add("payer"));
        var paying = new TaskCompletionSource();
        var bank = new Bank { Pay = (_, _) => paying.Task };
        await fleet.WorkAsync(Payer.With(bank), "payer");
        var run = await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("one")));
        await Eventually.Until(() => !bank.Begun.IsEmpty, Fleet.Soon, "the step to start", Token);

        await fleet.Units.ExecuteAsync(new Statement("UPDATE coordination.run SET version = version + 5"), Token);
        paying.SetResult();

        (await fleet.Runs.WaitAsync(run, Fleet.Soon, Token)).Status.ShouldBe("completed");
        (await fleet.CountAsync("run", "version = 7")).ShouldBe(1);
    }

    [Fact]
    public async Task An_observer_that_is_connected_later_sees_every_message_from_then_on()
    {
        // Without isolation, the application can reach the bus.
        await using var fleet = await StartAsync(_ => { }, "0.5");
        await fleet.EndsAsync([await fleet.SubmitAsync(Courier.Chain(3))]);
        var observer = new Observer();

        using var connection = fleet.All<IBus>()[0].ConnectReceiveObserver(observer);
        await fleet.EndsAsync([await fleet.SubmitAsync(Courier.Chain(3))]);

        observer.Contracts.Count(contract => contract.StartsWith("step.completed", StringComparison.Ordinal)).ShouldBe(3);
    }

    [Theory, InlineData("0.5", false), InlineData(TestDefaults.Newest, true)]
    public async Task Exported_telemetry_leaves_the_batches_on_under_the_new_defaults(string defaults, bool hasBatches)
    {
        var spans = new ConcurrentBag<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "MassTransit" or PersistenceMetrics.Name,
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Add,
        };
        ActivitySource.AddActivityListener(listener);
        await using var fleet = await StartAsync(_ => { }, defaults);
        // Without a caller's trace, each try to handle a submission begins one, and a batch may leave the submission to the pipeline.
        using var caller = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
        var run = await fleet.SubmitAsync(Courier.Chain(3));

        await fleet.EndsAsync([run]);

        fleet.All<PersistenceMetrics>().ShouldAllBe(process => process.BatchedTotal > 0 == hasBatches);
        var own = spans.Where(span => $"{span.GetTagItem("coordination.run_id")}" == $"{run}").ToList();
        own.Count.ShouldBeGreaterThan(3);
        own.Where(span => span.TraceId != caller.TraceId).Select(span => span.DisplayName).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_worker_that_claims_ahead_never_runs_more_steps_than_it_has_slots()
    {
        await using var fleet = await Fleet.StartAsync(Token, runs => runs.QueueAllowance = Fleet.Soon);
        var (running, counts) = (0, new ConcurrentBag<int>());
        var bank = new Bank
        {
            Pay = async (_, _) =>
            {
                counts.Add(Interlocked.Increment(ref running));
                await Task.Yield();
                Interlocked.Decrement(ref running);
            },
        };
        var worker = await fleet.WorkAsync(Payer.With(bank, agent => agent.Concurrency = 2), "payer");
        var ahead = worker.Services.GetRequiredService<AgentRegistration>().Slots.Ahead;
        for (var step = 0; step < 300; step++)
            ahead.Measure(TimeSpan.Zero);

        var runs = await Task.WhenAll(
            Enumerable.Range(0, 200).Select(i => fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill($"{i}"))))
        );

        (await fleet.EndsAsync(runs)).ShouldAllBe(run => run.Status == "completed");
        bank.Payments.Count.ShouldBe(200);
        counts.Max().ShouldBeLessThanOrEqualTo(2);
    }

    private static async Task<Fleet> StartAsync(
        Action<IServiceCollection> each,
        string? defaults = null,
        Action<CoordinationBuilder>? engine = null
    )
    {
        var fleet = await Fleet.StartAsync(Token, runs => runs.QueueAllowance = Fleet.Soon, each, defaults, engine);
        await fleet.WorkAsync(services => services.AddAgent<Courier>(Courier.Type, agent => agent.Concurrency = 128), Courier.Type);
        return fleet;
    }

    private sealed class Observer : IReceiveObserver
    {
        public ConcurrentQueue<string> Contracts { get; } = new();

        public Task PreReceive(ReceiveContext context)
        {
            Contracts.Enqueue(context.TransportHeaders.Get<string>(Coordination.Contracts.EnvelopeHeaders.Contract) ?? "");
            return Task.CompletedTask;
        }

        public Task PostReceive(ReceiveContext context) => Task.CompletedTask;

        public Task PostConsume<T>(ConsumeContext<T> context, TimeSpan duration, string consumerType)
            where T : class => Task.CompletedTask;

        public Task ConsumeFault<T>(ConsumeContext<T> context, TimeSpan duration, string consumerType, Exception exception)
            where T : class => Task.CompletedTask;

        public Task ReceiveFault(ReceiveContext context, Exception exception) => Task.CompletedTask;
    }
}
