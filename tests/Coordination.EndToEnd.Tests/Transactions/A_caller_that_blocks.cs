using System.Reflection;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Transactions;

/// <summary>A blocked caller deadlocks if a continuation is posted to it. These tests count such continuations, so that a failure does not hang.</summary>
[Trait("needs", "servers")]
public sealed class A_caller_that_blocks(Shop shop) : IClassFixture<Shop>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Is_not_needed_to_complete_any_method_of_a_client(bool hasScheduler)
    {
        await using var services = shop.Client();
        await using var connection = await shop.Database.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await using var context = new DbContext(new DbContextOptionsBuilder().UseNpgsql(connection).Options);
        var run = await shop.Fleet.SubmitAsync(Shop.Ship("1"));
        await shop.Fleet.EndsAsync([run]);
        object[] values =
        [
            "ship",
            run,
            1L,
            TimeSpan.FromMilliseconds(50),
            Shop.Ship("2"),
            new AgentContract<JsonElement, JsonElement>("nobody"),
            JsonElement.Parse("{}"),
            new RunHandle<JsonElement>(run),
            connection,
            transaction,
            context,
            BudgetScope.Agent("shipper"),
            BudgetPeriod.Day,
            AdmissionScope.Caller,
            new AdmissionLimits { UsdPerDay = 100 },
            CancellationToken.None,
            StopTarget.Tool("unused"),
            new ScheduleOptions { Cron = "0 0 1 1 *" },
            new Dictionary<string, ModelPrice> { ["model"] = new(1, 1) },
            new BallotRequest
            {
                Policy = "ship",
                Question = "Ship?",
                Options = [new BallotOption { Name = "yes" }, new BallotOption { Name = "no" }],
            },
        ];
        var methods = typeof(RunClient)
            .Assembly.GetExportedTypes()
            .Where(type => type.Name.EndsWith("Client", StringComparison.Ordinal))
            .SelectMany(type => type.GetMethods())
            .Where(method => method.Name.EndsWith("Async", StringComparison.Ordinal))
            .Select(method =>
                method.IsGenericMethod
                    ? method.MakeGenericMethod([.. method.GetGenericArguments().Select(_ => typeof(JsonElement))])
                    : method
            )
            .ToList();
        var deadlocks = new List<string>();

        foreach (var method in methods)
        {
            var client = services.GetRequiredService(method.DeclaringType!);
            object?[] arguments = [.. method.GetParameters().Select(parameter => Argument(parameter, values))];
            if (await PostsAsync(hasScheduler, () => BlockOn(method.Invoke(client, arguments))) > 0)
                deadlocks.Add($"{method.DeclaringType!.Name}.{method.Name}");
        }

        methods.Count.ShouldBeGreaterThan(40);
        deadlocks.ShouldBeEmpty();
    }

    [Fact]
    public async Task Is_not_needed_to_check_the_schema()
    {
        await using var services = shop.Client();

        (await PostsAsync(hasScheduler: false, () => BlockOn(services.GetRequiredService<SchemaMigrator>().EnsureCurrentAsync()))).ShouldBe(
            0
        );
    }

    private static object? Argument(ParameterInfo parameter, object[] values) =>
        parameter.Name is "usd" or "usdPerDay" ? 100m
        : parameter.IsOptional ? parameter.DefaultValue
        : values.First(parameter.ParameterType.IsInstanceOfType);

    private static void BlockOn(object? result)
    {
        if (result is IAsyncEnumerable<FeedEvent> feed)
        {
            feed.ToBlockingEnumerable().ToList().ShouldNotBeEmpty();
            return;
        }
        // An error from the database, such as a missing schedule or ballot table, also completes the call.
        Task.WaitAny([(Task)result!], Fleet.Soon).ShouldBe(0);
    }

    private static async Task<int> PostsAsync(bool hasScheduler, Action call)
    {
        var context = new CountingContext();
        await Task.Factory.StartNew(
            () =>
            {
                SynchronizationContext.SetSynchronizationContext(hasScheduler ? null : context);
                call();
                SynchronizationContext.Current.ShouldBe(hasScheduler ? null : context);
            },
            CancellationToken.None,
            hasScheduler ? TaskCreationOptions.None : TaskCreationOptions.HideScheduler,
            new PostingScheduler(context)
        );
        // The first post started the call.
        return context.Posts - 1;
    }

    private sealed class CountingContext : SynchronizationContext
    {
        private int posts;

        public int Posts => Volatile.Read(ref posts);

        public override void Post(SendOrPostCallback d, object? state)
        {
            Interlocked.Increment(ref posts);
            base.Post(d, state);
        }
    }

    private sealed class PostingScheduler(SynchronizationContext context) : TaskScheduler
    {
        protected override void QueueTask(Task task) => context.Post(_ => TryExecuteTask(task), null);

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

        protected override IEnumerable<Task> GetScheduledTasks() => [];
    }
}
