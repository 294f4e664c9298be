using System.Collections.Concurrent;
using System.ComponentModel;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Registry;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Coordination.Monitor.Tests.Work;

/// <summary>Schemas, deprecation and retirement of contracts in a strict registry, on both databases.</summary>
public abstract class When_contracts_evolve(bool postgres) : IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private readonly Warnings warnings = new();
    private MonitorHost host = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        void Set(HostSetting setting)
        {
            setting.Runs = runs => runs.StrictSchemas = true;
            setting.Services = services =>
            {
                services.AddSingleton<ILoggerProvider>(warnings);
                services.AddAgent<RefundAgent>(
                    "refund",
                    agent =>
                    {
                        agent.Contract = "refund.v2";
                        agent.Deprecate("refund.v1", retiresOn: new DateOnly(2026, 3, 1), successor: "refund.v2");
                    }
                );
            };
        }
        host = await (postgres ? MonitorHost.OnServersAsync(Stop, Set) : MonitorHost.EmbeddedAsync(Set));
        await host.UntilAsync("contracts", list => Rows(list).Count == 5);
    }

    public async ValueTask DisposeAsync()
    {
        await host.DisposeAsync();
        warnings.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact, Trait("req", "REG-03")]
    public async Task A_plan_that_needs_a_retired_contract_is_rejected_with_the_successor()
    {
        var named = Refund() with { Steps = [Refund().Steps[0] with { Contract = "refund.v1" }] };
        (await RejectionAsync(named)).ShouldBe(
            (
                ReasonCode.RetiredContract,
                "contract 'refund.v1' of agent type 'refund' was retired on 2026-03-01; use its successor 'refund.v2'"
            )
        );
        (await EndAsync(Refund())).Status.ShouldBe("completed");

        var change = new
        {
            contract = "refund.v2",
            successor = "payout.v1",
            reason = "moved",
        };
        (await PostAsync("retire", change, "viewer")).Status.ShouldBe(403);
        (await PostAsync("retire", change with { contract = "refund.v9" })).Status.ShouldBe(404);
        (await PostAsync("retire", change with { successor = "refund.v2" })).Text.ShouldContain("successor must differ");
        (
            await PostAsync(
                "deprecate",
                new
                {
                    change.contract,
                    retiresOn = "2026-01-01",
                    change.reason,
                }
            )
        ).Text.ShouldContain("has already begun");
        (
            await PostAsync(
                "deprecate",
                new
                {
                    change.contract,
                    retiresOn = "1.3.2999",
                    change.reason,
                }
            )
        ).Text.ShouldContain("such as 2027-03-01");
        (
            await PostAsync(
                "deprecate",
                new
                {
                    change.contract,
                    retiresOn = "2999-03-01",
                    change.successor,
                    change.reason,
                }
            )
        ).Text.ShouldContain("\"deprecated\"");
        (await PostAsync("retire", new { change.contract, change.reason })).Text.ShouldContain("\"retired\"");

        (await RejectionAsync(Refund())).Message.ShouldEndWith("use its successor 'payout.v1'");
        Rows(await host.GetAsync("audit?kind=contract.retire")).Single().GetProperty("reason").GetString().ShouldBe("moved");
    }

    [Fact, Trait("req", "REG-03")]
    public async Task A_heartbeat_does_not_overrule_an_operator_but_a_changed_declaration_does()
    {
        (await PostAsync("restore", new { contract = "refund.v1", reason = "one caller is left" })).Status.ShouldBe(200);
        var declared = new ContractDeprecation
        {
            Contract = "refund.v1",
            RetiresOn = "2026-03-01",
            Successor = "refund.v2",
        };

        await AnnounceAsync(Announcement("refund", "refund.v3") with { Deprecations = [declared] });
        Text(Rows(await host.UntilAsync("contracts?agentType=refund", list => Rows(list).Count == 3))[0], "state").ShouldBe("active");

        await AnnounceAsync(Announcement("refund", "refund.v3") with { Deprecations = [declared with { RetiresOn = "2999-01-01" }] });
        await host.UntilAsync("contracts?agentType=refund", list => Text(Rows(list)[0], "state") == "deprecated");
    }

    [Fact, Trait("req", "REG-07")]
    public async Task A_changed_schema_is_shown_and_logged_and_blocks_plans_until_it_is_accepted()
    {
        var announced = Text(await host.GetAsync("contracts/schemas?contract=refund.v2"), "input")!;
        announced.ShouldContain("\"description\":\"The amount.\"");
        var output = Text(await host.GetAsync("contracts/schemas?contract=refund.v2"), "output")!;

        await AnnounceAsync("refund", "refund.v2", announced.Replace("The amount.", "How much."), output);
        await AnnounceAsync("refund", "refund.v2", announced.Replace("cents", "amount"), output);
        await AnnounceAsync("refund", "refund.v2", announced.Replace("cents", "amount"), output);

        (await RejectionAsync(Refund())).Message.ShouldContain("changed the schema of contract 'refund.v2' without a new version");
        var change = Rows(await host.GetAsync("contracts?agentType=refund"))[1].GetProperty("changes").EnumerateArray().Single();
        change.GetProperty("differences").Deserialize<string[]>().ShouldBe(["input: field 'cents' was renamed to 'amount'"]);
        warnings.Lines.Where(line => line.Contains("without a new version: input: field 'cents' was renamed")).ShouldHaveSingleItem();
        Text(await host.GetAsync("contracts/schemas?contract=refund.v2"), "input")!.ShouldContain("cents");
        (await EndAsync(Plan.Named("other").Step("one", "coder", new Job { Do = "ok" }))).Status.ShouldBe("completed");

        (
            await PostAsync(
                "accept",
                new
                {
                    contract = "refund.v2",
                    hash = "0000",
                    reason = "seen",
                }
            )
        ).Status.ShouldBe(409);
        (
            await PostAsync(
                "accept",
                new
                {
                    contract = "refund.v2",
                    hash = Text(change, "hash"),
                    reason = "seen",
                }
            )
        ).Text.ShouldContain("\"changes\":[]");
        await Eventually.Until(async () => (await EndAsync(Refund())).Status == "completed", MaxWait, "an accepted plan", Stop);
        Text(await host.GetAsync("contracts/schemas?contract=refund.v2"), "input")!.ShouldNotContain("cents");
    }

    [Fact, Trait("req", "REG-07")]
    public async Task The_registry_keeps_ten_changed_schemas_and_compares_each_with_the_accepted_one()
    {
        await AnnounceAsync("mail", "mail.v1", """{"maxLength":0}""", "true");
        await host.UntilAsync("contracts?agentType=mail", list => Rows(list).Count == 1);
        for (var length = 1; length <= 14; length++)
            await AnnounceAsync("mail", "mail.v1", $$"""{"maxLength":{{length}}}""", "true");

        await Eventually.Until(
            () => warnings.Lines.Count(line => line.Contains("'maxLength' of the schema changed from 0 to")) >= 14,
            MaxWait,
            "the changes",
            Stop
        );
        await host.UntilAsync("contracts?agentType=mail", list => Rows(list)[0].GetProperty("changes").GetArrayLength() == 10);
    }

    [Theory, InlineData("mail", null), InlineData("refund", "refund.v3"), Trait("req", "REG-03")]
    public async Task A_plan_is_checked_against_a_schema_that_was_announced_after_the_last_read(string type, string? contract)
    {
        using var schemas = new KnownSchemas(host.Units, [], policies: null, isStrict: true, new FakeTimeProvider());
        var plan = Plan.Named("letter").Step("send", type, new { }).Build();
        plan = plan with { Steps = [plan.Steps[0] with { Contract = contract }] };
        (await ProblemsAsync()).ShouldBeEmpty();

        await AnnounceAsync(type, contract ?? $"{type}.v1", """{"type":"object","required":["to"]}""", "true");
        await host.UntilAsync("contracts", list => Rows(list).Count == 6);

        (await ProblemsAsync()).ShouldHaveSingleItem().ShouldContain("requires the input member 'to'");

        async Task<IEnumerable<string>> ProblemsAsync()
        {
            await using var work = host.Units.Create();
            return (await schemas.ProblemsAsync(work, plan, Stop)).Select(problem => problem.Message);
        }
    }

    private static RunPlan Refund() => Plan.Named("refund").Step("pay", "refund", new Order(5)).Build();

    private async Task<RunInfo> EndAsync(RunPlan plan) =>
        await host.Runs.WaitAsync(await host.Runs.SubmitAsync(plan, null, Stop), MaxWait, Stop);

    /// <summary>Submits until the host's cache has expired.</summary>
    private async Task<(string Code, string Message)> RejectionAsync(RunPlan plan)
    {
        RunInfo run = null!;
        await Eventually.Until(async () => (run = await EndAsync(plan)).Status == "rejected", MaxWait, "a rejection", Stop);
        var problem = JsonSerializer.Deserialize<JsonElement>(run.Problems.ToString()!)[0];
        return (Text(problem, "code")!, Text(problem, "message")!);
    }

    private static AgentAnnounced Announcement(string type, string contract) =>
        new()
        {
            AgentType = type,
            Instance = "other",
            Build = "2.0",
            Contracts = [contract],
            Compensates = false,
        };

    private Task AnnounceAsync(string type, string contract, string input, string output) =>
        AnnounceAsync(
            Announcement(type, contract) with
            {
                Schemas = new Dictionary<string, ContractSchemas>(StringComparer.Ordinal)
                {
                    [contract] = new() { Input = JsonElement.Parse(input), Output = JsonElement.Parse(output) },
                },
            }
        );

    private async Task AnnounceAsync(AgentAnnounced announcement)
    {
        await using var work = host.Units.Create();
        work.Send(ContractOutgoing.To(Wire.RegistryEndpoint, announcement, host.Get<EnvelopeFactory>().Root(Guid.NewGuid())));
        await work.CommitAsync(Stop);
    }

    private async Task<(int Status, string Text)> PostAsync(string verb, object body, string roles = "operator")
    {
        using var request = MonitorHost.Request($"contracts/{verb}", roles);
        (request.Method, request.Content) = (HttpMethod.Post, JsonContent.Create(body));
        request.Headers.Add("X-Coordination", "1");
        request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        using var response = await host.Http.SendAsync(request, Stop);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync(Stop));
    }

    private static List<JsonElement> Rows(JsonElement page) => [.. page.GetProperty("rows").EnumerateArray()];

    private static string? Text(JsonElement value, string name) => value.GetProperty(name).GetString();

    private sealed record Order([Description("The amount.")] long Cents);

    private sealed class RefundAgent : IAgent<Order, string>
    {
        public Task<string> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult("paid");
    }

    private sealed class Warnings : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                Lines.Enqueue(formatter(state, exception));
        }

        public void Dispose() { }
    }
}

public sealed class When_contracts_evolve_on_SQLite() : When_contracts_evolve(postgres: false);

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_contracts_evolve_on_PostgreSQL() : When_contracts_evolve(postgres: true);
