using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Monitor;

/// <summary>
/// Tells people who are not looking. One process of all with a monitor looks and posts at a time; what is to be said is written before it is posted, so that another one
/// goes on where it was. A receiver may get a message twice when a process dies right after posting it: the id is the same.
/// </summary>
internal sealed partial class MatterWatch(
    OverviewReads overview,
    NoticeStore store,
    NoticeSender sender,
    IUnitOfWorkFactory units,
    MonitorOptions options,
    TimeProvider time,
    ILogger<MatterWatch> logger
) : DetachedService
{
    // Longer than a round of posting can take.
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Kept = TimeSpan.FromDays(30);

    /// <summary>To one receiver in one round: ten seconds each at worst.</summary>
    private const int MostToOne = 5;
    private const int MostText = 500;
    private readonly string me = $"{Environment.MachineName}-{Environment.ProcessId}-{Guid.NewGuid():N}";

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                if (await store.TakeTurnAsync(me, Lease, stoppingToken))
                {
                    await LookAsync(stoppingToken);
                    await PostAsync(stoppingToken);
                }
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                break;
            }
            catch (Exception error)
            {
                // The database is away or busy: what needs a person still does when it is back.
                LogFailed(error);
            }
            await Task.Delay(options.Notices.LookEvery, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await LeaveAsync();
    }

    private async Task LeaveAsync()
    {
        try
        {
            using var soon = new CancellationTokenSource(TimeSpan.FromSeconds(2), time);
            await store.LeaveTurnAsync(me, soon.Token);
        }
        catch (Exception error)
        {
            // Its turn ends by itself.
            LogFailed(error);
        }
    }

    private async Task LookAsync(CancellationToken cancellationToken)
    {
        var attention = await overview.AttentionAsync(cancellationToken);
        var (matters, told, now) = await store.OpenAsync(cancellationToken);
        var plan = MatterRules.Decide(attention, matters, told, options.Notices, now);
        if (plan is { New: [], GoOn: [], Over: [], Say: [] })
            return;
        await using var work = units.Create(alone: true);
        foreach (var item in plan.New)
            work.Execute(store.Begin(Guid.CreateVersion7(), MatterRules.TopicOf(item), item.Kind, Bounded(item.Title), item.Href));
        if (plan.GoOn.Count > 0)
            work.Execute(store.GoesOn([.. plan.GoOn]));
        if (plan.Over.Count > 0)
        {
            foreach (var statement in store.End([.. plan.Over]).Concat(store.Forget(Kept)))
                work.Execute(statement);
        }
        foreach (var saying in plan.Say)
            work.Execute(store.Write(Guid.CreateVersion7(), saying.Matter.Id, saying.Receiver, saying.Number, BodyOf(saying, now)));
        await work.CommitAsync(cancellationToken);
    }

    private async Task PostAsync(CancellationToken cancellationToken)
    {
        var due = await store.DueAsync(cancellationToken);
        // Side by side: one who does not answer holds up nobody else.
        await Task.WhenAll(
            due.GroupBy(notice => notice.Receiver).Select(group => PostAsync(group.Key, [.. group.Take(MostToOne)], cancellationToken))
        );
    }

    private async Task PostAsync(string name, IReadOnlyList<DueNotice> due, CancellationToken cancellationToken)
    {
        var receiver = options.Notices.Line.FirstOrDefault(one => one.Name == name);
        foreach (var notice in due)
        {
            if (receiver is null)
            {
                await store.DropAsync(notice.Id, cancellationToken);
                continue;
            }
            if (!await store.TryAsync(notice, MatterRules.PauseAfter(notice.Tries, options.Notices), cancellationToken))
                continue;
            if (await sender.SendAsync(receiver, notice.Id, notice.Body, cancellationToken) is not { } why)
            {
                await store.DeliveredAsync(notice.Id, CancellationToken.None);
                continue;
            }
            await store.FailedAsync(notice.Id, why, CancellationToken.None);
            LogUndelivered(name, notice.Tries + 1, why);
            // It is away: the others wait for the next round.
            return;
        }
    }

    private string BodyOf(Saying saying, DateTimeOffset now)
    {
        var item = saying.Item;
        return JsonSerializer.Serialize(
            new NoticeBody(
                saying.Number == 0 ? "attention.needed" : "attention.reminder",
                now,
                new NoticeData(
                    saying.Matter.Id,
                    item.Kind,
                    item.Severity,
                    Bounded(item.Title),
                    item.Detail is { } detail ? Bounded(detail) : null,
                    item.Count,
                    item.Since,
                    item.Until,
                    options.Notices.PageAddress is { } page ? page.AbsoluteUri.TrimEnd('/') + item.Href : item.Href,
                    saying.Receiver,
                    saying.Number,
                    options.EnvironmentName
                )
            ),
            MonitorJson.Options
        );
    }

    private static string Bounded(string text) => text.Length > MostText ? text[..MostText] + "…" : text;

    [LoggerMessage(7207, LogLevel.Warning, "Checking for alerts or sending notifications failed; retrying")]
    private partial void LogFailed(Exception error);

    [LoggerMessage(7208, LogLevel.Warning, "Notifying {Receiver} failed on attempt {Tries}: {Why}. Delivery is retried for a day")]
    private partial void LogUndelivered(string receiver, int tries, string why);

    /// <summary>What a receiver gets.</summary>
    private sealed record NoticeBody(string Type, DateTimeOffset Timestamp, NoticeData Data);

    /// <summary>What needs a person. Matter: the same for all messages about it.</summary>
    private sealed record NoticeData(
        Guid Matter,
        string Kind,
        string Severity,
        string Title,
        string? Detail,
        int Count,
        DateTimeOffset Since,
        DateTimeOffset? Until,
        string Link,
        string To,
        int Reminder,
        string? Environment
    );
}
