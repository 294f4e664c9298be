using System.Data.Common;
using Coordination.Contracts;
using Coordination.Persistence;
using Npgsql;

namespace Coordination.Workers.Tests;

public sealed class When_the_database_restarts
{
    [Fact(Timeout = 30_000)]
    public async Task Whoever_waits_for_a_run_or_a_ballot_goes_on_until_a_failure_that_does_not_pass()
    {
        var envelopes = new EnvelopeFactory(
            new Sender
            {
                Type = "test",
                Instance = "1",
                Build = "1",
            },
            TimeProvider.System
        );
        var ct = TestContext.Current.CancellationToken;

        await Should.ThrowAsync<AskedAgainException>(
            new RunClient(new Restarting(), envelopes, TimeProvider.System).WaitAsync(Guid.Empty, TimeSpan.FromDays(1), ct)
        );
        await Should.ThrowAsync<AskedAgainException>(
            new BallotClient(new Restarting(), envelopes, TimeProvider.System).WaitAsync(Guid.Empty, TimeSpan.FromDays(1), ct)
        );
    }

    private sealed class AskedAgainException : Exception;

    /// <summary>Its connections are cut twice; then it hears the question.</summary>
    private sealed class Restarting : IUnitOfWorkFactory
    {
        private int asked;

        public SqlDialect Dialect { get; } = new PostgresDialect(isEmbedded: false);

        public Task<IReadOnlyList<T>> QueryAsync<T>(
            Statement statement,
            Func<DbDataReader, T> read,
            CancellationToken cancellationToken = default
        ) => throw (++asked <= 2 ? new NpgsqlException("cut", new IOException()) : new AskedAgainException());

        public IUnitOfWork Create(InboxKey? inbox = null, bool alone = false) => throw new NotSupportedException();

        public void Together<T>(IReadOnlyList<T> items, Action<T> start) => throw new NotSupportedException();

        public Task<int> ExecuteAsync(Statement statement, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
