using System.Net;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Monitor;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Host.Tests.Erasure;

public abstract class When_an_operator_erases(ErasingProgram program)
{
    private readonly string customer = $"ann{Guid.NewGuid():N}";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;
    private ErasingProgram App => program;
    private ErasureClient Client => program.Get<ErasureClient>();
    private RecordClient Records => program.Get<RecordClient>();
    private IUnitOfWorkFactory Units => program.Get<IUnitOfWorkFactory>();
    private string Account => $"account/{customer}";

    [Fact]
    public async Task A_label_is_erased_only_after_confirmation_and_the_audit_log_does_not_name_it()
    {
        Guid[] runs = [await App.RunAsync(customer), await App.RunAsync(customer), await App.RunAsync(customer + "x")];
        var line = $"runs erase --label customer={customer} --note for:{customer.ToUpperInvariant()}";

        (await TypeAsync($"{line} --dry-run")).Out.ShouldContain("Would erase 2 runs.");
        await TypeAsync(line, ExitCode.Usage);
        await TypeAsync(line, ExitCode.Failed, answer: "n");
        (await ErasedAsync(runs)).ShouldBeEmpty();
        (await TypeAsync(line, answer: "y")).Out.ShouldContain("Erased 2 runs.");

        (await ErasedAsync(runs)).ShouldBe(runs[..2], ignoreOrder: true);
        (await TypeAsync($"runs erase {runs[0]} --yes")).Out.ShouldContain("already erased");
        (await AuditAsync()).ShouldContain("for:[erased]");
        (await AuditAsync()).ShouldNotContain(customer);
    }

    [Fact]
    public async Task An_unfinished_run_and_the_record_that_it_holds_are_refused()
    {
        Guid[] runs = [await App.RunAsync(customer, "count"), await App.RunAsync(customer, "ask")];

        (await TypeAsync($"records erase {Account} --yes", ExitCode.Failed)).Out.ShouldContain($"Run {runs[1]} holds");
        await TypeAsync($"runs erase {runs[0]} --records --yes", ExitCode.Failed);
        (await ErasedAsync(runs)).ShouldBeEmpty();
        var typed = await TypeAsync($"runs erase --query requester:{customer} --yes --json", ExitCode.Failed);

        typed.Json.GetProperty("refusals").EnumerateArray().ShouldHaveSingleItem().GetString()!.ShouldContain($"{runs[1]}");
        (await ErasedAsync(runs)).ShouldBe([runs[0]]);
        (await AuditAsync()).ShouldNotContain(customer);
    }

    [Fact]
    public async Task Detached_runs_and_written_records_are_named_and_can_be_included_later()
    {
        var (runs, run) = (App.Get<RunClient>(), await App.RunAsync(customer, "spawn"));
        var detached = (await runs.WaitAsync(run, ErasingProgram.MaxWait, Cancel)).Outputs["one"].GetProperty("what").GetGuid();
        await runs.WaitAsync(detached, ErasingProgram.MaxWait, Cancel);
        (await Client.EraseLabelAsync("customer", customer, new() { DryRun = true }, Cancel)).Counts.ShouldBe("3 runs");

        var first = await Client.EraseRunAsync(run, new() { Reason = $"asked by {customer}" }, Cancel);
        var second = await Client.EraseRunAsync(run, new() { IncludeDetached = true, IncludeRecords = true }, Cancel);

        first.KeptDetachedRuns.ShouldBe([detached]);
        first.KeptRecords.ShouldBe([Account]);
        (first.Counts, second.Counts).ShouldBe(("2 runs", "1 run and 1 record"));
        (await AuditAsync()).ShouldNotContain(customer);
    }

    [Fact]
    public async Task A_submission_that_no_host_has_accepted_is_refused_and_not_overlooked()
    {
        var id = Guid.CreateVersion7();
        var submission = new SubmitRun
        {
            RunId = id,
            Requester = "app",
            Plan = Plan.Named("late").Step("one", "clerk").Build(),
            Labels = [$"customer={customer}"],
        };
        await using (var work = Units.Create())
        {
            var message = ContractOutgoing.To(Wire.RunsEndpoint, submission, App.Get<EnvelopeFactory>().Root(id) with { RunId = id });
            work.Send(message with { Delay = TimeSpan.FromDays(1) });
            await work.CommitAsync(Cancel);
        }
        await Units.ExecuteAsync($"UPDATE coordination.outbox SET created_at = {DateTimeOffset.UnixEpoch} WHERE group_id = {id}", Cancel);

        (await TypeAsync($"runs erase --label customer={customer} --yes", ExitCode.Failed)).Out.ShouldContain("has not been delivered");
    }

