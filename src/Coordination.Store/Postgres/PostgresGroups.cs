using Npgsql;
using NpgsqlTypes;

namespace Coordination.Store;

/// <summary>
/// Group commit and batched reads. A unit of work proceeds immediately if no batch is running; those that wait for one share a round trip and a transaction.
/// 1. The rows that the current messages need are read with one query per table, without locks.
/// 2. The units commit in one batch, which is one transaction: inbox rows, merged statements of identical text, and outbox rows.
/// 3. If anything fails (a duplicate, a version conflict, an invalid value), nothing is committed, and the group is bisected until
///    the failing unit is isolated. A bad message therefore never fails the other messages of its group.
/// 4. A locked row fails a batch after a short wait. Its unit is isolated in the same way, and then waits outside the lanes.
/// </summary>
internal sealed class PostgresGroups
{
    /// <summary>After about 30 seconds, a blocked unit fails with a transient error, as after a command timeout.</summary>
    private const int MaxLockTimeouts = 60;

    private static readonly Statement LaneWait = LockWaits.Limit(LaneConnections.LockTimeout);
    private static readonly Statement BisectionWait = LockWaits.Limit(TimeSpan.FromMilliseconds(5));

    /// <summary>A blocked unit gives up its connection and its own locks this often, so that blocked units take turns.</summary>
    private static readonly Statement BlockedWait = LockWaits.Limit(TimeSpan.FromMilliseconds(500));

    private readonly PostgresConnections connections;
    private readonly PostgresStoreOptions options;
    private readonly Burst burst;

    public PostgresGroups(PostgresConnections connections, PostgresStoreOptions options, TimeProvider clock)
    {
        this.connections = connections;
        this.options = options;
        BlockedSlots = new SemaphoreSlim(Math.Max(1, connections.Most / 4));
        // Complete the reads in one burst, so that the commits that follow them are batched too.
        Reads = new Gatherer<RowRequest>(
            options.CommitLanes,
            options.MostInCommit,
            clock,
            ReadAsync,
            group => burst!.Run(group, request => request.Complete(), Reads)
        );
        Commits = new Gatherer<CommitRequest>(
            options.CommitLanes,
            options.MostInCommit,
            clock,
            CommitAsync,
            group => Notify(group, Commits!)
        );
        Unhurried = new Gatherer<CommitRequest>(1, options.MostInCommit, clock, CommitAsync, group => Notify(group, Unhurried!));
        burst = new Burst([Reads, Commits], clock);
    }

    public Gatherer<RowRequest> Reads { get; }

    public Gatherer<CommitRequest> Commits { get; }

    /// <summary>
    /// Asynchronous commits, which may be lost in a database crash. The setting applies to the whole transaction, so a durable commit must not
    /// share it: it could be confirmed and then lost.
    /// </summary>
    public Gatherer<CommitRequest> Unhurried { get; }

    public KeyedGate Rows { get; } = new();

    /// <summary>Limits blocked units to a quarter of the pool, so that the lanes still get connections.</summary>
    private SemaphoreSlim BlockedSlots { get; }

    /// <summary>Starts related items, such as messages that arrived together, in one <see cref="Burst"/>.</summary>
    public void Start<T>(IReadOnlyList<T> items, Action<T> start) => burst.Run(items, start);

    private async Task ReadAsync(IReadOnlyList<RowRequest> group)
    {
        var tables = group.GroupBy(request => request.Table).ToList();
        try
        {
            await ReadTablesAsync(tables).ConfigureAwait(false);
        }
        catch (PostgresException refusal) when (tables.Count > 1 || refusal.SqlState == PostgresErrorCodes.DeadlockDetected)
        {
            // One table cannot be read, or the read lost a deadlock to a schema change. Read each separately, so that requests for the others succeed.
            foreach (var table in tables)
            {
                try
                {
                    await ReadTablesAsync([table]).ConfigureAwait(false);
                }
                catch (Exception error) when (error is not OutOfMemoryException)
                {
                    Fail(table, error);
                }
            }
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            Fail(group, error);
        }
    }

    private static void Fail(IEnumerable<RowRequest> requests, Exception error)
    {
        foreach (var request in requests)
        {
            request.Error = error;
        }
    }

