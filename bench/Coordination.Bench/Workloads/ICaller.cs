namespace Coordination.Bench.Workloads;

/// <summary>Gives a program its jobs, and waits for their end.</summary>
internal interface ICaller : IDisposable
{
    /// <summary>Approves each question after calling <paramref name="onQuestion"/>. Returns how often the agent's function has started.</summary>
    Task<int> CodeAsync(Coding job, Action onQuestion, CancellationToken ct);

    Task ChatAsync(Line line, CancellationToken ct);
}
