using System.Net;
using System.Text.Json;
using Coordination.Monitor.Tests.Acting;
using Coordination.Monitor.Tests.Matters;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Backends;

/// <summary>Backends in the API and in notifications, on both databases.</summary>
public abstract class When_backends_are_in_use(bool postgres) : IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private readonly DateTimeOffset now = TimeProvider.System.GetUtcNow();
    private Receiver receiver = null!;
    private ActingHost host = null!;
    private HttpClient ann = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;
    private IUnitOfWorkFactory Units => host.Services.GetRequiredService<IUnitOfWorkFactory>();
    private List<JsonElement> Notified => [.. receiver.Messages.Select(message => message.Json.GetProperty("data"))];

    public async ValueTask InitializeAsync()
    {
        receiver = await Receiver.StartAsync();
        host = await ActingHost.StartAsync(
            postgres,
            monitor =>
            {
                (monitor.Notices.After, monitor.Notices.PollInterval) = (TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
                monitor.Notices.Line.Add(
                    new NoticeReceiver
                    {
                        Name = "on call",
                        Url = receiver.Url,
                        Secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
                    }
                );
            }
        );
        ann = host.As("ann", "viewer");
    }

    public async ValueTask DisposeAsync()
    {
        ann.Dispose();
        await host.DisposeAsync();
        await receiver.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    [Fact, Trait("req", "UPS-10")]
    public async Task A_viewer_sees_limits_load_rates_and_the_answering_version()
    {
        var state = new BackendState
        {
            InCode = new BackendSettings { Concurrency = 40 },
            Limit = new LearnedLimit { Value = 18, RefusedAt = now },
            Members =
            [
                KeyValuePair.Create("one", new BackendMember { Load = new BackendLoad(3, 3, 40, 2), ReportedAt = now.AddMinutes(1) }),
            ],
            Recent = new CallWindow(now, new CallCounts(Good: 4, Errors: 5, Refused: 1, Checked: 4, Rejected: 1), default),
            Versions = [KeyValuePair.Create("large", new ModelVersion("large-2", now, "large-1"))],
        };
        await StoreAsync("openai", "red", BackendJson.Write(state));

        var row = (await ListAsync(1))[0];

        (row.Name, row.Team, row.State, row.Limits?.Concurrency, row.LearnedLimit).ShouldBe(("openai", "red", "limited", 40, 18));
        (row.InFlight, row.Waiting, row.ErrorRate, row.RefusalRate, row.RejectionRate).ShouldBe((3, 42, 0.5, 0.1, 0.25));
        row.Versions.ShouldBe([new AnsweringVersion("large", "large-2", now, "large-1")]);
    }

    [Fact, Trait("req", "UPS-03")]
    public async Task Each_opening_of_a_breaker_is_reported_once_with_what_happens_to_calls()
    {
        var errors = BreakerRules.Opened(BreakerId.Errors, now);
        var slow = BreakerRules.Opened(new BreakerId(BreakerSignal.Slowness, "coder"), now);
        var wrong = BreakerRules.Opened(new BreakerId(BreakerSignal.Quality, "critic"), now);
        await StoreAsync("openai", "red", With(errors, slow, wrong));
        await StoreAsync("openai", "blue", With(errors));
        await StoreAsync("search", "", With(errors));
        await UntilNotifiedAsync(5);

        // A failed probe is no new opening.
        await StoreAsync("openai", "blue", With(errors with { FailedProbes = 1, OpenUntil = now.AddMinutes(1) }));
        await StoreAsync("openai", "red", With());
        await StoreAsync("search", "", With(BreakerRules.Opened(BreakerId.Errors, now.AddSeconds(1))));
        await UntilNotifiedAsync(6);

        const string Fail = "Calls fail. They use their fallback or wait until probes succeed.";
        const string Red = "A circuit breaker of backend 'openai' is open for team red";
        Notified
            .Select(data => $"{data.GetProperty("severity")}: {data.GetProperty("title")}: {data.GetProperty("detail")}")
            .ShouldBe(
                [
                    $"bad: {Red}: {Fail}",
                    $"warn: {Red}: Calls of coder are slow. Its calls that have a fallback use it. All other calls go on.",
                    $"warn: {Red}: Answers to critic fail their check. Its checked calls that have a fallback use it. All other calls go on.",
                    $"bad: A circuit breaker of backend 'openai' is open for team blue: {Fail}",
                    $"bad: A circuit breaker of backend 'search' is open: {Fail}",
                    $"bad: A circuit breaker of backend 'search' is open: {Fail}",
                ],
                ignoreOrder: true
            );
        (await host.Services.GetRequiredService<OverviewReads>().AttentionAsync(Stop)).Count.ShouldBe(2, "the others have closed");
    }

    [Fact, Trait("req", "UPS-03")]
    public async Task An_open_breaker_names_its_last_error_and_its_reset_is_audited()
    {
        var state = new BackendState { Breakers = [BreakerRules.Opened(BreakerId.Errors, now)], LastError = "HTTP 503" };
        await StoreAsync("openai", "red", BackendJson.Write(state));
        (await ListAsync(1))[0].OpenBreakers[0].Description.ShouldEndWith("Last error: HTTP 503.");
        using var bob = host.As("bob");

        (await ResetAsync(ann, "openai")).ShouldBe(HttpStatusCode.Forbidden);
        (await ResetAsync(bob, "other")).ShouldBe(HttpStatusCode.NotFound);
        (await ResetAsync(bob, "openai")).ShouldBe(HttpStatusCode.OK);

        await ListAsync(0);
        var audit = (await bob.ReadAsync("audit?kind=backend.reset")).GetProperty("rows");
        audit.EnumerateArray().ShouldHaveSingleItem().GetProperty("reason").GetString().ShouldBe("it works again");

        static async Task<HttpStatusCode> ResetAsync(HttpClient client, string name)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "backends/reset");
            request.Content = JsonContent.Create(new { name, reason = "it works again" });
            request.Headers.Add("X-Coordination", "1");
            using var response = await client.SendAsync(request, Stop);
            return response.StatusCode;
        }
    }

    [Fact, Trait("req", "UPS-13")]
    public async Task A_fault_of_an_account_is_reported_once_whether_or_not_it_has_opened_the_breaker()
    {
        var refused = new BackendState { Fault = new OpenFault(AccountFault.KeyRefused, now, now) };
        var empty = new BackendState
        {
            Fault = new OpenFault(AccountFault.QuotaExhausted, now, now),
            Breakers = [BreakerRules.Opened(BreakerId.Errors, now) with { OpenUntil = now.AddHours(1) }],
        };
        await StoreAsync("anthropic", "", BackendJson.Write(empty));
        await StoreAsync("openai", "red", BackendJson.Write(refused));

        await UntilNotifiedAsync(2);

        (await ListAsync(2))
            .Select(row => (row.State, row.Fault?.Cause))
            .ShouldBe([("open", "quota-exhausted"), ("key-refused", "key-refused")]);
        Notified
            .Select(data => $"{data.GetProperty("severity")}: {data.GetProperty("title")}: {data.GetProperty("detail")}")
            .ShouldBe(
                [
                    "bad: Backend 'anthropic' refuses its account: The account's quota is exhausted. Add credit, or raise the provider's limit.",
                    "bad: Backend 'openai' refuses its account for team red: The provider refuses the key. Give the workers a valid one.",
                ],
                ignoreOrder: true
            );
        (await ann.ReadAsync("overview")).GetProperty("attention").GetArrayLength().ShouldBe(2);
    }

    [Fact, Trait("kind", "security")]
    public async Task No_state_of_one_team_breaks_the_page_or_the_notifications_of_another()
    {
        string[] invalid =
        [
            "",
            "null",
            new('[', 1_000),
            """{ "breakers": [null], "members": { "a": null }, "limit": null }""",
            """{ "versions": { "\ud800": { "name": "a" } } }""",
            """{ "versions": { "a": { "name": "\ud800" } } }""",
            """{ "limit": { "value": -1, "refusedAt": "9999-12-31T23:59:59Z" } }""",
            """{ "fault": { "cause": "other" } }""",
            """{ "recoveredAt": "9999-12-31T23:59:59-14:00" }""",
            """{ "breakers": [{ "id": { "signal": "slowness, quality", "agentType": "" }, "openedAt": "2026-01-01", "openUntil": "9999-01-01" }] }""",
            """{ "recent": { "start": "9999-12-31T23:59:59Z", "current": { "good": 9223372036854775807, "errors": -5 } } }""",
        ];
        foreach (var (index, state) in invalid.Index())
            await StoreAsync($"invalid {index}", "red", state);
        var breakers = Enumerable
            .Range(0, 500)
            .Select(n => new Breaker(new BreakerId(BreakerSignal.Quality, $"\0<!channel>\n{n}"))
            {
                OpenedAt = n == 0 ? DateTimeOffset.MinValue : DateTimeOffset.MaxValue,
                OpenUntil = DateTimeOffset.MaxValue,
            });
        await StoreAsync("<!channel>\n\u001b", "red", With([.. breakers]));
        for (var n = 0; n < 10; n++)
            await StoreAsync($"large {n}", "green", new string(' ', 250_000));
        await StoreAsync("openai", "blue", With(BreakerRules.Opened(BreakerId.Errors, now)));

        await UntilNotifiedAsync(11);

        var rows = await ListAsync(invalid.Length + 1 + 8 + 1);
        rows.Where(row => row.Name.StartsWith("invalid", StringComparison.Ordinal))
            .ShouldAllBe(row => row.State == "idle" && row.RecentCalls == 0 && row.LearnedLimit == null);
        rows.Max(row => row.OpenBreakers.Count).ShouldBe(100);
        (await host.Services.GetRequiredService<OverviewReads>().AttentionAsync(Stop)).Count.ShouldBe(11);
        (await ann.ReadAsync("overview")).GetProperty("attention")[0].GetProperty("title").GetString().ShouldEndWith("team blue");
        foreach (var message in receiver.Messages)
        {
            message.Json.GetProperty("text").GetString()!.ShouldNotContain("<");
            message.Json.GetProperty("data").EnumerateObject().ShouldAllBe(member => !member.Value.ToString().Any(char.IsControl));
        }
    }

    private static string With(params Breaker[] breakers) => BackendJson.Write(new BackendState { Breakers = [.. breakers] });

    private Task<int> StoreAsync(string name, string team, string state) =>
        Units.ExecuteAsync(
            new Statement(
                $"""
                INSERT INTO {Units.Dialect.Table("backend_state")} VALUES (@name, @team, 1, @state, 0, 0, {Units.Dialect.Now})
                ON CONFLICT (name, team) DO UPDATE SET state = excluded.state
                """,
                ("name", name, ColumnKind.Text),
                ("team", team, ColumnKind.Text),
                ("state", state, ColumnKind.Text)
            ),
            Stop
        );

    private Task UntilNotifiedAsync(int count) => Eventually.Until(() => Notified.Count >= count, MaxWait, $"{count} notifications", Stop);

    private async Task<IReadOnlyList<BackendView>> ListAsync(int count)
    {
        IReadOnlyList<BackendView> rows = [];
        await Eventually.Until(
            async () => (rows = (await ann.ReadAsync("backends")).Deserialize<BackendList>(MonitorJson.Options)!.Rows).Count == count,
            MaxWait,
            $"{count} backends",
            Stop
        );
        return rows;
    }
}

[Trait("tier", "ci")]
public sealed class When_backends_are_in_use_on_SQLite() : When_backends_are_in_use(postgres: false);

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_backends_are_in_use_on_PostgreSQL() : When_backends_are_in_use(postgres: true);
