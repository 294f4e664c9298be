using Npgsql;

namespace Coordination.Store;

/// <summary>Translates the query of a connection URL from libpq's parameters to Npgsql's keywords. Any other name is passed to Npgsql unchanged.</summary>
internal static class PostgresUrlQuery
{
    // Npgsql already knows host, port, password, passfile, options, sslkey, sslpassword, sslnegotiation and krbsrvname.
    private static readonly Dictionary<string, string> Keywords = new(StringComparer.Ordinal)
    {
        ["user"] = "Username",
        ["dbname"] = "Database",
        ["sslcert"] = "SSL Certificate",
        ["sslrootcert"] = "Root Certificate",
        ["channel_binding"] = "Channel Binding",
        ["gssencmode"] = "GSS Encryption Mode",
        ["connect_timeout"] = "Timeout",
        ["application_name"] = "Application Name",
        ["client_encoding"] = "Client Encoding",
        ["target_session_attrs"] = "Target Session Attributes",
        ["keepalives_idle"] = "TCP Keepalive Time",
        ["keepalives_interval"] = "TCP Keepalive Interval",
    };

    /// <summary>Applies the query to the settings. Returns null, or the reason why the query is refused, which never contains a value.</summary>
    public static string? Apply(string query, NpgsqlConnectionStringBuilder settings)
    {
        var given = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var parameter in query.TrimStart('?').Split('&'))
        {
            if (parameter.Split('=', 2) is not [var left, { Length: > 0 } right])
            {
                continue;
            }

            var (name, value) = (Uri.UnescapeDataString(left), Uri.UnescapeDataString(right));
            var key = name.ToLowerInvariant();
            if (Set(settings, key, value) is { } fault)
            {
                return $"The URL parameter \"{name}\" {fault}.";
            }

            given[key] = value;
        }

        // Npgsql rejects this setting with a single host, where there is no server to choose.
        if (given.ContainsKey("target_session_attrs") && settings.Host?.Contains(',', StringComparison.Ordinal) is not true)
        {
            settings.Remove("Target Session Attributes");
        }

        // Both mark the URL of a transaction pooler, which does not keep prepared statements.
        var pooled = given.GetValueOrDefault("pgbouncer") is "true" || given.GetValueOrDefault("supa") is "base-pooler.x";
        if (pooled && !settings.ShouldSerialize("Max Auto Prepare"))
        {
            settings.MaxAutoPrepare = 0;
        }

        return RaiseSslMode(settings, given);
    }

    private static string? Set(NpgsqlConnectionStringBuilder settings, string name, string value)
    {
        const string Invalid = "has an invalid value";
        switch (name)
        {
            // Apply handles these once it has seen all parameters.
            case "ssl":
                return value is "true" ? null : Invalid;
            case "pgbouncer" or "supa":
                return null;
        }

        var (keyword, translated) = (name, value) switch
        {
            ("sslmode", _) => ("SSL Mode", value.Replace("verify-", "verify", StringComparison.OrdinalIgnoreCase)),
            ("keepalives", _) => (
                "TCP Keepalive",
                value switch
                {
                    "0" => "false",
                    "1" => "true",
                    _ => value,
                }
            ),
            _ => (Keywords.GetValueOrDefault(name, name), value),
        };
        if (!settings.ContainsKey(keyword))
        {
            return "is not supported";
        }

        try
        {
            settings[keyword] = translated;
            return null;
        }
        catch (ArgumentException)
        {
            // Npgsql's exception repeats the value, which may be a secret.
            return Invalid;
        }
    }

    /// <summary>libpq verifies the server whenever it has a root certificate. Npgsql ignores that certificate below <c>VerifyCA</c>, so the mode must be raised.</summary>
    private static string? RaiseSslMode(NpgsqlConnectionStringBuilder settings, Dictionary<string, string> given)
    {
        var root = given.GetValueOrDefault("sslrootcert");
        if (root is "system")
        {
            if (settings.ShouldSerialize("SSL Mode") && settings.SslMode != SslMode.VerifyFull)
            {
                return "The URL parameter sslrootcert=system needs sslmode=verify-full.";
            }

            settings.Remove("Root Certificate");
            settings.SslMode = SslMode.VerifyFull;
        }

        if (given.ContainsKey("ssl") && settings.SslMode < SslMode.Require)
        {
            settings.SslMode = SslMode.Require;
        }

        if (root is not null && settings.SslMode is SslMode.Allow or SslMode.Prefer or SslMode.Require)
        {
            settings.SslMode = SslMode.VerifyCA;
        }

        return null;
    }
}
