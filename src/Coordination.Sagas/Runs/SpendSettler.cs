using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Runs;

/// <summary>Once a second: settles paid calls, wakes the steps that a budget no longer holds, and logs new alerts. Any number of hosts can run it.</summary>
internal sealed partial class SpendSettler : PeriodicService
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    private readonly SpendMetrics metrics = new();
    private readonly IUnitOfWorkFactory units;
    private readonly SpendLedger ledger;
    private readonly BudgetHolds holds;
    private readonly CustomerBudgets customers;
    private readonly EndsHere ends;
    private readonly ILogger logger;

    public SpendSettler(
        IUnitOfWorkFactory units,
        KnownTeams teams,
        CustomerBudgets customers,
        EndsHere ends,
        TimeProvider time,
        ILoggerFactory loggers
    )
        : base(Every, time)
    {
        (this.units, this.customers, this.ends) = (units, customers, ends);
        // Operators filter logs by this category, so it keeps the former name of the class.
        logger = loggers.CreateLogger("Coordination.Sagas.Runs.SpendKeeper");
        ledger = new SpendLedger(units, teams);
        holds = new BudgetHolds(units, (runId, stepId) => new RunTimer(RunTimerKind.Question, stepId).Token(runId));
    }

    protected override Task PassAsync(CancellationToken cancellationToken) => SettleAsync(cancellationToken);

    protected override void OnFailure(Exception error, bool isRepeated)
    {
        // Other services report an unavailable or unmigrated database.
        if (!isRepeated && !Outage.Is(error) && DatabaseSetup.FaultOf(error) is null)
            LogFailed(error);
    }

    /// <summary>Makes one pass. With nothing to do it costs one read.</summary>
    public async Task SettleAsync(CancellationToken cancellationToken)
    {
        var askedAt = Time.GetTimestamp();
        var (unsettled, waiting, unlogged, rules) = (
            await units.QueryAsync(
                $"""
                SELECT (SELECT min(id) FROM coordination.spend WHERE NOT settled) IS NOT NULL AS unsettled,
                  EXISTS (SELECT 1 FROM coordination.budget_wait) AS waiting,
                  EXISTS (SELECT 1 FROM coordination.spend_alert WHERE NOT logged) AS unlogged, {CustomerBudgets.Version} AS rules
                """,
                row => (row.Bool("unsettled"), row.Bool("waiting"), row.Bool("unlogged"), row.Text("rules")),
                cancellationToken
            )
        )[0];
        customers.Confirm(rules, askedAt);
        for (var after = unsettled ? 0 : (long?)null; after is { } id; )
            after = await SettleAsync(id, cancellationToken);
        var (steps, woke) = waiting ? await holds.CheckAsync(cancellationToken) : default;
        metrics.Held(steps);
        if (woke)
            ends.Wake();
        if (unsettled || waiting || unlogged)
            await LogAlertsAsync(cancellationToken);
    }

    private async Task<long?> SettleAsync(long after, CancellationToken cancellationToken)
    {
        try
        {
            return await ledger.SettleAsync(after, skipLocked: false, cancellationToken);
        }
        catch (System.Data.Common.DbException error) when (LockWaits.IsTimeout(error))
        {
            // A session keeps a budget locked.
            return await ledger.SettleAsync(after, skipLocked: true, cancellationToken);
        }
    }

    private async Task LogAlertsAsync(CancellationToken cancellationToken)
    {
        await using var work = units.Create(alone: true);
        var alerts = await work.QueryAsync(
            $"UPDATE coordination.spend_alert SET logged = TRUE WHERE NOT logged RETURNING kind, message",
            row => (Kind: row.Text("kind"), Message: row.Text("message")),
            cancellationToken
        );
        await work.CommitAsync(cancellationToken);
        foreach (var (kind, message) in alerts)
        {
            metrics.Alerted(kind);
            LogAlert(kind, message);
        }
    }

    public override void Dispose()
    {
        metrics.Dispose();
        base.Dispose();
    }

    [LoggerMessage(4120, LogLevel.Warning, "Spend alert ({Kind}): {Alert}")]
    private partial void LogAlert(string kind, string alert);

    [LoggerMessage(4121, LogLevel.Warning, "Paid calls could not be settled; the host tries again every second")]
    private partial void LogFailed(Exception error);
}
