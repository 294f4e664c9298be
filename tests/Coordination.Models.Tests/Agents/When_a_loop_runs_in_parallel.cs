using System.Collections.Concurrent;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Models.Tests.Agents;

public sealed class When_a_loop_runs_in_parallel
{
    private static readonly EffectTool Ship = new("ship", EffectClass.Keyed) { Scope = ["id"] };
    private static readonly Order[] Orders = [.. Enumerable.Range(0, 8).Select(number => new Order($"order-{number}"))];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_pattern_of_the_manual_is_never_held()
    {
        var holds = new ConcurrentQueue<string>();

        await Parallel.ForAsync(
            0,
            TestSize.Of(32, 1_000),
            new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = Token },
            async (_, _) =>
            {
                var shipper = new Shipper();
                if (await HoldOfAsync(context => shipper.ShipAllAsync(context, Orders)) is { } hold)
                    holds.Enqueue(hold);
                else
                    shipper.Keys.Count.ShouldBe(Orders.Length);
            }
        );

        holds.ShouldBeEmpty();
    }

    [Fact]
    public async Task Named_branches_keep_their_values_when_a_replay_starts_them_in_the_opposite_order() =>
        (await HoldOfAsync(context => OvertakeAsync(context, isNamed: true))).ShouldBeNull();

    [Fact]
    public async Task Unnamed_branches_that_get_each_others_values_are_held_with_the_remedy() =>
        (await HoldOfAsync(context => OvertakeAsync(context, isNamed: false))).ShouldNotBeNull().ShouldContain("context.Branch");

    /// <summary>The first attempt's branches take their ids in the order of their items, and those of a replay in the opposite order.</summary>
    private static Task OvertakeAsync(AgentContext context, bool isNamed)
    {
        var taken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return Parallel.ForAsync(
            0,
            2,
            new ParallelOptions { MaxDegreeOfParallelism = 2 },
            async (item, _) =>
            {
                using var branch = isNamed ? context.Branch($"{item}") : null;
                await (item == (context.Attempt == 1 ? 0 : 1) ? Task.CompletedTask : taken.Task);
                var label = context.NewId();
                taken.TrySetResult();
                await context.Effect(Ship, new { id = item, label }, (_, _) => Task.CompletedTask);
            }
        );
    }

    /// <summary>Executes the code and two questions as a worker does, and returns the question of a held step.</summary>
    private static async Task<string?> HoldOfAsync(Func<AgentContext, Task> code)
    {
        var context = new TestAgentContext { StrictReplay = true };
        while (await Record.ExceptionAsync(() => context.RunAsync(() => AgentAsync(context))) is { } error)
        {
            var question = context.Question.ShouldNotBeNull($"{error}");
            if (question.QuestionId.StartsWith("nondeterminism:", StringComparison.Ordinal))
                return question.Question;
            context = await context.NextAttemptAsync(question.QuestionId, true);
        }

        context.Attempt.ShouldBeGreaterThan(2);
        return null;

        async Task<bool> AgentAsync(AgentContext current)
        {
            await code(current);
            return await current.AskPersonAsync<bool>("sent", new("Sent?"), Token)
                && await current.AskPersonAsync<bool>("paid", new("Paid?"), Token);
        }
    }

    private sealed record Order(string Id);

    private sealed class Shipper
    {
        private string? asking;

        public ConcurrentQueue<string> Keys { get; } = new();

        public async Task ShipAllAsync(AgentContext context, Order[] orders)
        {
            var options = new ParallelOptions { MaxDegreeOfParallelism = 4 };
            await Parallel.ForEachAsync(
                orders,
                options,
                async (order, _) =>
                {
                    using var branch = context.Branch(order.Id);
                    await context.Effect(
                        Ship,
                        new
                        {
                            order.Id,
                            at = context.Now(),
                            label = context.NewId(),
                        },
                        ShipAsync
                    );
                }
            );

            // One order suspends the step inside the loop.
            async Task ShipAsync(string key, CancellationToken token)
            {
                if ((Interlocked.CompareExchange(ref asking, Keys.Count >= 3 ? key : null, null) ?? asking) == key)
                    await context.AskPersonAsync<bool>("ship", new("Ship it?"), token);
                Keys.Enqueue(key);
            }
        }
    }
}
