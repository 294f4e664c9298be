using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Workers;
using static Coordination.Host.Tests.Submissions.LabelledWork;

namespace Coordination.Host.Tests.Submissions;

public sealed class A_submission(LabelledWork work) : IClassFixture<LabelledWork>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task With_a_key_is_one_run_per_tenant_and_is_refused_with_another_input()
    {
        var keyed = new SubmitOptions { IdempotencyKey = "claim-1" };
        var run = await SubmitAsync("rest", keyed);
        (await work.EndAsync(run)).Status.ShouldBe(RunInfo.Completed);

        // Stored runs depend on the formula.
        run.ShouldBe(Guid.Parse("4b9babab-206e-8791-a0d0-028e45c430cc"));
        (await SubmitAsync("rest", keyed with { Requester = "another program" })).ShouldBe(run);
        (await SubmitAsync("rest", keyed with { Tenant = "other" })).ShouldNotBe(run);
        (await Should.ThrowAsync<InvalidOperationException>(() => SubmitAsync("other", keyed))).Message.ShouldContain("use a new key");
        (await RefusalAsync(keyed with { RunId = run })).ShouldContain("either RunId or IdempotencyKey");
        (await RefusalAsync(new() { IdempotencyKey = "" })).ShouldContain("1 to 200");
    }

    [Theory]
    [InlineData("a b", "v", 1, "key of 1 to 64")]
    [InlineData("k", "", 1, "value of 1 to 200")]
    [InlineData("k", "a\nb", 1, "control characters")]
    [InlineData("k", "v", 9, "at most 8")]
    public async Task With_an_invalid_label_is_refused_by_the_client_and_by_the_contract(string key, string value, int count, string cause)
    {
        (await RefusalAsync(new() { Labels = [.. Enumerable.Repeat(KeyValuePair.Create(key, value), count)] })).ShouldContain(cause);
        var message = new SubmitRun
        {
            RunId = Guid.NewGuid(),
            Plan = PlanOf("rest"),
            Requester = "test",
            Labels = [.. Enumerable.Repeat($"{key}={value}", count)],
        };
        ContractReader.Check(message).ShouldHaveSingleItem().Message.ShouldContain(cause);
    }

    [Fact]
    public async Task Hands_its_labels_to_child_runs_detached_runs_and_ballots()
    {
        var decision = new DecisionPlan
        {
            Policy = "pay",
            Question = "Pay?",
            Allow = "pay",
            Others = ["deny"],
        };
        var plan = Plan.Named("job").Step("one", "clerk", new Job("spawn"), decision: decision);
        var run = await work.Runs.SubmitAsync(plan, new() { Labels = [new("customer", "Zoë, Ltd=1")] }, Cancel);
        var detached = (await work.EndAsync(run)).Outputs["one"].GetProperty("what").GetGuid();
        await work.EndAsync(detached);

        (await work.FindAsync("label:\"customer=Zoë, Ltd=1\" status:completed started:>-1h")).Length.ShouldBe(3);
        (await work.FindAsync("label:\"customer=Zoë, Ltd=1\" label:part=letter")).ShouldBe([detached]);
        (await work.FindAsync("-label:part=letter")).ShouldNotContain(detached);
        (await work.ReadAsync("SELECT label FROM run_label JOIN ballot ON ballot_id = run_label.run_id")).ShouldBe(["customer=Zoë, Ltd=1"]);
        (await work.TypeAsync("runs", "show", $"{detached}")).Out.ShouldContain("label        part=letter");
        (await SubmitAsync("rest", new() { IdempotencyKey = "spawned" })).ShouldBe(detached);
    }

    [Fact]
    public async Task Hands_its_labels_to_a_rerun_from_a_step()
    {
        var run = await SubmitAsync("fail", new() { Labels = [new("case", "rerun")] });
        await work.EndAsync(run);

        var again = await work.Runs.RunAgainAsync(run, "one", cancellationToken: Cancel);
        await work.EndAsync(again);

        (await work.FindAsync("label:case=rerun")).ShouldBe([again, run], ignoreOrder: true);
    }

    [Fact]
    public async Task That_joins_a_run_adds_its_labels_up_to_the_limit()
    {
        static SubmitOptions Eight(int batch) =>
            new() { BusinessScope = "crowd", Labels = [.. Enumerable.Range(8 * batch, 8).Select(n => KeyValuePair.Create("n", $"{n}"))] };
        var run = await SubmitAsync("ask", Eight(0));
        await work.UntilLabelledAsync(run, 8);
        await SubmitAsync("ask", Eight(1) with { RunId = run });
        for (var batch = 2; batch < 8; batch++)
            await SubmitAsync("ask", Eight(batch));
        await work.UntilLabelledAsync(run, 64);

        var refused = await work.EndAsync(await SubmitAsync("ask", Eight(8)));

        refused.Status.ShouldBe(RunInfo.Rejected);
        $"{refused.Problems}".ShouldContain("at most 64 labels");
        (await work.FindAsync("label:n=63")).ShouldBe([run]);
    }

    [Fact]
    public async Task Leaves_its_labels_until_the_journal_is_deleted_but_not_to_a_new_run_with_its_id()
    {
        var (recent, old) = (await EndedAsync(daysAgo: 100), await EndedAsync(daysAgo: 401));

        await work.Get<RunRetention>().SweepAsync(Cancel);

        (await work.Runs.GetAsync(old, Cancel)).ShouldBeNull();
        (await work.ReadAsync("SELECT lower(run_id) FROM run_label WHERE label = 'age=old'")).ShouldBe([$"{recent}"]);
        await SubmitAsync("rest", new() { RunId = recent, Labels = [new("age", "new")] });
        await work.UntilLabelledAsync(recent, 2);
        (await work.FindAsync("label:age=new")).ShouldBe([recent]);
        (await work.FindAsync("label:age=old")).ShouldBeEmpty();

        async Task<Guid> EndedAsync(int daysAgo)
        {
            var run = await SubmitAsync("rest", new() { Labels = [new("age", "old")] });
            await work.EndAsync(run);
            var age = (long)TimeSpan.FromDays(daysAgo).TotalMicroseconds;
            await work.ExecuteAsync(
                $"UPDATE run SET accepted_at = accepted_at - {age}, ended_at = ended_at - {age} WHERE lower(run_id) = '{run}'"
            );
            return run;
        }
    }

    [Fact]
    public async Task Learns_what_its_result_lacks_even_from_a_typed_child_run()
    {
        var (whole, lacking, caller) = (await SubmitAsync("rest"), await SubmitAsync("lack"), await SubmitAsync("call-lacking"));

        (await work.EndAsync(whole)).IsDegraded.ShouldBeFalse();
        (await work.EndAsync(lacking)).Missing.ShouldBe(["one: the \"rate\"", "one: the date"]);
        (await work.EndAsync(caller)).Missing.ShouldBe([
            "one: child run 'rates', clerk: the \"rate\"",
            "one: child run 'rates', clerk: the date",
        ]);
    }

    [Fact]
    public async Task Is_found_by_the_monitor_s_other_fields_once_the_run_list_is_current()
    {
        var run = await SubmitAsync("rest", new() { Requester = "ann", Labels = [new("case", "list")] });
        await work.EndAsync(run);
        var (invalid, early) = (await ListAsync("label:customer"), await ListAsync("requester:ann"));
        (invalid.ExitCode, early.ExitCode).ShouldBe((ExitCode.Usage, ExitCode.Failed));
        invalid.All.ShouldContain("a label is key=value");
        early.All.ShouldContain("Start a monitor");

        await using var link = new EmbeddedLink(work.Get<IUnitOfWorkFactory>());
        var list = new RunList(link);
        for (var more = await list.OpenAsync(Cancel); more; )
            more = await list.FillAsync(Cancel);

        (await work.FindAsync("requester:ann label:case=list")).ShouldBe([run]);
        (await work.FindAsync("requester:bob label:case=list")).ShouldBeEmpty();

        await work.EndAsync(await SubmitAsync("rest", new() { Requester = "bob" }));
        (await ListAsync("requester:bob")).Error.ShouldContain("not current");

        Task<Typed> ListAsync(string query) => work.TypeAsync("runs", "list", "--query", query);
    }

    private Task<Guid> SubmitAsync(string job, SubmitOptions? options = null) => work.Runs.SubmitAsync(PlanOf(job), options, Cancel);

    private async Task<string> RefusalAsync(SubmitOptions options) =>
        (await Should.ThrowAsync<ArgumentException>(() => SubmitAsync("rest", options))).Message;
}
