using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>
/// Reads one page of a list along an index, and examines at most <see cref="Window"/> rows. If a filter has no index, a page may have fewer rows than requested,
/// or none, and still have a next page.
/// </summary>
internal sealed record Listing<T>
{
    /// <summary>The maximum number of rows that one page examines when a filter has no index.</summary>
    public const int Window = 10_000;

    public required Sql Source { get; init; }
    public required Sql Columns { get; init; }

    /// <summary>The columns of an index, with their directions.</summary>
    public required Sql Order { get; init; }

    /// <summary>Conditions that an index supports, including the start of the page. Nulls are ignored.</summary>
    public IReadOnlyList<Sql?> Where { get; init; } = [];

    /// <summary>Conditions that no index supports. Nulls are ignored.</summary>
    public IReadOnlyList<Sql?> Filters { get; init; } = [];

    /// <summary>Whether the list continues after the examined rows.</summary>
    public bool Continues { get; init; } = true;
    public required Func<Row, T> Read { get; init; }

    /// <summary>Returns the cursor of the page that follows this row.</summary>
    public required Func<T, string> CursorOf { get; init; }

    public async Task<(IReadOnlyList<T> Rows, string? Next)> PageAsync(Reads reads, int size, CancellationToken cancellationToken)
    {
        var (limit, window, lastOfWindow) = (Sql.Raw($"{size + 1}"), Sql.Raw($"{Window}"), Sql.Raw($"{Window - 1}"));
        var (where, filters) = (Conditions.Where(Where), Conditions.Where(Filters));
        var isFiltered = Filters.Any(filter => filter is not null);
        Sql indexed = $"{Source} AS listed{where} ORDER BY {Order}";
        var source = isFiltered ? (Sql)$"(SELECT * FROM {indexed} LIMIT {window}) AS listed{filters} ORDER BY {Order}" : indexed;
        var rows = await reads.QueryAsync($"SELECT {Columns} FROM {source} LIMIT {limit}", Read, cancellationToken);
        if (rows.Count > size)
            return ([.. rows.Take(size)], CursorOf(rows[size - 1]));
        if (!isFiltered || !Continues)
            return (rows, null);
        var last = await reads.QueryAsync($"SELECT {Columns} FROM {indexed} LIMIT 1 OFFSET {lastOfWindow}", Read, cancellationToken);
        return (rows, last is [var end] ? CursorOf(end) : null);
    }
}

/// <summary>Pages through two lists as one: the urgent rows, then the rest.</summary>
internal static class Listing
{
    /// <param name="reads">Where to read.</param>
    /// <param name="urgent">Null if the page begins after the urgent rows.</param>
    /// <param name="rest">The other rows, from their start or from the page's cursor.</param>
    /// <param name="restBegins">The cursor of the first of the other rows.</param>
    /// <param name="size">The number of rows of the page.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public static async Task<(IReadOnlyList<T> Rows, string? Next)> PageAsync<T>(
        Reads reads,
        Listing<T>? urgent,
        Listing<T> rest,
        string restBegins,
        int size,
        CancellationToken cancellationToken
    )
    {
        if (urgent is null)
            return await rest.PageAsync(reads, size, cancellationToken);
        var (first, next) = await urgent.PageAsync(reads, size, cancellationToken);
        if (next is not null || first.Count == size)
            return (first, next ?? restBegins);
        var (more, end) = await rest.PageAsync(reads, size - first.Count, cancellationToken);
        return ([.. first, .. more], end);
    }
}
