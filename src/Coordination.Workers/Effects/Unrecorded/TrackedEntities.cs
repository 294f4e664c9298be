using Microsoft.EntityFrameworkCore;

namespace Coordination.Workers;

/// <summary>
/// Keeps the state of a <see cref="DbContext"/> from crossing the boundary of a function, because a replay skips the function and has a new context:
/// 1. the agent has no unsaved changes and no open transaction when it acts or waits, and a function saves no entity that other code has added;
/// 2. a function leaves no unsaved changes, and no tracked entity in its result or in the agent's variables;
/// 3. if it <paramref name="clears"/>, a context forgets a function's other entities, so that the next function reads the database, with or without a replay;
/// 4. the retry of a failed function gets new services.
/// A context is not thread safe, so none is inspected while another function uses it.
/// </summary>
internal sealed class TrackedEntities(UnrecordedWork work, bool clears)
{
    private const string RightForm =
        "Load, change and save entities inside one function, best in context.Transaction<TDb>(name, args, (db, token) => …).";

    /// <summary>A closure reaches the agent's services, whose objects are countless. The agent's own variables come first.</summary>
    private const int MaxCaptured = 10_000;

    private readonly Lock gate = new();
    private readonly Dictionary<DbContextId, Usage> contexts = [];

    /// <summary>For each running function, the entities to which EF Core has given a value, such as a key.</summary>
    private readonly Dictionary<EffectScope, HashSet<object>> generated = [];

    /// <summary>What the last try of each failed function has left, by key.</summary>
    private readonly Dictionary<string, Leftover> leftovers = new(StringComparer.Ordinal);

    /// <summary>Notes that the calling code uses a context, and the entity that it has begun to track, if any.</summary>
    public void Used(DbContext db, object? entity, bool hasGeneratedValue)
    {
        lock (gate)
        {
            var usage = contexts.GetValueOrDefault(db.ContextId) ?? (contexts[db.ContextId] = new Usage(db));
            if (EffectScope.Current is not { } function)
            {
                usage.IsAgents = true;
            }
            else if (!usage.Functions.TryGetValue(function, out var tracked))
            {
                usage.Functions[function] = new(entity is null ? [] : [entity], ReferenceEqualityComparer.Instance);
            }
            else if (entity is not null)
            {
                tracked.Add(entity);
            }

            if (hasGeneratedValue && EffectScope.Current is { } generating)
            {
                generated.TryAdd(generating, new(ReferenceEqualityComparer.Instance));
                generated[generating].Add(entity!);
            }
        }
    }

    /// <summary>Checks the changes that the calling function is about to save.</summary>
    public void Saving(DbContext db)
    {
        lock (gate)
        {
            var own = EffectScope.Current is { } function ? contexts[db.ContextId].Functions[function] : null;
            if (
                own is not null
                && db.ChangeTracker.Entries().FirstOrDefault(entry => entry.State == EntityState.Added && !own.Contains(entry.Entity))
                    is { } added
            )
            {
                work.Changed(
                    $"A function saves a {added.Entity.GetType().Name} that was added outside it, so a replay would add it again. {RightForm}"
                );
            }
        }
    }

    /// <summary>Checks the agent's own code before it acts or waits.</summary>
    public void CheckAgent()
    {
        lock (gate)
        {
            foreach (var usage in contexts.Values.Where(usage => usage is { IsAgents: true, Functions.Count: 0 }))
            {
                if (usage.Inspect() is { Pending: { } pending })
                {
                    work.Repeated(
                        $"{usage.Name} has {pending} that belongs to no function, so a replay would repeat or lose it. {RightForm}"
                    );
                }
            }
        }
    }

    /// <summary>Makes one try of a function, and checks what it leaves.</summary>
    public async Task<T> WatchAsync<T>(
        string tool,
        Func<string, CancellationToken, Task<T>> call,
        string key,
        CancellationToken cancellationToken
    )
    {
        var function = EffectScope.Current!;
        T result;
        try
        {
            result = await call(key, cancellationToken);
        }
        catch
        {
            lock (gate)
            {
                generated.Remove(function);
                foreach (var (usage, state, own) in End(function).Where(left => left.State.Pending is not null || left.Own.Count > 0))
                {
                    leftovers[key] = new Leftover(
                        ProblemOf(usage, state, own, returned: null) ?? leftovers.GetValueOrDefault(key)?.Problem
                    );
                }
            }

            throw;
        }

        lock (gate)
        {
            foreach (var (usage, state, own) in End(function))
            {
                if (ProblemOf(usage, state, own, result) is { } problem)
                {
                    work.Changed(problem);
                }
            }

            // This loss needs no context that outlives the function.
            if (generated.Remove(function, out var keyed) && Reachable.First(call, keyed.Contains, MaxCaptured) is { } captured)
            {
                work.Changed(
                    $"The function of {tool} adds a {captured.GetType().Name} of the agent, whose generated key a replay would lack. Create it inside the function, and return its id."
                );
            }
        }

        return result;

        string? ProblemOf(Usage usage, ContextState state, HashSet<object> own, object? returned)
        {
            var problem = state.Pending is null ? Escaped(tool, own, call, returned) : Unsaved(tool, usage, state);
            if (problem is null && clears && !usage.IsAgents)
            {
                usage.Forget(own);
            }

            return problem;
        }
    }

