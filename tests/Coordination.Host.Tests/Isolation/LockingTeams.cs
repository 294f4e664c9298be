using System.Collections.Concurrent;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Isolation;

/// <summary>Two more teams with a worker each. Both may use <c>account/</c>; only ash may use <c>ash/</c>, and only fir <c>fir/</c>.</summary>
public sealed class LockingTeams(Intruders intruders) : IAsyncLifetime
{
    private readonly Dictionary<string, IServiceProvider> programs = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>The fencing token of each step that an agent has started.</summary>
    public ConcurrentDictionary<(Guid Run, string Step), long?> Tokens { get; } = new();

    public async ValueTask InitializeAsync()
    {
        foreach (var team in (string[])["ash", "fir"])
        {
            await intruders.TeamInstallation.AddAsync(team, "--agents", team, "--locks", $"account/,{team}/");
            programs[team] = (
                await intruders.TeamInstallation.StartAsync(team, services => services.AddSingleton(this).AddAgent<Clerk>(team))
            ).Services;
            await intruders.UntilAsync($"SELECT '' FROM coordination.agent_type WHERE agent_type = '{team}'");
        }
    }

    public ValueTask DisposeAsync()
    {
        ended.TrySetResult();
        return ValueTask.CompletedTask;
    }

    public RunClient Runs(string team) => programs[team].GetRequiredService<RunClient>();

    public RecordClient Records(string team) => programs[team].GetRequiredService<RecordClient>();

    public async Task<RunInfo> RunAsync(string team, PlanBuilder plan) =>
        await Runs(team).WaitAsync(await Runs(team).SubmitAsync(plan, null, Cancel), TeamInstallation.MaxWait, Cancel);

    /// <param name="Name">A name for the plan's templates.</param>
    /// <param name="Counts">The agent increments the record of that name.</param>
    /// <param name="Hangs">The agent ignores cancellation, and returns when the tests have ended.</param>
    public sealed record Entry(string Name, bool Counts = false, bool Hangs = false);

    private sealed class Clerk(LockingTeams teams) : IAgent<Entry, Entry>
    {
        public async Task<Entry> ExecuteAsync(Entry input, AgentContext context, CancellationToken cancellationToken)
        {
            teams.Tokens[(context.RunId, context.StepId)] = context.FencingToken;
            if (input.Counts)
                context.Record<int>(input.Name).Set(context.Record<int>(input.Name).Value + 1);
            if (input.Hangs)
                await teams.ended.Task;
            return input;
        }
    }
}
