using System.Collections;
using Microsoft.Extensions.AI;
using static Coordination.Gateway.ModelServer;

namespace Coordination.Gateway;

/// <summary>The providers that a program may call by name. Their addresses and keys stay in the gateway.</summary>
internal sealed class ModelBackends : IDisposable
{
    private readonly Dictionary<string, ModelServer> backends;
    private readonly HttpClient http;

    /// <param name="variables">Environment variables, of which those with the prefix count.</param>
    /// <param name="handler">Stands in for the network.</param>
    /// <exception cref="ArgumentException">A variable is invalid.</exception>
    public ModelBackends(IReadOnlyDictionary<string, string> variables, HttpMessageHandler? handler = null)
    {
        backends = BackendVariables.Read(variables);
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
            // Until then, a provider goes on generating a stream that was closed.
            ResponseDrainTimeout = TimeSpan.FromMilliseconds(250),
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        };
        http = new HttpClient(new EffectHttpHandler(handler)) { Timeout = Timeout.InfiniteTimeSpan };
    }

    /// <summary>Whether the backends are a test's scripts, each of which stands for any address.</summary>
    public bool IsScripted { get; init; }

    /// <summary>Whether the gateway only replays, and so needs no backend under any defaults.</summary>
    public bool IsOffline { get; init; }

    public IEnumerable<string> Names => backends.Keys;

    /// <exception cref="ArgumentException">A variable is invalid.</exception>
    public static ModelBackends FromEnvironment() =>
        new(Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(one => $"{one.Key}", one => $"{one.Value}"));

    /// <summary>Returns the chain of models that sends this one request. It passes the options that cannot arrive to <paramref name="refuse"/>.</summary>
    /// <exception cref="PermanentFailure">The gateway has no such backend, and the defaults do not record that as the call's failure.</exception>
    public IChatClient ClientFor(string name, WireCall call, ReleaseDefaults defaults, Action<string> refuse)
    {
        if (!backends.TryGetValue(name, out var backend))
        {
            return Refusing(name, call, defaults, () => Unknown(name));
        }

        (string Backend, string? Model)[] chain =
        [
            (name, null),
            .. call.Request is { IsContinuation: false, Format.Generates: true } ? backend.Fallbacks : [],
        ];
        var options = call.Options.Beyond(backend);
        call = call with { Options = options, CheckOptions = CheckOptions };
        var price = call.Request.Format.CountsTokens ? ModelPrice.FromUsd(0, 0) : null;
        var client = chain
            .Select(one => new WireChatClient(http, backends[one.Backend], call, one.Model).AtBackend(one.Backend, price))
            .Aggregate((first, next) => first.Or(next));
        return Checked(client, call);

        // The fallbacks count at once, so that a missing setting does not first show during an outage.
        void CheckOptions()
        {
            if (options.Deployment is { } other)
            {
                throw new PermanentFailure(
                    $"The client asks for the deployment '{Text.Bounded(other, 100)}', which {backend.Variable("URL")} does not name."
                );
            }

            if (chain.SelectMany(one => options.RefusalsOf(backends[one.Backend])).Distinct().ToList() is [_, ..] refusals)
            {
                refuse(string.Join(' ', refusals.Take(4)));
            }
        }
    }

    /// <summary>Like <see cref="ClientFor"/>, for the one backend whose URL is a client's base URL. No request goes to an address that no backend has.</summary>
    public IChatClient ClientAt(string address, WireCall call, ReleaseDefaults defaults, Action<string> refuse)
    {
        var wanted = new ClientAddress(address, call);
        List<string> names = [.. backends.Where(backend => IsScripted || wanted.Is(backend.Value.Url)).Select(backend => backend.Key)];
        return names is [var name]
            ? ClientFor(name, call, defaults, refuse)
            : Refusing("unknown", call, defaults, () => new PermanentFailure(names is [] ? wanted.Unknown : wanted.Ambiguous(names)));
    }

    public void Dispose() => http.Dispose();

    /// <summary>A replay sends no request, so it has the recorded outcome whichever backends the gateway has today.</summary>
    private IChatClient Refusing(string name, WireCall call, ReleaseDefaults defaults, Func<PermanentFailure> failure)
    {
        var refused = call with { CheckOptions = () => throw failure() };
        return defaults.HonorsClientOptions || IsOffline
            ? Checked(new WireChatClient(http, new ModelServer(name, new Uri("http://gateway.invalid")), refused, model: null), call)
            : throw failure();
    }

    private static IChatClient Checked(IChatClient client, WireCall call) =>
        call is { Schema: null, Check: null }
            ? client
            : new CheckedChatClient(client, StructuredAnswers.RecordedProblem) { StreamsLive = call.Check is null, Remote = call.Check };

    private PermanentFailure Unknown(string name)
    {
        var shown = Text.Bounded(name, 100);
        return new PermanentFailure(
            $"The gateway has no model backend '{shown}'{Nearest.Hint(shown, [.. Names])}. "
                + $"Set {Variable(shown, "URL")} and {Variable(shown, "KEY")} for the gateway."
        );
    }
}
