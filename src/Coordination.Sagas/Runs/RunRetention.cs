using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Deletes runs past their retention period, each in one transaction with its history, messages, stored bodies and joined submissions. It also deletes old rejections. An
/// unfinished run is never deleted. If teams exist, it deletes old effects and journals too, because their workers may not. It works in small batches with pauses between
/// them, and any number of processes can run it.
/// </summary>
internal sealed partial class RunRetention(
    IUnitOfWorkFactory units,
    RunsOptions options,
    KnownTeams teams,
    TimeProvider time,
    ILogger<RunRetention> logger
) : PeriodicService(Every, time)
{
    private const int Batch = 50;
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private readonly OldJournals journals = new(units);
    private readonly IdleBudgets idleBudgets = new(units);

    /// <summary>How long large inputs without a known submission are kept. The submission may still be in a broker.</summary>
    private static readonly TimeSpan KeepLost = TimeSpan.FromDays(7);

    /// <summary>How long refusals, and the slots of submissions that have not arrived, are kept.</summary>
    private static readonly TimeSpan KeepAdmission = TimeSpan.FromHours(1);

    /// <summary>Deletes everything that is past its retention period. Returns the number of runs.</summary>
    public async Task<long> SweepAsync(CancellationToken cancellationToken)
    {
        long removed = 0;
        while (await RemoveRunsAsync(cancellationToken) is var runs and > 0)
        {
            removed += runs;
            await Task.Delay(Pause, Time, cancellationToken);
        }

        while (await new FeedRetention(units).RemoveAsync(options.KeepFeed, cancellationToken))
        {
            await Task.Delay(Pause, Time, cancellationToken);
        }

        while (await ConversationRetention.RemoveAsync(units, options.KeepConversations, cancellationToken))
        {
            await Task.Delay(Pause, Time, cancellationToken);
        }

        while (await ConversationRetention.RemoveTombstonesAsync(units, options.KeepEffects, cancellationToken))
        {
            await Task.Delay(Pause, Time, cancellationToken);
        }

        while (await RemoveReservationsAsync(cancellationToken) > 0)
        {
            await Task.Delay(Pause, Time, cancellationToken);
        }

        while (await RemoveRefusalsAsync(cancellationToken) == Batch)
        {
            await Task.Delay(Pause, Time, cancellationToken);
        }

        while (await RemoveLostAsync(cancellationToken) + await RemoveLostMessagesAsync(cancellationToken) > 0)
        {
            await Task.Delay(Pause, Time, cancellationToken);
        }

        while (
            (await teams.GetAsync(cancellationToken)).Count > 0 && (await journals.RemoveAsync(options.KeepEffects, cancellationToken)).More
        )
        {
            await Task.Delay(Pause, Time, cancellationToken);
        }

        foreach (var (table, condition) in KeptWithJournals(Before(options.KeepEffects)).Concat(OfAdmission()))
        {
            while (await units.ExecuteAsync(units.Dialect.DeleteSome(table, condition, 1_000), cancellationToken) > 0)
            {
                await Task.Delay(Pause, Time, cancellationToken);
            }
        }

        while (await idleBudgets.RemoveAsync(options.KeepEnded, cancellationToken))
        {
            await Task.Delay(Pause, Time, cancellationToken);
        }

        return removed;
    }

    /// <summary>Lists the tables that are kept as long as journals, with the conditions of their old rows. The ledger's daily sums stay.</summary>
    private static (string Table, Sql Condition)[] KeptWithJournals(Sql before) =>
        [
            ("spend", $"at < {before} AND settled"),
            ("run_chain", $"at < {before}"),
            ("run_cost", $"changed_at < {before}"),
            ("budget", $"changed_at < {before} AND period IS NULL AND id NOT LIKE {BudgetRules.ConversationPrefix + "%"}"),
            ("spend_alert", $"raised_at < {before}"),
            ("run_label", $"run_ended_at < {before}"),
            ("refused_run", $"at < {before}"),
        ];

    private static (string Table, Sql Condition)[] OfAdmission() =>
        [
            ("admission_slot", AdmissionStore.IsAbandoned(KeepAdmission)),
            ("admission_refusal", $"at < {Before(KeepAdmission)}"),
            ("admission_erased_spend", $"day < {Before(TimeSpan.FromDays(1))}"),
        ];

    private static Sql Before(TimeSpan keep) => $"(SELECT {-keep:fromNow})";

    protected override async Task PassAsync(CancellationToken cancellationToken)
    {
        if (await SweepAsync(cancellationToken) is var removed and > 0)
        {
            LogRemoved(removed);
        }
    }

    protected override void OnFailure(Exception error, bool isRepeated) => LogFailed(error);

    private async Task<int> RemoveRunsAsync(CancellationToken cancellationToken)
    {
        await using var work = units.Create();
        var before = Before(options.KeepEnded);
        // Filter on the acceptance time too: it precedes the end and has the only secondary index.
        // A resumed step reads the results of its child runs again, and a reversal that is owed needs its whole tree.
        var ended = await work.QueryAsync(
            $"""
            SELECT run_id FROM coordination.run r WHERE accepted_at < {before} AND ended_at < {before}
              AND NOT {NeededRuns.Include("r.run_id")}
            ORDER BY accepted_at LIMIT {Batch} {Sql.ForUpdateSkipLocked}
            """,
            row => row.Id("run_id"),
            cancellationToken
        );
        if (ended.Count == 0)
        {
            return 0;
        }

        work.Execute(LabelTable.Retire(ended));
        // A restore has closed these runs for continuations that it has lost.
        work.Execute(
            $"""
            DELETE FROM coordination.run_continuation WHERE source_run_id {ended:in}
              AND NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = run_continuation.run_id)
            """
        );
        // History can be deleted only while its run's row shows that the run has ended, so delete the run last.
        foreach (
            var (table, column) in new[]
            {
                ("feed_step", "run_id"),
                ("feed_run", "run_id"),
                ("feed_event", "run_id"),
                ("run_history", "run_id"),
                ("run_step", "run_id"),
                ("run_join", "joined_run_id"),
                ("run_child", "run_id"),
                ("run_rerun", "run_id"),
                ("run_continuation", "run_id"),
                ("lock_holder", "run_id"),
                ("run_message", "run_id"),
                ("stored_body", "run_id"),
                ("run", "run_id"),
            }
        )
        {
            work.Execute($"DELETE FROM coordination.{Sql.Raw(table)} WHERE {Sql.Raw(column)} {ended:in}");
        }

        await work.CommitAsync(cancellationToken);
        return ended.Count;
    }

    /// <summary>A reservation matters only while its submission is in transit, and must not outlast its run.</summary>
    private Task<int> RemoveReservationsAsync(CancellationToken cancellationToken)
    {
        var before = Before(options.KeepEnded < KeepLost ? options.KeepEnded : KeepLost);
        return units.ExecuteAsync(units.Dialect.DeleteSome("run_reservation", $"at < {before}", 10_000), cancellationToken);
    }

    private Task<int> RemoveRefusalsAsync(CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            $"""
            DELETE FROM coordination.run_rejection WHERE message_id IN (
              SELECT message_id FROM coordination.run_rejection WHERE at < {Before(options.KeepEnded)} ORDER BY at LIMIT {Batch})
            """,
            cancellationToken
        );

    /// <summary>Deletes stored bodies whose run was never submitted, was rejected or no longer exists.</summary>
    private Task<int> RemoveLostAsync(CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            $"""
            DELETE FROM coordination.stored_body WHERE stored_at < {Before(KeepLost)} AND run_id IN (
              SELECT b.run_id FROM coordination.stored_body b WHERE b.piece = 0 AND b.stored_at < {Before(KeepLost)}
                AND NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = b.run_id)
                AND NOT EXISTS (SELECT 1 FROM coordination.outbox o WHERE o.group_id = b.run_id)
                AND NOT EXISTS (SELECT 1 FROM coordination.dead_letter d WHERE d.group_id = b.run_id AND d.state = 'open')
              LIMIT {Batch})
            """,
            cancellationToken
        );

    /// <summary>Deletes messages that were stored early for a run that never started.</summary>
    private Task<int> RemoveLostMessagesAsync(CancellationToken cancellationToken) =>
        units.ExecuteAsync(
            $"""
            DELETE FROM coordination.run_message WHERE run_id IN (
              SELECT m.run_id FROM coordination.run_message m WHERE m.early AND m.sent_at < {Before(KeepLost)}
                AND NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = m.run_id)
                AND NOT EXISTS (SELECT 1 FROM coordination.outbox o WHERE o.group_id = m.run_id)
                AND NOT EXISTS (SELECT 1 FROM coordination.dead_letter d WHERE d.group_id = m.run_id AND d.state = 'open')
              LIMIT {Batch})
            """,
            cancellationToken
        );

    [LoggerMessage(4106, LogLevel.Information, "{Runs} runs past their retention period were deleted with their history")]
    private partial void LogRemoved(long runs);

    [LoggerMessage(4107, LogLevel.Warning, "Runs past their retention period could not be deleted; the next sweep will try again")]
    private partial void LogFailed(Exception error);
}
