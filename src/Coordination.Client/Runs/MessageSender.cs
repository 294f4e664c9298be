using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Sends messages to runs. A submission that is in the broker has no row anywhere, so a run that does not exist may still come. The message is stored for it if its
/// submission is known: this client made it, or it is in the outbox. Otherwise the run gets a few seconds to appear.
/// </summary>
internal sealed class MessageSender(
    IUnitOfWorkFactory units,
    RunResults results,
    RecentSubmissions recent,
    EndsHere here,
    TimeProvider time
)
{
    private const string Deadlock = "40P01";
    private const int MaxTries = 5;
    private static readonly TimeSpan ForAdmission = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public async Task<MessageReceipt> SendAsync(NewMessage message, Statement? audit, CancellationToken cancellationToken)
    {
        SendResult result;
        try
        {
            result = await StoreAsync(message, early: false, audit, cancellationToken);
            if (result.Outcome == SendOutcome.UnknownRun)
            {
                result = await BeforeAdmissionAsync(message, audit, cancellationToken);
            }
        }
        catch (Exception error) when (DatabaseSetup.FaultOf(error) is { } fault)
        {
            throw new InvalidOperationException($"Nothing was sent: {fault}.", error);
        }

        return MessageRules.Refusal(message, result) is { } refusal
            ? throw refusal
            : new MessageReceipt
            {
                Id = message.Id,
                IsRepeat = result.IsRepeat,
                ReadAt = result.ReadAt,
                Problem = result.Problem,
            };
    }

    private async Task<SendResult> BeforeAdmissionAsync(NewMessage message, Statement? audit, CancellationToken cancellationToken)
    {
        if (await ErasureTime.FindAsync(units, message.RunId, cancellationToken) is not null)
        {
            return new SendResult(SendOutcome.RunEnded) { Status = Erased.Text };
        }

        var started = time.GetTimestamp();
        var isComing = recent.Contains(message.RunId) || await IsInOutboxAsync(message.RunId, cancellationToken);
        while (true)
        {
            if (await results.FindAsync(message.RunId, cancellationToken) is { Status: "rejected" } rejected)
            {
                return new SendResult(SendOutcome.RunEnded) { Status = rejected.Status };
            }

            var result = await StoreAsync(message, early: isComing, audit, cancellationToken);
            if (result.Outcome != SendOutcome.UnknownRun || time.GetElapsedTime(started) >= ForAdmission)
            {
                return result;
            }

            await Task.Delay(PollInterval, time, cancellationToken);
        }
    }

    /// <summary>Whether the outbox has a submission of the run without a business scope. A team sees only its own rows.</summary>
    private async Task<bool> IsInOutboxAsync(Guid runId, CancellationToken cancellationToken)
    {
        var submissions = await units.QueryAsync(
            $"""
            SELECT body FROM coordination.outbox
            WHERE due_at <= (SELECT {TimeSpan.FromMinutes(1):fromNow}) AND group_id = {runId} AND message_type LIKE 'run.submit.%' LIMIT 1
            """,
            row => UntrustedJson.Parse(row.Bytes("body")),
            cancellationToken
        );
        return submissions is [{ } submission] && submission.At("businessScope").AsString() is null;
    }

    private async Task<SendResult> StoreAsync(NewMessage message, bool early, Statement? audit, CancellationToken cancellationToken)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                await using var work = units.Create();
                var result = await MessageStore.Of(work.Dialect).SendAsync(work, message, early, cancellationToken);
                var isNew = result is { Outcome: SendOutcome.Stored, IsRepeat: false };
                if (isNew && audit is not null)
                {
                    work.Execute(audit);
                }

                await work.CommitAsync(cancellationToken);
                if (isNew)
                {
                    here.Wake();
                }

                return result;
            }
            catch (DbException error) when (error.SqlState == Deadlock && tries < MaxTries)
            {
                // Waking several steps locks their claims, and a group commit may lock them in another order.
            }
        }
    }
}

/// <summary>The runs that a client has submitted last. A run with a business scope is left out, because it may join another run instead of starting.</summary>
internal sealed class RecentSubmissions
{
    private const int Capacity = 4_096;

    private readonly Lock gate = new();
    private readonly Queue<Guid> runs = new();

    public void Add(Guid runId)
    {
        lock (gate)
        {
            if (runs.Count == Capacity)
            {
                runs.Dequeue();
            }

            runs.Enqueue(runId);
        }
    }

    public bool Contains(Guid runId)
    {
        lock (gate)
        {
            return runs.Contains(runId);
        }
    }
}
