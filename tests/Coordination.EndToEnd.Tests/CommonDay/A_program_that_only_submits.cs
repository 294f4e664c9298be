using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.EndToEnd.Tests.CommonDay;

[Trait("needs", "servers")]
public sealed class A_program_that_only_submits
{
    [Fact]
    public async Task Needs_the_database_alone_and_deletes_nothing_there()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        await fleet.WorkAsync(Payer.With(new Bank()), "payer");
        await using var program = new ServiceCollection().AddCoordinationClient(fleet.Database).BuildServiceProvider();

        // Retention goes by the options of hosts and workers.
        program.GetServices<IHostedService>().ShouldBeEmpty();
        var runs = program.GetRequiredService<RunClient>();
        var run = await runs.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("1")), cancellationToken: ct);

        (await runs.WaitAsync(run, Fleet.Soon, ct)).Status.ShouldBe("completed");

        var wrong = await runs.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new { Nme = "1" }), cancellationToken: ct);
        var failed = await runs.WaitAsync(wrong, Fleet.Soon, ct);
        failed.Status.ShouldBe("rejected");
        $"{failed.Problems}".ShouldContain("nme");
    }

    [Fact]
    public async Task Is_told_of_its_mistakes_before_anything_is_stored()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        await fleet.WorkAsync(Payer.With(new Bank()), "payer");
        await using var program = new ServiceCollection().AddCoordinationClient(fleet.Database).BuildServiceProvider();
        var runs = program.GetRequiredService<RunClient>();
        var id = new SubmitOptions { RunId = Guid.CreateVersion7() };
        await runs.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("1")), id, ct);
        await runs.WaitAsync(id.RunId!.Value, Fleet.Soon, ct);

        // Made again it is the same run; another order under its id would look as if it were done.
        await runs.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("1")), id, ct);
        var used = await Should.ThrowAsync<InvalidOperationException>(
            runs.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("2")), id, ct)
        );
        used.Message.ShouldContain("another plan");

        var lost = await Should.ThrowAsync<ArgumentException>(
            runs.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("3"), after: ["chek"]), cancellationToken: ct)
        );
        lost.Message.ShouldContain("plan.steps[0].dependsOn[0]: there is no step 'chek'");
    }

    [Fact]
    public async Task Checks_concurrent_submissions_with_a_few_connections_and_refuses_only_the_conflicting_ones()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        await fleet.WorkAsync(Payer.With(new Bank()), "payer");
        await using var program = new ServiceCollection()
            .AddCoordinationClient($"{fleet.Database};Pooling=true;Application Name=submitter")
            .BuildServiceProvider();
        var runs = program.GetRequiredService<RunClient>();
        Task<Guid> SubmitAsync(Guid id, string bill) =>
            runs.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill(bill)), new SubmitOptions { RunId = id }, ct);
        var used = await SubmitAsync(Guid.CreateVersion7(), "1");
        await runs.WaitAsync(used, Fleet.Soon, ct);
        var units = program.GetRequiredService<IUnitOfWorkFactory>();
        Task<Guid>[] submissions;
        await using (var blocker = units.Create())
        {
            await blocker.QueryAsync(new Statement("LOCK TABLE coordination.run_rejection"), _ => 1, ct);
            submissions = [.. Enumerable.Range(0, 40).Select(i => SubmitAsync(i % 4 == 0 ? used : Guid.CreateVersion7(), "2"))];
            await Eventually.Until(async () => await CountAsync("wait_event_type = 'Lock'") >= 2, Fleet.Soon, "the checks to wait", ct);
        }

        await Should.ThrowAsync<InvalidOperationException>(Task.WhenAll(submissions));

        submissions.Select(one => one.IsFaulted).ShouldBe(Enumerable.Range(0, 40).Select(i => i % 4 == 0));
        (await CountAsync("TRUE")).ShouldBeLessThanOrEqualTo(6);

        async Task<long> CountAsync(string condition) =>
            (
                await units.QueryAsync(
                    new Statement(
                        $"SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'submitter' AND {condition}"
                    ),
                    row => row.GetInt64(0),
                    ct
                )
            )[0];
    }

    [Fact]
    public async Task Is_told_what_to_do_where_the_tables_are_missing()
    {
        var ct = TestContext.Current.CancellationToken;
        var empty = await (await TestServers.Postgres(ct)).NewDatabaseAsync(ct: ct);
        await using var program = new ServiceCollection().AddCoordinationClient(empty).BuildServiceProvider();

        var refusal = await Should.ThrowAsync<InvalidOperationException>(
            program.GetRequiredService<RunClient>().SubmitAsync(Plan.Named("bill").Step("pay", "payer"), cancellationToken: ct)
        );

        refusal.Message.ShouldContain("coordination migrate");
    }
}
