using System.Security.Claims;
using System.Text.Json;
using Coordination.Contracts;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;

namespace Coordination.Api;

/// <summary>Which agents the HTTP API serves, and to whom.</summary>
public sealed class CoordinationApiOptions
{
    /// <summary>A JSON file that lists entries, in addition to those of <see cref="Serve"/>. It is read once, at startup.</summary>
    public string? ToolsFile { get; set; }

    /// <summary>
    /// The application's authorization policy for all routes. Without it, the API admits every user whom the application has authenticated. If the application has no
    /// authentication either, the API starts only in Development, serves only this machine, and gives its users every role.
    /// </summary>
    public string? Policy { get; set; }

    /// <summary>A caller's roles. Default: the monitor's <see cref="MonitorOptions.RolesOf"/>.</summary>
    public Func<ClaimsPrincipal, IEnumerable<MonitorRole>>? RolesOf { get; set; }

    /// <summary>A caller's tenants. Default: the monitor's <see cref="MonitorOptions.TenantsOf"/> or, without that, the tenant <c>default</c>.</summary>
    public Func<ClaimsPrincipal, IEnumerable<string>>? TenantsOf { get; set; }

    /// <summary>Other origins whose pages may call the API, also with cookies. An example is <c>https://app.example.org</c>.</summary>
    public IList<string> AllowedOrigins { get; } = [];

    /// <summary>How many requests may wait for their runs at the same time in this process. 1 to 10,000.</summary>
    public int MaxWaitingRequests { get; set; } = 500;

    /// <summary>How many streams may be open at the same time in this process. 1 to 10,000.</summary>
    public int MaxStreams { get; set; } = 1_000;

    /// <summary>How many of the waiting requests, and how many of the streams, one caller may have. 1 to 10,000. Unless you set it, the defaults 0.7 allow 250.</summary>
    public int MaxPerCaller
    {
        get => MaxPerCallerUnder(ReleaseDefaults.Original);
        set => ChosenMaxPerCaller = value;
    }

    private int? ChosenMaxPerCaller { get; set; }

    /// <summary>Entries in the form that the file has.</summary>
    internal List<JsonElement> Entries { get; } = [];

    /// <summary>Replaces the application's authentication.</summary>
    internal Func<HttpContext, Task<AuthenticateResult>>? Authenticate { get; set; }

    /// <summary>Serves only this machine and gives its users every role, whatever the environment and the application's authentication.</summary>
    internal bool IsLocal { get; set; }

    /// <summary>The roles of the local caller.</summary>
    internal IReadOnlyList<MonitorRole> LocalRoles { get; set; } = MonitorRoles.All;

    /// <summary>Makes each of the <see cref="Entries"/> <see cref="ServedTool.IsOpen"/>, for development.</summary>
    internal bool HasOpenEntries { get; set; }

    /// <summary>Serves an agent by its contract.</summary>
    public CoordinationApiOptions Serve(AgentContract agent, Action<ServedAgentOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(agent);
        var served = new ServedAgentOptions();
        configure?.Invoke(served);
        Entries.Add(served.EntryOf(agent));
        return this;
    }

    internal int MaxPerCallerUnder(ReleaseDefaults defaults) => ChosenMaxPerCaller ?? (defaults.ServesCrowds ? 250 : 100);

    /// <summary>Returns the entries of the file and of the code, and all faults. Each fault begins with the name of an option.</summary>
    internal (IReadOnlyList<ServedTool> Tools, IReadOnlyList<string> Faults) Read()
    {
        var (listed, fileFaults) = string.IsNullOrWhiteSpace(ToolsFile) ? ([], []) : ToolsFileReader.Read(ToolsFile);
        var problems = new List<Problem>();
        var coded = Entries.Count == 0 ? [] : ToolsFileReader.Read(ToolJson.Of(new { tools = Entries }), problems);
        List<ServedTool> tools = [.. listed, .. coded.Select(tool => tool with { IsOpen = HasOpenEntries })];
        List<string> faults =
        [
            .. fileFaults.Select(fault => $"{nameof(ToolsFile)}: {fault}"),
            .. problems.Select(problem => $"{nameof(Serve)}: {problem.Message}"),
            .. LimitFaults(),
        ];
        if (faults.Count == 0 && tools.Count == 0 && !IsLocal)
            faults.Add($"{nameof(ToolsFile)} is missing, and {nameof(Serve)} was not called: list at least one agent.");
        if (
            faults.Count == 0
            && tools.GroupBy(tool => tool.Name, StringComparer.Ordinal).FirstOrDefault(same => same.Count() > 1) is { } twice
        )
            faults.Add($"{nameof(Serve)}: the file has an entry '{twice.Key}' too. Keep one.");
        return (tools, faults);
    }

    private IEnumerable<string> LimitFaults()
    {
        (string Name, int Value)[] limits =
        [
            (nameof(MaxWaitingRequests), MaxWaitingRequests),
            (nameof(MaxStreams), MaxStreams),
            (nameof(MaxPerCaller), MaxPerCaller),
        ];
        foreach (var (name, value) in limits.Where(limit => limit.Value is < 1 or > 10_000))
            yield return $"{name} is {value}: it must be from 1 to 10,000.";
        foreach (var origin in AllowedOrigins.Where(origin => !IsOrigin(origin)))
            yield return $"{nameof(AllowedOrigins)} has \"{origin}\": expected an origin such as https://app.example.org, without a path or a wildcard.";
    }

    private static bool IsOrigin(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url.Scheme is "http" or "https"
        && string.Equals(text, $"{url.Scheme}://{url.Authority}", StringComparison.OrdinalIgnoreCase);
}
