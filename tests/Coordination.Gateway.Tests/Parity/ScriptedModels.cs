using System.Collections.Concurrent;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Parity;

/// <summary>The model <c>first</c> and its fallback <c>second</c>. Each case has its own backend, and so its own circuit breaker.</summary>
internal sealed class ScriptedModels : IAsyncDisposable
{
    /// <summary>The cost of one answer.</summary>
    public const decimal Usd = 0.003m;

    private static readonly string[] Backends = [.. Enumerable.Range(0, 50).Select(number => $"b{number}")];

    private readonly ScriptedProvider provider;
    private readonly ConcurrentQueue<string> unused = new(Backends);
    private Func<ModelRequest, string> script = _ => "";
    private int earlierRequests;

    public ScriptedModels() =>
        provider = ScriptedProvider.Start(request =>
            Reply.Text(request.Json.ContainsKey("response_format") ? $$"""{"text":"{{script(request)}}"}""" : script(request))
        );

    /// <summary>What the provider has got in this case.</summary>
    public ModelRequest[] Requests => [.. provider.Requests.Skip(earlierRequests)];

    /// <summary>Returns the backend of a new case.</summary>
    public string Begin(Func<ModelRequest, string> answers)
    {
        (script, earlierRequests) = (answers, provider.Requests.Count);
        return unused.TryDequeue(out var backend) ? backend : throw new InvalidOperationException("All backends are used.");
    }

    public void AddTo(IServiceCollection services)
    {
        Dictionary<string, string> variables = [];
        foreach (var backend in Backends.Append("spare"))
        {
            var prefix = $"COORDINATION_MODEL_{backend.ToUpperInvariant()}";
            (variables[$"{prefix}_URL"], variables[$"{prefix}_KEY"]) = ($"{provider.Endpoint}", "key");
            if (backend != "spare")
                variables[$"{prefix}_FALLBACK"] = "spare/second";
            services.AddBackend(backend);
        }

        var price = ModelPrice.FromUsd(input: 10, output: 100);
        services
            .AddSingleton(provider)
            .AddSingleton(new ModelBackends(variables))
            .AddModelPrice("first", price)
            .AddModelPrice("second", price);
    }

    public ValueTask DisposeAsync() => provider.DisposeAsync();
}