    /// <summary>Returns what the failed try of a function has left in a context that outlives it; null if nothing.</summary>
    public Leftover? TakeLeftover(string key)
    {
        lock (gate)
        {
            return leftovers.Remove(key, out var left) ? left : null;
        }
    }

    private static string Unsaved(string tool, Usage usage, ContextState state) =>
        $"The function of {tool} has left {state.Pending} in {usage.Name}, which a later save would include and a replay would lack. {RightForm}";

    private static string? Escaped(string tool, HashSet<object> own, Delegate function, object? result) =>
        own.Count == 0 ? null
        : Reachable.First(result, own.Contains, int.MaxValue) is { } returned
            ? $"The function of {tool} returns a tracked {returned.GetType().Name}. The agent gets a copy, whose changes SaveChanges would ignore. "
                + $"Return its id or values, or query it with AsNoTracking(). {RightForm}"
        : Reachable.First(function, own.Contains, MaxCaptured) is { } captured
            ? $"The function of {tool} leaves a tracked {captured.GetType().Name} in a variable of the agent, which no context tracks after a replay. "
                + $"Create it inside the function, and return its id. {RightForm}"
        : null;

    /// <summary>Returns the contexts that outlive a function and that it may have changed, each with the entities that it has begun to track.</summary>
    private List<(Usage Usage, ContextState State, HashSet<object> Own)> End(EffectScope function)
    {
        List<(Usage, ContextState, HashSet<object>)> left = [];
        foreach (var (id, usage) in contexts)
        {
            // A function can change an entity that the agent has loaded without causing any event.
            var mayHavePending =
                usage.Functions.Remove(function, out var own) || (usage.IsAgents && Flow.Current?.Scope.Step.Root.IsBusy is false);
            if (!mayHavePending || usage.Functions.Count > 0 || UnrecordedWork.OfCaller is null)
            {
                continue;
            }

            if (usage.Inspect() is not { } state)
            {
                contexts.Remove(id);
                continue;
            }

            own ??= [];
            own.RemoveWhere(entity => !state.Tracked.Contains(entity));
            left.Add((usage, state, own));
        }

        return left;
    }

    /// <param name="Problem">Describes an unsaved change; null if the context only tracks entities.</param>
    internal sealed record Leftover(string? Problem);

    /// <param name="Tracked">The entities.</param>
    /// <param name="Pending">Describes an unsaved change or an open transaction; null if there is neither.</param>
    private sealed record ContextState(HashSet<object> Tracked, string? Pending);

    private sealed class Usage(DbContext db)
    {
        private readonly DbContextId id = db.ContextId;

        public string Name => db.GetType().Name;

        /// <summary>Whether the agent's own code has used the context.</summary>
        public bool IsAgents { get; set; }

        /// <summary>The running functions that have used it, each with the entities that it has begun to track.</summary>
        public Dictionary<EffectScope, HashSet<object>> Functions { get; } = [];

        /// <summary>Detaches these entities, unless the context also tracks others, which may refer to them.</summary>
        public void Forget(HashSet<object> entities)
        {
            if (entities.Count > 0 && db.ChangeTracker.Entries().All(entry => entities.Contains(entry.Entity)))
            {
                db.ChangeTracker.Clear();
            }
        }

        /// <summary>Returns null if the context has been disposed, or its pool has lent it to other code.</summary>
        public ContextState? Inspect()
        {
            try
            {
                // Unlike the tracker, the model is refused while the context lies in its pool.
                _ = db.Model;
                if (db.ContextId != id)
                {
                    return null;
                }

                var entries = db.ChangeTracker.Entries().ToList();
                return new(
                    new(entries.Select(entry => entry.Entity), ReferenceEqualityComparer.Instance),
                    db.Database.CurrentTransaction is not null ? "an open transaction"
                        : entries.Find(entry => entry.State != EntityState.Unchanged) is { } changed
                            ? $"an unsaved change of {changed.Metadata.DisplayName()}"
                        : null
                );
            }
            catch (ObjectDisposedException)
            {
                return null;
            }
            catch (InvalidOperationException)
            {
                // EF Core refuses the changes, as it will at their save, or a parallel flow is changing the context.
                return new([], Pending: null);
            }
        }
    }
}
