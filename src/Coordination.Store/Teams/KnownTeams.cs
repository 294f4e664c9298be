namespace Coordination.Store;

/// <summary>Caches the teams in this process. A lookup never uses data that is older than one second.</summary>
internal sealed class KnownTeams(TeamStore store, TimeProvider time) : IDisposable
{
    /// <summary>The cache lifetime: every host applies a change to a team within this time.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    /// <summary>The shorter cache lifetime for an unknown login, whose team may have just been created.</summary>
    private static readonly TimeSpan JustRead = TimeSpan.FromMilliseconds(100);

    private readonly Cached<IReadOnlyDictionary<string, Team>> byLogin = new(
        time,
        Fresh,
        async token => (await store.ListAsync(token).ConfigureAwait(false)).ToDictionary(team => team.Login, StringComparer.Ordinal)
    );

    /// <summary>Returns the team of a broker user or database role, or null if there is none.</summary>
    public async ValueTask<Team?> FindAsync(string login, CancellationToken cancellationToken) =>
        (await GetAsync(cancellationToken).ConfigureAwait(false)).GetValueOrDefault(login)
        ?? (await byLogin.GetAsync(JustRead, cancellationToken).ConfigureAwait(false)).GetValueOrDefault(login);

    /// <summary>Returns all teams by login.</summary>
    public ValueTask<IReadOnlyDictionary<string, Team>> GetAsync(CancellationToken cancellationToken) =>
        byLogin.GetAsync(cancellationToken);

    public void Dispose() => byLogin.Dispose();
}
