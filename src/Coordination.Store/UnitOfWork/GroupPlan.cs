namespace Coordination.Store;

/// <summary>Merges the statements of several units of work into batches of identical text, preserving the order within each unit.</summary>
internal static class GroupPlan
{
    /// <summary>Returns the batches in execution order. All statements of a batch have the same text.</summary>
    public static List<List<Statement>> Of(IEnumerable<IReadOnlyList<Statement>> units)
    {
        var queues = units.Where(unit => unit.Count > 0).Select(unit => new Queue<Statement>(unit)).ToList();
        var steps = new List<List<Statement>>();
        while (queues.Count > 0)
        {
            var first = Next(queues);
            var step = new List<Statement>(queues.Count);
            var keys = first.BuildsOn is null ? null : new HashSet<Guid>(queues.Count);
            foreach (var queue in queues)
            {
                // Take one statement per unit unless it only appends: two statements of a unit may touch the same row and must run in sequence.
                while (queue.TryPeek(out var next) && AreAlike(next, first) && (keys is null || keys.Add(next.BuildsOn!.Value)))
                {
                    step.Add(queue.Dequeue());
                    if (!next.IsAppended)
                    {
                        break;
                    }
                }
            }

            if (first.GoesFirst || keys is not null)
            {
                // Lock shared rows in key order, so that group commits of two processes rarely deadlock.
                step.Sort(static (one, other) => KeyOf(one).CompareTo(KeyOf(other)));
            }

            steps.Add(step);
            queues.RemoveAll(queue => queue.Count == 0);
        }

        return steps;
    }

    /// <summary>Prefers a statement that is next in one unit and later in none, so that units at different points of a sequence share batches.</summary>
    private static Statement Next(List<Queue<Statement>> queues)
    {
        if (queues.Count == 1)
        {
            return queues[0].Peek();
        }

        var (heads, later) = (new List<Statement>(), new HashSet<string>(StatementTexts.Comparer));
        foreach (var queue in queues)
        {
            string? before = null;
            foreach (var statement in queue)
            {
                if (before is null)
                {
                    if (heads.TrueForAll(head => head.Text != statement.Text))
                    {
                        heads.Add(statement);
                    }
                }
                else if (before != statement.Text)
                {
                    later.Add(statement.Text);
                }

                before = statement.Text;
            }
        }

        return heads.Find(head => !later.Contains(head.Text)) ?? heads[0];
    }

    private static Guid KeyOf(Statement statement)
    {
        foreach (var parameter in statement.Parameters)
        {
            if (parameter.Value is Guid key)
            {
                return key;
            }
        }

        return default;
    }

    /// <summary>Checks whether one command can execute both: text, guard and parameters must match, in order, because parameters become columns.</summary>
    private static bool AreAlike(Statement one, Statement other)
    {
        if (
            !string.Equals(one.Text, other.Text, StringComparison.Ordinal)
            || !string.Equals(one.ForMany, other.ForMany, StringComparison.Ordinal)
            || one.MustAffect is null != other.MustAffect is null
            || one.Inserts is null != other.Inserts is null
            || !string.Equals(one.Inserts?.Condition, other.Inserts?.Condition, StringComparison.Ordinal)
            || one.IsAppended != other.IsAppended
            || one.BuildsOn is null != other.BuildsOn is null
            || one.Parameters.Length != other.Parameters.Length
        )
        {
            return false;
        }

        for (var i = 0; i < one.Parameters.Length; i++)
        {
            var (a, b) = (one.Parameters[i], other.Parameters[i]);
            if (!string.Equals(a.Name, b.Name, StringComparison.Ordinal) || a.Kind != b.Kind)
            {
                return false;
            }
        }

        return true;
    }
}
