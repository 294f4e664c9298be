namespace Coordination.Persistence;

/// <summary>A team: a user of the broker and a role of the database, both of one name, and what they may speak for.</summary>
internal sealed record Team
{
    /// <summary>Header of a message that a team has written and a host has passed on: whose it is. Only a host's word counts.</summary>
    public const string Header = "coord-sent-by";

    /// <summary>
    /// Header of a retried dead letter whose author was no host: a login, <see cref="Anonymous"/>, or an undeclared route. It only ever takes rights
    /// away, so a sender gains nothing by setting it.
    /// </summary>
    public const string AuthorHeader = "coord-author";

    /// <summary>The author of a message that had no <c>user-id</c>.</summary>
    public const string Anonymous = "(anonymous)";

    private const string Prefix = "team-";

    /// <summary>What people call it: 1 to 40 of <c>a-z 0-9 -</c>.</summary>
    public required string Name { get; init; }

    /// <summary>Its user of the broker and its role of the database.</summary>
    public string Login => LoginOf(Name);

    public string Tenant { get; init; } = Contracts.Envelope.DefaultTenant;

    /// <summary>Agent types whose steps it does.</summary>
    public IReadOnlyList<string> Agents { get; init; } = [];

    /// <summary>Agent types that vote.</summary>
    public IReadOnlyList<string> Voters { get; init; } = [];

    /// <summary>Its programs speak for people who have signed in there.</summary>
    public bool ForPeople { get; init; }

    /// <summary>Agent types that are its own, whatever they do.</summary>
    public IEnumerable<string> Types => Agents.Concat(Voters).Distinct(StringComparer.Ordinal);

    public static string LoginOf(string name) => Prefix + name;

    /// <summary>Those of these agent types whose team works for another tenant: what they are sent, that team reads.</summary>
    public static IEnumerable<string> OfOtherTenants(string tenant, IEnumerable<string> types, IEnumerable<Team> teams)
    {
        var others = teams.Where(team => team.Tenant != tenant).SelectMany(team => team.Types).ToHashSet(StringComparer.Ordinal);
        return types.Distinct(StringComparer.Ordinal).Where(others.Contains);
    }

    /// <summary>A message that a host passes on, with whose it is.</summary>
    public static OutgoingMessage SentBy(string? login, OutgoingMessage message) => login is null ? message : With(message, Header, login);

    /// <summary>Sets a header, or removes it for a null value. Its other spellings are removed, because some readers ignore case.</summary>
    public static OutgoingMessage With(OutgoingMessage message, string header, string? value)
    {
        var headers = message
            .Headers.Where(pair => !pair.Key.Equals(header, StringComparison.OrdinalIgnoreCase))
            .ToDictionary(StringComparer.Ordinal);
        if (value is not null)
        {
            headers[header] = value;
        }

        return message with
        {
            Headers = headers,
        };
    }

    /// <summary>Whether a user or role is a team's, be it one that was removed.</summary>
    public static bool IsLogin(string login) => login.StartsWith(Prefix, StringComparison.Ordinal);
}
