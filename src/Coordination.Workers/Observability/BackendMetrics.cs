using System.Diagnostics.Metrics;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>Counts the calls at backends, by backend and agent type.</summary>
internal sealed class BackendMetrics : IDisposable
{
    private readonly Meter meter = new(PersistenceMetrics.Name);
    private readonly Counter<long> calls;
    private readonly Counter<long> answers;
    private readonly Counter<long> fallbacks;
    private readonly Histogram<double> waits;

    public BackendMetrics()
    {
        calls = meter.CreateCounter<long>(
            "coordination.backend.calls",
            "{call}",
            "Calls at a backend, by outcome and whether it was the first call"
        );
        answers = meter.CreateCounter<long>("coordination.backend.answers", "{answer}", "Checked answers of a backend, by verdict");
        fallbacks = meter.CreateCounter<long>(
            "coordination.backend.fallbacks",
            "{answer}",
            "Answers that a fallback gave instead of this backend"
        );
        waits = meter.CreateDuration("coordination.backend.wait", "Time that a call waited in its slot for a permit");
    }

    /// <param name="backend">The backend.</param>
    /// <param name="agentType">The caller.</param>
    /// <param name="outcome"><c>succeeded</c>, <c>refused</c>, <c>error</c>, <c>other</c>, or <c>blocked</c> by a breaker or a pause.</param>
    /// <param name="isFirst">Whether it was the effect's first call.</param>
    public void Called(string backend, string agentType, string outcome, bool isFirst) =>
        calls.Add(1, [new("backend", backend), new("agent_type", agentType), new("outcome", outcome), new("first", isFirst)]);

    public void Judged(string backend, string agentType, bool isAccepted) =>
        answers.Add(1, new("backend", backend), new("agent_type", agentType), new("verdict", isAccepted ? "accepted" : "rejected"));

    public void FellBack(string backend, string agentType) => fallbacks.Add(1, new("backend", backend), new("agent_type", agentType));

    public void Waited(string backend, string agentType, TimeSpan duration) =>
        waits.Record(duration.TotalSeconds, new("backend", backend), new("agent_type", agentType));

    public void Dispose() => meter.Dispose();
}
