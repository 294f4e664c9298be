using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Erasure;

/// <summary>Erases the trees and ballots that ended more than <see cref="RunsOptions.KeepContent"/> ago. Any number of hosts can run it.</summary>
internal sealed partial class ContentRetention(
    IUnitOfWorkFactory units,
    RunsOptions options,
    TimeProvider time,
    ILogger<ContentRetention> logger
) : PeriodicService(options.KeepContent < Interval ? options.KeepContent.Value : Interval, time)
{
    private const int PageSize = 200;
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan FullSweepInterval = TimeSpan.FromDays(1);
    private static readonly Sql IsNoTurn = $"NOT EXISTS (SELECT 1 FROM coordination.conversation_turn t WHERE t.run_id = s.run_id)";
    private static readonly Source[] Sources =
    [
        new(
            "conversation",
            $"(SELECT t.run_id FROM coordination.conversation_turn t WHERE t.conversation_id = s.id AND t.number = 1)",
            $"s.active_at",
            $"TRUE"
        ),
        new("run", $"s.run_id", $"s.accepted_at", IsNoTurn),
        new("ballot", $"s.ballot_id", $"s.opened_at", $"TRUE"),
        new("effect_journal", $"s.run_id", $"s.at", $"s.seq = 1 AND {IsNoTurn}"),
    ];

    private readonly Eraser eraser = new(units);

    /// <summary>For each table, the time before which everything is erased. It spares a sweep the rows that earlier sweeps have erased.</summary>
    private readonly Dictionary<Source, DateTimeOffset> erasedUntil = [];
    private long? lastFullSweep;

    /// <summary>Erases what ended before a time. Returns the number of trees.</summary>
    public async Task<int> SweepAsync(DateTimeOffset before, CancellationToken cancellationToken)
    {
        var isFull = lastFullSweep is not { } last || Time.GetElapsedTime(last) > FullSweepInterval;
        if (isFull)
            erasedUntil.Clear();
        var erased = 0;
        foreach (var source in Sources)
            erased += await SweepAsync(source, before, cancellationToken);
        await RunErasure.EraseRejectionsAsync(units, before, cancellationToken);
        await BallotErasure.EraseRejectionsAsync(units, before, cancellationToken);
        if (isFull)
        {
            await eraser.PurgeAsync(cancellationToken);
            lastFullSweep = Time.GetTimestamp();
        }
        return erased;
    }

    protected override async Task PassAsync(CancellationToken cancellationToken)
    {
        if (options.KeepContent is not { } keep)
            return;
        var before = await units.QueryAsync($"SELECT {-keep:fromNow} AS at", row => row.Time("at"), cancellationToken);
        if (await SweepAsync(before[0], cancellationToken) is var trees and > 0)
            LogErased(trees);
    }

    protected override void OnFailure(Exception error, bool isRepeated) => LogFailed(error);

    private async Task<int> SweepAsync(Source source, DateTimeOffset before, CancellationToken cancellationToken)
    {
        var (id, at) = (source.Id, source.Time);
        var position = (At: erasedUntil.GetValueOrDefault(source, DateTimeOffset.UnixEpoch), Id: Guid.Empty);
        DateTimeOffset? firstLeft = null;
        HashSet<Guid> left = [];
        List<string> refusals = [];
        var erased = 0;
        while (
            await units.QueryAsync(
                $"""
                SELECT {at} AS at, {id} AS id FROM coordination.{Sql.Raw(source.Table)} s
                WHERE {source.Condition} AND {at} < {before} AND {at} >= {position.At}
                  AND ({at}, {id}) > ({position.At}, {position.Id})
                  AND NOT EXISTS (SELECT 1 FROM coordination.erasure e WHERE e.id = {id})
                ORDER BY {at}, {id} LIMIT {PageSize}
                """,
                row => (At: row.Time("at"), Id: row.Id("id")),
                cancellationToken
            )
                is [_, ..] page
        )
        {
            HashSet<Guid> done = [];
            foreach (var candidate in page.Where(one => !left.Contains(one.Id) && !done.Contains(one.Id)))
            {
                var tree = await TryEraseAsync(candidate.Id, before, cancellationToken);
                var isLeft = tree.Refusal is not null || tree.EndedAt >= before;
                (isLeft ? left : done).UnionWith(tree.Ids);
                if (isLeft)
                    firstLeft ??= candidate.At;
                else if (!tree.IsAlreadyErased)
                    erased++;
                if (tree is { Refusal: { } refusal, IsUnfinished: false } && !(tree.EndedAt >= before))
                    refusals.Add(refusal);
            }
            position = page[^1];
        }
        erasedUntil[source] = firstLeft ?? position.At;
        if (refusals.Count > 0)
            LogRefused(refusals.Count, refusals[0]);
        return erased;
    }

    private async Task<ErasureTree> TryEraseAsync(Guid id, DateTimeOffset before, CancellationToken cancellationToken)
    {
        var tree = await eraser.InspectAsync(id, withDetached: false, cancellationToken);
        if (tree.Refusal is not null || tree.EndedAt >= before)
            return tree;
        try
        {
            await using var work = units.Create(alone: true);
            tree = await eraser.EraseAsync(work, id, withDetached: false, operationId: null, cancellationToken);
            if (tree.EndedAt >= before)
                return tree;
            await work.CommitAsync(cancellationToken);
        }
        catch (Exception error) when (error is not OperationCanceledException && !Outage.Is(error))
        {
            // One tree that cannot be erased must not keep the younger ones.
            return tree with
            {
                Refusal = (error as GuardFailedException)?.Guard ?? $"The erasure of {id} failed with {error.GetType().Name}.",
            };
        }
        foreach (var fault in tree.Faults)
            LogFault(fault);
        return tree;
    }

    [LoggerMessage(4190, LogLevel.Information, "The content of {Trees} run trees and ballots older than KeepContent was erased")]
    private partial void LogErased(int trees);

    [LoggerMessage(4191, LogLevel.Warning, "{Trees} run trees or ballots older than KeepContent could not be erased. The first: {Refusal}")]
    private partial void LogRefused(int trees, string refusal);

    [LoggerMessage(4192, LogLevel.Warning, "Content older than KeepContent could not be erased; the next sweep will try again")]
    private partial void LogFailed(Exception error);

    [LoggerMessage(4193, LogLevel.Error, "{Fault}")]
    private partial void LogFault(string fault);

    /// <summary>A table in which content is found by age, with the columns of its id and its indexed start time.</summary>
    private sealed record Source(string Table, Sql Id, Sql Time, Sql Condition);
}
