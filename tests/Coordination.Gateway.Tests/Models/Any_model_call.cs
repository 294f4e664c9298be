using System.Text.Json;
using Coordination.Testing;
using Coordination.Testing.Providers;

namespace Coordination.Gateway.Tests.Models;

/// <summary>
/// The same client code calls the provider directly and through the gateway. The intended differences are:
/// 1. the key, and the headers in <see cref="OwnHeaders"/>;
/// 2. the gateway asks for the usage of a Chat Completions stream;
/// 3. the gateway makes the retries, also after a broken stream, and a complete answer ends a call however the connection ends;
/// 4. a provider's error is also an <c>EffectFailure</c>.
/// </summary>
[Collection(nameof(ClientCalls))]
[Trait("tier", "wide")]
public sealed class Any_model_call(ModelHosts hosts)
{
    private static readonly string[] OwnHeaders =
    [
        "authorization",
        "x-api-key",
        "idempotency-key",
        "traceparent",
        "x-stainless-",
        "accept",
        "connection",
        "content-length",
        "sec-fetch-",
    ];

    private static readonly (string, string)[] Ids = [("x-request-id", "req_1"), ("request-id", "req_1")];
    private static readonly Reply Good = Reply.Text("One two späť 😀") with { Headers = Ids };

    private static readonly Behaviour[] Behaviours =
    [
        new("an answer", Good),
        new("a refusal", Refusal(ProviderError.ContextTooLong)),
        new("an unknown model", Refusal(ProviderError.ModelNotFound)),
        new("an empty account", Refusal(ProviderError.QuotaExhausted)),
        new("an error that forbids a retry", Refusal(ProviderError.ServerError, "false")) { Retries = true },
        new("a refusal that asks for a retry", Refusal(ProviderError.ModelNotFound, "true")) { Retries = true },
        new("a conflict", Refusal(ProviderError.ServerError) with { Status = 409 }) { Retries = true },
        new("overload", Refusal(ProviderError.Overloaded)) { Retries = true },
        new("a tool call", Reply.Of(new TextItem("So."), new ToolCallItem("pay", """{"cents":1}"""))) { Applies = OfClient },
        new("a truncated answer", Reply.Truncated("One")) { Applies = OfClient },
        new("no finish reason", Good with { Rewrite = json => json.Replace("\"stop\"", "null") })
        {
            Applies = call => call is { Streams: true, UsesAiSdk: false, Route: "chat" },
        },
        new("an error in a stream", Refusal(ProviderError.ContextTooLong) with { FailsInsideSuccess = true })
        {
            Applies = call => call is { Streams: true, UsesAiSdk: false, Route: not "responses" },
        },
        new("a runaway stream", Good with { BeforeWord = (index, stop) => Task.Delay(index < 2 ? 0 : Timeout.Infinite, stop) })
        {
            Applies = call => call.Streams,
            StopsAt = "two",
        },
        .. Enum.GetValues<StreamEnding>().Select(ending => Hidden($"{ending}", Good with { Ending = ending }, requests: 1)),
        .. Enum.GetValues<StreamFault>().Select(fault => Hidden($"{fault}", Good with { Breaks = (fault, 2) }, requests: 2)),
        Hidden("half an event", Good with { Rewrite = json => json.Contains("two") ? json[..20] : json }, requests: 2),
    ];

    [Theory]
    [InlineData("python", false)]
    [InlineData("typescript", false)]
    [InlineData("typescript", true)]
    public async Task Is_the_same_through_the_gateway(string sdk, bool usesAiSdk)
    {
        var (host, random) = (await hosts.OfAsync(sdk), new Random(sdk.Length));
        var checks = new Random(usesAiSdk ? 0 : sdk.Length);
        // The AI SDK ignores x-should-retry.
        var behaviours = Behaviours.Where(one => !(usesAiSdk && one.Retries)).ToArray();
        foreach (var behaviour in Enumerable.Repeat(behaviours, TestSize.Of(1, 8)).SelectMany(all => all))
        {
            if (Enumerable.Range(0, 100).Select(_ => Generate(random, usesAiSdk)).FirstOrDefault(behaviour.Applies) is { } call)
            {
                // A check that accepts the answer changes nothing, but it waits for the end of a stream.
                var isChecked = behaviour.StopsAt is null && checks.Next(3) == 0;
                await CompareAsync(host, call with { StopsAt = behaviour.StopsAt, Checks = isChecked }, behaviour);
            }
        }
    }

    private static async Task CompareAsync(ModelHost host, ClientCall call, Behaviour behaviour)
    {
        TestContext.Current.TestOutputHelper!.WriteLine($"{behaviour.Name}: {JsonSerializer.Serialize(call)}");
        var plain = call with { Url = $"{host.Endpoint}", Retries = behaviour.Retries ? 1 : 0 };
        var direct = await host.CallAsync(plain, behaviour.Requests is null ? behaviour.Reply : Good, Good);

        var through = await host.CallAsync(call, behaviour.Reply, Good);

        (through.Answer, through.Error).ShouldBe((direct.Answer, direct.Error));
        through.IsFailure.ShouldBe(direct.Error is not null);
        direct.Requests[0].Refusal.ShouldBeNull();
        through
            .Requests.Select(Describe)
            .ShouldBe(Enumerable.Repeat(Describe(direct.Requests[0]), behaviour.Requests ?? direct.Requests.Length));
    }

    private static ClientCall Generate(Random random, bool usesAiSdk)
    {
        string[] routes = ["chat", "responses", "messages", "embeddings", "count_tokens", "input_tokens"];
        var route = random.Next(
            Maybe() ? 3
            : usesAiSdk ? 4
            : 6
        );
        return new(routes[route], Streams: route < 3 && Maybe())
        {
            UsesAiSdk = usesAiSdk,
            Headers = Maybe() ? new() { ["X-Route"] = "eu-only, {\"a\": 1}" } : [],
            Query = Maybe() ? new() { ["region"] = "eu&é=/" } : [],
            Body = route < 3 && Maybe() ? new() { ["temperature"] = 0.25 } : [],
            Project = Maybe() ? "proj-1" : null,
            TimeoutMs = Maybe() ? 90_000 : null,
        };

        bool Maybe() => random.Next(2) == 0;
    }

    private static string Describe(ModelRequest request)
    {
        var body = request.Json;
        body.Remove("stream_options");
        var headers = request
            .Headers.Select(header => $"{header.Key.ToLowerInvariant()}: {header.Value}")
            .Where(header => !OwnHeaders.Any(header.StartsWith));
        return string.Join('\n', [request.Target, .. headers.Order(), body.ToJsonString()]);
    }

    private static bool OfClient(ClientCall call) => call is { UsesAiSdk: false, Route: "chat" or "responses" or "messages" };

    private static Reply Refusal(ProviderError error, string? shouldRetry = null) =>
        Reply.Error(error) with
        {
            Headers = [.. Ids, ("retry-after-ms", "1"), ("x-should-retry", shouldRetry ?? "")],
        };

    /// <summary>The agent must get what a direct call gets from a provider without the fault.</summary>
    private static Behaviour Hidden(string name, Reply reply, int requests) =>
        new(name, reply) { Applies = call => call.Streams, Requests = requests };

    /// <summary>The provider's first reply. Any later one is good.</summary>
    private sealed record Behaviour(string Name, Reply Reply)
    {
        public Func<ClientCall, bool> Applies { get; init; } = _ => true;

        /// <summary>Whether the direct client may retry, so that its own rules are the oracle.</summary>
        public bool Retries { get; init; }
        public int? Requests { get; init; }
        public string? StopsAt { get; init; }
    }
}
