namespace Coordination.Mcp;

/// <summary>The connections to one server: a single one, or one for each tenant. At the limit, the one that has been unused longest is closed.</summary>
internal sealed class ServerLinks(ServerSettings settings, bool perTenant) : IAsyncDisposable
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, Entry> entries = new(StringComparer.Ordinal);
    private long uses;
    private bool isClosed;

    /// <exception cref="CallFailedException">All connections are in use, or the server has been disposed.</exception>
    public async Task<T> UseAsync<T>(string tenant, Func<ServerLink, Task<T>> use)
    {
        var (entry, evicted) = Take(perTenant ? tenant : "");
        try
        {
            await (evicted?.DisposeAsync() ?? ValueTask.CompletedTask);
            return await use(entry.Link);
        }
        finally
        {
            lock (gate)
            {
                (entry.Users, entry.LastUse) = (entry.Users - 1, ++uses);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        List<Entry> all;
        lock (gate)
        {
            (isClosed, all) = (true, [.. entries.Values]);
        }

        await Task.WhenAll(all.Select(entry => entry.Link.DisposeAsync().AsTask()));
    }

    private (Entry Entry, ServerLink? Evicted) Take(string tenant)
    {
        lock (gate)
        {
            if (isClosed)
            {
                throw new Exchange().FailureOf(settings.Name, new ServerFault("has been disconnected by this process"), isToolCall: false);
            }

            var evicted = entries.ContainsKey(tenant) || entries.Count < settings.Options.MaxTenantConnections ? null : Evict();
            var entry = entries.GetValueOrDefault(tenant) ?? (entries[tenant] = new Entry(new ServerLink(settings)));
            entry.Users++;
            return (entry, evicted);
        }
    }

    /// <summary>A call that finds every connection busy waits like one that is rate-limited.</summary>
    private ServerLink Evict()
    {
        var idle = entries.Where(one => one.Value.Users == 0).OrderBy(one => one.Value.LastUse).Select(one => one.Key).FirstOrDefault();
        return idle is not null && entries.Remove(idle, out var entry)
            ? entry.Link
            : throw new CallFailedException(
                new(
                    Certain: true,
                    Retryable: true,
                    ReasonCode.RateLimited,
                    $"All connections to MCP server '{settings.Name}' serve other tenants. MaxTenantConnections allows {entries.Count}.",
                    RetryAfter: TimeSpan.FromSeconds(1)
                )
            );
    }

    private sealed class Entry(ServerLink link)
    {
        public ServerLink Link => link;
        public int Users { get; set; }
        public long LastUse { get; set; }
    }
}
