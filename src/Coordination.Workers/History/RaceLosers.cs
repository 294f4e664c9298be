using System.Reflection;
using System.Runtime.CompilerServices;

namespace Coordination.Workers;

/// <summary>
/// Tells the loser of <c>Task.WhenAny</c> from a call that runs beside others: a task that depends on it had an awaiter, and has none now.
/// The runtime has no public way to see a task's awaiters, so this class reads their field.
/// </summary>
internal static class RaceLosers
{
    private static readonly FieldInfo? Continuations = typeof(Task).GetField(
        "m_continuationObject",
        BindingFlags.Instance | BindingFlags.NonPublic
    );

    private static readonly ConditionalWeakTable<Task, Task> Links = [];

    /// <summary>Notes that a running task will complete another one, which does not await it.</summary>
    public static void Link(Task task, Task dependent)
    {
        if (!task.IsCompleted)
        {
            Links.Add(task, dependent);
        }
    }

    /// <summary>Notes which tasks await the open child runs and questions, if the result that is delivered next may decide a race.</summary>
    public static void BeforeDelivery(PendingCall winner, IReadOnlyCollection<PendingCall> open)
    {
        if (open.Count == 0 || !Dependents(winner.Delivery).Any(IsRace))
        {
            return;
        }

        foreach (var call in open.Where(call => call.Request.Kind is RequestKind.ChildRun or RequestKind.Question))
        {
            if (Dependents(call.Delivery).Where(task => AwaitersOf(task).Any(IsRace)).ToList() is [_, ..] racing)
            {
                (call.Awaited ??= []).UnionWith(racing);
                call.HasLostToChild = winner.Request.Kind == RequestKind.ChildRun;
            }
        }
    }

    /// <summary>Whether the call has lost a race, and no code has awaited it since.</summary>
    public static bool HasLost(PendingCall call) =>
        call.IsReportedLost || call.Awaited?.Any(task => !task.IsCompleted && !AwaitersOf(task).Any()) is true;

    private static bool IsRace(object awaiter) =>
        awaiter.GetType().Name is var name
        && (name.Contains("WhenAny", StringComparison.Ordinal) || name.Contains("CompleteOnInvoke", StringComparison.Ordinal));

    /// <summary>Returns the task, and those that await it directly or indirectly.</summary>
    private static HashSet<Task> Dependents(Task first)
    {
        HashSet<Task> found = [first];
        var open = new Queue<Task>(found);
        while (open.TryDequeue(out var task))
        {
            foreach (var next in AwaitersOf(task).OfType<Task>().Where(found.Add))
            {
                open.Enqueue(next);
            }
        }

        return found;
    }

    private static IEnumerable<object> AwaitersOf(Task task)
    {
        object?[] awaiters = [Continuations?.GetValue(task)];
        if (awaiters[0] is List<object?> several)
        {
            lock (several)
            {
                awaiters = [.. several];
            }
        }

        return awaiters
            .Select(awaiter => awaiter is Action { Target: Task method } ? method : awaiter)
            .Append(Links.TryGetValue(task, out var dependent) ? dependent : null)
            .OfType<object>()
            .Where(awaiter => awaiter is not Task { IsCompleted: true });
    }
}
