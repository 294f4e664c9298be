using System.Collections.Concurrent;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Isolation;

/// <summary>Two more teams, oak and elm, whose agents call a backend that holds each call until the test answers it.</summary>
public sealed class SharingTeams(Intruders intruders) : IAsyncLifetime
{
    private const int Slots = 10;
    private const int CallsOfStep = 20;

    private readonly Dictionary<string, RunClient> clients = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, HeldCalls> backends = new(StringComparer.Ordinal);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        foreach (var team in (string[])["oak", "elm"])
        {
            await intruders.TeamInstallation.AddAsync(team, "--agents", team);
            var worker = await intruders.TeamInstallation.StartAsync(
                team,
                services => services.AddSingleton(this).AddAgent<Caller>(team, agent => agent.Concurrency = Slots)
            );
            clients[team] = worker.Services.GetRequiredService<RunClient>();
            await intruders.UntilAsync($"SELECT '' FROM coordination.agent_type WHERE agent_type = '{team}'");
        }
    }

    public ValueTask DisposeAsync()
    {
        foreach (var backend in backends.Values)
            backend.Open();
        return ValueTask.CompletedTask;
    }

    public HeldCalls CallsAt(string backend) => backends.GetOrAdd(backend, _ => new HeldCalls());

    /// <summary>Submits a run for each of the team's slots, or the given number.</summary>
    public Task<Guid[]> SubmitAsync(string team, string backend, int runs = Slots) =>
        Task.WhenAll(
            Enumerable
                .Range(0, runs)
                .Select(_ => clients[team].SubmitAsync(Plan.Named("calls").Step("call", team, new Target(backend)), null, Cancel))
        );

    public async Task ShouldCompleteAsync(string team, IEnumerable<Guid> runs)
    {
        foreach (var run in runs)
        {
            var ended = await clients[team].WaitAsync(run, TeamInstallation.MaxWait, Cancel);
            ended.Status.ShouldBe("completed", ended.Reason);
        }
    }

    public sealed record Target(string Backend);

    /// <summary>The calls in flight at one backend.</summary>
    public sealed class HeldCalls
    {
        private readonly ConcurrentQueue<(string Team, TaskCompletionSource Answer)> held = new();
        private readonly TaskCompletionSource open = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Of(string team) => held.Count(call => call.Team == team);

        public Task UntilAsync(int oak, int elm) =>
            Eventually.Until(
                () =>
                    (Of("oak"), Of("elm")) is var now && now == (oak, elm)
                        ? true
                        : throw new InvalidOperationException($"They have {now}."),
                TimeSpan.FromSeconds(20),
                $"oak to have {oak} calls in flight, and elm {elm}",
                Cancel
            );

        /// <summary>Answers the calls that are in flight now.</summary>
        public void Answer()
        {
            for (var left = held.Count; left > 0 && held.TryDequeue(out var call); left--)
                call.Answer.SetResult();
        }

        /// <summary>Answers all calls from now on.</summary>
        public void Open() => open.TrySetResult();

        public async Task<bool> CallAsync(string team, CancellationToken cancellationToken)
        {
            var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            held.Enqueue((team, answer));
            await Task.WhenAny(answer.Task, open.Task).WaitAsync(cancellationToken);
            return true;
        }
    }

    private sealed class Caller(SharingTeams teams) : IAgent<Target, Target>
    {
        public async Task<Target> ExecuteAsync(Target input, AgentContext context, CancellationToken cancellationToken)
        {
            var tool = new EffectTool("order", EffectClass.Keyed) { Scope = ["number"], Backend = input.Backend };
            for (var number = 0; number < CallsOfStep; number++)
                await context.Effect(tool, new { number }, (_, token) => teams.CallsAt(input.Backend).CallAsync(context.AgentType, token));
            return input;
        }
    }
}
