using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>Stops work and lets it go on. Made by the container: <c>services.AddRunClient()</c>.</summary>
public sealed class StopClient
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(366);

    /// <summary>By then whoever waited for a lock that is free has it.</summary>
    private static readonly TimeSpan Woken = TimeSpan.FromMilliseconds(100);
    private readonly StopStore store;
    private readonly KnownNames names;
    private readonly TimeProvider time;

    /// <summary>Made by the container.</summary>
    public StopClient(IUnitOfWorkFactory units, TimeProvider time)
    {
        store = new StopStore(units);
        names = new KnownNames(units);
        this.time = time;
    }

    /// <summary>
    /// Stops work. When this returns the stop is in force: no effect and no model call that it covers begins any more, wherever its worker is. Nothing fails meanwhile; the steps
    /// go on from their journals when it is over.
    /// </summary>
    /// <param name="target">What it covers.</param>
    /// <param name="by">Who stops it, 1 to 200 characters.</param>
    /// <param name="note">Why, for others to read: up to 500 characters.</param>
    /// <param name="length">When it ends by itself, a second to 366 days from now; null: when somebody ends it.</param>
    /// <param name="cancellationToken">Stops waiting; the stop may be in force.</param>
    /// <exception cref="ArgumentException">An argument is out of its range, there is no such run, or it is over.</exception>
    public async Task<StopInForce> StopAsync(
        StopTarget target,
        string by,
        string? note = null,
        TimeSpan? length = null,
        CancellationToken cancellationToken = default
    ) => (await StopAsync(Guid.CreateVersion7(), target, by, note, length, cancellationToken)).Stopped;

    /// <summary>The same under an id of the caller's: asked for again, it answers for the first stop, which is not new then.</summary>
    /// <exception cref="StopIdTakenException">Another stop has the id.</exception>
    internal async Task<(StopInForce Stopped, bool IsNew)> StopAsync(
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

        var (place, run) = target.Place is { } named ? (named, (Guid?)null) : await PlaceAsync(id, target, cancellationToken);
        var isNew = await store.AddAsync(id, place, run, by, note, length, cancellationToken);
        if (!isNew && !(await FindAsync(id, cancellationToken) is { } known && IsSame(known)))
        {
            throw new StopIdTakenException(id);
        }

        // By then the run service has heard of it, and no deadline passes any more; and a statement that had begun before has the lock that is looked for now.
        var (pause, doubt) = (Task.Delay(KnownStops.Fresh * 1.5, time, cancellationToken), names.DoubtAsync(place, cancellationToken));
        await pause;
        if (await store.PassIntentsAsync(of: null, cancellationToken) is { Count: > 0 } held)
        {
            // An intent that waited for its claim while somebody changed that may have got it after us.
            await Task.Delay(Woken, time, cancellationToken);
            await store.PassIntentsAsync(held, cancellationToken);
        }

        var calls = await store.CallsAsync(place, cancellationToken);
        return (new StopInForce((await FindAsync(id, cancellationToken))!, calls) { Warning = await doubt }, isNew);

        bool IsSame(FleetStop known) =>
            (known.Covers, known.SetBy, known.Note) == (place, by, note)
            && ((known.EndsAt - known.SetAt ?? Longest * 2) - (length ?? Longest * 2)).Duration() < TimeSpan.FromSeconds(1);
    }

    private async Task<FleetStop?> FindAsync(Guid id, CancellationToken cancellationToken) =>
        (await store.ReadAsync(cancellationToken)).Stops.FirstOrDefault(stop => stop.Id == id);

    private async Task<(string Place, Guid? RunId)> PlaceAsync(Guid id, StopTarget target, CancellationToken cancellationToken)
    {
        var run = await store.RunAsync(target.RunId, cancellationToken) ?? throw new NothingToStopException(target.RunId, status: null);
        // Whoever asks again for a stop that has its run's end behind it gets the same answer.
        return await store.GoesOnAsync(run.RunId, target.WithTree, cancellationToken) || await FindAsync(id, cancellationToken) is not null
            ? (target.WithTree ? StopPlaces.Tree(run.TransactionId) : StopPlaces.Run(run.RunId), run.RunId)
            : throw new NothingToStopException(target.RunId, run.Status);
    }

    /// <summary>Ends a stop: what it held goes on, slowly at first. False when it was over already, or there is none.</summary>
    /// <param name="stopId">Which.</param>
    /// <param name="by">Who ends it, 1 to 200 characters.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public Task<bool> ResumeAsync(Guid stopId, string by, CancellationToken cancellationToken = default)
    {
        if (string.IsNullOrWhiteSpace(by) || by.Length > 200)
        {
            throw new ArgumentException("The name of the person who ends the stop must be 1 to 200 characters.", nameof(by));
        }

        return store.EndAsync(stopId, by, cancellationToken);
    }

    /// <summary>Stops, the newest first: those in force, or with <paramref name="ended"/> the last thousand of all.</summary>
    public async Task<IReadOnlyList<FleetStop>> ListAsync(bool ended = false, CancellationToken cancellationToken = default)
    {
        var (now, stops) = await store.ReadAsync(cancellationToken);
        return ended ? stops : [.. stops.Where(stop => stop.IsInForce(now))];
    }
}

/// <summary>The run that is to be stopped is over, with all of its tree where that was asked for; or there is none.</summary>
internal sealed class NothingToStopException(Guid run, string? status)
    : ArgumentException(status is null ? $"There is no run {run}." : $"Run {run} has already ended: {status}.", "target")
{
    public bool IsOver => status is not null;
}

/// <summary>The id of a new stop is that of another one.</summary>
internal sealed class StopIdTakenException(Guid id) : Exception($"A different stop already has the id {id}. Use a new id for a new stop.");
