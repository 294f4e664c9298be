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
    public Statement Complete(SqlDialect sql, string query, string where, string grouping = "")
    {
        var (conditions, values) = (new List<string> { where }, new List<StatementParameter>());
        if (Tenants is not null)
        {
            conditions.Add(sql.AnyOf("tenant", "@tenants"));
            values.Add(("tenants", Tenants.ToArray(), ColumnKind.Text));
        }
        if (!string.IsNullOrEmpty(Prefix))
        {
            conditions.Add(
                sql.IsEmbedded ? "name >= @prefix AND substr(name, 1, length(@prefix)) = @prefix" : "starts_with(name, @prefix)"
            );
            values.Add(("prefix", Prefix, ColumnKind.Text));
        }
        if (Cursor.Read(After, 2, last => (Tenant: Stored(last[0].GetString()), Name: Stored(last[1].GetString()))) is { } after)
        {
            conditions.Add("(tenant, name) > (@tenant, @name)");
            values.AddRange(("tenant", after.Tenant, ColumnKind.Text), ("name", after.Name, ColumnKind.Text));
        }
        return new Statement(
            $"{query} WHERE {string.Join(" AND ", conditions)} {grouping} ORDER BY tenant, name LIMIT {Size + 1}",
            [.. values]
        );

        static string Stored(string? text) =>
            text is null || text.Contains('\0', StringComparison.Ordinal) ? throw new FormatException() : text;
    }
}
