using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Coordination.Monitor.Tests.Acting;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Registry;

/// <summary>The API's counts are compared with those that the model and the tools keep themselves.</summary>
public abstract class When_real_agents_work(bool postgres)
{
    private const string All = "viewer,of:*";
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact, Trait("req", "REG-05"), Trait("req", "REG-02")]
    public async Task Retries_votes_child_runs_and_compensations_count_but_replays_do_not_and_who_waits_is_named()
    {
        var calls = new Calls();
        await using var host = await ActingHost.StartAsync(
            postgres,
            monitor =>
                monitor.TenantsOf = user =>
                    user.Claims.Where(claim => claim.Value.StartsWith("of:", StringComparison.Ordinal)).Select(claim => claim.Value[3..]),
            services =>
                services
                    .AddSingleton(calls)
                    .AddAgent<Support>("support", agent => (agent.Owner, agent.Tools["pay"]) = ("care", EffectClass.Keyed))
        );
        var (runs, units) = (host.Services.GetRequiredService<RunClient>(), host.Services.GetRequiredService<IUnitOfWorkFactory>());
        await Eventually.Until(async () => (await runs.GetAgentTypesAsync(Stop)).Count == 8, MaxWait, "the agent", Stop);
        // This type is registered, and its workers have stopped.
        await units.ExecuteAsync(
            new Statement(
                $"INSERT INTO {units.Dialect.Table("agent_type")} (agent_type, first_seen_at, claims) VALUES ('gone', {units.Dialect.Now}, TRUE)"
            ),
            Stop
        );
        foreach (var (name, requester) in new[] { ("nightly", "cron"), ("nightly", "cron"), ("export", "bob") })
            await runs.SubmitAsync(Plan.Named(name).Step("one", "gone"), new SubmitOptions { Requester = requester }, Stop);
        await host.BallotAsync("carol");
        var plan = Plan.Named("ticket")
            .Step("one", "support", new Job { Do = "work" }, compensateWith: "support")
            .Step("two", "support", new Job { Do = "fail" }, after: ["one"]);
        var run = await runs.SubmitAsync(plan, new SubmitOptions { Tenant = "red", Requester = "ann" }, Stop);
        (await runs.WaitAsync(run, MaxWait, Stop)).Status.ShouldBe("failed");
        using var viewer = host.As("ann", All);

        // The host's own counter is at work.
        await UntilAsync(viewer, "registry", text => text.Contains("\"refund\"", StringComparison.Ordinal));
        await UsageDatabase.CountAsync(new UsageFeed(units));

        calls
            .Select(call => (call.Key, call.Value))
            .ShouldBe([("large", 2), ("mcp:crm/find", 2), ("pay", 3), ("refund", 1)], ignoreOrder: true);
        foreach (var (name, count) in calls)
            (await viewer.ReadAsync($"registry/users?kind={(name == "large" ? "model" : "tool")}&name={name}"))
                .GetProperty("uses")
                .GetInt32()
                .ShouldBe(count, name);
        (await UsersAsync(viewer, "kind=server&name=crm")).ShouldBe(["part ann support support 1", "ticket ann support  1"]);
        (await UsersAsync(viewer, "kind=agent&name=support")).ShouldBe(["ticket ann support  4", "part ann support support 1"]);
        (await UsersAsync(viewer, "kind=contract&name=support.v1&agent=support")).ShouldBe(
            await UsersAsync(viewer, "kind=agent&name=support")
        );
        (await UsersAsync(viewer, "kind=agent&name=says-no")).ShouldHaveSingleItem().ShouldStartWith("ballot:both.1 carol says-no");
        await UntilAsync(
            viewer,
            "overview",
            text => text.Contains("Waiting: 2 runs of nightly for cron, 1 run of export for bob.", StringComparison.Ordinal)
        );

        using HttpClient red = host.As("rita", "viewer,of:red"),
            blue = host.As("ben", "viewer,of:blue"),
            none = host.As("nora", "viewer");
        (await UsersAsync(red, "kind=model&name=large")).Count.ShouldBe(2);
        (await UsersAsync(blue, "kind=model&name=large")).ShouldBeEmpty();
        (await UsersAsync(none, "kind=model&name=large")).ShouldBeEmpty();
        (await UsersAsync(blue, "kind=model&name=unknown")).ShouldBeEmpty();
        foreach (
            var (client, path, status) in new[]
            {
                (red, "registry", HttpStatusCode.Forbidden),
                (viewer, "registry?kind=contract", HttpStatusCode.BadRequest),
                (viewer, "registry?limit=0", HttpStatusCode.BadRequest),
                (viewer, "registry/users?kind=tool", HttpStatusCode.BadRequest),
                (viewer, "registry/users?kind=tool&name=pay&days=31", HttpStatusCode.BadRequest),
                (viewer, "registry/users?kind=tool&name=pya", HttpStatusCode.NotFound),
                (viewer, "registry/users?kind=tool&name=pay&agent=suport", HttpStatusCode.NotFound),
            }
        )
        {
            using var response = await client.GetAsync(new Uri(path, UriKind.Relative), Stop);
            response.StatusCode.ShouldBe(status, path);
        }
    }

    private static async Task<List<string>> UsersAsync(HttpClient client, string query) =>
        [
            .. (await client.ReadAsync($"registry/users?{query}"))
                .Deserialize<UsageReport>(MonitorJson.Options)!
                .Rows.Select(row => $"{row.RunName} {row.Requester} {row.AgentType} {row.StartedBy} {row.Uses}"),
        ];

    private static Task UntilAsync(HttpClient client, string path, Func<string, bool> reached) =>
        Eventually.Until(async () => reached((await client.ReadAsync(path)).GetRawText()), MaxWait, path, Stop);

    private sealed class Calls : ConcurrentDictionary<string, int>
    {
        public Task<int> AddAsync(string name) => Task.FromResult(AddOrUpdate(name, 1, (_, count) => count + 1));
    }

    /// <summary>Its first payment and its first attempt fail, so one call is retried and the others are replayed.</summary>
    private sealed class Support(Calls calls) : ICompensatingAgent<Job, Result>
    {
        public async Task<Result> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            if (input.Do == "fail")
                throw new PermanentFailure("The ticket is closed.");
            using var model = new Model(calls);
            await context.Ask(model, [new(ChatRole.User, "Go")], new ChatOptions { ModelId = "large" });
            await context.Read("mcp:crm/find", null, _ => calls.AddAsync("mcp:crm/find"));
            await context.Effect(
                "pay",
                EffectClass.Keyed,
                null,
                async (_, _) =>
                    await calls.AddAsync("pay") > 1
                        ? "paid"
                        : throw new HttpRequestException("Busy.", null, HttpStatusCode.ServiceUnavailable)
            );
            if (input.Do == "work" && context.Attempt == 1)
                throw new TransientFailure("Try again.");
            if (input.Do == "work")
                await context.CallAsync("part", Plan.Named("part").Step("one", "support", new Job { Do = "part" }), cancellationToken);
            return new Result { Said = "done" };
        }

        public Task CompensateAsync(Job input, Result output, AgentContext context, CancellationToken cancellationToken) =>
            context.Effect("refund", EffectClass.Keyed, null, (_, _) => calls.AddAsync("refund"));
    }

    private sealed class Model(Calls calls) : IChatClient
    {
        public async Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            await calls.AddAsync(options!.ModelId!);
            return new ChatResponse(new ChatMessage(ChatRole.Assistant, "Done")) { ModelId = "large-2026-01-01" };
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}

[Trait("tier", "ci")]
public sealed class When_real_agents_work_embedded() : When_real_agents_work(postgres: false);

[Trait("needs", "servers")]
public sealed class When_real_agents_work_on_servers() : When_real_agents_work(postgres: true);
