using System.Net;
using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>What a program's client has put around a request's body, and which of it may reach a provider. None of it is recorded. Pure.</summary>
internal sealed record ClientOptions
{
    /// <summary>The headers that carry a key. The program's client has a placeholder there.</summary>
    public static readonly string[] KeyHeaders = ["authorization", "x-api-key", "api-key", "x-goog-api-key"];

    /// <summary>The headers that belong to a connection, and that the gateway writes for its own.</summary>
    public static readonly string[] TransportHeaders =
    [
        "host",
        "accept",
        "accept-encoding",
        "connection",
        "content-length",
        "content-type",
        "transfer-encoding",
    ];

    /// <summary>They name the client and select features of the API, so every backend allows them.</summary>
    private static readonly string[] FeatureHeaders = ["anthropic-beta", "anthropic-version", "openai-beta", "user-agent"];

    /// <summary>The beginnings of the headers that clients and tracers add by themselves. They arrive only if a backend allows them.</summary>
    private static readonly string[] AutomaticHeaders =
    [
        "x-stainless-",
        "anthropic-dangerous-direct-browser-access",
        "traceparent",
        "tracestate",
        "baggage",
        "sentry-trace",
        "x-datadog-",
    ];

    /// <summary>Their names are in lower case.</summary>
    public IReadOnlyList<(string Name, string Value)> Headers { get; private init; } = [];
    public IReadOnlyList<(string Name, string Value)> Query { get; private init; } = [];

    /// <summary>The deployment that Azure's client has put into the path.</summary>
    public string? Deployment { get; private init; }

    /// <summary>How long the provider may send nothing.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>The values that may be secret.</summary>
    public IEnumerable<string> Values =>
        Headers.Where(header => !FeatureHeaders.Contains(header.Name)).Concat(Query).Select(one => one.Value);

    public static ClientOptions Read(JsonElement request) =>
        new()
        {
            Headers =
            [
                .. request
                    .Value("headers")
                    .AsMembers()
                    .Select(header => (header.Name.ToLowerInvariant(), $"{header.Value}"))
                    .Where(IsChosen),
            ],
            Query = ParseQuery(request.TextOrNull("query")),
            Deployment = request.TextOrNull("deployment"),
            Timeout = request.Duration("timeoutMs") is { Ticks: >= 0 and < TimeSpan.TicksPerDay } timeout ? timeout : null,
        };

    public static (string Name, string Value)[] ParseQuery(string? query) =>
        [
            .. from parameter in (query ?? "").TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries)
            let parts = parameter.Split('=', 2)
            select (WebUtility.UrlDecode(parts[0]), WebUtility.UrlDecode(parts.ElementAtOrDefault(1) ?? "")),
        ];

    public static bool IsHeaderValue(string value) => value.All(c => c is >= ' ' and <= '~');

    /// <summary>Removes what the backend's own settings say already, so that its fallbacks need not allow that.</summary>
    public ClientOptions Beyond(ModelServer server) =>
        this with
        {
            Headers = [.. Headers.Where(header => !server.Headers.Contains(header))],
            Query = [.. Query.Where(parameter => !server.Query.Contains(parameter))],
            Deployment = server.Url.AbsolutePath.TrimEnd('/').EndsWith($"/deployments/{Deployment}", StringComparison.Ordinal)
                ? null
                : Deployment,
        };

    /// <summary>Returns the options that reach the server.</summary>
    public ClientOptions For(ModelServer server) =>
        this with
        {
            Headers = [.. Headers.Where(header => Allows(server, header))],
            Query = [.. Query.Where(parameter => AllowsParameter(server, parameter))],
        };

    /// <summary>Names each option that would not reach the server, without its value.</summary>
    public IEnumerable<string> RefusalsOf(ModelServer server)
    {
        foreach (var (name, value) in Headers.Where(header => !Allows(server, header) && !IsAutomatic(header.Name)))
        {
            var shown = Text.Bounded(name, 100);
            yield return name == "host" ? $"A client cannot change the provider's address. Set {server.Variable("URL")}."
            : KeyHeaders.Contains(name) || name == server.KeyHeader
                ? $"A client cannot send a key in '{shown}'. Remove the key from the client"
                    + (
                        server.Key() is null
                            ? $", and set {server.Variable("KEY")}."
                            : $": the gateway sends that of {server.Variable("KEY")}."
                    )
            : server.Headers.Any(own => own.Name == name) ? $"A client cannot replace the header '{shown}' of {server.Variable("HEADERS")}."
            : !IsHeaderValue(value) ? $"The header '{shown}' must be printable ASCII."
            : $"The backend does not allow the header '{shown}'. Add it to {server.Variable("ALLOWED_HEADERS")}.";
        }

        foreach (var (name, _) in Query.Where(parameter => !AllowsParameter(server, parameter)))
        {
            var shown = Text.Bounded(name, 100);
            yield return server.Query.Any(own => own.Name == name)
                ? $"A client cannot replace the query parameter '{shown}' of {server.Variable("QUERY")}."
                : $"The backend does not allow the query parameter '{shown}'. Add it to {server.Variable("ALLOWED_QUERY")}.";
        }
    }

    private static bool IsChosen((string Name, string Value) header) =>
        header.Name == "host" ? header.Value != "gateway.invalid"
        : KeyHeaders.Contains(header.Name) ? header.Value is not ("unused" or "Bearer unused")
        : !TransportHeaders.Contains(header.Name);

    private static bool IsAutomatic(string name) =>
        name == "user-agent" || AutomaticHeaders.Any(start => name.StartsWith(start, StringComparison.Ordinal));

    private static bool Allows(ModelServer server, (string Name, string Value) header) =>
        (FeatureHeaders.Contains(header.Name) || server.AllowedHeaders.Contains(header.Name))
        && IsHeaderValue(header.Value)
        && !server.Headers.Any(own => own.Name == header.Name);

    /// <summary>Anthropic's client adds <c>beta=true</c> to its beta routes.</summary>
    private static bool AllowsParameter(ModelServer server, (string Name, string Value) parameter) =>
        (parameter is ("beta", "true") || server.AllowedQuery.Contains(parameter.Name))
        && !server.Query.Any(own => own.Name == parameter.Name);
}
