using System.Collections.Concurrent;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Restore;

/// <summary>Each order reserves, then pays. The backup is made between the two steps.</summary>
public abstract class When_a_backup_is_restored : IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(40);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-restore-");
    private readonly ConcurrentQueue<string> bank = new();
    private IHost? host;
    private string database = "";
    private string saved = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private RunClient Runs => host!.Services.GetRequiredService<RunClient>();

    private ScheduleClient Schedules => host!.Services.GetRequiredService<ScheduleClient>();

    public async ValueTask InitializeAsync() => database = await CreateAsync();

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        folder.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Cancelled_and_erased_orders_pay_nothing_and_both_stops_hold()
    {
        await StartAsync();
        await TypeAsync("stop agent unrelated");
        var gate = (await TypeAsync("stop tool pay --json")).Json.GetProperty("stop").GetProperty("id").GetGuid();
        var (cancelled, erased, paid) = (await OrderAsync("Cora"), await OrderAsync("Erik"), await OrderAsync("Paul"));
        var byHand = await OrderAsync("Hans");
        foreach (var name in new[] { "active", "paused-before", "paused-later" })
            await Schedules.PutAsync(
                name,
                Plan.Named("yearly").Step("one", "clerk", new Order("pay", "nobody")),
                new() { Cron = "0 0 29 2 *" },
                Cancel
            );
        await LimitAsync(5);
        await Schedules.PauseAsync("paused-before", cancellationToken: Cancel);
        await StopAsync();
        var backup = await CopyAsync();

        await StartAsync();
        await Runs.CancelAsync(cancelled, "ana", "Cora called", cancellationToken: Cancel);
        await EndsAsync(cancelled, "cancelled");
        await TypeAsync($"resume {gate}");
        var missing = await OrderAsync("Mona");
        await Task.WhenAll(new[] { erased, paid, byHand, missing }.Select(run => EndsAsync(run, "completed")));
        await TypeAsync("stop tool refund --note Cora");
        await TypeAsync($"runs erase {erased} --yes");
        await LimitAsync(9);
        await Schedules.PauseAsync("paused-later", cancellationToken: Cancel);
        await host!
            .Services.GetRequiredService<IUnitOfWorkFactory>()
            .ExecuteAsync(
                $"INSERT INTO coordination.spend_day VALUES ({DateTimeOffset.UnixEpoch}, 'default', '', 'clerk', '', 'Paul', 'm', 1350000, 1, 1, 0, 0)",
                Cancel
            );
        await StopAsync();
        saved = (await TypeAsync("restore save --since 1d")).Out;
        saved.ShouldNotMatch("Cora|Erik|Paul|Mona");
        bank.ShouldContain("undo reserve Cora");
        bank.Clear();

        database = backup;
        (await TypeAsync("restore begin")).Out.ShouldContain("are unknown");
        await TypeAsync($"runs cancel {byHand}");
        (await TypeAsync("restore finish --timeout 0", ExitCode.Failed)).Error.ShouldContain($"{byHand} has not taken effect");
        await TypeAsync($"resume {gate}");
        await TypeAsync("restore begin -");
        var report = (await TypeAsync("restore begin -")).Out;
        report.ShouldContain($"irreversible effects that WOULD HAPPEN TWICE (1):\n  run {paid}");
        report.ShouldContain($"Runs missing from the backup (1):\n  {missing}");
        report.ShouldContain("Spend missing from the backup: $1.35");
        report.ShouldMatch(@"agent:clerk/day: was .* of \$9.*; is .* of \$5");
        report.ShouldContain("Paused schedules (3)");
        (await TypeAsync("restore finish", ExitCode.Failed)).Error.ShouldContain("the same file");
        (await TypeAsync("restore finish - --accept-repeats --timeout 0", ExitCode.Failed)).Error.ShouldContain(
            $"{cancelled} has not taken effect"
        );
        await StartAsync();
        (await TypeAsync("restore finish - --timeout 30", ExitCode.Failed)).Error.ShouldContain("would happen twice: 1.");
        await TypeAsync("restore finish - --accept-repeats");

        await EndsAsync(paid, "completed");
        await EndsAsync(byHand, "cancelled");
        await EndsAsync(cancelled, "cancelled");
        await Eventually.Until(
            async () => await NumberAsync("count(*) FROM coordination.step_claim WHERE state = 'open'") == 0,
            MaxWait,
            "idle workers",
            Cancel
        );
        bank.ShouldBe(["pay Paul", "undo reserve Hans"], ignoreOrder: true);
        (await Runs.WaitAsync(erased, MaxWait, Cancel)).ErasedAt.ShouldNotBeNull();
        var left = (await TypeAsync("restore finish - --json")).Json;
        left.GetProperty("finished").GetBoolean().ShouldBeFalse();
        left.GetProperty("otherStops")
            .EnumerateArray()
            .Select(stop => stop.GetProperty("covers").GetString())
            .ShouldBe(["agent:unrelated", "tool:refund"]);
        left.GetProperty("pausedSchedules")
            .EnumerateArray()
            .Select(one => one.GetString()!.Split(' ')[1])
            .ShouldBe(["paused-before", "paused-later"]);
        (await NumberAsync($"{TokenColumn} FROM coordination.lock_token")).ShouldBeGreaterThan(1_000_000_000_000_000);
        (await TypeAsync("audit list")).Out.ShouldContain("restore.finish");

        saved = (RestoreFile.Parse(saved) with { Installation = Guid.Empty }).ToJson();
        (await TypeAsync("restore begin -", ExitCode.Failed)).Error.ShouldContain("The file is from installation");
        saved = saved[..^20];
        (await TypeAsync("restore begin -", ExitCode.Usage)).Error.ShouldContain("incomplete at line");
    }

    [Fact]
    public async Task A_file_that_misses_the_lost_period_is_no_proof_and_a_deleted_conversation_stays_deleted()
    {
        var contract = new Contracts.AgentContract<Order, string>("clerk");
        await StartAsync();
        foreach (var key in new[] { "kept", "deleted" })
            await EndsAsync(await Runs.Conversation(contract, key).SendAsync(new("greet", key), "1", null, Cancel), "completed");
        await StopAsync();
        var backup = await CopyAsync();
        await StartAsync();
        await Runs.Conversation(contract, "deleted").DeleteAsync(Cancel);
        await EndsAsync(await OrderAsync("Paul"), "completed");
        await StopAsync();
        var tooShort = (await TypeAsync("restore save --since 1ms")).Out;
        database = backup;
        var tooLate = (await TypeAsync("restore save")).Out;

        foreach (var (file, cause) in new[] { (tooLate, "no work that is later"), (tooShort, "without --since") })
        {
            saved = file;
            (await TypeAsync("restore begin -")).Out.ShouldContain(cause);
            (await TypeAsync("restore finish - --timeout 1s", ExitCode.Failed)).Error.ShouldContain(cause);
        }

        await StartAsync();
        (await Runs.Conversation(contract, "kept").GetTurnsAsync(cancellationToken: Cancel)).ShouldHaveSingleItem();
        (await Runs.Conversation(contract, "deleted").GetTurnsAsync(cancellationToken: Cancel)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_lost_message_is_not_refused_because_of_a_later_one()
    {
        var contract = new Contracts.AgentContract<Order, string>("clerk");
        var options = new SubmitOptions { WhenBusy = WhenBusy.Refuse };
        await StartAsync();
        await StopAsync();
        var backup = await CopyAsync();
        await StartAsync();
        var lost = await Runs.Conversation(contract, "17").SendAsync(new("greet", "Ida"), "1", options, Cancel);
        await EndsAsync(lost, "completed");
        (await TypeAsync("runs erase --conversation clerk/17 --dry-run --json")).Json.GetProperty("runs").GetInt32().ShouldBe(1);
        await StopAsync();
        saved = (await TypeAsync("restore save")).Out;
        database = backup;
        await TypeAsync("restore begin -");
        await StartAsync();
        var chat = Runs.Conversation(contract, "17");
        await chat.SendAsync(new("pay", "Ida"), "2", options, Cancel);

        (await chat.SendAsync(new("greet", "Ida"), "1", options, Cancel)).ShouldBe(lost);
        await Should.ThrowAsync<ConversationException>(() => chat.SendAsync(new("greet", "Ida"), "3", options, Cancel));
    }

    [Fact]
    public async Task A_lost_message_that_is_resubmitted_with_another_input_keeps_work_paused()
    {
        var contract = new Contracts.AgentContract<Order, string>("clerk");
        await StartAsync();
        await StopAsync();
        var backup = await CopyAsync();
        await StartAsync();
        foreach (var key in new[] { "same", "changed" })
            await EndsAsync(await Runs.Conversation(contract, key).SendAsync(new("greet", "Ida"), "1", null, Cancel), "completed");
        await StopAsync();
        saved = (await TypeAsync("restore save")).Out;
        database = backup;
        await TypeAsync("restore begin -");
        await StartAsync();
        var same = await Runs.Conversation(contract, "same").SendAsync(new("greet", "Ida"), "1", null, Cancel);
        var changed = await Runs.Conversation(contract, "changed").SendAsync(new("pay", "Ida"), "1", null, Cancel);

        var refusal = (await TypeAsync("restore finish -", ExitCode.Failed)).Error;

        refusal.ShouldContain("another input");
        refusal.ShouldContain($"{(Guid)changed}");
        refusal.ShouldNotContain($"{(Guid)same}");
        await Runs.CancelAsync(changed, "ana", cancellationToken: Cancel);
        await EndsAsync(changed, "cancelled");
        // Only the irreversible effect of the unchanged message is left.
        (await TypeAsync("restore finish -", ExitCode.Failed)).Error.ShouldContain("would happen twice: 1.");
        bank.ShouldNotContain("pay Ida");
    }

    [Fact]
    public async Task A_lost_failure_after_which_a_step_has_fallen_back_keeps_work_paused()
    {
        await StartAsync(defaults: TestDefaults.Newest);
        var gate = (await TypeAsync("stop tool card --json")).Json.GetProperty("stop").GetProperty("id").GetGuid();
        var run = await Runs.SubmitAsync(
            Plan.Named("order").Step("pay", "cashier", new Order("card", "Ida")).Build(),
            cancellationToken: Cancel
        );
        await Eventually.Until(async () => await NumberAsync("count(*) FROM coordination.step_claim") > 0, MaxWait, "the step", Cancel);
        await StopAsync();
        var backup = await CopyAsync();
        await StartAsync(defaults: TestDefaults.Newest);
        await TypeAsync($"resume {gate}");
        await EndsAsync(run, "completed");
        await StopAsync();
        saved = (await TypeAsync("restore save")).Out;
        database = backup;
        await TypeAsync("restore begin -");

        (await TypeAsync("restore finish - --accept-repeats", ExitCode.Failed)).Error.ShouldContain($"run {run}, step pay: fallback");
    }

    protected abstract string TokenColumn { get; }

    protected abstract Task<string> CreateAsync();

    protected abstract Task<string> CopyAsync();

    protected abstract Task<Func<CoordinationBuilder, CoordinationBuilder>> ConnectAsync();

    private async Task StartAsync(string? defaults = null)
    {
        var (builder, connect) = (Generic.CreateEmptyApplicationBuilder(null), await ConnectAsync());
        if (defaults is not null)
            builder.Services.AddCoordinationDefaults(defaults);
        builder.Services.AddCoordination(parts => connect(parts).AddRuns());
        builder.Services.AddErasureClient().AddSingleton(bank).AddAgent<Clerk>("clerk").AddAgent<Cashier>("cashier");
        host = builder.Build();
        await host.StartAsync(Cancel);
    }

    private async Task StopAsync()
    {
        using var stopping = host;
        host = null;
        if (stopping is not null)
            await stopping.StopAsync(CancellationToken.None);
    }

    private async Task<Guid> OrderAsync(string customer)
    {
        var plan = Plan.Named("order")
            .Step("reserve", "clerk", new Order("reserve", customer))
            .UndoneBy("clerk")
            .Step("pay", "clerk", new Order("pay", customer), after: ["reserve"]);
        var id = await Runs.SubmitAsync(plan.Build(), cancellationToken: Cancel);
        var begun =
            "count(*) FROM coordination.step_claim WHERE step_id = 'pay' AND epoch > 0 AND (owner IS NULL OR state = 'done') "
            + $"AND lower(CAST(run_id AS text)) = '{id}'";
        await Eventually.Until(
            async () => bank.Contains($"pay {customer}") || await NumberAsync(begun) > 0,
            MaxWait,
            "the payment's step",
            Cancel
        );
        return id;
    }

    private async Task<long> NumberAsync(string query)
    {
        var units = host!.Services.GetRequiredService<IUnitOfWorkFactory>();
        var statement = new Statement($"SELECT {query}".Replace("coordination.", units.Dialect.Table(""), StringComparison.Ordinal));
        return (await units.QueryAsync(statement, row => row.GetInt64(0), Cancel))[0];
    }

    private async Task LimitAsync(decimal usd) =>
        await host!
            .Services.GetRequiredService<BudgetClient>()
            .SetAsync(BudgetScope.Agent("clerk"), BudgetPeriod.Day, "ana", usd, cancellationToken: Cancel);

    private async Task EndsAsync(Guid run, string status) => (await Runs.WaitAsync(run, MaxWait, Cancel)).Status.ShouldBe(status);

    private async Task<Typed> TypeAsync(string line, int exitCode = ExitCode.Ok)
    {
        var typed = await Typed.RunAsync([], [.. line.Split(' '), "--database", database], saved, cancellationToken: Cancel);
        typed.ExitCode.ShouldBe(exitCode, $"{line}: {typed.All}");
        return typed;
    }

    public sealed record Order(string Tool, string Customer);

    private sealed class Cashier : IAgent<Order, string>
    {
        public async Task<string> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            try
            {
                return await context.Effect<string>("card", EffectClass.Keyed, input, (_, _) => throw new PermanentFailure("Declined."));
            }
            catch (EffectFailure)
            {
                return await context.Effect("wallet", EffectClass.Keyed, input, (key, _) => Task.FromResult(key));
            }
        }
    }

    public sealed class On_a_file : When_a_backup_is_restored
    {
        protected override string TokenColumn => "value";

        protected override Task<string> CreateAsync() => Task.FromResult(Path.Combine(folder.FullName, "old.db"));

        protected override async Task<string> CopyAsync()
        {
            var backup = Path.Combine(folder.FullName, "backup.db");
            await using var connection = new SqliteConnection($"Data Source={database};Pooling=false");
            await connection.OpenAsync(Cancel);
            await using var copy = new SqliteCommand($"VACUUM INTO '{backup}'", connection);
            await copy.ExecuteNonQueryAsync(Cancel);
            return backup;
        }

        protected override Task<Func<CoordinationBuilder, CoordinationBuilder>> ConnectAsync() =>
            Task.FromResult((CoordinationBuilder parts) => parts.UseInMemory().UseSqlite(database));
    }

    [Trait("needs", "servers")]
    [Trait("tier", "wide")]
    public sealed class On_servers : When_a_backup_is_restored
    {
        protected override string TokenColumn => "last_value";

        protected override async Task<string> CreateAsync()
        {
            database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
            await TypeAsync("migrate");
            return database;
        }

        protected override async Task<string> CopyAsync() => await (await TestServers.Postgres(Cancel)).NewDatabaseAsync(database, Cancel);

        protected override async Task<Func<CoordinationBuilder, CoordinationBuilder>> ConnectAsync()
        {
            var emptyBroker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
            return parts => parts.UseRabbitMq(emptyBroker.ToString()).UsePostgres(database);
        }
    }

    private sealed class Clerk(ConcurrentQueue<string> calls) : ICompensatingAgent<Order, string>
    {
        public Task<string> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) =>
            CallAsync(context, input.Tool, $"{input.Tool} {input.Customer}");

        public Task CompensateAsync(Order input, string output, AgentContext context, CancellationToken cancellationToken) =>
            CallAsync(context, "undo", $"undo {output}");

        private async Task<string> CallAsync(AgentContext context, string tool, string line) =>
            await context.Effect(
                new EffectTool(tool, EffectClass.Irreversible) { Scope = ["line"] },
                new { line },
                (_, _) =>
                {
                    calls.Enqueue(line);
                    return Task.FromResult(line);
                }
            );
    }
}
