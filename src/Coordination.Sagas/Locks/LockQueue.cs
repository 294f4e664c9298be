namespace Coordination.Sagas.Locks;

/// <summary>A row of <c>lock_request</c>: one name of one request.</summary>
internal sealed record LockRow
{
    public required string Name { get; init; }
    public required Guid RunId { get; init; }
    public required LockKey Key { get; init; }

    /// <inheritdoc cref="LockHold.Scope"/>
    public required string Scope { get; init; }

    /// <inheritdoc cref="LockHold.Path"/>
    public required string Path { get; init; }

    /// <summary>The number of names in the request.</summary>
    public required int Width { get; init; }

    /// <summary>The request's position in the one order of all queues.</summary>
    public required long Ticket { get; init; }

    public bool IsGranted { get; init; }

    /// <summary>Whether the holder has ended in doubt, and the row remains for the lock delay.</summary>
    public bool IsClosed { get; init; }

    /// <summary>The operator who has asked for the release.</summary>
    public string? ReleasedBy { get; init; }
}

/// <summary>
/// Decides who may have a name next. A holder blocks every request that is not below it. Requests in the same scope are served by ticket, which is one order for all
/// names, so the first waiter of a scope waits only for holders. Holders wait only for requests below them, so no cycle of waits can arise.
/// </summary>
internal static class LockQueue
{
    private const long CompensationsFirst = 1L << 62;

    /// <summary>Returns the ticket for a number of the sequence.</summary>
    public static long Ticket(long number, bool undo) => undo ? number - CompensationsFirst : number;

    /// <summary>Returns the waiters that may have the name now, given its holders and at least the first waiter of each scope.</summary>
    public static IEnumerable<LockRow> Heads(IReadOnlyCollection<LockRow> rows)
    {
        var holders = rows.Where(row => row.IsGranted).Select(row => row.Path).ToList();
        // A waiter that is below all holders is in the scope of the innermost one. Its own scope may be deeper, if the holders in between have ended.
        return rows.Where(row => !row.IsGranted && holders.TrueForAll(path => row.Scope.StartsWith(path, StringComparison.Ordinal)))
            .OrderBy(row => row.Ticket)
            .Take(1);
    }

    /// <summary>Returns the runs with a request that may have all its names now.</summary>
    public static IEnumerable<Guid> Grantable(IEnumerable<LockRow> rows) =>
        rows.GroupBy(row => row.Name, StringComparer.Ordinal)
            .SelectMany(name => Heads([.. name]))
            .GroupBy(head => (head.RunId, head.Key))
            .Where(request => request.Count() == request.First().Width)
            .Select(request => request.Key.RunId)
            .Distinct();
}
