using Coordination.Host.CommandLine;
using Coordination.Monitor;
using Coordination.Persistence;

namespace Coordination.Host.Runs;

/// <summary>Turns the monitor's query into a condition on <c>coord_v1_runs</c>. It uses the monitor's run list only for the fields that need it.</summary>
internal static class RunQuery
{
    private static readonly TimeSpan ListLag = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CatchUpTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <exception cref="CommandFailure">The query is invalid.</exception>
    public static ParsedQuery Parse(string text)
    {
        var query = QueryText.Parse(text);
        var problems = query.Problems.Select(one => one.Suggestion is null ? one.Message : $"{one.Message} Try `{one.Suggestion}`.");
        return query.Problems.Count == 0
            ? query
            : throw new CommandFailure(ExitCode.Usage, $"The query is invalid. {string.Join(' ', problems)}");
    }

    /// <exception cref="CommandFailure">The query needs the run list, which no monitor keeps current.</exception>
    public static async Task<Sql> ConditionAsync(IQueries database, ParsedQuery query, CancellationToken cancellationToken)
    {
        var now = (await database.QueryAsync($"select {Sql.Now} as at", row => row.Time("at"), cancellationToken))[0];
        var (filter, conditions) = (new RunFilterSql(database.Dialect, now), RunFilter.Of(query.Clauses, now).ToLookup(NeedsList));
        var (direct, listed) = (filter.All([.. conditions[false]]), filter.All([.. conditions[true]]));
        if (
            conditions.Contains(true)
            && !(
                await IsListFilledAsync(database, now - ListLag, cancellationToken)
                && await CatchesUpAsync(database, now, cancellationToken)
            )
        )
        {
            throw new CommandFailure(
                ExitCode.Failed,
                "This query needs the monitor's run list, which is not current. Start a monitor on this database and let it catch up. "
                    + "Without one, use only label, started, ended, and statuses such as running or failed."
            );
        }
        var inList = Sql.If(conditions.Contains(true), $" and run_id in (select run_id from coordination.monitor_run where {listed})");
        return $"joined_run_id is null and {direct}{inList}";
    }

    private static bool NeedsList(RunCondition condition) =>
        condition is not (RunCondition.Labels or RunCondition.Statuses or RunCondition.Times { Column: "accepted_at" or "ended_at" });

    /// <summary>Waits briefly until the list reflects every history entry from before the query. A monitor may have stopped a moment ago.</summary>
    private static async Task<bool> CatchesUpAsync(IQueries database, DateTimeOffset asked, CancellationToken cancellationToken)
    {
        var position = CommitOrder.Of(database.Dialect).Position;
        var (time, began) = (TimeProvider.System, TimeProvider.System.GetTimestamp());
        var from = (await new ProjectionReads(database).StateAsync(cancellationToken))?.Position ?? 0;
        Sql missing = $"""
            select 1 as found from coordination.run_history h join coordination.run r on r.run_id = h.run_id
            left join coordination.monitor_run m on m.run_id = h.run_id
            where h.{position} >= {from} and h.type <> 'joined' and h.at <= {asked} and (m.run_id is null or m.updated_at < h.at) limit 1
            """;
        while (await database.QueryAsync(missing, _ => true, cancellationToken) is [true])
        {
            if (time.GetElapsedTime(began) >= CatchUpTime)
                return false;
            await Task.Delay(PollInterval, time, cancellationToken);
        }
        return true;
    }

    /// <summary>Whether the list is filled, and has the status of the newest runs that had time to reach it.</summary>
    private static async Task<bool> IsListFilledAsync(IQueries database, DateTimeOffset before, CancellationToken cancellationToken) =>
        await database.QueryAsync(
            $"""
            select 1 as found from coordination.monitor_projection where name = 'runs' and filled and not exists (
              select 1 from (select run_id, ended_at from coordination.run where accepted_at < {before} order by accepted_at desc limit 100) r
              left join coordination.monitor_run m on m.run_id = r.run_id
              where m.run_id is null or (m.ended_at is null and r.ended_at < {before}))
            """,
            _ => true,
            cancellationToken
        )
            is [true];
}
