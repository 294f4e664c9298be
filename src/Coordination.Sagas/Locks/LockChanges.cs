namespace Coordination.Sagas.Locks;

/// <summary>
/// The changes that one decision of a run makes to the lock table. They are derived from the difference between the requests before and after, so that no exit path can
/// leak a lock. Pure: the caller loads the rows of each name once, and stores the outcome.
/// </summary>
/// <param name="runId">The run.</param>
/// <param name="stored">Its requests before the decision.</param>
internal sealed class LockChanges(Guid runId, IReadOnlyDictionary<LockKey, LockHold> stored)
{
    /// <summary>Above every number of the sequence. A new request that has to wait draws its real ticket when it is stored.</summary>
    private const long Latest = 1L << 61;

    private readonly Dictionary<string, List<LockRow>> queues = new(StringComparer.Ordinal);
    private readonly Dictionary<LockKey, LockHold> current = stored.ToDictionary();
    private readonly HashSet<LockKey> granted = [.. stored.Where(one => one.Value.GrantedAt is not null).Select(one => one.Key)];
    private readonly HashSet<LockKey> closed = [];
    private readonly HashSet<string> vacated = new(StringComparer.Ordinal);
    private readonly List<LockKey> asked = [];

    /// <summary>The requests that the decision adds, in the order of their tickets.</summary>
    public IEnumerable<(LockKey Key, LockHold Request, bool IsGranted)> Added =>
        asked.Where(current.ContainsKey).Select(key => (key, current[key], granted.Contains(key)));

    /// <summary>The stored requests that the decision grants.</summary>
    public IEnumerable<LockKey> Granted =>
        stored.Where(one => one.Value.GrantedAt is null && granted.Contains(one.Key)).Select(one => one.Key);

    /// <summary>The stored requests that the decision ends, and whether their names stay closed for the lock delay.</summary>
    public IEnumerable<(LockKey Key, bool IsClosed)> Removed =>
        stored.Keys.Where(key => !current.ContainsKey(key)).Select(key => (key, closed.Contains(key)));

    /// <summary>The runs that are next for a vacated name. A release never grants: each of them does so in its own transaction.</summary>
    public IEnumerable<Guid> ToWake => vacated.SelectMany(name => LockQueue.Heads(queues[name])).Select(head => head.RunId).Distinct();

    /// <summary>The run's holds that an operator has released, with the operator's name.</summary>
    public Dictionary<LockKey, string> Revoked =>
        queues
            .Values.SelectMany(rows => rows)
            .Where(row => IsOwn(row) && row.ReleasedBy is not null)
            .DistinctBy(row => row.Key)
            .ToDictionary(row => row.Key, row => row.ReleasedBy!);

    /// <summary>Returns the names whose rows <see cref="Apply"/> needs and that are not loaded yet.</summary>
    public string[] Missing(IReadOnlyDictionary<LockKey, LockHold> wanted, bool isWake) =>
        [
            .. current
                .Where(one => isWake || !wanted.ContainsKey(one.Key))
                .Concat(wanted.Where(one => !current.ContainsKey(one.Key)))
                .SelectMany(one => one.Value.Names)
                .Where(name => !queues.ContainsKey(name))
                .Distinct(StringComparer.Ordinal),
        ];

    /// <summary>Adds the names' rows: at least their holders, the run's own rows, the nested waiters and the first other waiter.</summary>
    public void Load(IEnumerable<string> names, IReadOnlyCollection<LockRow> rows)
    {
        foreach (var name in names)
            queues[name] = [.. rows.Where(row => row.Name == name)];
    }

    /// <summary>Ends the requests that are no longer wanted, adds the new ones, and returns those that can be granted.</summary>
    /// <param name="wanted">The run's requests after the decision.</param>
    /// <param name="isWake">Whether to check the requests that were waiting already.</param>
    /// <param name="isInDoubt">Whether a holder has ended in doubt.</param>
    public List<LockKey> Apply(IReadOnlyDictionary<LockKey, LockHold> wanted, bool isWake, Func<LockKey, bool> isInDoubt)
    {
        foreach (var key in current.Keys.Except(wanted.Keys).ToList())
            Remove(key, closes: stored.GetValueOrDefault(key)?.GrantedAt is not null && isInDoubt(key));
        var added = wanted.Keys.Except(current.Keys).ToList();
        added.ForEach(key => Add(key, wanted[key]));
        var grants = new List<LockKey>();
        foreach (var key in isWake ? [.. current.Keys] : added)
        {
            if (
                !granted.Contains(key)
                && current[key].Names.All(name => LockQueue.Heads(queues[name]).Any(head => IsOwn(head) && head.Key == key))
            )
            {
                Change(key, row => row with { IsGranted = true });
                granted.Add(key);
                grants.Add(key);
            }
        }
        return grants;
    }

    private void Add(LockKey key, LockHold request)
    {
        current[key] = request;
        asked.Add(key);
        if (request.IsInherited)
            granted.Add(key);
        foreach (var name in request.Names)
        {
            queues[name]
                .Add(
                    new LockRow
                    {
                        Name = name,
                        RunId = runId,
                        Key = key,
                        Scope = request.Scope,
                        Path = request.Path,
                        Width = request.Names.Length,
                        Ticket = LockQueue.Ticket(Latest + asked.Count, key.Undo),
                        IsGranted = request.IsInherited,
                    }
                );
        }
    }

    private void Remove(LockKey key, bool closes)
    {
        Change(key, row => closes ? row with { IsClosed = true } : null);
        vacated.UnionWith(current[key].Names);
        current.Remove(key);
        granted.Remove(key);
        if (closes)
            closed.Add(key);
    }

    private void Change(LockKey key, Func<LockRow, LockRow?> change)
    {
        foreach (var name in current[key].Names)
            queues[name] = [.. queues[name].Select(row => IsOwn(row) && row.Key == key ? change(row) : row).OfType<LockRow>()];
    }

    private bool IsOwn(LockRow row) => row.RunId == runId && !row.IsClosed;
}