    [Fact]
    public async Task An_erased_record_has_no_value_and_refuses_a_stale_write()
    {
        await Records.PutAsync(Account, 7, 0, cancellationToken: Cancel);
        await Records.PutAsync(Account, 8, 1, cancellationToken: Cancel);

        await TypeAsync($"records erase {Account} --note {Account} --yes");

        (await Records.HistoryAsync(Account, cancellationToken: Cancel)).Select(one => one.As<int>()).ShouldBe([0, 0, 0]);
        await Should.ThrowAsync<RecordConflictException>(() => Records.PutAsync(Account, 9, 2, cancellationToken: Cancel));
        await App.RunAsync(customer, "count");
        (await Client.ApplyAsync(await Client.ExportAsync(Cancel), null, Cancel)).IsEmpty.ShouldBeTrue();
        (await Records.GetAsync(Account, cancellationToken: Cancel))!.As<int>().ShouldBe(1);
        (await AuditAsync()).ShouldNotContain(customer);
    }

    [Fact]
    public async Task A_requester_without_runs_is_erased_from_the_daily_spend_of_the_selected_tenant()
    {
        await Units.ExecuteAsync(
            $"""
            INSERT INTO coordination.spend_day (day, tenant, team, agent_type, owner, requester, model, usd, tokens, calls, unknown_calls, estimated_calls)
            VALUES ({DateTimeOffset.UnixEpoch}, 'a', '', 'old', '', {customer}, 'm', 1, 1, 1, 0, 0),
              ({DateTimeOffset.UnixEpoch}, 'b', '', 'old', '', {customer}, 'm', 1, 1, 1, 0, 0)
            """,
            Cancel
        );

        await TypeAsync($"runs erase --query requester:{customer} --tenant a --yes");

        var left = await Units.QueryAsync(
            $"SELECT requester FROM coordination.spend_day WHERE agent_type = 'old' ORDER BY tenant",
            row => row.Text("requester"),
            Cancel
        );
        left.ShouldBe([Erased.Text, customer]);
    }

    [Fact]
    public async Task A_monitor_finishes_the_erasure_of_a_command_that_died()
    {
        Guid[] runs = [await App.RunAsync(customer), await App.RunAsync(customer)];
        var (desk, runner) = (App.Get<ErasureService>(), App.Get<OperationRunner>());
        var plan = await desk.PlanLabelAsync("customer", customer, new(), Cancel);
        await Should.ThrowAsync<IOException>(() =>
            desk.ExecuteAsync(plan, Viewer.AtCommandLine("bo"), _ => throw new IOException(), Cancel)
        );
        (await ErasedAsync(runs)).Count.ShouldBe(1);
        await Units.ExecuteAsync($"UPDATE coordination.monitor_operation SET lease_until = created_at WHERE ended_at IS NULL", Cancel);

        await runner.StartAsync(Cancel);

        await Eventually.Until(async () => (await ErasedAsync(runs)).Count == 2, ErasingProgram.MaxWait, "both erasures", Cancel);
        await runner.StopAsync(Cancel);
    }

    [Fact]
    public async Task The_role_and_the_tenants_of_a_viewer_limit_the_erasure()
    {
        Guid[] runs = [await App.RunAsync(customer, tenant: "own"), await App.RunAsync(customer, "count", "other")];
        var (desk, id) = (App.Get<OperationService>(), Guid.NewGuid());
        var viewer = new Viewer("bo", new HashSet<MonitorRole> { MonitorRole.Operator }, "api") { Tenants = new HashSet<string> { "own" } };
        var request = new OperationRequest { Kind = AuditKind.RunErase, Reason = customer };
        var byLabel = request with { Select = new() { Query = $"label:customer={customer}" } };
        var record = request with { Kind = AuditKind.RecordErase, Targets = [new() { Record = Account, Tenant = "other" }] };

        (await RefusalAsync(byLabel, viewer with { Roles = new HashSet<MonitorRole> { MonitorRole.Approver } })).ShouldBe(
            HttpStatusCode.Forbidden
        );
        (await RefusalAsync(request with { Targets = [new() { Ballot = runs[1] }] }, viewer)).ShouldBe(HttpStatusCode.NotFound);
        (await RefusalAsync(record, viewer)).ShouldBe(HttpStatusCode.NotFound);
        (await desk.SubmitAsync(id, byLabel with { DryRun = true }, viewer, Cancel))
            .Preview!.Sample.ShouldHaveSingleItem()
            .Detail.ShouldBe("Erases 1 run.");
        await desk.SubmitAsync(id, byLabel, viewer, Cancel);
        await App.Get<OperationRunner>().RunAsync(id, "test", null, Cancel);

        (await ErasedAsync(runs)).ShouldBe([runs[0]]);
        (await desk.SubmitAsync(id, byLabel, viewer, Cancel)).Status.ShouldBe("done");
        (await RefusalAsync(byLabel with { Select = new() { Query = $"scope:{customer}" } }, viewer)).ShouldBe(HttpStatusCode.Conflict);
        await desk.SubmitAsync(
            Guid.NewGuid(),
            request with
            {
                Targets = [new() { Run = runs[1] }],
            },
            viewer with
            {
                Tenants = null,
            },
            Cancel
        );
        (await ErasedAsync(runs)).Count.ShouldBe(2);
        (await AuditAsync()).ShouldNotContain(customer);

        async Task<HttpStatusCode> RefusalAsync(OperationRequest refused, Viewer by) =>
            (await Should.ThrowAsync<Refusal>(() => desk.SubmitAsync(id, refused, by, Cancel))).Status;
    }

