using Coordination.Persistence;
using Coordination.Sagas.Schema;

namespace Coordination.Monitor;

/// <summary>
/// Sends notifications about items that need attention. One monitor process at a time holds the lease. It stores each notification before posting it, so another
/// process can take over. If a process dies right after posting, the receiver gets the notification again with the same id.
/// </summary>
internal sealed partial class AlertWatch(
    OverviewReads overview,
    NotificationStore store,
    NotificationSender sender,
    IUnitOfWorkFactory units,
    MonitorOptions options,
    TimeProvider time,
    ILoggerFactory loggers
) : DetachedService
{
    // Longer than a round of posting can take.
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Kept = TimeSpan.FromDays(30);

    /// <summary>Notifications per receiver and round. Each can take 15 seconds, and the round must end within the lease.</summary>
    private const int MaxToOne = 4;

    // Operators filter logs by this category, so it keeps the former name of the class.
    private readonly ILogger logger = loggers.CreateLogger("Coordination.Monitor.MatterWatch");
    private readonly NotificationQueue queue = new(NotificationQueue.Alerts, units, sender);
    private readonly string me = $"{Environment.MachineName}-{Environment.ProcessId}-{Guid.NewGuid():N}";

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                if (await store.AcquireLeaseAsync(me, Lease, stoppingToken))
                {
                    await PollAsync(stoppingToken);
                    await PostAsync(stoppingToken);
                }
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                break;
            }
            catch (Exception error)
            {
                // The database is unavailable or busy. The next round finds the same items.
                LogFailed(error);
            }
            await Task.Delay(options.Notices.PollInterval, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await LeaveAsync();
    }

    private async Task LeaveAsync()
    {
        try
        {
            using var soon = new CancellationTokenSource(TimeSpan.FromSeconds(2), time);
            await store.ReleaseLeaseAsync(me, soon.Token);
        }
        catch (Exception error)
        {
            // The lease expires by itself.
            LogFailed(error);
        }
    }

    private async Task PollAsync(CancellationToken cancellationToken)
    {
        var attention = await overview.RoutedAsync(
            options.Notices.Line.SelectMany(receiver => receiver.Assignees),
            await new TeamStore(units).ListAsync(cancellationToken),
            cancellationToken
        );
        // A budget can hold new steps under an alert that had closed. Each alert is still reported only once.
        string[] spendTopics = [.. attention.Where(item => AttentionKind.IsSpendAlert(item.Kind)).Select(AlertRules.TopicOf)];
        if (spendTopics.Length > 0 && await store.ReportedAsync(spendTopics, cancellationToken) is { Count: > 0 } reported)
            attention = [.. attention.ExceptBy(reported, AlertRules.TopicOf, StringComparer.Ordinal)];
        var (alerts, told, now) = await store.OpenAsync(cancellationToken);
        var plan = AlertRules.Decide(attention, alerts, told, options.Notices, now);
        if (plan is not { Opened: [], Ongoing: [], Resolved: [], Notifications: [] })
            await StoreAsync(plan, now, cancellationToken);
    }

    /// <summary>Stores a round's changes, without the content that was erased since the round read it.</summary>
    public async Task StoreAsync(AlertPlan plan, DateTimeOffset now, CancellationToken cancellationToken)
    {
        await using var work = units.Create(alone: true);
        foreach (var statement in MonitorErasure.Fence(work.Dialect))
            work.Execute(statement);
        var begun = plan.Opened.Select(item => (Id: Guid.CreateVersion7(), Item: item)).ToList();
        foreach (var (id, item) in begun)
            work.Execute(
                NotificationStore.Begin(
                    id,
                    AlertRules.TopicOf(item),
                    item.Kind,
                    NotificationBody.Truncate(item.Title),
                    item.Href,
                    item.Quotes is not null
                )
            );
        if (plan.Ongoing.Count > 0)
            work.Execute(NotificationStore.GoesOn([.. plan.Ongoing]));
        if (plan.Resolved.Count > 0)
        {
            foreach (var statement in NotificationStore.End([.. plan.Resolved]).Concat(NotificationStore.Forget(Kept)))
                work.Execute(statement);
        }
        foreach (var due in plan.Notifications)
            work.Execute(
                NotificationStore.Write(
                    Guid.CreateVersion7(),
                    due.Alert.Id,
                    due.Receiver,
                    due.Number,
                    NotificationBody.Of(due, options, now),
                    due.Item.Quotes is not null
                )
            );
        var quotes = begun
            .Concat(plan.Notifications.Select(due => (due.Alert.Id, due.Item)))
            .SelectMany(alert => alert.Item.Quotes ?? [], (alert, source) => (Alert: alert.Id, Source: source))
            .ToHashSet();
        foreach (var (alert, source) in quotes)
            work.Execute(NotificationStore.Quote(alert, source));
        foreach (var statement in MonitorErasure.OfNotices(MonitorErasure.AmongErased(quotes.Select(quote => quote.Source))))
            work.Execute(statement);
        await work.CommitAsync(cancellationToken);
    }

    private async Task PostAsync(CancellationToken cancellationToken)
    {
        var due = await queue.DueAsync(receiver: null, cancellationToken);
        // In parallel, so that a slow receiver does not delay the others.
        await Task.WhenAll(
            due.GroupBy(notice => notice.Receiver).Select(group => PostAsync(group.Key, [.. group.Take(MaxToOne)], cancellationToken))
        );
    }

    private async Task PostAsync(string name, IReadOnlyList<DueNotification> due, CancellationToken cancellationToken)
    {
        var receiver = options.Notices.Line.FirstOrDefault(one => one.Name == name);
        foreach (var notice in due)
        {
            if (receiver is null)
            {
                await queue.DropAsync(notice.Id, cancellationToken);
                continue;
            }
            if (await queue.PostAsync(receiver, notice, options.Notices, cancellationToken) is not { } failure)
                continue;
            LogUndelivered(name, notice.Tries + 1, failure.Reason);
            // This receiver's other notifications wait for a later round.
            return;
        }
    }

    [LoggerMessage(7207, LogLevel.Warning, "Checking for alerts or sending notifications failed; retrying")]
    private partial void LogFailed(Exception error);

    [LoggerMessage(7208, LogLevel.Warning, "The notification to {Receiver} failed on attempt {Tries}: {Why}")]
    private partial void LogUndelivered(string receiver, int tries, string why);
}
