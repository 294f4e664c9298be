using System.ClientModel;
using System.ClientModel.Primitives;
using System.Globalization;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using OpenAI;

namespace Coordination.EndToEnd.Tests.CommonDay;

/// <summary>
/// A provider is away for a while, and then takes its time. COORDINATION_PROVIDER_AWAY_SECONDS and _ANSWER_SECONDS make it what the defaults are for: a minute, and an
/// answer after two and a half.
/// </summary>
[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class A_provider_that_is_away
{
    private static readonly TimeSpan Away = Seconds("COORDINATION_PROVIDER_AWAY_SECONDS", 8);
    private static readonly TimeSpan Takes = Seconds("COORDINATION_PROVIDER_ANSWER_SECONDS", 1);
    private static readonly bool IsLong = Away >= TimeSpan.FromMinutes(1);

    private const string Completion = """
        {"id":"1","object":"chat.completion","created":1,"model":"m","choices":[{"index":0,"finish_reason":"stop","message":{"role":"assistant","content":"ok"}}],
        "usage":{"prompt_tokens":10,"completion_tokens":1,"total_tokens":11}}
        """;

    [Fact]
    [Trait("req", "RTY-01")]
    public async Task Fails_no_run_whoever_calls_it_and_is_paid_once_for_each_answer()
    {
        var ct = TestContext.Current.CancellationToken;
        using var provider = new HttpTarget(_ => new TargetAnswer(Body: Completion, Takes: Takes));
        // As long as the defaults allow, or a little longer than this provider is away.
        await using var fleet = await Fleet.StartAsync(ct, runs => runs.OutageAllowance = IsLong ? runs.OutageAllowance : Away * 1.25);
        await fleet.WorkAsync(
            services =>
            {
                services.AddSingleton(provider);
                services.AddAgent<ByModel>("model");
                services.AddAgent<ByRead>("read");
                services.AddAgent<ByItself>("itself");
                services.ConfigureWorkers(workers => workers.OutageAllowance = IsLong ? workers.OutageAllowance : Away * 1.25);
            },
            "model",
            "read",
            "itself"
        );

        var runs = new List<Guid>();
        foreach (var agent in new[] { "model", "read", "itself" })
            runs.Add(await fleet.SubmitAsync(Plan.Named(agent).Step("ask", agent, new { }).Build()));
        await Task.Delay(Away, ct);
        provider.Open();

        foreach (var run in runs)
            (await fleet.Runs.WaitAsync(run, 4 * (Away + Takes) + Fleet.Soon, ct)).Status.ShouldBe("completed");
        provider.Answered.Order().ShouldBe(["/chat/completions", "/itself", "/read"]);
    }

    private static TimeSpan Seconds(string variable, double usual) =>
        TimeSpan.FromSeconds(
            Environment.GetEnvironmentVariable(variable) is { Length: > 0 } said ? double.Parse(said, CultureInfo.InvariantCulture) : usual
        );

    private static HttpClient Client() => new(new EffectHttpHandler(new SocketsHttpHandler())) { Timeout = TimeSpan.FromMinutes(10) };

    /// <summary>By the official client.</summary>
    private sealed class ByModel(HttpTarget provider) : IAgent<object, string>
    {
        public async Task<string> ExecuteAsync(object input, AgentContext context, CancellationToken cancellationToken)
        {
            var options = new OpenAIClientOptions
            {
                Endpoint = provider.Address,
                Transport = new HttpClientPipelineTransport(Client()),
                RetryPolicy = new ClientRetryPolicy(0),
                NetworkTimeout = TimeSpan.FromMinutes(10),
            };
            using var model = new OpenAIClient(new ApiKeyCredential("none"), options).GetChatClient("m").AsIChatClient();
            return (await context.Ask(model, [new ChatMessage(ChatRole.User, "Well?")])).Text;
        }
    }

    private sealed class ByRead(HttpTarget provider) : IAgent<object, string>
    {
        public async Task<string> ExecuteAsync(object input, AgentContext context, CancellationToken cancellationToken)
        {
            using var http = Client();
            return await context.Read("price", null, token => http.GetStringAsync(new Uri(provider.Address, "read"), token));
        }
    }

    /// <summary>Outside of any effect.</summary>
    private sealed class ByItself(HttpTarget provider) : IAgent<object, string>
    {
        public async Task<string> ExecuteAsync(object input, AgentContext context, CancellationToken cancellationToken)
        {
            using var http = new HttpClient { Timeout = TimeSpan.FromMinutes(10) };
            return await http.GetStringAsync(new Uri(provider.Address, "itself"), cancellationToken);
        }
    }
}
