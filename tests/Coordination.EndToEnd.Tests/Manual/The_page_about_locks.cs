using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Manual;

/// <summary>The code of docs/guides/locks.md, shared-records.md and priority.md, in one process on SQLite.</summary>
public sealed class The_page_about_locks : IAsyncLifetime
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("locks-");
    private readonly Ledger ledger = new();
    private IHost host = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private RunClient Runs => host.Services.GetRequiredService<RunClient>();

    private RecordClient Records => host.Services.GetRequiredService<RecordClient>();

    public sealed record Transfer(int From, int To, int Cents);

    public sealed record Fee(int Id, int Cents);

    public sealed record Account(int Fees);

    public async ValueTask InitializeAsync()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(c => c.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "locks.db")).AddRuns());
        builder.Services.AddSingleton(ledger).AddAgent<Bookkeeper>("bookkeeper").AddAgent<FeeAgent>("fees");
        host = builder.Build();
        await host.StartAsync(Cancel);
    }

    [Fact]
    [Trait("req", "LCK-02")]
    public async Task The_plan_passes_rising_tokens_to_the_ledger()
    {
        var plan = Plan.Named("transfer");
        plan.AddStep("move", Agents.Bookkeeper, new Transfer(From: 17, To: 42, Cents: 500));
        plan.Locks("ledger/{/from}", "ledger/{/to}");

        (await EndAsync(plan.Build())).Status.ShouldBe("completed");
        (await EndAsync(plan.Build())).Status.ShouldBe("completed");

        ledger.Tokens.Count.ShouldBe(2);
        ledger.Tokens[1].ShouldBeGreaterThan(ledger.Tokens[0]);
    }

    [Fact]
    public async Task A_step_of_a_locked_run_may_use_only_the_run_s_names()
    {
        var plan = Plan.Named("month-end")
            .RunLocks("ledger/17", "ledger/42")
            .Step("out", "bookkeeper", new Transfer(17, 42, 500))
            .Step("back", "bookkeeper", new Transfer(42, 17, 200), after: ["out"]);
        (await EndAsync(plan.Build())).Status.ShouldBe("completed");

        var refused = await Should.ThrowAsync<ArgumentException>(() => EndAsync(plan.Locks("ledger/99").Build()));

        refused.Message.ShouldContain("add it to the locks of the enclosing run");
    }

    [Fact]
    [Trait("req", "STA-01")]
    public async Task A_step_and_a_program_change_a_record_and_a_stale_put_is_refused()
    {
        var (runs, records, ct) = (Runs, Records, Cancel);
        var plan = Plan.Named("fees").Step("charge", "fees", new Fee(Id: 17, Cents: 500)).Records("account/{/id}");

        var runId = await runs.SubmitAsync(plan, new SubmitOptions { Priority = RunPriority.High, FairnessKey = "acme" }, ct);
        await runs.WaitAsync(runId, Soon, ct);

        var current = await records.GetAsync("account/17", cancellationToken: ct);
        await records.PutAsync("account/17", new Account(Fees: 0), ifVersion: current?.Version ?? 0, cancellationToken: ct);

        (current!.Version, current.RunId, current.As<Account>()).ShouldBe((1, runId, new Account(500)));
        await Should.ThrowAsync<RecordConflictException>(records.PutAsync("account/17", new Account(1), 1, cancellationToken: ct));
    }

    [Fact]
    public async Task A_fee_is_added_to_the_account()
    {
        var context = new TestAgentContext { FencingToken = 7 };
        context.Records["account/17"] = new Account(Fees: 100);

        await new FeeAgent().ExecuteAsync(new Fee(Id: 17, Cents: 500), context, CancellationToken.None);

        context.Record<Account>("account/17").Value.ShouldBe(new Account(Fees: 600));
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync(CancellationToken.None);
        host.Dispose();
        folder.Delete(recursive: true);
    }

    private async Task<RunInfo> EndAsync(RunPlan plan) =>
        await Runs.WaitAsync(await Runs.SubmitAsync(plan, cancellationToken: Cancel), Soon, Cancel);

    public sealed class FeeAgent : IAgent<Fee, Account>
    {
        public Task<Account> ExecuteAsync(Fee fee, AgentContext context, CancellationToken cancellationToken)
        {
            var account = context.Record<Account>($"account/{fee.Id}");
            account.Set(new Account(Fees: (account.Value?.Fees ?? 0) + fee.Cents));
            return Task.FromResult(account.Value!);
        }
    }

    private static class Agents
    {
        public static AgentContract<Transfer, Transfer> Bookkeeper { get; } = new("bookkeeper");
    }

    private sealed class Bookkeeper(Ledger ledger) : IAgent<Transfer, Transfer>
    {
        public async Task<Transfer> ExecuteAsync(Transfer transfer, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect(
                "transfer",
                EffectClass.Keyed,
                transfer,
                (key, ct) => ledger.MoveAsync(key, transfer, context.FencingToken, ct)
            );
            return transfer;
        }
    }

    private sealed class Ledger
    {
        public List<long> Tokens { get; } = [];

        public Task MoveAsync(string key, Transfer transfer, long? fencingToken, CancellationToken cancellationToken)
        {
            cancellationToken.ThrowIfCancellationRequested();
            key.ShouldNotBeEmpty();
            transfer.Cents.ShouldBePositive();
            Tokens.Add(fencingToken!.Value);
            return Task.CompletedTask;
        }
    }
}
