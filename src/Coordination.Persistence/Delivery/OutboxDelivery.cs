using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Coordination.Persistence;

/// <summary>
/// Delivers single rows and records the broker's response. Confirmed rows are deleted in batches. Rejected rows are retried with backoff and
/// parked after the last attempt. While the broker is unavailable, nothing is attempted or counted.
/// </summary>
internal sealed partial class OutboxDelivery
{
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(15);

    /// <summary>The retry interval while no host has used the broker yet.</summary>
    private static readonly TimeSpan HostPollInterval = TimeSpan.FromSeconds(3);
    private static readonly string[] MadeByHosts = [Wire.Address(Wire.RunsEndpoint), Wire.Address(Wire.RegistryEndpoint)];
    private readonly IOutboxStore store;
    private readonly IDeadLetters letters;
    private readonly IOutboxSender sender;
    private readonly OutboxOptions options;
    private readonly PersistenceMetrics metrics;
    private readonly TimeProvider clock;
    private readonly ILogger<OutboxDelivery> logger;
    private readonly bool embedded;
    private readonly Channel<(OutboxRow Row, bool Stays)> delivered = Channel.CreateUnbounded<(OutboxRow, bool)>(
        new UnboundedChannelOptions { SingleReader = true }
    );
    private readonly ConcurrentDictionary<long, bool> inFlight = new();
    private readonly Breakers breakers;
    private int count;
    private int sending;
    private volatile bool brokerAway;

    public OutboxDelivery(
        IOutboxStore store,
        IDeadLetters letters,
        IOutboxSender sender,
        IOptions<OutboxOptions> options,
        IUnitOfWorkFactory units,
        PersistenceMetrics metrics,
        TimeProvider clock,
        ILogger<OutboxDelivery> logger
    )
    {
        this.store = store;
        this.letters = letters;
        this.sender = sender;
        this.options = options.Value;
        this.metrics = metrics;
        this.clock = clock;
        this.logger = logger;
        embedded = units.Dialect.IsEmbedded;
        breakers = new Breakers(clock, this.options.RetryDelay);
    }

    /// <summary>The transport is not connected; messages stay in the table.</summary>
    public bool BrokerAway => brokerAway || !sender.IsReady;

    /// <summary>The number of rows that this instance holds.</summary>
    public int Count => Volatile.Read(ref count);

    /// <summary>Checks whether this instance holds the row: it is queued, being sent, handed over, or sent but not yet deleted.</summary>
    public bool Holds(long id) => inFlight.ContainsKey(id);

    /// <summary>
    /// Checks whether the row is sent before any row of its group that is committed from now on. This is false for a row that the sweep is
    /// sending, because only rows that the sweep has claimed are queued behind it.
    /// </summary>
    public bool IsAhead(long id) => inFlight.TryGetValue(id, out var ahead) && ahead;

    /// <param name="id">The row.</param>
    /// <param name="ahead">See <see cref="IsAhead"/>.</param>
    public void Hold(long id, bool ahead)
    {
        if (inFlight.TryAdd(id, ahead))
        {
            Interlocked.Increment(ref count);
        }
    }

    public void LetGo(long id)
    {
        if (inFlight.TryRemove(id, out _))
        {
            Interlocked.Decrement(ref count);
        }
    }

    /// <summary>Returns null if the destination may be tried, or else the time until its circuit breaker allows a probe.</summary>
    public TimeSpan? MustWait(string destination) => breakers.Wait(destination);

    /// <summary>The destinations whose circuit breaker is open.</summary>
    public IReadOnlyCollection<string> Refusing => [.. breakers.Open];

    /// <summary>Signals the end of deliveries. <see cref="DeleteDeliveredAsync"/> returns after it has deleted the last row.</summary>
    public void Complete() => delivered.Writer.TryComplete();

    /// <summary>Records that the broker has confirmed the row's message, and queues the row for batched cleanup.</summary>
    public void Sent(OutboxRow row) =>
        // With MassTransit's in-memory transport, a command's row remains until its receiver commits. No receiver deletes an event's row.
        delivered.Writer.TryWrite((row, Stays: embedded ? row.Message.Mandatory : IsOwnTimer(row.Message)));

