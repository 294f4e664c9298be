using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Selects a page of locks or shared records, ordered by tenant and name.</summary>
/// <param name="Tenants">Null means all.</param>
/// <param name="Prefix">What the names begin with.</param>
/// <param name="After">The cursor of the previous page.</param>
/// <param name="Size">The rows of the page.</param>
internal sealed record NameQuery(IReadOnlyCollection<string>? Tenants, string? Prefix, string? After, int Size)
{
    /// <summary>Selects the tenant that was asked for, within those that the viewer may see.</summary>
    public static IReadOnlyCollection<string>? Within(Viewer viewer, string? tenant) =>
        string.IsNullOrEmpty(tenant) ? viewer.Tenants
        : viewer.Tenants?.Contains(tenant) is false ? []
        : [tenant];

    /// <summary>Completes a query that has the columns <c>tenant</c> and <c>name</c>, with one row more than the page has.</summary>
    public Sql Complete(SqlDialect dialect, Sql query, Sql? condition = null, Sql? grouping = null)
    {
        var after = Cursor.Read(After, 2, last => (Tenant: Stored(last[0].GetString()), Name: Stored(last[1].GetString())));
        var where = Conditions.Where([
            condition,
            Conditions.Tenants(Tenants),
            Conditions.If(!string.IsNullOrEmpty(Prefix), dialect.StartsWith($"name", Prefix)),
            Conditions.If(after is not null, $"(tenant, name) > ({after?.Tenant}, {after?.Name})"),
        ]);
        var (groups, limit) = (grouping ?? Sql.Empty, Sql.Raw($"{Size + 1}"));
        return $"{query}{where} {groups} ORDER BY tenant, name LIMIT {limit}";

        static string Stored(string? text) =>
            text is null || text.Contains('\0', StringComparison.Ordinal) ? throw new FormatException() : text;
    }
}
