using System.Net;
using Coordination.Contracts.V1;
using Coordination.Monitor.Tests.Acting;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Reruns;

/// <summary>One host for all tests of a class, which run one after the other.</summary>
public abstract class RerunHost(bool postgres) : IAsyncLifetime
{
    internal Outside Outside { get; } = new();
    internal ActingHost Host { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Host = await ActingHost.StartAsync(
            postgres,
            services: services => services.AddSingleton(Outside).AddAgent<Writer>("writer").AddAgent<Same>("same")
        );
        await Eventually.Until(
            async () => (await Host.Services.GetRequiredService<RunClient>().GetAgentTypesAsync()).Count >= 9,
            TimeSpan.FromSeconds(30),
            "the agents",
            TestContext.Current.CancellationToken
        );
    }

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    public sealed class Embedded() : RerunHost(postgres: false);

    public sealed class OnServers() : RerunHost(postgres: true);
}

[Trait("req", "TRC-07"), Trait("tier", "wide")]
public sealed class When_an_embedded_run_is_run_again_from_a_step(RerunHost.Embedded fixture)
    : When_a_run_is_run_again_from_a_step(fixture),
        IClassFixture<RerunHost.Embedded>;

[Trait("req", "TRC-07"), Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_a_run_on_servers_is_run_again_from_a_step(RerunHost.OnServers fixture)
    : When_a_run_is_run_again_from_a_step(fixture),
        IClassFixture<RerunHost.OnServers>;

public abstract class When_a_run_is_run_again_from_a_step
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly RunAgainOptions Confirmed = new() { AllowRepeatedEffects = true };
    private static readonly Chapter Reads = new();
    private static readonly Chapter Pays = new() { Pays = true };
    private static readonly Chapter Breaks = new() { Breaks = true };
    private readonly ActingHost host;
    private readonly Outside outside;
    private readonly RunClient runs;

    protected When_a_run_is_run_again_from_a_step(RerunHost fixture)
    {
        (host, outside) = (fixture.Host, fixture.Outside);
        runs = host.Services.GetRequiredService<RunClient>();
        outside.IsBroken = true;
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task From_each_of_twelve_steps_no_earlier_model_call_or_effect_is_repeated()
    {
        string[] steps = [.. Enumerable.Range(1, 12).Select(number => $"s{number}")];
        var source = await RunAsync(Chain([.. steps.Select(step => (step, Pays))]), "completed");

        var reruns = await Task.WhenAll(steps.Select(step => AgainAsync(source.RunId, step, Confirmed)));

        foreach (var (index, rerun) in reruns.Index())
        {
            (rerun.Status, TextOf(rerun, "s12")).ShouldBe(("completed", TextOf(source, "s12")));
            outside.Of(rerun.RunId).ShouldBe(steps.Skip(index).SelectMany(step => new[] { $"model {step}", $"pay {step}" }));
        }
        outside.Of(source.RunId).Length.ShouldBe(24);
    }

    [Fact]
    public async Task A_corrected_output_reaches_the_next_step_and_both_runs_link_to_each_other()
    {
        var runId = (await RunAsync(Chain(("research", Pays), ("outline", Reads), ("write", Reads)), "completed")).RunId;

        var rerunId = await runs.RunAgainAsync(
            runId,
            "write",
            new RunAgainOptions { Outputs = new Dictionary<string, object?> { ["outline"] = new { text = "Costs first. " } } }
        );
        var rerun = await runs.WaitAsync(rerunId, TimeSpan.FromMinutes(5));

        TextOf(rerun, "write").ShouldBe("Costs first. write ");
        using var ann = host.As("ann");
        var (before, after) = (await ann.ReadAsync($"runs/{runId}"), await ann.ReadAsync($"runs/{rerunId}"));
        before.GetProperty("rerun").GetProperty("reruns")[0].GetProperty("runId").GetGuid().ShouldBe(rerunId);
        after.GetProperty("rerun").GetProperty("source").GetProperty("runId").GetGuid().ShouldBe(runId);
        after
            .GetProperty("rerun")
            .GetProperty("reused")
            .EnumerateArray()
            .Select(step => $"{step.GetProperty("stepId")} {step.GetProperty("corrected")}")
            .ShouldBe(["research False", "outline True"]);
        (await ann.ReadAsync($"runs/{rerunId}/timeline")).GetProperty("lanes")[0].GetProperty("status").GetString().ShouldBe("done");
        (await ann.ReadAsync($"runs/{rerunId}/steps/outline/contents")).GetRawText().ShouldContain("Costs first.");
        var transcript = (await ann.ReadAsync($"runs/{rerunId}/transcript")).GetProperty("rows");
        transcript[1].GetProperty("notice").GetString().ShouldEndWith($"a correction of the one from run {runId}.");
        var compared = await ann.ReadAsync($"runs/compare?a={runId}&b={rerunId}");
        compared.GetProperty("first").GetProperty("stepId").GetString().ShouldBe("outline");
        compared.GetProperty("steps")[0].GetProperty("same").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task Only_the_step_and_its_dependents_are_executed_and_asking_twice_starts_one_run()
    {
        var agreement = new AgreementPlan { Policy = "both" };
        var plan = Plan.Named("graph")
            .Step("root", "writer", Pays)
            .Step("left", "writer", Reads, after: ["root"])
            .Step("right", "same", after: ["root"], agents: 2, agreement: agreement)
            .Step("join", "writer", Reads, after: ["left", "right"]);
        var source = await RunAsync(plan, "completed");

        var ids = await Task.WhenAll(runs.RunAgainAsync(source.RunId, "left"), runs.RunAgainAsync(source.RunId, "left"));

        (await runs.WaitAsync(ids.Distinct().ShouldHaveSingleItem(), MaxWait, Stop)).Status.ShouldBe("completed");
        outside.Of(ids[0]).ShouldBe(["model left", "model join"]);
        (await host.OneAsync("run_history", "count(*)", "type = 'step-dispatched' AND run_id", ids[0])).ShouldBe("2");
    }

    [Fact]
    public async Task Compensated_steps_and_their_dependents_are_executed_again()
    {
        var plan = Plan.Named("undone")
            .Step("read", "writer", new Chapter { Child = Reads })
            .Step("book", "writer", Pays, after: ["read"], compensateWith: "writer")
            .Step("note", "writer", Reads, after: ["book"])
            .Step("order", "writer", new Chapter { Child = Pays }, after: ["read"])
            .Step("last", "writer", Breaks, after: ["note", "order"]);
        var source = await RunAsync(plan, "failed");
        outside.IsBroken = false;

        (await PreviewAsync(source.RunId, "last")).ShouldBe(
            "Reused: read. Executed: book (was compensated), note (depends on book), order (was compensated), last."
        );
        var rerun = await AgainAsync(source.RunId, "last");

        rerun.Status.ShouldBe("completed");
        outside.Of(rerun.RunId).ShouldBe(["model book", "pay book", "model note", "model order", "model last"], ignoreOrder: true);
    }

    [Fact]
    public async Task A_rerun_that_fails_compensates_only_its_own_steps_and_can_be_run_again()
    {
        outside.IsBroken = false;
        var plan = Plan.Named("twice")
            .Step("a", "writer", Pays, compensateWith: "writer")
            .Step("b", "writer", Pays, after: ["a"], compensateWith: "writer")
            .Step("c", "writer", Breaks, after: ["b"]);
        var source = await RunAsync(plan, "completed");
        outside.IsBroken = true;

        var failed = await AgainAsync(source.RunId, "b", Confirmed);

        (failed.Status, string.Join(' ', failed.Compensated), failed.NotCompensated.Count).ShouldBe(("failed", "b", 0));
        outside.Of(failed.RunId).ShouldBe(["model b", "pay b", "refund b"]);
        // An older host would compensate the reused step. It does not write lock_version, so the database refuses its changes.
        var raise = new Statement(
            $"UPDATE {Table("run")} SET version = version + 1 WHERE run_id = @run",
            ("run", failed.RunId, ColumnKind.Uuid)
        );
        (await Should.ThrowAsync<Exception>(() => Units.ExecuteAsync(raise, Stop))).ToString().ShouldContain("needs_a_newer_host");
        using var ann = host.As("ann");
        (await ann.ReadAsync($"runs/{failed.RunId}")).GetProperty("actions").GetRawText().ShouldNotContain("run.undo");
        (await RefusalAsync(ann, failed.RunId, new { })).ShouldContain($"pay@1 (step a) in run {source.RunId}");
        (await RefusalAsync(ann, failed.RunId, new { fromStep = "c" })).ShouldStartWith(
            $"This may be done twice: pay@1 (step b) in run {source.RunId}."
        );
        outside.IsBroken = false;
        outside.Of((await AgainAsync(failed.RunId, "c", Confirmed)).RunId).ShouldBe(["model b", "pay b", "model c"]);
    }

    [Fact]
    public async Task A_step_that_its_run_may_still_compensate_is_not_reused()
    {
        var plan = Plan.Named("doubt")
            .Step("hold", "writer", Pays, compensateWith: "writer")
            .Step("charge", "doubtful", after: ["hold"], pivot: true);
        var source = await runs.SubmitAsync(plan, cancellationToken: Stop);
        await Eventually.Until(async () => (await runs.GetQuestionsAsync(source, Stop)).Count == 1, MaxWait, "the doubt", Stop);
        await runs.CancelAsync(source, "ann", cancellationToken: Stop);
        (await runs.WaitAsync(source, MaxWait, Stop)).NotCompensated.ShouldBe(["hold"]);

        (await PreviewAsync(source, "charge")).ShouldStartWith("This may be done twice: pay@1 (step hold), send@1 (step charge).");
    }

    [Fact]
    public async Task Only_executed_steps_take_locks_and_their_shared_records_need_confirmation()
    {
        var plan = Plan.Named("locked")
            .Step("a", "writer", Reads)
            .Records("first")
            .Step("b", "writer", Reads, after: ["a"])
            .Records("second");
        var source = await RunAsync(plan, "completed");

        (await PreviewAsync(source.RunId, "b")).ShouldStartWith("This may be done twice: shared records (step b).");
        var rerun = await AgainAsync(source.RunId, "b", Confirmed);

        rerun.Status.ShouldBe("completed");
        (await host.OneAsync("run_history", "count(*)", "type = 'lock-granted' AND run_id", rerun.RunId)).ShouldBe("1");
    }

    [Fact]
    public async Task A_rerun_does_not_join_another_run_of_its_business_scope()
    {
        var scoped = new SubmitOptions { BusinessScope = "ticket/17" };
        var source = await runs.WaitAsync(await runs.SubmitAsync(Chain(("a", Reads)), scoped, Stop), MaxWait, Stop);
        var other = await runs.SubmitAsync(Chain(("a", new Chapter { Asks = true })), scoped, Stop);
        await Eventually.Until(async () => (await runs.GetQuestionsAsync(other, Stop)).Count == 1, MaxWait, "the other run", Stop);

        (await AgainAsync(source.RunId, "a")).Problems.ToString()!.ShouldContain($"Run {other} has the same requester and business scope");
    }

    [Fact]
    public async Task After_a_reused_pivot_nothing_is_compensated()
    {
        var plan = Plan.Named("pivot")
            .Step("hold", "writer", Pays, compensateWith: "writer")
            .Step("charge", "writer", Pays, after: ["hold"], pivot: true)
            .Step("mail", "writer", Breaks, after: ["charge"]);
        var source = await RunAsync(plan, "partial");

        var rerun = await AgainAsync(source.RunId, "mail");

        rerun.Status.ShouldBe("partial");
        outside.Of(rerun.RunId).ShouldBeEmpty();
    }

    [Fact]
    public async Task Effects_of_the_run_its_children_and_its_other_reruns_are_named_and_need_confirmation()
    {
        var source = await RunAsync(Chain(("a", Reads), ("b", Breaks), ("c", Pays)), "failed");
        outside.IsBroken = false;
        var first = await AgainAsync(source.RunId, "b");
        first.Status.ShouldBe("completed");
        var parent = await RunAsync(Chain(("a", new Chapter { Child = Pays })), "completed");

        var refused = await AgainAsync(source.RunId, "a");

        refused.Status.ShouldBe("rejected");
        refused.Problems.ToString()!.ShouldContain($"pay@1 (step c) in run {first.RunId}");
        outside.Of(refused.RunId).ShouldBeEmpty();
        (await AgainAsync(source.RunId, "a", Confirmed)).Status.ShouldBe("completed");
        (await PreviewAsync(parent.RunId, "a")).ShouldContain("pay@1 (child run of step a)");
    }

    [Fact]
    public async Task A_descendant_with_shared_records_needs_confirmation_also_for_the_whole_plan()
    {
        var nested = new Chapter { Child = new Chapter { Child = new Chapter { Record = "fees" } } };
        var source = await RunAsync(Chain(("a", nested), ("b", Breaks)), "failed");
        using var ann = host.As("ann");

        (await AgainAsync(source.RunId, "a")).Problems.ToString()!.ShouldContain("shared records (child run of step a)");
        (await RefusalAsync(ann, source.RunId, new { })).ShouldContain("shared records (child run of step a)");
        (await PreviewAsync(source.RunId, "b")).ShouldBe("Reused: a. Executed: b.");
    }

    [Fact]
    public async Task A_descendant_that_has_not_ended_needs_confirmation_unless_its_step_is_reused()
    {
        var later = new Chapter { PaysAt = TimeProvider.System.GetUtcNow().AddDays(1) };
        var source = (await RunAsync(Chain(("a", later), ("b", Reads)), "completed")).RunId;
        await Eventually.Until(
            async () => await host.OneAsync("run_child", "1", "parent_run_id", source) is not null,
            MaxWait,
            "the child run",
            Stop
        );

        (await AgainAsync(source, "a")).Problems.ToString()!.ShouldContain("(child run of step a), which has not ended");
        (await AgainAsync(source, "b")).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task Large_inputs_and_outputs_outlive_the_source()
    {
        var large = new Chapter { Before = new string('i', 300_000), Pad = 300_000 };
        var source = await RunAsync(Chain(("a", large), ("b", Reads), ("c", Reads)), "completed");
        var rerun = await AgainAsync(source.RunId, "c");
        foreach (var table in new[] { "run_history", "stored_body", "run" })
            await Units.ExecuteAsync(
                new Statement($"DELETE FROM {Table(table)} WHERE run_id = @run", ("run", source.RunId, ColumnKind.Uuid)),
                Stop
            );
        var corrected = new string('c', 400_000);

        TextOf(await AgainAsync(rerun.RunId, "a"), "c").ShouldBe(TextOf(source, "c"));
        TextOf(await AgainAsync(rerun.RunId, "b"), "c").ShouldBe(TextOf(source, "c"));
        TextOf(await AgainAsync(rerun.RunId, "c", Correct("b", new Written(corrected))), "c").ShouldBe($"{corrected}c ");
        await Should.ThrowAsync<ArgumentException>(() => runs.RunAgainAsync(source.RunId, "b"));
    }

    [Fact]
    public async Task An_approval_does_not_cover_a_corrected_output_and_is_asked_for_again()
    {
        var plan = Plan.Named("approved")
            .Step("draft", "writer", Reads)
            .Step("review", "writer", new Chapter { Asks = true }, inputFrom: TextFrom("draft"))
            .Step("publish", "writer", Reads, after: ["review"], inputFrom: TextFrom("draft"));
        var source = await runs.SubmitAsync(plan, cancellationToken: Stop);
        await Should.ThrowAsync<Exception>(() => runs.RunAgainAsync(source, "publish"));
        await ApproveAsync(source);
        var correction = Correct("draft", new Written("other "));

        (await AgainAsync(source, "publish", correction)).Problems.ToString()!.ShouldContain("a person decided step");
        (await AgainAsync(source, "publish")).Status.ShouldBe("completed");
        var asked = await runs.RunAgainAsync(source, "review", correction, Stop);
        using var ann = host.As("ann");
        await Eventually.Until(async () => (await runs.GetQuestionsAsync(asked, Stop)).Count == 1, MaxWait, "the question", Stop);
        (await RefusalAsync(ann, asked, new { fromStep = "publish" })).ShouldContain("has not ended");
        (await RefusalAsync(ann, source, new { fromStep = "draft" })).ShouldContain($"the work of run {asked}");
        TextOf(await ApproveAsync(asked), "publish").ShouldBe("other publish ");
    }

    [Fact]
    public async Task An_operator_is_told_why_a_step_or_a_correction_is_refused()
    {
        var run = (await RunAsync(Chain(("first", Reads), ("second", Reads), ("third", Reads)), "completed")).RunId;
        using var ann = host.As("ann");
        using var bob = host.As("bob", "operator");
        var secret = new { text = "classified " };

        (await RefusalAsync(ann, run, new { })).ShouldContain("Name a step");
        (await RefusalAsync(ann, run, new { fromStep = "secnd" })).ShouldContain("did you mean 'second'");
        (await RefusalAsync(ann, run, new { fromStep = "second", outputs = new { third = secret } })).ShouldContain("is executed again");
        (await RefusalAsync(ann, run, new { fromStep = "third", outputs = new { first = secret } })).ShouldContain("Start from 'second'");
        (await RefusalAsync(ann, run, new { fromStep = "third", outputs = new { second = 1 } })).ShouldContain("reads '/text'");
        (await ann.OperateAsync(Again(run, new { outputs = new { second = secret } }))).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await ann.OperateAsync(Again(run, new { fromStep = "No step" }))).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        var valid = new { fromStep = "third", outputs = new { second = secret } };
        (await bob.OperateAsync(Again(run, valid))).StatusCode.ShouldBe(HttpStatusCode.Forbidden);

        var done = await (await ann.OperateAsync(Again(run, valid))).JsonAsync();

        var rerun = Guid.Parse(done.GetProperty("items")[0].GetProperty("href").GetString()!["/runs/".Length..]);
        TextOf(await runs.WaitAsync(rerun, MaxWait, Stop), "third").ShouldBe("classified third ");
        done.GetProperty("commandLine").GetString()!.ShouldContain("--from third --output second=FILE");
        (await host.OneAsync("monitor_operation", "request", "id", done.GetProperty("id").GetGuid()))!.ShouldNotContain("classified");
        (await RefusalAsync(ann, run, valid)).ShouldContain($"as run {rerun}");
    }

    private IUnitOfWorkFactory Units => host.Services.GetRequiredService<IUnitOfWorkFactory>();

    private string Table(string name) => Units.Dialect.Table(name);

    private static RunPlan Chain(params (string Id, Chapter Input)[] steps)
    {
        var plan = Plan.Named("book").Step(steps[0].Id, "writer", steps[0].Input);
        foreach (var (before, (id, input)) in steps.Zip(steps.Skip(1)))
            plan = plan.Step(id, "writer", input, inputFrom: TextFrom(before.Id));
        return plan;
    }

    private static Dictionary<string, string> TextFrom(string step) => new(StringComparer.Ordinal) { ["before"] = $"{step}#/text" };

    private static string TextOf(RunInfo run, string step)
    {
        run.Status.ShouldBe("completed", $"{run.Detail}{run.Problems}");
        return run.Outputs[step].GetProperty("text").GetString()!;
    }

    private static RunAgainOptions Correct(string step, object output) =>
        new() { Outputs = new Dictionary<string, object?>(StringComparer.Ordinal) { [step] = output } };

    private static object Again(Guid run, object parameters, bool dryRun = false) =>
        new
        {
            kind = "run.again",
            targets = new[] { new { run } },
            parameters,
            reason = "a test",
            dryRun,
        };

    private static async Task<string> RefusalAsync(HttpClient user, Guid run, object parameters)
    {
        var answer = await user.OperateAsync(Again(run, parameters));
        answer.StatusCode.ShouldBe(HttpStatusCode.Conflict, await answer.Content.ReadAsStringAsync(Stop));
        return (await answer.JsonAsync()).GetProperty("detail").GetString()!;
    }

    private async Task<string> PreviewAsync(Guid run, string fromStep)
    {
        using var ann = host.As("ann");
        var preview = (await (await ann.OperateAsync(Again(run, new { fromStep }, dryRun: true))).JsonAsync()).GetProperty("preview");
        return preview.GetProperty("sample")[0].GetProperty("detail").GetString()!;
    }

    private async Task<RunInfo> RunAsync(RunPlan plan, string status)
    {
        var run = await runs.WaitAsync(await runs.SubmitAsync(plan, cancellationToken: Stop), MaxWait, Stop);
        run.Status.ShouldBe(status, $"{run.Detail}{run.Problems}");
        return run;
    }

    private async Task<RunInfo> AgainAsync(Guid run, string step, RunAgainOptions? options = null) =>
        await runs.WaitAsync(await runs.RunAgainAsync(run, step, options, Stop), MaxWait, Stop);

    private async Task<RunInfo> ApproveAsync(Guid run)
    {
        await Eventually.Until(async () => (await runs.GetQuestionsAsync(run, Stop)).Count == 1, MaxWait, "the question", Stop);
        await runs.AnswerAsync(run, "review", "approve", true, "ann", Stop);
        return await runs.WaitAsync(run, MaxWait, Stop);
    }
}
