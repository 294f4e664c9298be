using System.Collections.Concurrent;
using Coordination.Monitor;
using Coordination.Operations;
using Coordination.Sagas.Runs;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Coordination.TestHost;

/// <summary>Replays the steps of a test host offline, so that a test finds the code which would differ after a crash or a suspension.</summary>
internal sealed class StepReplays(IServiceProvider services, Reads reads, IReadOnlySet<Type> watchedAgents) : IAuditTrail
{
    private static readonly string[] Replayed =
    [
        .. new[] { StepStatus.Done, StepStatus.Dispatched, StepStatus.InputWait }.Select(status => RunJson.NameOf(status)),
    ];

    /// <summary>What the comparisons with kept executions have found. A step's plain replay is judged first, because it names the cause of its own faults better.</summary>
    private readonly ConcurrentDictionary<(Guid RunId, string StepId), string> differences = [];
    private readonly Dictionary<Guid, (string Steps, long Records)> checkedRuns = [];
    private readonly HashSet<(Guid RunId, string StepId, bool IsDone, int Records)> checkedSteps = [];

    /// <summary>Reads runs for the test itself, which the audit log does not record.</summary>
    public RunExporter Exporter =>
        field ??= ActivatorUtilities.CreateInstance<RunExporter>(services, new RunPageReads(reads, new RunListReads(reads)), this);

    /// <summary>Call it after the agents are registered. They keep their prompts from then on, so that a difference can show both.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var watched = new HashSet<Type>();
        foreach (var registration in services.Where(service => service.ServiceType == typeof(AgentRegistration)))
        {
            var agent = (AgentRegistration)registration.ImplementationInstance!;
            agent.Options.KeepPrompts = true;
            if (
                services.LastOrDefault(one => !one.IsKeyedService && one.ServiceType == agent.Class) is { } own
                && WatchedAgents.CanWatch(own)
            )
            {
                watched.Add(agent.Class);
            }
        }

        CallWatch.AddTo(services);
        services.AddRunClient().AddOperationsSchema();
        services.TryAddSingleton<MonitorOptions>();
        services.TryAddSingleton<Reads>();
        services.TryAddSingleton(provider => new StepReplays(provider, provider.GetRequiredService<Reads>(), watched));
        services.TryAddSingleton(provider => new KeptExecutions(
            (step, difference) => provider.GetRequiredService<StepReplays>().differences[(step.RunId, step.StepId)] = difference,
            Console.Error.WriteLine
        ));
    }

    /// <summary>Replays each step that has completed or suspended since the last call. The engine must be idle.</summary>
    /// <exception cref="InvalidOperationException">A replay differs. The message has the first difference.</exception>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        var runs = await reads.QueryAsync(
            $"""
            SELECT r.run_id, r.steps, (SELECT count(*) FROM coordination.effect_journal j WHERE j.run_id = r.run_id) AS records
            FROM coordination.whole_run r ORDER BY r.run_id
            """,
            row => (Id: row.Id("run_id"), State: (row.Text("steps"), row.Long("records"))),
            cancellationToken
        );
        foreach (var (id, state) in runs.Where(run => checkedRuns.GetValueOrDefault(run.Id) != run.State))
        {
            RunRecording run;
            try
            {
                run = await Exporter.ExportAsync(id, stepId: null, Viewer.AtCommandLine("test"), cancellationToken);
            }
            catch (Refusal)
            {
                // The run is too large for an export, or retention has removed it.
                continue;
            }

            foreach (var step in run.Steps.Where(IsDue))
            {
                if (
                    checkedSteps.Add((id, step.Id, step.Output is not null, step.Journal.Count))
                    && await FaultOfAsync(run, step, cancellationToken) is { } fault
                )
                {
                    differences.TryRemove((id, step.Id), out _);
                    throw new InvalidOperationException($"A replay of step '{step.Id}' (agent '{step.AgentType}', run {id}) {fault}");
                }
            }

            checkedRuns[id] = state;
        }

        if (differences.Keys.ToList() is [var first, ..] && differences.TryRemove(first, out var difference))
        {
            throw new InvalidOperationException(difference);
        }
    }

    Task IAuditTrail.WriteAsync(AuditEntry entry, CancellationToken ct) => Task.CompletedTask;

    private async Task<string?> FaultOfAsync(RunRecording run, StepRecording step, CancellationToken cancellationToken)
    {
        await using var agents = new WatchedAgents(services, watchedAgents);
        var calls = CallWatch.Begin();
        var found = await new StepPredictor(agents).ReplayAsync(run, step, compensated: null, cancellationToken);
        return calls.First
            ?? (
                found.Outcome is >= StepOutcome.AsksModelAgain and <= StepOutcome.Held or StepOutcome.Fails
                    ? $"differs from its first execution: {found.Detail}"
                        + (found.PromptCause is null ? $"\n{SkippedFunctions.Advice(found.SkippedFunctions)}" : "")
                    : null
            );
    }

    private static bool IsDue(StepRecording step) =>
        step is { Unavailable: null, IsAgreed: false, Contract: not VotePlan.Contract }
        && Replayed.Contains(step.Status, StringComparer.Ordinal)
        && (step.Output is not null || step.Journal.Any(line => line.Tool != JournalKind.UndoesTool));
}
