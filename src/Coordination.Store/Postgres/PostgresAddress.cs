using Npgsql;

namespace Coordination.Persistence;

/// <summary>Lets the database be named the way most tools do.</summary>
public static class PostgresAddress
{
    /// <summary>
    /// Turns <c>postgres://user:password@host:5432/name?sslmode=require</c> into a connection string, and leaves a connection string as it is. What stands behind the
    /// question mark are settings of the connection string.
    /// </summary>
    /// <exception cref="ArgumentException">The address is malformed, a setting is not known, or its value cannot be read.</exception>
    public static string ToConnectionString(string text)
    {
        if (text?.TrimStart().Split("://")[0].ToLowerInvariant() is not ("postgres" or "postgresql"))
        {
            return text!;
        }

        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || EndsInPassword(uri))
        {
            throw new ArgumentException("The address is malformed. In a password, write @ / ? # as %40 %2F %3F %23.", nameof(text));
        }

        var user = uri.UserInfo.Split(':', 2);
        var parts = new NpgsqlConnectionStringBuilder { Host = uri.Host, Port = uri.Port > 0 ? uri.Port : 5432 };
        Set("Username", user[0]);
        Set("Password", user.ElementAtOrDefault(1));
        Set("Database", uri.AbsolutePath.TrimStart('/'));
        foreach (var setting in uri.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var (name, value) = setting.Split('=', 2) is [var left, var right] ? (left, right) : (setting, "");
            Set(name.Equals("sslmode", StringComparison.OrdinalIgnoreCase) ? "SSL Mode" : Uri.UnescapeDataString(name), value);
        }

        return parts.ConnectionString;

        void Set(string name, string? value)
        {
            if (!string.IsNullOrEmpty(value))
            {
                parts[name] = Uri.UnescapeDataString(value);
            }
        }
    }

    /// <summary>
    /// A password with <c>/</c>, <c>?</c> or <c>#</c> ends the server's part early. A piece of it would be taken for the host, looked up and logged; the real host
    /// follows a later <c>@</c>. A database's name and a setting's value may have one, too.
    /// </summary>
    private static bool EndsInPassword(Uri uri) =>
        uri.Fragment.Contains('@', StringComparison.Ordinal)
        || (uri.AbsolutePath.Split('@', 2) is [_, var server] && server.AsSpan().ContainsAny(':', '/'))
        || uri.Query.Split('&').Any(setting => setting.Split('=')[0].Contains('@', StringComparison.Ordinal));
}
