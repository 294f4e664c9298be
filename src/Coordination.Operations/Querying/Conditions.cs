using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Builds a WHERE clause from optional conditions. A null is an absent condition.</summary>
internal static class Conditions
{
    public static Sql? If(bool applies, Sql condition) => applies ? condition : null;

    /// <summary>Restricts the column <c>tenant</c>. Null means all tenants.</summary>
    public static Sql? Tenants(IEnumerable<string>? tenants) => tenants is null ? null : (Sql)$"tenant {tenants:in}";

    /// <summary>Returns the clause with a leading space, or nothing if there is no condition.</summary>
    public static Sql Where(IReadOnlyList<Sql?> conditions)
    {
        var all = Sql.Join(" AND ", conditions.OfType<Sql>());
        return Sql.If(conditions.Any(condition => condition is not null), $" WHERE {all}");
    }
}