    /// <summary>
    /// Checks for a timer of a run or ballot, whose next transition deletes the row. Until then the timer is resent periodically; otherwise a
    /// purged queue could leave the run or ballot waiting forever.
    /// </summary>
    public static bool IsOwnTimer(OutgoingMessage message) =>
        message is { Token: not null, MessageType: "run.timer-due.v1" or "ballot.timer-due.v1" };

    private static readonly TimeSpan TimerAgain = TimeSpan.FromMinutes(2);

    /// <summary>Deletes the rows immediately.</summary>
    public async Task RemoveNowAsync(IReadOnlyList<long> ids)
    {
        await BestEffort(() => RemoveAsync(ids)).ConfigureAwait(false);
        foreach (var id in ids)
        {
            LetGo(id);
        }
    }

    /// <summary>Queues the row of a delivered message for deletion.</summary>
    public void Confirmed(OutboxRow row) => delivered.Writer.TryWrite((row, Stays: false));

    /// <summary>Waits until all sends in flight have ended, for at most one publish timeout.</summary>
    public async Task DrainAsync()
    {
        var since = clock.GetTimestamp();
        while (Volatile.Read(ref sending) > 0 && clock.GetElapsedTime(since) < options.PublishTimeout)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), clock).ConfigureAwait(false);
        }
    }

    /// <summary>Sends one row. Returns true if the broker confirmed it, so that the row can be deleted. Failures are recorded, not thrown.</summary>
    /// <param name="row">A row this instance holds.</param>
    /// <param name="since">When it was committed or claimed.</param>
    /// <param name="sentAgain">Whether it may have been sent before, in which case a header tells the receiver to check its inbox first.</param>
    /// <param name="cancellationToken">Signals process shutdown.</param>
    public async Task<bool> DeliverAsync(OutboxRow row, long since, bool sentAgain, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref sending);
        try
        {
            var message = sentAgain ? SentAgain(row.Message) : row.Message;
            // The transport does not always honour its cancellation token, so enforce the timeout here.
            await sender
                .SendAsync(message, cancellationToken)
                .WaitAsync(options.PublishTimeout, clock, cancellationToken)
                .ConfigureAwait(false);
            Failpoint.Hit(Failpoints.Confirmed);
            metrics.Delivered(1, clock.GetElapsedTime(since));
            breakers.Succeeded(row.Message.Destination);
            brokerAway = false;
            return true;
        }
        catch (UndeliverableException e)
            when (e.InnerException is UnknownExchangeException && MadeByHosts.Contains(row.Message.Destination))
        {
            LetGo(row.Id);
            await NoHostYet(row).ConfigureAwait(false);
            return false;
        }
        catch (LeftToHostException e)
        {
            LetGo(row.Id);
            await BestEffort(() => store.PostponeAsync([row.Id], e.Message, HostPollInterval, counts: false, CancellationToken.None))
                .ConfigureAwait(false);
            return false;
        }
        catch (UndeliverableException e)
        {
            LetGo(row.Id);
            await Refused(row, e.Message).ConfigureAwait(false);
            return false;
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            // The process is shutting down. This does not count against the destination.
            LetGo(row.Id);
            await BestEffort(() =>
                    store.PostponeAsync(
                        [row.Id],
                        "The sending process shut down.",
                        options.RetryDelay,
                        counts: false,
                        CancellationToken.None
                    )
                )
                .ConfigureAwait(false);
            return false;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            LetGo(row.Id);
            await Unreachable(row, e).ConfigureAwait(false);
            return false;
        }
        finally
        {
            Interlocked.Decrement(ref sending);
        }
    }

    private static OutgoingMessage SentAgain(OutgoingMessage message) =>
        message with
        {
            Headers = new Dictionary<string, string>(message.Headers, StringComparer.Ordinal) { [Wire.SentAgainHeader] = "1" },
        };

    private async Task Refused(OutboxRow row, string reason)
    {
        metrics.Failed();
        if (breakers.Failed(row.Message.Destination))
        {
            LogBreakerOpen(row.Message.Destination, reason);
        }

        if (row.Attempts + 1 >= options.MaxAttempts)
        {
            await ParkAsync(row, Contracts.ReasonCode.RetryBudgetExhausted, $"{reason} Tried {row.Attempts + 1} times.")
                .ConfigureAwait(false);
            return;
        }

        LogRefused(row.Id, row.Message.MessageType, row.Message.Destination, reason, row.Attempts + 1, options.MaxAttempts);
        var delay = Backoff.After(row.Attempts, options.RetryDelay, TimeSpan.FromMinutes(1));
        await BestEffort(() => store.PostponeAsync([row.Id], reason, delay, counts: true, CancellationToken.None)).ConfigureAwait(false);
    }

    /// <summary>Moves a row that will not be sent to the dead letters.</summary>
    public async Task ParkAsync(OutboxRow row, string reason, string detail)
    {
        LogParked(row.Id, row.Message.MessageType, row.Message.Destination, detail);
        metrics.Parked(reason);
        var ofTeam = row.Writer is { } writer && Team.IsLogin(writer);
        await BestEffort(() => ofTeam ? ParkOfTeam() : store.ParkAsync(row.Id, reason, detail, CancellationToken.None))
            .ConfigureAwait(false);

        // Park it with its team header, so that an operator who retries it does not become its sender.
        async Task ParkOfTeam()
        {
            var letter = new ParkedMessage
            {
                Endpoint = Wire.EndpointOf(row.Message.Destination),
                Reason = reason,
                Detail = detail,
                Message = row.Message,
                Attempts = row.Attempts + 1,
            };
            await letters.ParkAsync(letter, CancellationToken.None).ConfigureAwait(false);
            await store.DeleteAsync([row.Id], CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Postpones a message for a broker that no host has used yet. It waits for a host as it would for an unavailable broker.</summary>
    private async Task NoHostYet(OutboxRow row)
    {
        if (breakers.Failed(row.Message.Destination, HostPollInterval))
        {
            LogNoHostYet(row.Message.Destination);
        }

        await BestEffort(() =>
                store.PostponeAsync(
                    [row.Id],
                    "No host has used this broker yet: start one.",
                    HostPollInterval,
                    counts: false,
                    CancellationToken.None
                )
            )
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Handles a missing confirmation on an open connection, as from a queue whose cluster has lost its majority. This is not a rejection and
    /// uses up no attempt. Messages for other destinations are not delayed.
    /// </summary>
    private async Task Unconfirmed(OutboxRow row, Exception e)
    {
        var reason = $"The broker sent no confirmation for {row.Message.Destination} ({e.GetType().Name}).";
        metrics.Failed();
        if (breakers.Failed(row.Message.Destination))
        {
            LogBreakerOpen(row.Message.Destination, reason);
        }

        await BestEffort(() => store.PostponeAsync([row.Id], reason, Unanswered, counts: false, CancellationToken.None))
            .ConfigureAwait(false);
    }

    private static readonly TimeSpan Unanswered = TimeSpan.FromSeconds(3);

    private async Task Unreachable(OutboxRow row, Exception e)
    {
        if (sender.IsReady)
        {
            await Unconfirmed(row, e).ConfigureAwait(false);
            return;
        }

        metrics.Failed();
        if (!brokerAway)
        {
            brokerAway = true;
            LogBrokerAway(e.GetType().Name + ": " + e.Message);
        }

        await BestEffort(() =>
                store.PostponeAsync([row.Id], "The broker could not be reached.", options.RetryDelay, counts: false, CancellationToken.None)
            )
            .ConfigureAwait(false);
    }

    /// <summary>Removes confirmed rows in batches until <see cref="Complete"/>.</summary>
    public async Task DeleteDeliveredAsync()
    {
        var (gone, kept) = (new List<long>(2_000), new List<long>());
        while (await delivered.Reader.WaitToReadAsync(CancellationToken.None).ConfigureAwait(false))
        {
            // No caller waits for the deletion, so linger briefly to delete many rows with one statement.
            await Task.Delay(Linger, clock).ConfigureAwait(false);
            while (gone.Count + kept.Count < 2_000 && delivered.Reader.TryRead(out var entry))
            {
                (entry.Stays ? kept : gone).Add(entry.Row.Id);
            }

            if (gone.Count > 0)
            {
                await BestEffort(() => RemoveAsync(gone)).ConfigureAwait(false);
            }

            if (kept.Count > 0)
            {
                await BestEffort(() => store.HandedOverAsync(kept, embedded ? options.HandOverLease : TimerAgain, CancellationToken.None))
                    .ConfigureAwait(false);
            }

            foreach (var id in gone.Concat(kept))
            {
                LetGo(id);
            }

            gone.Clear();
            kept.Clear();
        }
    }

    private async Task RemoveAsync(IReadOnlyList<long> confirmed)
    {
        var removing = store.DeleteAsync(confirmed, CancellationToken.None);
        Failpoint.Hit(Failpoints.MarkSent);
        await removing.ConfigureAwait(false);
        Failpoint.Hit(Failpoints.Marked);
    }

    /// <summary>Runs a store operation and logs a failure. The row is then resent when its lease expires, and the receiver's inbox deduplicates it.</summary>
    public async Task BestEffort(Func<Task> action)
    {
        try
        {
            await action().ConfigureAwait(false);
            storeFault = null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            StoreFailed(e);
        }
    }

    private string? storeFault;

    /// <summary>Logs a repeated error only once until the database responds again, so that an outage is one log event.</summary>
    private void StoreFailed(Exception e)
    {
        var error = $"{e.GetType().Name}: {e.Message}";
        if (Interlocked.Exchange(ref storeFault, error) != error)
        {
            LogStoreFailed(error);
        }
    }

    /// <summary>Returns when the transport is connected.</summary>
    public async Task WaitForBrokerAsync(CancellationToken cancellationToken)
    {
        while (!CheckBroker())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(250), clock, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Checks whether the transport is connected. Once it is, new messages are again sent directly after their commit.</summary>
    public bool CheckBroker() => !(brokerAway = !sender.IsReady);

    /// <summary>Retries a database operation with backoff until it succeeds.</summary>
    public async Task<T> Persistently<T>(Func<Task<T>> action, CancellationToken cancellationToken)
    {
        var delay = TimeSpan.FromMilliseconds(100);
        while (true)
        {
            try
            {
                var answer = await action().ConfigureAwait(false);
                storeFault = null;
                return answer;
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                StoreFailed(e);
                await Task.Delay(delay, clock, cancellationToken).ConfigureAwait(false);
                delay = Backoff.After(1, delay, TimeSpan.FromSeconds(5));
            }
        }
    }

    [LoggerMessage(3002, LogLevel.Warning, "Message {Id} ({Type}) for {Destination} was refused, attempt {Attempt} of {Max}: {Reason}")]
    private partial void LogRefused(long id, string type, string destination, string reason, int attempt, int max);

    [LoggerMessage(
        3006,
        LogLevel.Warning,
        "{Destination} is not accepting messages ({Reason}); they wait in the outbox, and one is retried periodically"
    )]
    private partial void LogBreakerOpen(string destination, string reason);

    [LoggerMessage(
        3007,
        LogLevel.Warning,
        "{Destination} does not exist: no host has used this broker yet. Its messages wait in the outbox; start a host with `coordination host`"
    )]
    private partial void LogNoHostYet(string destination);

    [LoggerMessage(3003, LogLevel.Error, "Message {Id} ({Type}) for {Destination} was moved to the dead letters: {Reason}")]
    private partial void LogParked(long id, string type, string destination, string reason);

    [LoggerMessage(3004, LogLevel.Warning, "The broker cannot be reached; messages wait in the outbox ({Error})")]
    private partial void LogBrokerAway(string error);

    [LoggerMessage(3005, LogLevel.Warning, "The outbox could not be read or written ({Error}); trying again")]
    private partial void LogStoreFailed(string error);
}
