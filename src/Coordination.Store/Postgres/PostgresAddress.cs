using Npgsql;

namespace Coordination.Persistence;

/// <summary>Converts PostgreSQL connection URLs to Npgsql connection strings.</summary>
public static class PostgresAddress
{
    private const string Malformed =
        "The URL is malformed or has an unsupported parameter. In a user name, password or parameter, write @ / ? # as %40 %2F %3F %23.";

    /// <summary>
    /// Converts <c>postgres://user:password@host:5432/name?sslmode=require</c> to a connection string, and returns a connection string unchanged. The query may
    /// use libpq's common parameters and Npgsql's keywords.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The URL is malformed, a parameter is not supported, or its value is invalid. The message names the parameter and repeats no value.
    /// </exception>
    public static string ToConnectionString(string text)
    {
        if (IsKeywordFormat(text))
        {
            throw Refuse("libpq's keyword format is not supported. Separate the settings with semicolons, or use a postgres:// URL.");
        }

        if (!IsUrl(text))
        {
            return text;
        }

        if (Parse(text) is not var (uri, host) || EndsInPassword(uri))
        {
            throw Refuse(Malformed);
        }

        var user = uri.UserInfo.Split(':', 2);
        var settings = new NpgsqlConnectionStringBuilder { Host = host, Port = uri.Port > 0 ? uri.Port : 5432 };
        Set("Username", user[0]);
        Set("Password", user.ElementAtOrDefault(1));
        Set("Database", uri.AbsolutePath.TrimStart('/'));
        if (PostgresUrlQuery.Apply(uri.Query, settings) is { } refusal)
        {
            // With an @ in the query, the refused name may be a piece of an unescaped password.
            throw Refuse(uri.Query.Contains('@', StringComparison.Ordinal) ? Malformed : refusal);
        }

        return settings.ConnectionString;

        void Set(string keyword, string? value)
        {
            if (!string.IsNullOrEmpty(value))
            {
                settings[keyword] = Uri.UnescapeDataString(value);
            }
        }
    }

    /// <summary>Npgsql would read all of <c>host=db password=secret</c> as the host's name, which messages then show.</summary>
    internal static bool IsKeywordFormat(string? text) =>
        text?.Split(';')[0].Split('=', 3) is [var key, _, _] && key.Trim().Equals("host", StringComparison.OrdinalIgnoreCase);

    internal static bool IsUrl(string? text) => text?.TrimStart().Split("://")[0].ToLowerInvariant() is "postgres" or "postgresql";

#pragma warning disable MA0015 // The host shows this message to operators, to whom the name of a C# parameter means nothing.
    private static ArgumentException Refuse(string reason) => new(reason);
#pragma warning restore MA0015

    /// <summary>Parses the URL, including the hosts that libpq accepts and <see cref="Uri"/> does not: none, a list, or a percent-encoded socket directory.</summary>
    private static (Uri Uri, string Host)? Parse(string text)
    {
        if (Uri.TryCreate(text, UriKind.Absolute, out var uri))
        {
            return (uri, uri.Host);
        }

        if (text.Split("://", 2) is not [_, var rest])
        {
            return null;
        }

        var end = rest.IndexOfAny(['/', '?', '#']) is >= 0 and var found ? found : rest.Length;
        var start = rest.AsSpan(0, end).LastIndexOf('@') + 1;
        var hosts = rest[start..end];
        var valid =
            hosts.Length == 0
            || hosts.StartsWith("%2F", StringComparison.OrdinalIgnoreCase)
            || hosts.Split(',').All(one => one.Length > 0 && Uri.TryCreate($"postgres://{one}", UriKind.Absolute, out _));
        return valid && Uri.TryCreate($"postgres://{rest[..start]}placeholder{rest[end..]}", UriKind.Absolute, out uri)
            ? (uri, Uri.UnescapeDataString(hosts))
            : null;
    }

    /// <summary>
    /// Detects an unescaped <c>/</c>, <c>?</c> or <c>#</c> in a password, which ends the authority early: a piece of the password would be resolved and logged as
    /// the host. The real host then follows a later <c>@</c>. A database name or a parameter's value may also contain an <c>@</c>.
    /// </summary>
    private static bool EndsInPassword(Uri uri) =>
        uri.Fragment.Contains('@', StringComparison.Ordinal)
        || (uri.AbsolutePath.Split('@', 2) is [_, var server] && server.AsSpan().ContainsAny(':', '/'))
        || uri.Query.Split('&').Any(setting => setting.Split('=')[0].Contains('@', StringComparison.Ordinal));
}
