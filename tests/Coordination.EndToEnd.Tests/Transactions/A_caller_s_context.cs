using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Transactions;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Transactions;

public sealed class A_caller_s_context
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(20);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Does_not_reach_the_group_that_its_item_starts_and_is_intact_afterwards(bool suppressesFlow)
    {
        var local = new AsyncLocal<string>();
        string Seen() =>
            $"{local.Value}|{Activity.Current?.OperationName}|{CultureInfo.CurrentCulture.NumberFormat.NegativeSign}"
            + $"|{SynchronizationContext.Current is Blocked}|{TaskScheduler.Current == TaskScheduler.Default}";
        string? inGroup = null;
        var gatherer = new Gatherer<int>(lanes: 1, most: 1, TimeProvider.System, _ => Task.FromResult(inGroup = Seen()));

        var afterwards = await Task.Factory.StartNew(
            () =>
            {
                local.Value = "mine";
                using var activity = new Activity("request").Start();
                CultureInfo.CurrentCulture = new CultureInfo("") { NumberFormat = { NegativeSign = "~" } };
                using var context = new Blocked();
                using var flow = suppressesFlow ? ExecutionContext.SuppressFlow() : default(AsyncFlowControl?);
                gatherer.Add(1);
                return Seen();
            },
            Ct,
            TaskCreationOptions.None,
            new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler
        );

        inGroup.ShouldBe("||-|False|True");
        afterwards.ShouldBe("mine|request|~|True|False");
    }

    [Fact]
    public async Task Does_not_stay_in_an_embedded_host_that_it_starts_inside_a_scope()
    {
        // The first transaction of a process creates the timer of System.Transactions, which then ticks in that transaction's execution context.
        new TransactionScope().Dispose();
        var caller = new Caller();
        await using var shop = await caller.RunAsync(async () =>
        {
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            var started = new EmbeddedShop();
            await started.Host.StartAsync(Ct);
            await started.ShipOneAsync();
            return started;
        });

        await caller.ShouldBeAbsentFromAsync(async () =>
        {
            await shop.ShipOneAsync();
            // Long enough for the outbox sweep to poll.
            await Should.ThrowAsync<TimeoutException>(shop.Runs.WaitAsync(Guid.NewGuid(), TimeSpan.FromMilliseconds(250), Ct));
        });
    }

    [Fact]
    public async Task Does_not_stay_in_the_polling_that_serves_other_waiters()
    {
        await using var shop = new EmbeddedShop();
        await shop.Host.StartAsync(Ct);
        using var first = new CancellationTokenSource();
        using var second = new CancellationTokenSource();
        var caller = new Caller();
        var starts = await caller.RunAsync(() => Task.FromResult<Task>(shop.Runs.WaitAsync(Guid.NewGuid(), Soon, first.Token)));
        var keepsPolling = shop.Runs.WaitAsync(Guid.NewGuid(), TimeSpan.FromMinutes(5), second.Token);
        await first.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(starts);

        await caller.ShouldBeAbsentFromAsync(() =>
            Should.ThrowAsync<TimeoutException>(shop.Runs.WaitAsync(Guid.NewGuid(), TimeSpan.FromMilliseconds(150), Ct))
        );

        await second.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(keepsPolling);
    }

    [Fact]
    public async Task That_is_blocked_holds_up_no_other_writer_of_the_file()
    {
        await using var shop = new EmbeddedShop();
        await shop.Host.StartAsync(Ct);
        var other = shop.Host.Services.GetRequiredService<IUnitOfWorkFactory>().Create();
        await other.GetTransactionAsync(Ct);
        Task<Guid> blocked;
        var context = new Blocked();
        using (context)
            blocked = shop.Runs.SubmitAsync(Shop.Ship("1"), cancellationToken: Ct);
        await other.DisposeAsync();

        try
        {
            await shop.ShipOneAsync().WaitAsync(Soon, Ct);
        }
        finally
        {
            await Eventually.Until(() => context.RunPosted() && blocked.IsCompleted, Soon, "the blocked caller's submission", Ct);
        }
    }

    /// <summary>The context of a user interface whose thread is busy. It is the current one until it is disposed.</summary>
    private sealed class Blocked : SynchronizationContext, IDisposable
    {
        private readonly SynchronizationContext? before = Current;
        private readonly ConcurrentQueue<Action> posted = new();

        public Blocked() => SetSynchronizationContext(this);

        public override void Post(SendOrPostCallback d, object? state) => posted.Enqueue(() => d(state));

        public bool RunPosted()
        {
            while (posted.TryDequeue(out var action))
                action();
            return true;
        }

        public void Dispose() => SetSynchronizationContext(before);
    }
}
