using System.Collections.Concurrent;

namespace Coordination.Workers;

/// <summary>
/// A concurrent dictionary for an attempt's own state, which usually stays empty. The default one allocates 37 buckets and a lock for each core.
/// </summary>
internal sealed class SmallDictionary<TKey, TValue>(IEqualityComparer<TKey>? comparer = null)
    : ConcurrentDictionary<TKey, TValue>(concurrencyLevel: 1, capacity: 1, comparer)
    where TKey : notnull;
