using System.Security.Claims;
using Microsoft.AspNetCore.Authentication.JwtBearer;

namespace Coordination.Mcp.Server;

/// <summary>Which runs are served as MCP tools, and to whom.</summary>
public sealed class McpToolServerOptions
{
    /// <summary>The JSON file that lists the tools. It is read once, at startup.</summary>
    public string ToolsFile { get; set; } = "";

    /// <summary>
    /// The OpenID Connect provider that issues the callers' tokens. Without it the server starts only in Development, serves only this machine, and gives its users
    /// every role.
    /// </summary>
    public string? Authority { get; set; }

    /// <summary>The URL that clients use, for example <c>https://agents.example.org/mcp</c>. Required with <see cref="Authority"/>.</summary>
    public Uri? Address { get; set; }

    /// <summary>The audience that a token must have. Default: <see cref="Address"/>.</summary>
    public string? Audience { get; set; }

    /// <summary>The OAuth scopes that clients should request. Entra ID refuses a sign-in without one. The server does not check them in tokens.</summary>
    public IList<string> Scopes { get; } = [];

    /// <summary>Host names that requests may have besides that of <see cref="Address"/>, for a proxy that rewrites the <c>Host</c> header.</summary>
    public IList<string> AllowedHosts { get; } = [];

    /// <summary>A caller's roles. Default: the monitor's <see cref="MonitorOptions.RolesOf"/>.</summary>
    public Func<ClaimsPrincipal, IEnumerable<MonitorRole>>? RolesOf { get; set; }

    /// <summary>A caller's tenants. Default: the monitor's <see cref="MonitorOptions.TenantsOf"/>.</summary>
    public Func<ClaimsPrincipal, IEnumerable<string>>? TenantsOf { get; set; }

    /// <summary>Adjusts the validation of tokens. Claims keep the names that they have in the token.</summary>
    public Action<JwtBearerOptions>? ConfigureBearer { get; set; }

    /// <summary>How many calls may wait for their runs at the same time in this process. 1 to 10,000.</summary>
    public int MaxWaitingCalls { get; set; } = 100;

    internal IEnumerable<string> Faults()
    {
        if (string.IsNullOrWhiteSpace(ToolsFile))
            yield return "ToolsFile is missing: name the file that lists the tools.";
        if (Authority is not null && !(Uri.TryCreate(Authority, UriKind.Absolute, out var authority) && IsSecure(authority)))
            yield return $"Authority is \"{Authority}\": expected the URL of the identity provider. It must use https, unless it is on this machine.";
        if (MaxWaitingCalls is < 1 or > 10_000)
            yield return $"MaxWaitingCalls is {MaxWaitingCalls}: it must be from 1 to 10,000.";
        if (Scopes.Any(scope => string.IsNullOrEmpty(scope) || scope.Any(c => c is <= ' ' or > '~' or '"' or '\\')))
            yield return "Scopes has an invalid entry: a scope is printable ASCII without spaces, quotes and backslashes.";
        foreach (var fault in AddressFaults())
            yield return fault;
    }

    internal IEnumerable<string> AddressFaults()
    {
        const string Expected = "the URL that clients use, such as https://agents.example.org/mcp";
        if (Address is null && Authority is not null)
            yield return $"Address is missing: expected {Expected}.";
        if (Address is not null && !(IsSecure(Address) && Address is { Query: "", Fragment: "", UserInfo: "" }))
            yield return $"Address is \"{Address}\": expected {Expected}, without a query. It must use https, unless it is on this machine.";
    }

    private static bool IsSecure(Uri url) =>
        url is { IsAbsoluteUri: true } and ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true });
}
