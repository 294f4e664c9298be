namespace Coordination.Analyzers;

internal static class Graph
{
    /// <summary>Visits each reachable node once. It does not recurse, because a long path could overflow the compiler's stack.</summary>
    public static IEnumerable<T> Walk<T>(IEnumerable<T> first, Func<T, IEnumerable<T>> next)
    {
        var (seen, open) = (new HashSet<T>(), new Queue<T>(first));
        while (open.Count > 0)
        {
            var node = open.Dequeue();
            if (seen.Add(node))
            {
                yield return node;
                foreach (var one in next(node))
                {
                    open.Enqueue(one);
                }
            }
        }
    }
}