    private async Task ReadTablesAsync(IReadOnlyList<IGrouping<object, RowRequest>> tables)
    {
        var isAnswered = false;
        await connections.ReadOnLaneAsync(SendAsync, () => !isAnswered, CancellationToken.None).ConfigureAwait(false);

        async Task<bool> SendAsync(NpgsqlConnection connection)
        {
            await using var batch = new NpgsqlBatch(connection);
            foreach (var table in tables)
            {
                var ids = table.Select(request => request.Id).Distinct().ToArray();
                batch.BatchCommands.Add(
                    new NpgsqlBatchCommand(PositionalSql.Of(table.First().Many).Text)
                    {
                        Parameters =
                        {
                            new NpgsqlParameter<Guid[]> { TypedValue = ids, NpgsqlDbType = NpgsqlDbType.Uuid | NpgsqlDbType.Array },
                        },
                    }
                );
            }

            await using var reader = await batch.ExecuteReaderAsync().OrForgottenBy(batch.Connection!).ConfigureAwait(false);
            isAnswered = true;
            foreach (var table in tables)
            {
                var waiting = table.ToLookup(request => request.Id);
                while (await reader.ReadAsync().ConfigureAwait(false))
                {
                    foreach (var request in waiting[reader.GetGuid(0)])
                    {
                        request.Take(reader);
                    }
                }

                await reader.NextResultAsync().ConfigureAwait(false);
            }

            return true;
        }
    }

    private void Notify(IReadOnlyList<CommitRequest> group, IHoldable lane) =>
        burst.Run([.. group.SelectMany(request => UpToBlocked(request.Take()))], CompleteOrRetry, lane);

    private static IEnumerable<CommitRequest> UpToBlocked(IReadOnlyList<CommitRequest> chain)
    {
        foreach (var request in chain)
        {
            yield return request;
            if (request.Blocked is not null)
            {
                yield break;
            }
        }
    }

    private void CompleteOrRetry(CommitRequest request)
    {
        if (request.Blocked is { } chain)
        {
            request.Blocked = null;
            _ = Detached.Run(() => RetryBlockedAsync(chain));
        }
        else
        {
            request.Complete();
        }
    }

    private async Task RetryBlockedAsync(IReadOnlyList<CommitRequest> chain)
    {
        await BlockedSlots.WaitAsync().ConfigureAwait(false);
        try
        {
            await OneByOneAsync(chain, BlockedWait).ConfigureAwait(false);
        }
        finally
        {
            BlockedSlots.Release();
        }

        burst.Run<CommitRequest>([.. UpToBlocked(chain)], CompleteOrRetry);
    }

    private async Task CommitAsync(IReadOnlyList<CommitRequest> group)
    {
        IReadOnlyList<CommitRequest>[] chains = [.. group.Select(request => request.Take())];
        Failpoint.Hit(Failpoints.BeforeCommit);
        if (chains is [[_] alone])
        {
            await OneByOneAsync(alone, LaneWait).ConfigureAwait(false);
            return;
        }

        try
        {
            await RunAsync(Members(chains), LaneWait).ConfigureAwait(false);
        }
        catch (Exception error) when (IsRefusal(error))
        {
            await ApartAsync(chains).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            Unanswered(chains, error);
        }
    }

    /// <summary>
    /// Bisects the group until the rejected chains are isolated, so that one failure costs a few extra commits instead of one per chain. After
    /// many rejections, each remaining chain commits separately.
    /// </summary>
    private async Task ApartAsync(IReadOnlyList<CommitRequest>[] chains)
    {
        var parts = new Stack<IReadOnlyList<CommitRequest>[]>();
        Halve(chains);
        var refusals = 0;
        while (parts.TryPop(out var part))
        {
            if (part.Length == 1 || refusals >= MaxHalvings)
            {
                foreach (var chain in part)
                {
                    await OneByOneAsync(chain, BisectionWait).ConfigureAwait(false);
                }

                continue;
            }

            try
            {
                await RunAsync(Members(part), BisectionWait).ConfigureAwait(false);
            }
            catch (Exception error) when (IsRefusal(error))
            {
                refusals++;
                Halve(part);
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                Unanswered(part, error);
            }
        }

        void Halve(IReadOnlyList<CommitRequest>[] whole)
        {
            // A single chain stays whole.
            var half = (whole.Length + 1) / 2;
            if (whole.Length > half)
            {
                parts.Push(whole[half..]);
            }

            parts.Push(whole[..half]);
        }
    }

