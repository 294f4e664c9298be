using Coordination.Api;

namespace Coordination.Host.Settings;

/// <summary>The host's HTTP API. For JWTs, it shares the monitor's identity provider, roles and tenant claim.</summary>
internal sealed class ApiSettings
{
    private static readonly CoordinationApiOptions Usual = new();

    /// <summary>The file that lists the entries. Without it, nothing is served.</summary>
    public string? ToolsFile { get; set; }

    /// <summary>The file of token hashes.</summary>
    public string? TokensFile { get; set; }

    /// <summary>The audience of the callers' JWTs.</summary>
    public string? Audience { get; set; }

    /// <summary>Other origins whose pages may call the API, separated by spaces or commas.</summary>
    public string? AllowedOrigins { get; set; }

    public int MaxWaitingRequests { get; set; } = Usual.MaxWaitingRequests;
    public int MaxStreams { get; set; } = Usual.MaxStreams;
    public int MaxPerCaller { get; set; } = Usual.MaxPerCaller;

    /// <summary>Unless it is set, <see cref="MaxPerCaller"/> depends on the defaults. The binder calls its setter in either case.</summary>
    private bool HasMaxPerCaller { get; init; }

    /// <summary>Returns the instance to which a section is then bound.</summary>
    public static ApiSettings For(IConfigurationSection section) =>
        new() { HasMaxPerCaller = !string.IsNullOrEmpty(section[nameof(MaxPerCaller)]) };

    public void ApplyTo(CoordinationApiOptions options)
    {
        options.ToolsFile = ToolsFile;
        (options.MaxWaitingRequests, options.MaxStreams) = (MaxWaitingRequests, MaxStreams);
        if (HasMaxPerCaller)
            options.MaxPerCaller = MaxPerCaller;
        foreach (var origin in (AllowedOrigins ?? "").Split([' ', ','], StringSplitOptions.RemoveEmptyEntries))
            options.AllowedOrigins.Add(origin);
    }

    /// <summary>Reads the files. Each fault begins with the name of a setting.</summary>
    public IEnumerable<string> Faults(OidcSettings? oidc)
    {
        // Without a file, a program's agents become the entries later.
        var options = new CoordinationApiOptions { IsLocal = string.IsNullOrWhiteSpace(ToolsFile) };
        ApplyTo(options);
        foreach (var fault in options.Read().Faults)
            yield return fault;
        foreach (var fault in string.IsNullOrEmpty(TokensFile) ? [] : TokenFile.Read(TokensFile).Faults)
            yield return $"{nameof(TokensFile)}: {fault}";
        if (string.IsNullOrEmpty(Audience))
            yield break;
        if (!string.IsNullOrEmpty(TokensFile))
            yield return "Audience and TokensFile are both set, so two callers could have the same name. Keep one.";
        else if (oidc is null)
            yield return $"Audience needs an identity provider: set {SettingNames.Monitor}:Oidc.";
        else if (Audience.TrimEnd('/') == oidc.ClientId.TrimEnd('/'))
            yield return "Audience equals the monitor's ClientId, so the API would accept ID tokens. Give the API its own audience.";
    }
}
