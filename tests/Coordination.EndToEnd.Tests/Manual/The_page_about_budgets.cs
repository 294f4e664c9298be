using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Manual;

/// <summary>The code of docs/guides/budgets.md, in one process on SQLite. Each model call costs $1.</summary>
public sealed class The_page_about_budgets : IAsyncLifetime
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private static readonly AgentContract<Audit, Findings> Auditing = new("auditor");
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("budgets-");
    private readonly DollarModel model = new();
    private IHost host = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private RunClient Runs => host.Services.GetRequiredService<RunClient>();

    private BudgetClient Budgets => host.Services.GetRequiredService<BudgetClient>();

    public sealed record Audit(int Chapters);

    public sealed record Findings(int Chapters);

    public sealed record Patch(string Diff, decimal Usd, long Tokens);

    public async ValueTask InitializeAsync()
    {
        var file = Path.Combine(folder.FullName, "budgets.db");
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(c => c.UseInMemory().UseSqlite(file).AddRuns(o => o.Loops = LoopPolicy.Hold));
        builder.Services.AddModelPrice("gpt-4o", ModelPrice.FromUsd(input: 2.50m, output: 10m, cachedInput: 1.25m));
        builder.Services.AddSingleton<IChatClient>(model);
        builder.Services.AddAgent<Auditor>("auditor").AddAgent<Thrifty>("thrifty").AddAgent<Fixer>("fixer").AddAgent<Lead>("lead");
        host = builder.Build();
        await host.StartAsync(Cancel);
    }

    [Fact]
    public async Task A_run_is_held_at_its_budget_and_goes_on_after_a_raise_without_paying_twice()
    {
        var plan = Plan.Named("audit").Budget(usd: 5m);
        plan.AddStep("all", Auditing, new Audit(Chapters: 7));
        var runId = await Runs.SubmitAsync(plan, cancellationToken: Cancel);

        await HeldAsync($"run:{runId}");
        model.Calls.ShouldBe(5);
        await RaiseAsync(Budgets, runId, Cancel);

        var run = await Runs.WaitAsync(runId, Soon, Cancel);
        (run.Status, run.Cost.Total.ToString(), model.Calls).ShouldBe(("completed", "$7.00", 7));

        static async Task RaiseAsync(BudgetClient budgets, Guid runId, CancellationToken ct)
        {
            await budgets.RaiseAsync($"run:{runId}", by: "ana", usd: 5m, cancellationToken: ct);
        }
    }

    [Fact]
    public async Task An_agent_type_s_budget_in_the_mode_fail_fails_the_call_that_it_cannot_pay_for()
    {
        var (budgets, ct) = (Budgets, Cancel);
        await budgets.SetAsync(BudgetScope.Agent("auditor"), BudgetPeriod.Month, by: "ana", usd: 200m, cancellationToken: ct);
        (await budgets.ListAsync(ct)).ShouldHaveSingleItem().Id.ShouldBe("agent:auditor/month");
        await budgets.SetAsync(
            BudgetScope.Agent("auditor"),
            BudgetPeriod.Month,
            "ana",
            0.01m,
            mode: BudgetMode.Fail,
            cancellationToken: ct
        );

        var run = await EndAsync(Plan.Named("audit").Step("all", "auditor", new Audit(1)));

        (run.Status, run.Reason, model.Calls).ShouldBe(("failed", ReasonCode.BudgetExceeded, 0));
    }

    [Fact]
    public async Task An_agent_that_reads_what_is_left_ends_before_it_is_held()
    {
        var run = await EndAsync(Plan.Named("audit").Budget(usd: 2.50m).Step("all", "thrifty", new Audit(7)));

        (run.Status, run.Outputs["all"].GetProperty("chapters").GetInt32(), model.Calls).ShouldBe(("completed", 2, 2));
    }

    [Fact]
    public async Task A_paid_tool_is_charged_its_maximum_and_costs_what_it_reports()
    {
        var runId = await Runs.SubmitAsync(Plan.Named("fix").Budget(usd: 1m).Step("fix", "fixer", new Audit(1)), cancellationToken: Cancel);
        await HeldAsync($"run:{runId}");
        await Budgets.RaiseAsync($"run:{runId}", "ana", usd: 1m, cancellationToken: Cancel);

        (await Runs.WaitAsync(runId, Soon, Cancel)).Cost.Own.ShouldBe(new Spend(420_000, 31_000, 1, 0, 0));
    }

    [Fact]
    public async Task The_total_of_a_run_includes_its_child_runs_and_the_page_s_query_sums_by_agent_type()
    {
        var run = await EndAsync(Plan.Named("lead").Step("all", "lead", new Audit(2)));

        var line = $"{run.Cost.Own} by itself, {run.Cost.Total} with its child runs and votes";
        line.ShouldBe("$1.00 by itself, $3.00 with its child runs and votes");
        var query = ManualBlock.Of("docs/guides/budgets.md").Single(block => block.Mark == "sql").Text;
        var statement = new Statement(query.Replace("coordination.", "", StringComparison.Ordinal));
        var database = host.Services.GetRequiredService<IUnitOfWorkFactory>();
        await Eventually.Until(
            async () =>
                await database.QueryAsync(statement, row => (row.GetString(0), row.GetDouble(1)), Cancel) is [("auditor", 2), ("lead", 1)],
            Soon,
            "the sums by agent type",
            Cancel
        );
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
        model.Dispose();
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        folder.Delete(recursive: true);
    }

    private async Task<RunInfo> EndAsync(PlanBuilder plan) =>
        await Runs.WaitAsync(await Runs.SubmitAsync(plan, cancellationToken: Cancel), Soon, Cancel);

    private Task HeldAsync(string budget) =>
        Eventually.Until(
            async () => await Budgets.FindAsync(budget, Cancel) is { HeldSteps: 1 },
            Soon,
            $"{budget} to hold the step",
            Cancel
        );

    /// <summary>With this limit on the output, the estimate is $0.90.</summary>
    private static Task<ChatResponse> ReadChapterAsync(int chapter, IChatClient model, AgentContext context) =>
        context.Ask(model, [new(ChatRole.User, $"Audit chapter {chapter}.")], new ChatOptions { MaxOutputTokens = 90_000 });

    private sealed class Auditor(IChatClient model) : IAgent<Audit, Findings>
    {
        public async Task<Findings> ExecuteAsync(Audit audit, AgentContext context, CancellationToken cancellationToken)
        {
            for (var chapter = 1; chapter <= audit.Chapters; chapter++)
                await ReadChapterAsync(chapter, model, context);
            return new Findings(audit.Chapters);
        }
    }

    private sealed class Thrifty(IChatClient model) : IAgent<Audit, Findings>
    {
        public async Task<Findings> ExecuteAsync(Audit audit, AgentContext context, CancellationToken cancellationToken)
        {
            var done = 0;
            while (done < audit.Chapters && await context.BudgetLeftAsync() is { Usd: null or >= 1m })
                await ReadChapterAsync(++done, model, context);
            return new Findings(done);
        }
    }

    private sealed class Lead(IChatClient model) : IAgent<Audit, Findings>
    {
        public async Task<Findings> ExecuteAsync(Audit audit, AgentContext context, CancellationToken cancellationToken)
        {
            await ReadChapterAsync(0, model, context);
            return await context.CallAsync<Findings>("audit", "auditor", audit, cancellationToken);
        }
    }

    private sealed class Fixer : IAgent<Audit, Patch>
    {
        public async Task<Patch> ExecuteAsync(Audit task, AgentContext context, CancellationToken cancellationToken)
        {
            var coder = new EffectTool("coder", EffectClass.Idempotent) { MostCostUsd = 2m };
            return await context.Effect(
                coder,
                task,
                async (_, token) =>
                {
                    var patch = await RunCodingAgentAsync(task, token);
                    context.Spent(usd: patch.Usd, tokens: patch.Tokens);
                    return patch;
                }
            );
        }

        private static Task<Patch> RunCodingAgentAsync(Audit task, CancellationToken cancellationToken) =>
            cancellationToken.IsCancellationRequested
                ? Task.FromCanceled<Patch>(cancellationToken)
                : Task.FromResult(new Patch($"+ chapter {task.Chapters}", 0.42m, 31_000));
    }

    /// <summary>Reports 40,000 input tokens for $0.10, and 90,000 output tokens for $0.90.</summary>
    private sealed class DollarModel : IChatClient
    {
        private int calls;

        public int Calls => Volatile.Read(ref calls);

        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            Interlocked.Increment(ref calls);
            var usage = new UsageDetails { InputTokenCount = 40_000, OutputTokenCount = 90_000 };
            return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, "Fine.")) { ModelId = "gpt-4o", Usage = usage });
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) =>
            serviceType == typeof(ChatClientMetadata) ? new ChatClientMetadata("openai", defaultModelId: "gpt-4o") : null;

        public void Dispose() { }
    }
}