    private const int MaxHalvings = 16;

    private static List<CommitMember[]> Members(IEnumerable<IReadOnlyList<CommitRequest>> chains)
    {
        List<CommitMember[]> members = [];
        foreach (var chain in chains)
        {
            if (chain[0].Batch is { } batch)
            {
                members.AddRange(batch.Select(member => new[] { member }));
            }
            else
            {
                members.Add([.. chain.Select(request => request.Member)]);
            }
        }

        return members;
    }

    private static bool IsRefusal(Exception error) =>
        error is PostgresException refused ? !IsEndOfSession(refused) : UnsentStatements.IsOne(error);

    /// <summary>Fails requests whose outcome is unknown. Each message is redelivered, and its inbox row shows whether it was committed.</summary>
    private static void Unanswered(IEnumerable<IReadOnlyList<CommitRequest>> chains, Exception error)
    {
        foreach (var request in chains.SelectMany(chain => chain))
        {
            request.Error = error;
        }
    }

    private async Task OneByOneAsync(IReadOnlyList<CommitRequest> chain, Statement lockWait)
    {
        var isBroken = false;
        foreach (var request in chain)
        {
            if (isBroken || request.IsEarly)
            {
                // This request depends on writes that were not committed. A version check would miss that, because another process may have
                // written the same version. A message that was handled early is now stored, and will be delivered normally.
                isBroken = true;
                request.Error = new GuardFailedException(NotThere);
                continue;
            }

            request.Member.Changes.Restore();
            await AloneAsync(request, lockWait).ConfigureAwait(false);
            if (request.Batch is null && LockWaits.IsTimeout(request.Error) && ++request.LockTimeouts < MaxLockTimeouts)
            {
                request.Error = null;
                request.Blocked = [.. chain.SkipWhile(earlier => earlier != request)];
                return;
            }

            isBroken = request.Error is not null || request.IsDuplicate;
        }
    }

    /// <summary>The error for a unit of work whose predecessor was not committed. The unit is retried, as after any conflict.</summary>
    public const string NotThere = "the row's state before, by another message, was not committed";

    /// <summary>Checks whether the server ended the session (such as 57P01), possibly between its commit and its response.</summary>
    private static bool IsEndOfSession(PostgresException error) => error.InvariantSeverity is "FATAL" or "PANIC";

    private async Task AloneAsync(CommitRequest request, Statement lockWait)
    {
        PostgresCommit? commit = null;
        try
        {
            IReadOnlyList<CommitRequest> alone = [request];
            commit = await RunAsync(Members([alone]), lockWait, made => commit = made).ConfigureAwait(false);
        }
        catch (PostgresException error) when (request.Batch is null && commit?.IsDuplicate(error) == true)
        {
            request.IsDuplicate = true;
        }
        catch (PostgresException error) when (commit?.FailedGuard(error) is { } guard)
        {
            request.Error = new GuardFailedException(guard);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            request.Error = error;
        }
    }

    private Task<PostgresCommit> RunAsync(IReadOnlyList<CommitMember[]> chains, Statement lockWait, Action<PostgresCommit>? made = null)
    {
        PostgresCommit? commit = null;
        // The batch has a query, whose result precedes the commit.
        Func<bool> isUncommitted = () => commit is { IsAnswered: false };
        return ReferenceEquals(lockWait, LaneWait)
            ? connections.UseLaneAsync(SendAsync, isUncommitted, CancellationToken.None)
            : connections.UseAsync(connection => SendAsync(connection, hasLockTimeout: false), isUncommitted, CancellationToken.None);

        async Task<PostgresCommit> SendAsync(NpgsqlConnection connection, bool hasLockTimeout)
        {
            // A batch without BEGIN is a transaction of its own: two statements less.
            await using var batch = new NpgsqlBatch(connection);
            commit = new PostgresCommit(batch, chains);
            if (!hasLockTimeout || !commit.ReturnsRows)
            {
                batch.BatchCommands.Add(lockWait.ToBatchCommand());
            }

            made?.Invoke(commit);
            commit.Write(options.Grace);
            await commit.RunAsync(commits: false, CancellationToken.None).ConfigureAwait(false);
            return commit;
        }
    }
}
