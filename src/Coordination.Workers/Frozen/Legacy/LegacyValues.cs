namespace Coordination.Workers;

/// <summary>
/// The times, ids and random numbers of a step without a history. A later attempt gets the same values in the same order. A replay skips
/// finished effects and runs parallel branches in another order, so there is more than one sequence. Each effect and each tool call has its own.
/// Elsewhere a value belongs to the last call that its branch has made through the context.
/// </summary>
internal sealed class LegacyValues(StepJournal journal, Suspension suspension)
{
    private const string After = "after:";
    private const string AtStart = After + "start";

    private readonly Lock gate = new();
    private readonly AsyncLocal<Branch?> branch = new();
    private readonly HashSet<string> reached = new(StringComparer.Ordinal) { AtStart };

    /// <summary>The recorded values that this attempt has not taken yet, oldest first. Those of an earlier release have no sequence.</summary>
    private readonly LinkedList<(string Kind, string? Sequence, string Value)> earlier = [];

    /// <summary>Names the last call that the current branch has made.</summary>
    public string Sequence => branch.Value?.Sequence ?? AtStart;

    /// <summary>
    /// Notes a call of the current branch. It must be reached from the agent's code without an <c>async</c> method in between, which would undo the note
    /// when it returns.
    /// </summary>
    public void Calling(string call)
    {
        branch.Value = new Branch(After + call, branch.Value);
        lock (gate)
        {
            reached.Add(After + call);
        }
    }

    /// <summary>Loads the values of earlier attempts, which are returned before any new one.</summary>
    public void Replay(IEnumerable<JournalRecord> records)
    {
        lock (gate)
        {
            foreach (var record in records.Where(JournalKind.IsTakenValue))
            {
                earlier.AddLast((record.Tool!, record.ArgsHash, record.Detail ?? ""));
            }
        }
    }

    public string Take(string kind, Func<string> make)
    {
        var inside = EffectScope.Current?.Key ?? ToolCall.CurrentId;
        var sequence = inside ?? Sequence;
        lock (gate)
        {
            if ((Next(kind, one => one is null || one == sequence) ?? (inside is null ? Next(kind, IsLeftOver) : null)) is { } before)
            {
                return before;
            }

            var value = make();
            if (!suspension.BlocksCaller)
            {
                journal.AddLater(journal.Decision(kind, value) with { ArgsHash = sequence });
            }

            return value;
        }
    }

    /// <summary>Matches values of a branch that has made one call more or fewer than before, or changed its arguments. They must still replay.</summary>
    private bool IsLeftOver(string? sequence)
    {
        var calls = branch.Value;
        while (calls is not null && calls.Sequence != sequence)
        {
            calls = calls.Before;
        }

        return sequence!.StartsWith(After, StringComparison.Ordinal)
            && (calls is not null || sequence == AtStart || !reached.Contains(sequence));
    }

    private string? Next(string kind, Func<string?, bool> fits)
    {
        for (var node = earlier.First; node is not null; node = node.Next)
        {
            if (node.Value.Kind == kind && fits(node.Value.Sequence))
            {
                earlier.Remove(node);
                return node.Value.Value;
            }
        }

        return null;
    }

    private sealed class Branch(string sequence, Branch? before)
    {
        public string Sequence => sequence;

        public Branch? Before => before;
    }
}
