using System.Diagnostics.Metrics;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>Counters of the agents of this process, meter <c>Coordination</c>.</summary>
internal sealed class WorkerMetrics : IDisposable
{
    private readonly Meter meter = new(PersistenceMetrics.Name);
    private readonly Counter<long> steps;
    private readonly Histogram<double> duration;
    private readonly UpDownCounter<long> active;
    private readonly Counter<long> fenced;
    private readonly Counter<long> recovered;
    private readonly Counter<long> renewFailures;
    private readonly Counter<long> effects;
    private readonly Counter<long> stoppedCalls;
    private readonly Counter<long> tokens;
    private readonly Counter<double> cost;
    private long fencedTotal;

    public WorkerMetrics()
    {
        steps = meter.CreateCounter<long>("coordination.worker.steps", "{attempt}", "Attempts that ended here, by agent type and outcome");
        duration = meter.CreateDuration("coordination.worker.step.duration", "Duration of an attempt from its start to its result");
        active = meter.CreateUpDownCounter<long>("coordination.worker.active", "{attempt}", "Attempts running now");
        fenced = meter.CreateCounter<long>(
            "coordination.worker.fenced",
            "{attempt}",
            "Attempts whose result was discarded because their claim was lost"
        );
        recovered = meter.CreateCounter<long>(
            "coordination.worker.recovered",
            "{attempt}",
            "Attempts taken over from other workers or from the waiting claims"
        );
        effects = meter.CreateCounter<long>(
            "coordination.worker.effect.calls",
            "{call}",
            "Finished calls of effects, reads and models, by tool, status and whether it was the first call"
        );
        stoppedCalls = meter.CreateCounter<long>(
            "coordination.worker.stopped_calls",
            "{call}",
            "Calls that no trusted fact permitted, by agent type, tool and outcome"
        );
        tokens = meter.CreateCounter<long>("coordination.worker.model.tokens", "{token}", "Model tokens, by model and direction");
        cost = meter.CreateCounter<double>(
            "coordination.worker.model.cost",
            "{dollar}",
            "Cost of model calls that have a known price, by model"
        );
        GenAI = new GenAIMetrics(meter);
        renewFailures = meter.CreateCounter<long>("coordination.worker.renew_failures", "{request}", "Lease renewals that failed");
    }

    public GenAIMetrics GenAI { get; }

    /// <summary>How many attempts were fenced since this process started.</summary>
    public long FencedTotal => Interlocked.Read(ref fencedTotal);

    public void Started(string agentType) => active.Add(1, Tag(agentType));

    public void Ended(string agentType, string outcome, TimeSpan after)
    {
        active.Add(-1, Tag(agentType));
        steps.Add(1, Tag(agentType), new KeyValuePair<string, object?>("outcome", outcome));
        duration.Record(after.TotalSeconds, Tag(agentType), new KeyValuePair<string, object?>("outcome", outcome));
    }

    public void Fenced(string agentType)
    {
        Interlocked.Increment(ref fencedTotal);
        fenced.Add(1, Tag(agentType));
    }

    public void Recovered(string agentType) => recovered.Add(1, Tag(agentType));

    public void EffectEnded(string tool, EffectStatus status, int call) =>
        effects.Add(
            1,
            new KeyValuePair<string, object?>("tool", tool),
            new KeyValuePair<string, object?>("status", EnumNames.Of(status)),
            new KeyValuePair<string, object?>("first", call == 1)
        );

    public void CallStopped(string agentType, string tool, bool asks) =>
        stoppedCalls.Add(
            1,
            Tag(agentType),
            new KeyValuePair<string, object?>("tool", tool),
            new KeyValuePair<string, object?>("outcome", asks ? "asked" : "refused")
        );

    /// <summary>Counts the tokens and cost in a model call's outcome.</summary>
    public void ModelAnswered(JournalRecord answer)
    {
        if (answer.Model is null)
        {
            return;
        }

        var model = new KeyValuePair<string, object?>("model", answer.Model);
        tokens.Add(answer.InputTokens ?? 0, model, new KeyValuePair<string, object?>("direction", "input"));
        tokens.Add(answer.OutputTokens ?? 0, model, new KeyValuePair<string, object?>("direction", "output"));
        if (answer.CostMicroUsd is { } paid)
        {
            cost.Add(paid / 1e6, model);
        }
    }

    public void RenewFailed() => renewFailures.Add(1);

    public void Dispose() => meter.Dispose();

    private static KeyValuePair<string, object?> Tag(string agentType) => new("agent.type", agentType);
}
