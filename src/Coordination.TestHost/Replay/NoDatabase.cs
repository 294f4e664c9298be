using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.TestHost;

/// <summary>Lets the clients exist in an offline replay. The recording answers their commands, and whatever else needs the database is refused.</summary>
internal sealed class NoDatabase : IUnitOfWorkFactory
{
    public SqlDialect Dialect { get; } = new PostgresDialect(isEmbedded: false);

    private static InvalidOperationException Refusal => OutsideCalls.Refuse("Coordination's database");

    /// <summary>Returns the services to which a replay adds its agents. A store that is added later takes this one's place.</summary>
    public static IServiceCollection Services() =>
        new ServiceCollection()
            .AddLogging()
            .AddSingleton<IUnitOfWorkFactory, NoDatabase>()
            .AddSingleton(new EnvelopeFactory(ThisProcess.As("offline-replay"), TimeProvider.System));

    public IUnitOfWork Create(InboxKey? inbox = null, bool alone = false) => throw Refusal;

    public void Together<T>(IReadOnlyList<T> items, Action<T> start) => throw Refusal;

    public Task<IReadOnlyList<T>> QueryAsync<T>(
        Statement statement,
        Func<DbDataReader, T> read,
        CancellationToken cancellationToken = default
    ) => throw Refusal;

    public Task<int> ExecuteAsync(Statement statement, CancellationToken cancellationToken = default) => throw Refusal;
}
