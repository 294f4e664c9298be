using Coordination.Contracts;

namespace Coordination.Client;

/// <summary>A tenant, or one fairness key of a tenant, as budgets name it. Pure.</summary>
/// <param name="Tenant">The tenant. It cannot contain a slash or a star, so no key can be mistaken for that of another tenant.</param>
/// <param name="Key">Null for the whole tenant, and empty for its runs without a key.</param>
internal readonly record struct Customer(string Tenant, string? Key)
{
    public const string KeyScope = "key";
    public const string TenantScope = "tenant";

    private const string LiteralStar = @"\*";
    private const int DigestLength = 32;

    /// <summary>The name that an operator types. A key's final star is escaped, because it would make the name a pattern.</summary>
    public string Name =>
        Key switch
        {
            null => Tenant,
            [.. var rest, '*'] => $"{Tenant}/{rest}{LiteralStar}",
            _ => $"{Tenant}/{Key}",
        };

    /// <summary>The text that the prefix of a rule is compared with.</summary>
    public string Path => Key is null ? $"{TenantScope}:{Tenant}" : $"{KeyScope}:{Tenant}/{Key}";

    /// <summary>The id of a budget without its period. Ids outlive an erasure and are stored between spaces, so a key appears as a digest.</summary>
    public string Stem => Key is null ? Path : $"{KeyScope}:{InputIdentity.HashOf(Path)[..DigestLength]}";

    public string BudgetId(BudgetPeriod period) => $"{Stem}/{EnumNames.Of(period)}";

    public static bool IsKeyBudget(string id) => id.StartsWith($"{KeyScope}:", StringComparison.Ordinal);

    /// <summary>Whether the id is that of a key's or a tenant's budget, or of a rule.</summary>
    public static bool IsBudget(string id) => IsKeyBudget(id) || id.StartsWith($"{TenantScope}:", StringComparison.Ordinal);

    public static string StemOf(string id) => id[..id.LastIndexOf('/')];

    public static bool IsPattern(string name) => name.EndsWith('*') && !name.EndsWith(LiteralStar, StringComparison.Ordinal);

    /// <summary>Returns the customer with this name; null if the name is a pattern.</summary>
    /// <exception cref="ArgumentException">No run can have this name, or match this pattern.</exception>
    public static Customer? Parse(string scope, string name)
    {
        var isPattern = IsPattern(name);
        var named = Split(isPattern ? name[..^1] : name);
        var hasTenant = WireFormat.IsName(named.Tenant) || (isPattern && named is ("", null));
        var fault = (scope, named.Key) switch
        {
            (TenantScope, var key) when key is not null || !hasTenant =>
                "A tenant's name has 1 to 64 characters from a-z, 0-9 and '-'. A final * covers each name with that prefix.",
            (KeyScope, var key) when !hasTenant || (key is null && !isPattern) =>
                "A key's name is TENANT/KEY, such as default/acme. A final * covers each name with that prefix.",
            (_, { } key) when key.Length > Bounds.FairnessKeyLength || key.Contains('\0', StringComparison.Ordinal) =>
                $"A fairness key has at most {Bounds.FairnessKeyLength} characters, and no null character.",
            _ => null,
        };
        return fault is not null ? throw new ArgumentException(fault, nameof(name))
            : isPattern ? null
            : named;
    }

    /// <summary>Turns <c>key:TENANT/KEY/PERIOD</c> into the id of that budget, and returns any other id unchanged.</summary>
    public static string ResolveId(string id)
    {
        if (id is null || !IsKeyBudget(id) || !id.Contains('/', StringComparison.Ordinal))
        {
            return id!;
        }

        var stem = StemOf(id);
        var name = stem[(KeyScope.Length + 1)..];
        return !IsPattern(name) && Split(name) is { Key: not null } customer ? customer.Stem + id[stem.Length..] : id;
    }

    private static Customer Split(string name) =>
        name.Split('/', 2) is [var tenant, var key]
            ? new(tenant, key.EndsWith(LiteralStar, StringComparison.Ordinal) ? $"{key[..^LiteralStar.Length]}*" : key)
            : new(name, null);
}
