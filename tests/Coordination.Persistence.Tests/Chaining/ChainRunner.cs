using System.Collections.Concurrent;
using Npgsql;

namespace Coordination.Persistence.Tests;

/// <summary>Executes plans on a real store and records what each unit of work reported. It acts as the broker and the local endpoints.</summary>
internal sealed class ChainRunner : IEarlyHandOver
{
    private static readonly Guid Consumer = Guid.NewGuid();
    private static readonly Statement FailingGuard = new("DELETE FROM coordination.inbox WHERE false") { MustAffect = "a planned failure" };
    private int lastNumber;

    public ConcurrentDictionary<Guid, SentMessage> Messages { get; } = new();

    public ConcurrentQueue<HandlerCall> Calls { get; } = new();

    /// <summary>Delivers the plan's messages, and then those that their handlers stored, until none is left to deliver.</summary>
    public async Task RunAsync(ChainPlan plan, StoreFixture store, CountedRows table)
    {
        var round = new ChainRound(store, table, await Task.WhenAll(Enumerable.Range(0, plan.Rows).Select(_ => table.AddAsync())));
        var delivered = new HashSet<Guid>();
        List<(SentMessage Message, long? OutboxId)> due = [.. plan.Messages.Select(one => (Register(one, round, null), (long?)null))];
        while (due.Count > 0)
        {
            var copies = due.SelectMany(one =>
                    one.Message.Plan.Copies.Select(tries =>
                        (one.Message, one.OutboxId, Tries: tries, Started: new TaskCompletionSource<Task>())
                    )
                )
                .ToList();
            // Another thread may start a copy after Together has returned.
            copies.ForEach(copy => round.Running.Enqueue(copy.Started.Task.Unwrap()));
            store.Units.Together(copies, copy => copy.Started.SetResult(DeliverAsync(copy.Message, copy.OutboxId, copy.Tries)));
            while (round.Running.TryDequeue(out var running))
            {
                await running;
            }

            var stored = await store.Units.QueryAsync(
                new Statement("SELECT message_id, id FROM coordination.outbox WHERE group_id = @id", ("id", round.Id, ColumnKind.Uuid)),
                row => (Message: Messages[row.GetGuid(0)], OutboxId: (long?)row.GetInt64(1))
            );
            due = [.. stored.Where(one => delivered.Add(one.Message.Id))];
        }
    }

    public void Begin(IReadOnlyList<OutgoingMessage> messages, Func<Guid, EarlyReservation?> keep)
    {
        // Copy the list first, because a handler that joins the commit removes its message from it.
        foreach (var message in messages.Select(one => Messages[one.MessageId]).ToList())
        {
            if (message.Plan.Early.Behavior is not HandlerBehavior.FindsNoSlot && keep(message.Id) is { } reservation)
            {
                message.Round.Running.Enqueue(Task.Run(() => DeliverEarlyAsync(message, reservation)));
            }
        }
    }

    private SentMessage Register(MessagePlan plan, ChainRound round, HandlerCall? sender)
    {
        var message = new SentMessage(Guid.NewGuid(), plan, round, sender);
        Messages[message.Id] = message;
        return message;
    }

    private async Task DeliverAsync(SentMessage message, long? outboxId, DeliveryPlan[] tries)
    {
        foreach (var delivery in tries)
        {
            if (await HandleAsync(message, delivery, new InboxKey(Consumer, message.Id) { HandedOver = outboxId }) != CallOutcome.Failed)
            {
                return;
            }
        }
    }

    private async Task DeliverEarlyAsync(SentMessage message, EarlyReservation reservation)
    {
        try
        {
            await HandleAsync(message, message.Plan.Early, new InboxKey(Consumer, message.Id) { Early = reservation });
        }
        finally
        {
            reservation.Leave();
        }
    }

