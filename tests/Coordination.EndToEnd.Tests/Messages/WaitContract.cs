using System.Data.Common;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using static Coordination.EndToEnd.Tests.Messages.Listeners;

namespace Coordination.EndToEnd.Tests.Messages;

[Trait("tier", "ci")]
public sealed class Waiting_steps_in_a_file() : WaitContract(onServers: false)
{
    [Fact]
    public async Task Load_their_child_runs_with_a_few_statements_for_each_resume()
    {
        const int Children = 16;
        CountingUnits units = null!;
        await using var fleet = await CreateAsync(
            onServers: false,
            configure: services =>
                services.AddSingleton(all => new RunClient(
                    units = new CountingUnits(all.GetRequiredService<IUnitOfWorkFactory>()),
                    all.GetRequiredService<EnvelopeFactory>(),
                    TimeProvider.System,
                    all.GetRequiredService<EndsHere>()
                ))
        );
        var (plan, executions) = (fleet.PlanOf(ListenAsync), 0);
        var parent = await fleet.SubmitAsync(
            async (context, token) =>
            {
                Interlocked.Increment(ref executions);
                return $"{(await Task.WhenAll(Enumerable.Range(0, Children).Select(i => context.CallAsync($"c{i}", plan, token)))).Length}";
            }
        );

        foreach (var child in await ChildrenAsync(fleet, parent, Children))
        {
            // Until a replay has seen that all were accepted, the step checks for a lost submission.
            await SuspendedAsync(fleet, parent, atLeast: TimeSpan.FromMinutes(executions == 1 ? 29 : 24 * 60));
            await fleet.SendAsync(child, "end");
            await fleet.OutputAsync(child);
        }

        (await fleet.OutputAsync(parent)).ShouldBe($"{Children}");
        executions.ShouldBeInRange(Children + 1, 2 * Children);
        // One statement submits each child. A look-up for each child and resume would make it more than 500.
        units.InSteps.ShouldBeInRange(2 * Children, Children + (3 * executions));
    }

    /// <summary>Counts the statements and units of work that steps cause.</summary>
    private sealed class CountingUnits(IUnitOfWorkFactory inner) : IUnitOfWorkFactory
    {
        private int count;

        public int InSteps => count;
        public SqlDialect Dialect => inner.Dialect;

        public IUnitOfWork Create(InboxKey? inbox = null, bool alone = false) => Counted().Create(inbox, alone);

        public void Together<T>(IReadOnlyList<T> items, Action<T> start) => inner.Together(items, start);

        public Task<IReadOnlyList<T>> QueryAsync<T>(
            Statement statement,
            Func<DbDataReader, T> read,
            CancellationToken cancellationToken = default
        ) => Counted().QueryAsync(statement, read, cancellationToken);

        public Task<int> ExecuteAsync(Statement statement, CancellationToken cancellationToken = default) =>
            Counted().ExecuteAsync(statement, cancellationToken);

        private IUnitOfWorkFactory Counted()
        {
            Interlocked.Add(ref count, CurrentStep.Value is null ? 0 : 1);
            return inner;
        }
    }
}

[Trait("needs", "servers")]
public sealed class Waiting_steps_on_servers() : WaitContract(onServers: true);

public abstract class WaitContract(bool onServers)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Have_no_poll_and_no_replay_due_and_are_retried_if_their_result_is_lost()
    {
        await using var fleet = await CreateAsync(onServers, lookAfter: TimeSpan.FromSeconds(1));
        var run = await fleet.SubmitAsync(
            async (context, token) => (await context.ReceiveAsync<string>("chat", TimeSpan.FromDays(2), token))!.Payload
        );
        await fleet.WaitsAsync(run);
        await fleet.SendAsync(run, "for another step", name: "other");

        // Only a timer, a message or a due claim makes the engine touch a run.
        var quiet =
            $"run WHERE run_id = @run AND NOT EXISTS (SELECT 1 FROM {fleet.Units.Dialect.Table("outbox")} WHERE group_id = @run AND due_at < {In(fleet, TimeSpan.FromHours(11))})";
        await fleet.UntilAsync(quiet, run);
        await fleet.Get<WaitSweep>().SweepAsync(Token);
        (await fleet.CountAsync(quiet, run)).ShouldBe(1);
        (
            await fleet.CountAsync(
                $"step_claim WHERE run_id = @run AND epoch = 1 AND expires_at > {In(fleet, TimeSpan.FromHours(47))}",
                run
            )
        ).ShouldBe(1);

        await fleet.ChangeAsync($"step_claim SET state = 'done', epoch = 2, expires_at = {In(fleet, TimeSpan.FromMinutes(-1))}", run);
        await fleet.UntilAsync("step_claim WHERE run_id = @run AND attempt = 2", run);
        await fleet.SendAsync(run, "again");
        (await fleet.OutputAsync(run)).ShouldBe("again");
    }

    [Fact]
    public async Task Are_woken_by_the_sweep_if_they_miss_a_message_or_the_end_of_a_child_run()
    {
        await using var fleet = await CreateAsync(onServers);
        var plan = fleet.PlanOf(ListenAsync);
        var parent = await fleet.SubmitAsync(async (context, token) => (await context.CallAsync("child", plan, token)).Status);
        var child = (await ChildrenAsync(fleet, parent, 1))[0];
        Guid[] runs = [child, parent];
        foreach (var run in runs)
        {
            await SuspendedAsync(fleet, run, atLeast: TimeSpan.FromMinutes(29));
            // A wake-up passes over a claim that waits for another worker.
            await fleet.ChangeAsync("step_claim SET needs_definition = 'other'", run);
        }
        await fleet.SendAsync(child, "end");

        foreach (var run in runs)
        {
            await fleet.ChangeAsync("step_claim SET needs_definition = NULL", run);
            await SuspendedAsync(fleet, run, atLeast: TimeSpan.FromMinutes(28));
            await fleet.Get<WaitSweep>().SweepAsync(Token);
            await fleet.OutputAsync(run);
        }
    }

    private protected static Task SuspendedAsync(Listeners fleet, Guid run, TimeSpan atLeast) =>
        fleet.UntilAsync($"step_claim WHERE run_id = @run AND state = 'open' AND owner IS NULL AND expires_at > {In(fleet, atLeast)}", run);

    private protected static async Task<IReadOnlyList<Guid>> ChildrenAsync(Listeners fleet, Guid parent, int count)
    {
        await fleet.UntilAsync(
            $"run WHERE run_id = @run AND (SELECT count(*) FROM {fleet.Units.Dialect.Table("run_child")}) = {count}",
            parent
        );
        return await fleet.Units.QueryAsync(
            $"SELECT run_id FROM coordination.run_child WHERE parent_run_id = {parent}",
            row => row.Id("run_id"),
            Token
        );
    }

    private static string In(Listeners fleet, TimeSpan time) => fleet.Units.Dialect.NowPlus($"({(long)time.TotalMilliseconds})");
}