    private async Task<Typed> TypeAsync(string line, int exitCode = ExitCode.Ok, string? answer = null)
    {
        var typed = await Typed.RunAsync(
            [],
            [.. line.Split(' '), "--database", App.Database],
            answer ?? "",
            isInteractive: answer is not null,
            cancellationToken: Cancel
        );
        typed.ExitCode.ShouldBe(exitCode, typed.All);
        return typed;
    }

    private Task<IReadOnlyList<Guid>> ErasedAsync(Guid[] runs) =>
        Units.QueryAsync($"SELECT id FROM coordination.erasure WHERE id {runs:in}", row => row.Id("id"), Cancel);

    /// <summary>Reads every column of the audit log, the operations and the erasures.</summary>
    private async Task<string> AuditAsync()
    {
        List<string> rows = [];
        foreach (var table in new[] { "monitor_audit", "monitor_operation", "monitor_operation_item", "erasure" })
        {
            var all = new Statement($"SELECT * FROM {Units.Dialect.Table(table)}");
            rows.AddRange(
                await Units.QueryAsync(all, row => string.Join(' ', Enumerable.Range(0, row.FieldCount).Select(row.GetValue)), Cancel)
            );
        }
        return string.Join('\n', rows);
    }

    public sealed class Embedded(ErasingProgram.Embedded embedded)
        : When_an_operator_erases(embedded),
            IClassFixture<ErasingProgram.Embedded>
    {
        [Theory]
        [InlineData("runs erase", "exactly one of")]
        [InlineData("runs erase --label customer", "KEY=VALUE")]
        [InlineData("runs erase --label customer=", "value of 1 to")]
        [InlineData("runs erase --query status:failed", "cannot select by")]
        [InlineData("runs erase --query=-label:a=b", "without negation")]
        [InlineData("runs erase --query tenant:default", "needs label:")]
        [InlineData("erasures apply -", "erasures export")]
        public async Task An_invalid_selection_is_refused_with_the_remedy(string line, string remedy) =>
            (await TypeAsync($"{line} --yes", ExitCode.Usage)).Error.ShouldContain(remedy);

        [Fact]
        public async Task An_exported_list_erases_the_same_again_after_a_restore()
        {
            await App.RunAsync(customer, "count");
            // The dry run waits until the run's last messages are delivered.
            await Client.EraseLabelAsync("customer", customer, new() { DryRun = true }, Cancel);
            var backup = Path.Combine(App.Folder, "backup.db");
            await using (var connection = new SqliteConnection($"Data Source={App.Database};Pooling=false"))
            {
                await connection.OpenAsync(Cancel);
                await using var copy = new SqliteCommand($"VACUUM INTO '{backup}'", connection);
                await copy.ExecuteNonQueryAsync(Cancel);
            }
            var later = await App.RunAsync(customer);
            await TypeAsync($"runs erase --label customer={customer} --records --yes");
            var list = (await TypeAsync("erasures export")).Out;

            var typed = await Typed.RunAsync(
                [],
                ["erasures", "apply", "-", "--yes", "--database", backup],
                list,
                cancellationToken: Cancel
            );

            list.ShouldNotContain(customer);
            typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
            typed.Out.ShouldContain($"Erased 1 run and 1 record.\nNot in this database:\n  {later}");
        }
    }

    [Trait("needs", "servers")]
    public sealed class On_servers(ErasingProgram.OnServers servers)
        : When_an_operator_erases(servers),
            IClassFixture<ErasingProgram.OnServers>
    {
        [Fact]
        public async Task A_team_is_told_that_it_cannot_erase()
        {
            var login = new NpgsqlConnectionStringBuilder(App.Database) { Username = "team-shop" };
            await using var provider = ProgramOf(login.ConnectionString);

            var refusal = await Should.ThrowAsync<InvalidOperationException>(() =>
                provider.GetRequiredService<ErasureClient>().EraseRunAsync(Guid.NewGuid(), null, Cancel)
            );

            refusal.Message.ShouldContain("a team cannot erase");
        }

        [Fact]
        public async Task A_program_without_a_broker_erases_a_label_with_a_space_and_a_comma()
        {
            var name = $"Zoë {customer}, Ltd";
            var plan = Plan.Named("job").Step("one", "clerk", new ErasingProgram.Job("rest", name));
            var run = await App.Get<RunClient>().SubmitAsync(plan, new() { Labels = [new("customer", name)] }, Cancel);
            await App.Get<RunClient>().WaitAsync(run, ErasingProgram.MaxWait, Cancel);
            await using var provider = ProgramOf(App.Database);

            await provider.GetRequiredService<ErasureClient>().EraseLabelAsync("customer", name, null, Cancel);

            (await ErasedAsync([run])).ShouldBe([run]);
        }

        private static ServiceProvider ProgramOf(string database) =>
            new ServiceCollection()
                .AddLogging()
                .AddCoordinationClient(database)
                .AddErasureClient()
                .BuildServiceProvider(new ServiceProviderOptions { ValidateOnBuild = true });
    }
}
