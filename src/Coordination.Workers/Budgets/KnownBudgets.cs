namespace Coordination.Workers;

/// <summary>A price that a program has set in its code.</summary>
internal sealed record PriceInCode(string Model, ModelPrice Price);

/// <summary>This process's cache of prices, and of the agent types that a budget covers. With it, a call that no budget covers needs no round trip.</summary>
internal sealed class KnownBudgets(BudgetStore charges, PriceClient list, IEnumerable<PriceInCode> inCode, TimeProvider time) : IDisposable
{
    /// <summary>A new budget or price reaches every worker within this time.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, ModelPrice> own = inCode
        .GroupBy(one => one.Model, StringComparer.OrdinalIgnoreCase)
        .ToDictionary(same => same.Key, same => same.Last().Price, StringComparer.OrdinalIgnoreCase);
    private readonly SemaphoreSlim reading = new(1, 1);
    private volatile Known? known;

    public bool Covers(string agentType) => known?.AgentTypes.Contains(agentType) is true;

    public ModelPrice? PriceOf(PriceLookup model) => model.In(own, known?.Prices);

    /// <summary>Call this at every poll. It keeps the cache fresh in a process that has made a paid call, so that later calls need not wait for it.</summary>
    public Task PollAsync(CancellationToken cancellationToken) =>
        known is null ? Task.CompletedTask : ReadAsync(Fresh / 4, cancellationToken);

    /// <summary>Refreshes the cache if it is stale or, with <paramref name="force"/>, in any case.</summary>
    public Task EnsureAsync(bool force, CancellationToken cancellationToken) =>
        !force && known is { } last && time.GetElapsedTime(last.At) < Fresh
            ? Task.CompletedTask
            : Detached.Invoke(() => ReadAsync(force ? TimeSpan.Zero : Fresh, cancellationToken));

    private async Task ReadAsync(TimeSpan maxAge, CancellationToken cancellationToken)
    {
        var called = time.GetTimestamp();
        await reading.WaitAsync(cancellationToken);
        try
        {
            if (known is { } last && time.GetElapsedTime(last.At, called) < maxAge)
            {
                return;
            }

            var asked = time.GetTimestamp();
            var (types, version) = await charges.CoverageAsync(cancellationToken);
            known = new Known(types, version, known?.Version == version ? known.Prices : await list.ListAsync(cancellationToken), asked);
        }
        finally
        {
            reading.Release();
        }
    }

    public void Dispose() => reading.Dispose();

    private sealed record Known(HashSet<string> AgentTypes, string Version, IReadOnlyDictionary<string, ModelPrice> Prices, long At);
}
