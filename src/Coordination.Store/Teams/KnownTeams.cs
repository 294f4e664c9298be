namespace Coordination.Store;

/// <summary>Caches the teams in this process. A lookup never uses data that is older than one second.</summary>
internal sealed class KnownTeams(TeamStore store, TimeProvider time) : IDisposable
{
    /// <summary>The cache lifetime: every host applies a change to a team within this time.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    /// <summary>The shorter cache lifetime for an unknown login, whose team may have just been created.</summary>
    private static readonly TimeSpan JustRead = TimeSpan.FromMilliseconds(100);

    private readonly SemaphoreSlim reading = new(1, 1);
    private volatile Known? known;

    /// <summary>Returns the team of a broker user or database role, or null if there is none.</summary>
    public async ValueTask<Team?> FindAsync(string login, CancellationToken cancellationToken) =>
        (await GetAsync(cancellationToken).ConfigureAwait(false)).GetValueOrDefault(login)
        ?? (await ReadAsync(JustRead, cancellationToken).ConfigureAwait(false)).GetValueOrDefault(login);

    /// <summary>Returns all teams by login.</summary>
    public async ValueTask<IReadOnlyDictionary<string, Team>> GetAsync(CancellationToken cancellationToken) =>
        known is { } teams && time.GetElapsedTime(teams.ReadAt) < Fresh
            ? teams.ByLogin
            : await ReadAsync(Fresh, cancellationToken).ConfigureAwait(false);

    /// <summary>Reloads the teams, unless the cache is younger than the given age or another caller has just reloaded it.</summary>
    private async Task<IReadOnlyDictionary<string, Team>> ReadAsync(TimeSpan old, CancellationToken cancellationToken)
    {
        var called = time.GetTimestamp();
        await reading.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (known is { } teams && time.GetElapsedTime(teams.ReadAt, called) < old)
            {
                return teams.ByLogin;
            }

            var asked = time.GetTimestamp();
            var read = await store.ListAsync(cancellationToken).ConfigureAwait(false);
            var found = new Known(read.ToDictionary(team => team.Login, StringComparer.Ordinal), asked);
            known = found;
            return found.ByLogin;
        }
        finally
        {
            reading.Release();
        }
    }

    public void Dispose() => reading.Dispose();

    private sealed record Known(IReadOnlyDictionary<string, Team> ByLogin, long ReadAt);
}
