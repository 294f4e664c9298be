using System.Diagnostics.CodeAnalysis;

namespace Coordination.Workers;

/// <summary>
/// The values that one execution shows. A changed value joins the journal's next commit, so that no checkpoint or effect can skip the code of
/// a value that was never stored. If no commit comes within a second, it gets its own. The scheduler's lock guards the fields.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore's wait handle is never used.")]
internal sealed class ShownValues
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly StepJournal journal;
    private readonly StepScheduler scheduler;
    private readonly Dictionary<string, Value> stored = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Value> latest = new(StringComparer.Ordinal);

    /// <summary>The names whose latest value has not been stored.</summary>
    private readonly HashSet<string> changed = new(StringComparer.Ordinal);

    /// <summary>Keeps parallel commits from storing two values of a name in the wrong order.</summary>
    private readonly SemaphoreSlim writeLock = new(1);

    /// <inheritdoc cref="ShownPosition.Stage"/>
    private int stage;
    private bool hasTimer;
    private bool hasEnded;

    public ShownValues(StepJournal journal, IEnumerable<JournalRecord> recorded)
    {
        (this.journal, scheduler) = (journal, journal.Scheduler);
        (scheduler.Delivered, scheduler.Repeated) = (Advance, DropOutdated);
        foreach (var record in recorded)
        {
            if (JournalKind.ShownNameIn(record) is { } name)
            {
                stored[name] = new Value(record.Result!, ShownPosition.Parse(record.ArgsHash), LastRequest: 0, scheduler.Root);
            }
        }
    }

    /// <summary>Returns what readers get if the step completes now.</summary>
    public Dictionary<string, byte[]> IfCompleted()
    {
        lock (scheduler.Gate)
        {
            var values = stored.ToDictionary(pair => pair.Key, pair => pair.Value.Json, StringComparer.Ordinal);
            foreach (var name in changed.Where(name => IsNew(name, hasCompleted: true)))
            {
                values[name] = latest[name].Json;
            }

            return values;
        }
    }

    /// <exception cref="ArgumentException">The step has too many names.</exception>
    public void Show(string name, byte[] json)
    {
        var flow = scheduler.Current;
        lock (scheduler.Gate)
        {
            if (hasEnded)
            {
                return;
            }

            var previous = latest.GetValueOrDefault(name);
            if (previous is null && !stored.ContainsKey(name) && stored.Keys.Union(latest.Keys).Count() >= ShownState.MaxNames)
            {
                throw new ArgumentException(
                    $"A step can show {ShownState.MaxNames} names. Show a list or a dictionary under one name instead.",
                    nameof(name)
                );
            }

            stage |= flow.Scope == scheduler.Root ? 0 : 1;
            var after = flow.After > 0 ? flow.After : flow.Scope.Caller?.Call?.Request.Number ?? 0;
            var wasDue = changed.Contains(name) && MayWrite(name) && IsNew(name, hasCompleted: false);
            var count = previous?.Position.Stage == stage ? previous.Position.Count + 1 : 1;
            latest[name] = new Value(json, new ShownPosition(stage, count, after), scheduler.History.LastNumber, flow.Scope);

            // A return to the stored value needs its new position, or a replay that skips the return would end with the value before it.
            if (!wasDue)
            {
                NoteChange(name);
            }

            StartTimer();
        }
    }

    /// <summary>Ignores the values of tasks that outlive the execution. The caller flushes the journal.</summary>
    public void End()
    {
        lock (scheduler.Gate)
        {
            hasEnded = true;
        }
    }

    /// <summary>Makes a commit, and gives it the records of the values that are due.</summary>
    public async Task<AppendResult> CommitWithAsync(Func<IEnumerable<JournalRecord>, Task<AppendResult>> commit)
    {
        if (Due().Count > 0)
        {
            await writeLock.WaitAsync();
            try
            {
                if (Due() is { Count: > 0 } due)
                {
                    var result = await commit(due.Select(one => RecordOf(one.Name, one.Value)));
                    NoteStored(result == AppendResult.Stored ? due : []);
                    return result;
                }
            }
            finally
            {
                writeLock.Release();
            }
        }

        return await commit([]);
    }

    private JournalRecord RecordOf(string name, Value value) =>
        journal.Decision(JournalKind.ShownTool(name), "") with
        {
            ArgsHash = value.Position.ToString(),
            Result = value.Json,
        };

    private List<(string Name, Value Value)> Due()
    {
        lock (scheduler.Gate)
        {
            return
            [
                .. changed.Where(name => MayWrite(name) && IsNew(name, scheduler.Root.HasCompleted)).Select(name => (name, latest[name])),
            ];
        }
    }

    /// <summary>
    /// Whether the replay is over in the scope of a name's latest value, and in the functions that this scope calls. Other scopes do not count,
    /// because a function's result must not be stored without its values. A step without a history cannot tell before its end.
    /// </summary>
    private bool MayWrite(string name) =>
        journal.Policy.HasHistory
            ? scheduler.Scopes.All(scope => scope.Replay.HasCaughtUp || !scope.IsWithin(latest[name].Scope))
            : hasEnded;

    /// <summary>Whether the latest value of a name may replace the stored one.</summary>
    private bool IsNew(string name, bool hasCompleted)
    {
        var value = latest[name];
        if (!journal.Policy.HasHistory || !stored.TryGetValue(name, out var old) || !value.Position.IsBefore(old.Position))
        {
            return true;
        }

        // Unrecorded code can take a shorter path than before. Its last value counts once the step has gone on.
        return value.Position.Stage == old.Position.Stage
            ? hasCompleted || scheduler.History.LastNumber > value.LastRequest
            : hasCompleted && stage < old.Position.Stage;
    }

    private void NoteStored(List<(string Name, Value Value)> values)
    {
        lock (scheduler.Gate)
        {
            foreach (var (name, value) in values)
            {
                stored[name] = value;
                NoteChange(name);
            }

            StartTimer();
        }
    }

    private void NoteChange(string name) =>
        _ =
            stored.TryGetValue(name, out var old) && old.Json.AsSpan().SequenceEqual(latest[name].Json)
                ? changed.Remove(name)
                : changed.Add(name);

    /// <summary>
    /// Drops the values that precede a repeated request, if the stored ones follow it. Stages cannot tell that, because a parallel flow's
    /// checkpoint advances them for all flows.
    /// </summary>
    private void DropOutdated(RequestState repeated) =>
        changed.RemoveWhere(name => stored.TryGetValue(name, out var old) && old.Position.Follows(repeated, scheduler.History));

    private void Advance(RequestState delivered)
    {
        stage = Math.Max(stage, 2 * delivered.Position);
        StartTimer();
    }

    private void StartTimer()
    {
        if (!hasTimer && !hasEnded && changed.Count > 0)
        {
            hasTimer = true;
            _ = Detached.Run(FlushSoonAsync);
        }
    }

    private async Task FlushSoonAsync()
    {
        await Task.Delay(Interval, scheduler.Settings.Time);
        lock (scheduler.Gate)
        {
            hasTimer = false;
            if (hasEnded || Due().Count == 0)
            {
                return;
            }
        }

        // A value that fails to be stored stays due, and the execution's last commit reports the failure.
        await journal.FlushAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <param name="Json">The value.</param>
    /// <param name="Position">Where it was shown.</param>
    /// <param name="LastRequest">The number of the history's last request at that time.</param>
    /// <param name="Scope">The scope whose code showed it.</param>
    private sealed record Value(byte[] Json, ShownPosition Position, int LastRequest, ScopeScheduler Scope);
}
