namespace Coordination.Persistence.Tests;

/// <summary>What a handler does in one delivery of a message.</summary>
internal enum HandlerBehavior
{
    Succeeds,
    Throws,
    FailsGuard,
    WritesInvalidValue,
    IsCancelled,
    CommitsAsynchronously,

    /// <summary>Bypasses the in-process row lock, as a writer in another process does.</summary>
    UsesOwnTransaction,

    /// <summary>Early deliveries only: the endpoint has no free slot, and makes no reservation.</summary>
    FindsNoSlot,

    /// <summary>Early deliveries only: releases the reservation without committing.</summary>
    ReleasesReservation,

    /// <summary>Early deliveries only: keeps the reservation until the sender has finished, and then tries to commit.</summary>
    OutlastsSender,
}

/// <summary>One delivery of a message. Delays are in milliseconds.</summary>
internal sealed record DeliveryPlan(HandlerBehavior Behavior, int DelayBeforeLoad, int DelayBeforeCommit);

/// <summary>A message and the tree of messages that its handler sends.</summary>
/// <param name="Row">The index of the row that the handler loads, if any.</param>
/// <param name="Writes">Whether the handler updates that row.</param>
/// <param name="Early">The delivery before the sender's commit.</param>
/// <param name="Copies">The concurrent normal deliveries, each with its retries. Without any, a stored message stays in the outbox.</param>
/// <param name="Sends">The messages that the handler sends.</param>
internal sealed record MessagePlan(int? Row, bool Writes, DeliveryPlan Early, DeliveryPlan[][] Copies, MessagePlan[] Sends);

/// <summary>Messages that arrive together and compete for a few rows. The seed determines the plan, but not the thread schedule.</summary>
internal sealed record ChainPlan(int Rows, MessagePlan[] Messages)
{
    private const int MaxDepth = 3;

    public static ChainPlan Generate(Random random)
    {
        var rows = random.Next(1, 4);

        // One failure splits a whole chain, so long chains commit only in plans with few failures.
        var failureRate = random.GetItems([0, 0.1, 0.35], 1)[0];
        return new ChainPlan(rows, Many(random.Next(1, 7), () => Message(0)));

        MessagePlan Message(int depth) =>
            new(
                Row: random.Next(3) == 0 ? null : random.Next(rows),
                Writes: random.Next(10) != 0,
                Early: Delivery(last: HandlerBehavior.OutlastsSender),
                Copies: Many(CopyCount(depth), () => Many(3, () => Delivery(last: HandlerBehavior.UsesOwnTransaction))),
                Sends: Many(depth == MaxDepth ? 0 : random.GetItems([0, 1, 1, 2], 1)[0], () => Message(depth + 1))
            );

        int CopyCount(int depth) =>
            random.NextDouble() < failureRate ? 2
            : depth > 0 && random.Next(6) == 0 ? 0
            : 1;

        DeliveryPlan Delivery(HandlerBehavior last) =>
            new(
                random.NextDouble() < failureRate ? (HandlerBehavior)random.Next(1, (int)last + 1) : HandlerBehavior.Succeeds,
                Delay(),
                Delay()
            );

        int Delay() => random.Next(4) == 0 ? random.Next(1, 6) : 0;
    }

    private static T[] Many<T>(int count, Func<T> create) => [.. Enumerable.Range(0, count).Select(_ => create())];
}