    private async Task<CallOutcome> HandleAsync(SentMessage message, DeliveryPlan delivery, InboxKey key)
    {
        var call = new HandlerCall(Interlocked.Increment(ref lastNumber), message, delivery.Behavior, IsEarly: key.Early is not null);
        Calls.Enqueue(call);
        var outcome = CallOutcome.Failed;
        try
        {
            await using var work = message.Round.Store.Units.Create(key, alone: delivery.Behavior is HandlerBehavior.UsesOwnTransaction);
            await Task.Delay(delivery.DelayBeforeLoad);
            await WriteAsync(call, work);
            await Task.Delay(delivery.DelayBeforeCommit);
            switch (delivery.Behavior)
            {
                case HandlerBehavior.Throws:
                    throw new PlannedFailureException();
                case HandlerBehavior.ReleasesReservation:
                    key.Early!.Leave();
                    return outcome;
                case HandlerBehavior.OutlastsSender:
                    await message.Sender!.Outcome.Task;
                    break;
            }

            var commit = work.CommitAsync(new CancellationToken(canceled: delivery.Behavior is HandlerBehavior.IsCancelled));

            // Without a row, an early handler's commit can only be waiting for the transaction that it has joined.
            call.HasJoined = call.IsEarly && message.Plan.Row is null && !commit.IsCompleted;
            await commit;
            outcome = work.IsDuplicate ? CallOutcome.Duplicate : CallOutcome.Committed;
        }
        catch (DuplicateMessageException)
        {
            outcome = CallOutcome.Duplicate;
        }
        catch (Exception error) when (IsExpected(error, delivery.Behavior))
        {
            call.Error = error;
        }
        finally
        {
            call.Outcome.SetResult(outcome);
        }

        return outcome;
    }

    /// <summary>Sets the row's value to the call's number, and records the call with the value that it read.</summary>
    private async Task WriteAsync(HandlerCall call, IUnitOfWork work)
    {
        var (plan, round) = (call.Message.Plan, call.Message.Round);
        var row = plan.Row is { } index ? await work.LoadAsync(round.Table.Read, round.Rows[index]) : null;
        if (row is not null && plan.Writes)
        {
            // Raised adds one to the value.
            work.Execute(round.Table.Raised(row with { Value = call.Number - 1 }));
            work.HandOn(round.Table.Read, row.Id, new Counted(row.Id, row.Version + 1, call.Number));
        }

        var record = round.Store.Effect($"{call.Number}", row?.Value ?? 0);
        work.Execute(record with { IsUnhurried = call.Behavior is HandlerBehavior.CommitsAsynchronously });
        if (call.Behavior is HandlerBehavior.FailsGuard or HandlerBehavior.WritesInvalidValue)
        {
            work.Execute(call.Behavior is HandlerBehavior.FailsGuard ? FailingGuard : round.Store.Effect(null!));
        }

        foreach (var next in plan.Sends)
        {
            work.Send(StoreFixture.Message() with { MessageId = Register(next, round, call).Id, GroupId = round.Id });
        }
    }

    /// <summary>Each of these errors means that nothing was committed. Any other error fails the test.</summary>
    private static bool IsExpected(Exception error, HandlerBehavior behavior) =>
        error switch
        {
            PlannedFailureException or PostgresException { SqlState: PostgresErrorCodes.DeadlockDetected } => true,
            GuardFailedException guard => guard.Guard != FailingGuard.MustAffect || behavior is HandlerBehavior.FailsGuard,
            PostgresException { SqlState: PostgresErrorCodes.NotNullViolation } => behavior is HandlerBehavior.WritesInvalidValue,
            OperationCanceledException => behavior is HandlerBehavior.IsCancelled,
            _ => false,
        };

    private sealed class PlannedFailureException : Exception;
}

/// <summary>One execution of a plan, on rows of its own.</summary>
internal sealed record ChainRound(StoreFixture Store, CountedRows Table, Guid[] Rows)
{
    public Guid Id { get; } = Guid.NewGuid();

    public ConcurrentQueue<Task> Running { get; } = new();
}

/// <summary>A message from a handler, or from the broker if it has no sender.</summary>
internal sealed record SentMessage(Guid Id, MessagePlan Plan, ChainRound Round, HandlerCall? Sender);

internal enum CallOutcome
{
    Committed,
    Duplicate,
    Failed,
}

/// <summary>One unit of work, and what it reported.</summary>
internal sealed record HandlerCall(int Number, SentMessage Message, HandlerBehavior Behavior, bool IsEarly)
{
    public TaskCompletionSource<CallOutcome> Outcome { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Exception? Error { get; set; }

    /// <summary>Whether the call is known to have joined its sender's chain.</summary>
    public bool HasJoined { get; set; }

    public CallOutcome? Reported => Outcome.Task.IsCompleted ? Outcome.Task.Result : null;

    public Guid? WrittenRow => Message.Plan is { Row: { } index, Writes: true } ? Message.Round.Rows[index] : null;

    public override string ToString() =>
        $"call {Number} ({(IsEarly ? "early" : "normal")}, {Behavior}, reported {Reported?.ToString() ?? "nothing"})";
}
