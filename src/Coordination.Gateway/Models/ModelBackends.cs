using System.Collections;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>The providers that a program may call by name. Their addresses and keys stay in the gateway.</summary>
internal sealed class ModelBackends : IDisposable
{
    private const string Prefix = "COORDINATION_MODEL_";

    private static readonly Dictionary<string, string> UsualUrls = new(StringComparer.Ordinal)
    {
        ["openai"] = "https://api.openai.com/v1",
        ["anthropic"] = "https://api.anthropic.com",
    };

    private readonly Dictionary<string, (ModelServer Server, (string Backend, string? Model)[] Fallbacks)> backends = new(
        StringComparer.Ordinal
    );
    private readonly HttpClient http;

    /// <param name="variables">Environment variables, of which those with the prefix count.</param>
    /// <param name="handler">Stands in for the network.</param>
    /// <exception cref="ArgumentException">A variable is invalid.</exception>
    public ModelBackends(IReadOnlyDictionary<string, string> variables, HttpMessageHandler? handler = null)
    {
        var set = variables.Where(one => IsSetting(one.Key) && !string.IsNullOrWhiteSpace(one.Value));
        foreach (var settings in set.GroupBy(one => BackendOf(one.Key), one => one, StringComparer.Ordinal))
        {
            backends[settings.Key] = Read(settings.Key, settings.ToDictionary(one => one.Key.Split('_')[^1], one => one.Value.Trim()));
        }

        foreach (var (name, backend) in backends)
        {
            if (backend.Fallbacks.Select(one => one.Backend).FirstOrDefault(other => !backends.ContainsKey(other)) is { } unknown)
            {
                throw new ArgumentException(
                    $"{Variable(name, "FALLBACK")} names '{unknown}', but {Variable(unknown, "URL")} is not set.",
                    nameof(variables)
                );
            }
        }

        // A redirect would take the key to another server. The engine limits each call's time.
        handler ??= new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        };
        http = new HttpClient(new EffectHttpHandler(handler)) { Timeout = Timeout.InfiniteTimeSpan };
    }

    public IEnumerable<string> Names => backends.Keys;

    /// <exception cref="ArgumentException">A variable is invalid.</exception>
    public static ModelBackends FromEnvironment() =>
        new(Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(one => $"{one.Key}", one => $"{one.Value}"));

    /// <summary>Returns the chain of models that sends this one request.</summary>
    /// <exception cref="PermanentFailure">The gateway has no such backend.</exception>
    public IChatClient ClientFor(string name, WireRequest request)
    {
        if (!backends.TryGetValue(name, out var backend))
        {
            var shown = Text.Bounded(name, 100);
            throw new PermanentFailure(
                $"The gateway has no model backend '{shown}'{Nearest.Hint(shown, [.. Names])}. "
                    + $"Set {Variable(shown, "URL")} and {Variable(shown, "KEY")} for the gateway."
            );
        }

        return (request.IsContinuation ? [] : backend.Fallbacks).Aggregate(
            One(name, null),
            (chain, next) => chain.Or(One(next.Backend, next.Model))
        );

        IChatClient One(string at, string? model) => new WireChatClient(http, backends[at].Server, request, model).AtBackend(at);
    }

    public void Dispose() => http.Dispose();

    /// <summary>The variables without a backend's name belong to <c>coordination models check</c>.</summary>
    private static bool IsSetting(string variable) =>
        variable.StartsWith(Prefix, StringComparison.Ordinal) && variable is not ($"{Prefix}KEY" or $"{Prefix}ENDPOINT");

    private static string Variable(string backend, string setting) => $"{Prefix}{backend.ToUpperInvariant()}_{setting}";

    private static string BackendOf(string variable) =>
        variable[Prefix.Length..].Split('_') is [_, .., "URL" or "KEY" or "FALLBACK"] words
            ? string.Join('_', words[..^1]).ToLowerInvariant()
            : throw new ArgumentException(
                $"{variable} is no setting. Use {Prefix}NAME_URL, {Prefix}NAME_KEY or {Prefix}NAME_FALLBACK.",
                nameof(variable)
            );

    private static (ModelServer, (string, string?)[]) Read(string name, Dictionary<string, string> settings)
    {
        var address = settings.GetValueOrDefault("URL") ?? UsualUrls.GetValueOrDefault(name);
        if (
            !Uri.TryCreate(address, UriKind.Absolute, out var url)
            || url is not { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }
        )
        {
            throw new ArgumentException(
                $"{Variable(name, "URL")} must be the provider's base URL with http or https, and without a login or a query.",
                nameof(settings)
            );
        }

        var fallbacks =
            from entry in settings
                .GetValueOrDefault("FALLBACK", "")
                .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            let parts = entry.Split('/', 2)
            select (parts[0], parts.ElementAtOrDefault(1));
        return (new ModelServer(url, settings.GetValueOrDefault("KEY")), [.. fallbacks]);
    }
}
