using System.ComponentModel;
using System.Data.Common;

namespace Coordination.Persistence;

/// <summary>
/// Describes how to read version-checked rows by key. Use one instance per table and process: concurrent requests with the same instance share one query.
/// </summary>
/// <param name="Many">A query of the rows whose key is in <c>@ids</c> (<see cref="SqlDialect.AnyOf"/>); its first column is the key.</param>
/// <param name="Locked">A query that returns the same columns for the row with key <c>@id</c>, and locks it until the transaction ends.</param>
/// <param name="Read">Maps a row to an object.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record KeyedRead<T>(string Many, string Locked, Func<DbDataReader, T> Read)
    where T : class
{
    /// <summary>Copies a row without sharing mutable state. If it is null, <see cref="IUnitOfWork.HandOn"/> passes no row on.</summary>
    public Func<T, T>? Copy { get; init; }
}
