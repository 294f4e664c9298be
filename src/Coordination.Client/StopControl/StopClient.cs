using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>Pauses and resumes work with stops. Register it with <c>services.AddRunClient()</c>.</summary>
public sealed class StopClient
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(366);

    /// <summary>The time within which a blocked transaction acquires a lock that was released.</summary>
    private static readonly TimeSpan Woken = TimeSpan.FromMilliseconds(100);
    private readonly IUnitOfWorkFactory units;
    private readonly StopStore store;
    private readonly AdmittedCalls admitted;
    private readonly KnownNames names;
    private readonly TimeProvider time;

    /// <summary>Creates the client. Normally it is resolved from the container.</summary>
    public StopClient(IUnitOfWorkFactory units, TimeProvider time)
    {
        this.units = units;
        store = new StopStore(units);
        admitted = new AdmittedCalls(units, store);
        names = new KnownNames(units);
        this.time = time;
    }

    /// <summary>
    /// Pauses work. When this method returns, the stop is in force: no worker starts an effect or a model call that it covers. Nothing fails during the pause, and the
    /// steps resume from their journals when the stop ends.
    /// </summary>
    /// <param name="target">The work that the stop covers.</param>
    /// <param name="by">The name of the operator who sets the stop, 1 to 200 characters.</param>
    /// <param name="note">The reason, up to 500 characters.</param>
    /// <param name="length">The duration, from 1 second to 366 days. With null, the stop lasts until an operator ends it.</param>
    /// <param name="cancellationToken">Stops waiting; the stop may be in force.</param>
    /// <exception cref="ArgumentException">An argument is out of range, or the run does not exist or has ended.</exception>
    public async Task<StopInForce> StopAsync(
        StopTarget target,
        string by,
        string? note = null,
        TimeSpan? length = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        var id = Guid.CreateVersion7();
        string scope;
        await using (var work = units.Create(alone: true))
        {
            (scope, _) = await AddAsync(work, id, target, by, note, length, cancellationToken);
            await work.CommitAsync(cancellationToken);
        }

        return await WaitUntilInForceAsync(id, scope, cancellationToken);
    }

    /// <summary>Adds a stop under the caller's id to a transaction. Repeating the request adds nothing.</summary>
    /// <exception cref="StopIdTakenException">Another stop has the id.</exception>
    internal async Task<(string Scope, bool IsNew)> AddAsync(
        IUnitOfWork work,
        Guid id,
        StopTarget target,
        string by,
        string? note,
        TimeSpan? length,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(target);
        if (string.IsNullOrWhiteSpace(by) || by.Length > 200)
        {
            throw new ArgumentException("The name of the person who sets the stop must be 1 to 200 characters.", nameof(by));
        }

        if (note is { Length: > 500 })
        {
            throw new ArgumentException("A note must have at most 500 characters.", nameof(note));
        }

        if (length is { } asked && (asked < TimeSpan.FromSeconds(1) || asked > Longest))
        {
            throw new ArgumentOutOfRangeException(nameof(length), length, "A stop must last from 1 second to 366 days.");
        }

        var (scope, run) = target.Scope is { } named ? (named, (Guid?)null) : await ScopeAsync(id, target, cancellationToken);
        var isNew = await StopStore.AddAsync(work, id, scope, run, by, note, length, cancellationToken);
        if (!isNew && !(await StopStore.FindAsync(work, id, cancellationToken) is { } known && IsSame(known)))
        {
            throw new StopIdTakenException(id);
        }

        return (scope, isNew);

        bool IsSame(FleetStop known) =>
            (known.Covers, known.SetBy, known.Note) == (scope, by, note)
            && ((known.EndsAt - known.SetAt ?? Longest * 2) - (length ?? Longest * 2)).Duration() < TimeSpan.FromSeconds(1);
    }

    /// <summary>Waits until a committed stop holds back every call that it covers.</summary>
    internal async Task<StopInForce> WaitUntilInForceAsync(Guid id, string scope, CancellationToken cancellationToken)
    {
        // After this pause the run service knows the stop, so no deadline expires, and any earlier statement holds the lock that is checked next.
        var (pause, doubt) = (Task.Delay(KnownStops.Fresh * 1.5, time, cancellationToken), names.DoubtAsync(scope, cancellationToken));
        await pause;
        if (await admitted.PassIntentsAsync(of: null, cancellationToken) is { Count: > 0 } held)
        {
            // An intent that was blocked by an update of its claim may have acquired the lock after this check did.
            await Task.Delay(Woken, time, cancellationToken);
            await admitted.PassIntentsAsync(held, cancellationToken);
        }

        var calls = await admitted.CallsAsync(scope, cancellationToken);
        return new StopInForce((await FindAsync(id, cancellationToken))!, calls) { Warning = await doubt };
    }

    private async Task<FleetStop?> FindAsync(Guid id, CancellationToken cancellationToken) =>
        (await store.ReadAsync(cancellationToken)).Stops.FirstOrDefault(stop => stop.Id == id);

    private async Task<(string Scope, Guid? RunId)> ScopeAsync(Guid id, StopTarget target, CancellationToken cancellationToken)
    {
        var run = await store.RunAsync(target.RunId, cancellationToken) ?? throw new NothingToStopException(target.RunId, status: null);
        // A repeated request for an existing stop gets the same result, even if the run has ended since.
        return await store.GoesOnAsync(run.RunId, target.WithTree, cancellationToken) || await FindAsync(id, cancellationToken) is not null
            ? (target.WithTree ? StopScopes.Tree(run.TransactionId) : StopScopes.Run(run.RunId), run.RunId)
            : throw new NothingToStopException(target.RunId, run.Status);
    }

    /// <summary>Ends a stop. The paused work resumes gradually. Returns false if the stop has already ended or does not exist.</summary>
    /// <param name="stopId">The stop's id.</param>
    /// <param name="by">The name of the operator who ends the stop, 1 to 200 characters.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public Task<bool> ResumeAsync(Guid stopId, string by, CancellationToken cancellationToken = default)
    {
        if (string.IsNullOrWhiteSpace(by) || by.Length > 200)
        {
            throw new ArgumentException("The name of the person who ends the stop must be 1 to 200 characters.", nameof(by));
        }

        return CallerContext.Leave(async () =>
        {
            await using var work = units.Create(alone: true);
            var hasEnded = await StopStore.EndAsync(work, stopId, by, cancellationToken);
            await work.CommitAsync(cancellationToken);
            return hasEnded;
        });
    }

    /// <summary>Lists the stops in force, the newest first. With <paramref name="ended"/>, lists the last 1,000 stops, including ended ones.</summary>
    public async Task<IReadOnlyList<FleetStop>> ListAsync(bool ended = false, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        var (now, stops) = await store.ReadAsync(cancellationToken);
        return ended ? stops : [.. stops.Where(stop => stop.IsInForce(now))];
    }
}

/// <summary>The run to stop does not exist or has ended (with its whole tree, if the tree was the target).</summary>
internal sealed class NothingToStopException(Guid run, string? status)
    : ArgumentException(status is null ? $"There is no run {run}." : $"Run {run} has already ended: {status}.", "target")
{
    public bool IsOver => status is not null;
}

/// <summary>A different stop already has the requested id.</summary>
internal sealed class StopIdTakenException(Guid id) : Exception($"A different stop already has the id {id}. Use a new id for a new stop.");
