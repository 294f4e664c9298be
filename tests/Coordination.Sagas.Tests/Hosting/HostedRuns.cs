using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Tests.Runs;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Sagas.Tests.Hosting;

/// <summary>Runs on a bus and a database: what the rules decided is stored, sent, shown and refused as it should.</summary>
public abstract partial class HostedRuns
{
    private protected abstract ValueTask<RunHost> StartAsync(Action<RunsOptions>? options = null);

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    [Fact]
    [Trait("req", "CTR-02")]
    public async Task A_run_completes_and_all_its_messages_form_one_tree()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = step => ScriptedAgent.Done(step, $$"""{"of":"{{step.StepId}}"}""");

        var run = await host.SubmitAsync(
            Plans.Of(
                Plans.Step("a"),
                Plans.Step("b", "a") with
                {
                    InputFrom = new Dictionary<string, string> { ["from"] = "a#/of" },
                },
                Plans.Step("c", "a"),
                Plans.Step("d", "b", "c")
            )
        );
        var end = await host.UntilAsync(run, "completed");

        end.Outputs.ShouldBe("""{"d":{"of":"d"}}""");
        host.Agent.Seen.First().ShouldBe("a");
        host.Agent.Seen.Last().ShouldBe("d");
        host.Agent.Orders.Single(o => o.Step.StepId == "b").Step.Input.GetRawText().ShouldBe("""{"from":"a"}""");
        host.Agent.Orders.ShouldAllBe(o => o.Envelope.HopsLeft == Envelope.DefaultHops - 1);
        host.Agent.Orders.ShouldAllBe(o => o.Envelope.Deadline > DateTimeOffset.UnixEpoch && o.Envelope.Attempt == 1);
        (await host.StepsAsync(run)).ShouldAllBe(s => s.Status == "done" && s.WaitingOn == null);
        (await host.TimersAsync(run)).ShouldBeEmpty();
        var history = await host.HistoryAsync(run);
        history.Select(h => h.Id).ShouldBe(Enumerable.Range(1, history.Count).Select(i => (long)i));
        history[0].Event.ShouldBe("accepted");
        history[^1].Event.ShouldBe("ended");

        Envelope[] messages = [.. host.Sent, .. host.Agent.Orders.Select(o => o.Envelope), .. host.Agent.Answers];
        messages.Length.ShouldBe(1 + 4 + 4);
        messages.ShouldAllBe(m => m.TransactionId == run);
        var caused = messages.ToLookup(m => m.CausationId);
        caused[null].ShouldHaveSingleItem();
        Below(null).ShouldBe(messages.Select(m => m.MessageId), ignoreOrder: true);
        (await host.MovedByAsync(run)).ShouldBeSubsetOf(messages.Select(m => (m.MessageId, m.CausationId)));

        IEnumerable<Guid> Below(Guid? cause) => caused[cause].SelectMany(m => Below(m.MessageId).Prepend(m.MessageId));
    }

    [Fact]
    [Trait("req", "OBX-05")]
    public async Task A_run_that_ended_long_ago_goes_with_all_it_has_and_one_that_has_not_ended_stays()
    {
        await using var host = await StartAsync(runs => runs.KeepEnded = TimeSpan.FromDays(30));
        host.Agent.Answer = step => step.StepId == "endless" ? null : ScriptedAgent.Done(step);
        var fresh = await host.SubmitAsync(Plans.Of(Plans.Step("a")));
        var old = await host.SubmitAsync(Plans.Of(Plans.Step("a")));
        var endless = await host.SubmitAsync(Plans.Of(Plans.Step("endless")), scope: "s");
        await host.UntilAsync(fresh, "completed");
        await host.UntilAsync(old, "completed");
        await host.UntilAsync(endless, "running");
        var joined = await host.SubmitAsync(Plans.Of(Plans.Step("endless")), scope: "s");
        await host.UntilAsync(joined, "running");
        var (lost, onItsWay) = (Guid.CreateVersion7(), Guid.CreateVersion7());
        foreach (var (run, days) in new[] { (fresh, 31), (old, 31), (lost, 31), (onItsWay, 1) })
            await host.StoreBodyAsync(run, TimeSpan.FromDays(days));

        var sql = host.Units.Dialect;
        var age =
            $"UPDATE {sql.Table("run")} SET accepted_at = {sql.NowPlus("@ago")}, ended_at = CASE WHEN ended_at IS NULL THEN NULL ELSE {sql.NowPlus("@ago")} END";
        var aged = new Statement(
            $"{age} WHERE run_id <> @fresh",
            ("ago", -(long)TimeSpan.FromDays(31).TotalMilliseconds, ColumnKind.Int64),
            ("fresh", fresh, ColumnKind.Uuid)
        );
        await host.Units.ExecuteAsync(aged);

        (await host.Retention.SweepAsync(TestContext.Current.CancellationToken)).ShouldBe(1);
        (await host.FindAsync(old)).ShouldBeNull();
        (await host.HistoryAsync(old)).ShouldBeEmpty();
        (await host.BodiesAsync()).ShouldBe([fresh, onItsWay], ignoreOrder: true);
        foreach (var kept in new[] { fresh, endless })
        {
            (await host.FindAsync(kept)).ShouldNotBeNull();
            (await host.HistoryAsync(kept)).ShouldNotBeEmpty();
        }

        // It ends at last, and goes with the submission that joined it.
        await host.SendAsync(endless, new CancelRun { RunId = endless, RequestedBy = "person" });
        await host.UntilAsync(endless, "cancelling");
        await host.SendAsync(
            endless,
            new CancelRun
            {
                RunId = endless,
                RequestedBy = "person",
                Force = true,
            }
        );
        await host.UntilAsync(endless, "cancelled");
        await host.Units.ExecuteAsync(aged);
        (await host.Retention.SweepAsync(TestContext.Current.CancellationToken)).ShouldBe(1);
        (await host.FindAsync(endless)).ShouldBeNull();
        (await host.FindAsync(joined)).ShouldBeNull();
        (await host.HistoryAsync(fresh)).ShouldNotBeEmpty();
    }

    [Fact]
    [Trait("req", "WAL-10")]
    public async Task A_failed_run_is_undone_in_reverse_order()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = step => step.StepId == "c" ? ScriptedAgent.Failed(step) : ScriptedAgent.Done(step);

        var run = await host.SubmitAsync(Plans.Of(Plans.Undoable("a"), Plans.Undoable("b", "a"), Plans.Step("c", "b")));
        var end = await host.UntilAsync(run, "failed");

        host.Agent.Seen.ShouldBe(["a", "b", "c", "-b", "-a"]);
        end.FailedStep.ShouldBe("c");
        end.Reason.ShouldBe(ReasonCode.NonRetryable);
        end.Compensated.ShouldBe("""["b","a"]""");
    }

    [Fact]
    public async Task A_command_to_compensate_is_valid_for_as_long_as_the_host_retries_after_the_deadline()
    {
        await using var host = await StartAsync(options => options.UndoFor = TimeSpan.FromHours(5));
        host.Agent.Answer = step => step.StepId == "b" ? ScriptedAgent.Failed(step) : ScriptedAgent.Done(step);

        await host.UntilAsync(await host.SubmitAsync(Plans.Of(Plans.Undoable("a"), Plans.Step("b", "a"))), "failed");

        var ofRun = host.Agent.Orders.First().Envelope.Deadline;
        host.Agent.Compensations.ShouldHaveSingleItem().Deadline.ShouldBe(ofRun + TimeSpan.FromHours(5));
    }

    [Fact]
    public async Task A_transient_failure_is_tried_again_by_a_durable_timer()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = step => step.Attempt == 1 ? ScriptedAgent.Failed(step, FailureClass.Transient) : ScriptedAgent.Done(step);

        var run = await host.SubmitAsync(Plans.Of(Plans.Step("a")));

        await host.UntilAsync(run, "completed");
        host.Agent.Orders.Select(o => o.Step.Attempt).ShouldBe([1, 2]);
    }

    [Fact]
    public async Task A_silent_agent_is_told_to_stop_and_the_run_fails()
    {
        await using var host = await StartAsync(options => options.QueueAllowance = TimeSpan.Zero);
        host.Agent.Answer = _ => null;

        var run = await host.SubmitAsync(Plans.Of(Plans.Step("a") with { TimeoutMs = 100, Retry = Plans.Attempts(1) }));

        (await host.UntilAsync(run, "failed")).Reason.ShouldBe(ReasonCode.DeadlineExceeded);
        await Eventually.Until(() => Task.FromResult(!host.Agent.Stops.IsEmpty), MaxWait, "the agent is told");
        host.Agent.Stops.ShouldHaveSingleItem().Force.ShouldBe(true);
    }

    [Fact]
    [Trait("req", "BKP-01")]
    public async Task An_agent_without_the_library_is_sent_a_few_orders_at_a_time_and_none_of_a_run_that_has_ended()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;
        var runs = new List<Guid>();
        for (var i = 0; i < 20; i++)
            runs.Add(await host.SubmitAsync(Plans.Of(Plans.Step("a"))));
        foreach (var run in runs)
            await host.UntilAsync(run, "running");
        await Eventually.Until(() => host.Agent.Orders.Count == 4, MaxWait, "the first four orders");
        var held = runs.Except(host.Agent.Orders.Select(order => order.Step.RunId)).First();

        await host.SendAsync(held, new CancelRun { RunId = held, RequestedBy = "person" });
        // Nobody has begun it, so nobody is waited for.
        await host.UntilAsync(held, "cancelled");
        host.Agent.Orders.Count.ShouldBe(4);
        host.Agent.Answer = ScriptedAgent.Done;
        foreach (var (step, _) in host.Agent.Orders.ToList())
            await host.SendAsync(step.RunId, ScriptedAgent.Done(step));

        foreach (var run in runs.Where(run => run != held))
            await host.UntilAsync(run, "completed");
        host.Agent.Orders.Select(order => (order.Step.RunId, order.Step.Attempt))
            .ShouldBe(runs.Where(run => run != held).Select(run => (run, 1)), ignoreOrder: true);
    }

    [Fact]
    [Trait("req", "CTR-09")]
    public async Task A_run_nobody_works_for_expires()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;

        var run = await host.SubmitAsync(Plans.Of(Plans.Step("a")) with { DeadlineMs = 300 });

        await host.UntilAsync(run, "expired");
        (await host.TimersAsync(run)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_cancelled_run_stops_its_steps()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;
        var run = await host.SubmitAsync(Plans.Of(Plans.Step("a")));
        await host.UntilAsync(run, "running");

        await host.SendAsync(run, new CancelRun { RunId = run, RequestedBy = "person" });
        await host.UntilAsync(run, "cancelling");
        await host.SendAsync(
            run,
            new CancelRun
            {
                RunId = run,
                RequestedBy = "person",
                Force = true,
            }
        );

        (await host.UntilAsync(run, "cancelled")).Reason.ShouldBe(ReasonCode.Cancelled);
    }

    [Fact]
    [Trait("req", "CTR-08")]
    public async Task A_question_waits_until_it_is_answered()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = step =>
            step.Answers is null
                ? new InputRequired
                {
                    RunId = step.RunId,
                    StepId = step.StepId,
                    Attempt = step.Attempt,
                    QuestionId = "q",
                    Question = "Which one?",
                }
                : ScriptedAgent.Done(step, step.Answers["q"].GetRawText());
        var run = await host.SubmitAsync(Plans.Of(Plans.Step("a")));
        await Eventually.Until(
            async () => await host.StepsAsync(run) is [{ Status: "input-wait", WaitingOn: "an answer to 'q': Which one?" }],
            MaxWait,
            "the step shows its question"
        );

        await host.SendAsync(
            run,
            new InputAnswered
            {
                RunId = run,
                StepId = "a",
                QuestionId = "q",
                Answer = Plans.Json("\"that\""),
                AnsweredBy = "person",
            }
        );

        (await host.UntilAsync(run, "completed")).Outputs.ShouldBe("""{"a":"that"}""");
    }

    [Fact]
    public async Task An_agent_type_becomes_known_when_it_announces_itself_and_undoes_nothing_it_cannot_undo()
    {
        await using var host = await StartAsync();
        var plan = Plans.Of(Plans.Step("a") with { AgentType = "newcomer" });
        var run = await host.SubmitAsync(plan);
        await Eventually.Until(async () => (await host.RejectionsAsync(run)).Count > 0, MaxWait, "nobody knows it yet");

        await host.SendAsync(
            Guid.CreateVersion7(),
            new AgentAnnounced
            {
                AgentType = "newcomer",
                Instance = "here:1",
                Build = "1.0",
                Contracts = ["newcomer.v1"],
                Compensates = false,
            },
            e => e with { RunId = null },
            Wire.RegistryEndpoint
        );
        var sql = host.Units.Dialect;
        await Eventually.Until(
            async () =>
                (await host.Units.QueryAsync(new Statement($"SELECT contracts FROM {sql.Table("coord_v1_agents")}"), r => r.GetString(0)))
                    is ["[\"newcomer.v1\"]"],
            MaxWait,
            "it is listed"
        );

        await host.UntilAsync(await host.SubmitAsync(plan), "running");

        var undo = new CompensationPlan { AgentType = "newcomer" };
        var never = await host.SubmitAsync(Plans.Of(Plans.Undoable("a") with { Compensation = undo }));
        await Eventually.Until(async () => (await host.RejectionsAsync(never)).Count > 0, MaxWait, "it is refused");
        (await host.RejectionsAsync(never))[0].Problems.ShouldContain("cannot compensate");
    }

    [Fact]
    public async Task A_submission_waits_a_moment_for_agents_that_start_with_it()
    {
        await using var host = await StartAsync();
        var run = Guid.CreateVersion7();
        var submission = new SubmitRun
        {
            RunId = run,
            Plan = Plans.Of(Plans.Step("a") with { AgentType = "newcomer" }),
            Requester = "tester",
        };
        // By a clock that is a little fast: this machine may be slow.
        await host.SendAsync(run, submission, e => e with { SentAt = e.SentAt.AddSeconds(2.5) });

        await host.SendAsync(
            Guid.CreateVersion7(),
            new AgentAnnounced
            {
                AgentType = "newcomer",
                Instance = "here:1",
                Build = "1.0",
                Contracts = [],
                Compensates = false,
            },
            e => e with { RunId = null },
            Wire.RegistryEndpoint
        );

        await host.UntilAsync(run, "running");
        (await host.RejectionsAsync(run)).ShouldBeEmpty();
    }

    [Fact]
    [Trait("req", "WAL-03")]
    public async Task The_history_of_a_run_cannot_be_changed_and_not_removed_before_its_end()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;
        var run = await host.SubmitAsync(Plans.Of(Plans.Step("a")));
        await host.UntilAsync(run, "running");
        var table = host.Units.Dialect.Table("run_history");

        await Should.ThrowAsync<System.Data.Common.DbException>(() =>
            host.Units.ExecuteAsync(new Statement($"UPDATE {table} SET type = 'x'"))
        );
        await Should.ThrowAsync<System.Data.Common.DbException>(() => host.Units.ExecuteAsync(new Statement($"DELETE FROM {table}")));
        await host.SendAsync(
            run,
            new CancelRun
            {
                RunId = run,
                RequestedBy = "person",
                Force = true,
            }
        );
        await host.UntilAsync(run, "cancelled");

        (await host.Units.ExecuteAsync(new Statement($"DELETE FROM {table}"))).ShouldBeGreaterThan(0);
    }
}

[Trait("tier", "wide")]
public sealed class Runs_embedded : HostedRuns, IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("coordination-").FullName;

    private protected override async ValueTask<RunHost> StartAsync(Action<RunsOptions>? options = null) =>
        await RunHost.StartAsync(coordination => coordination.UseInMemory().UseSqlite(Path.Combine(folder, "runs.db")), options);

    public void Dispose()
    {
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        Directory.Delete(folder, recursive: true);
    }
}

[Trait("needs", "servers")]
public sealed partial class Runs_on_broker_and_database : HostedRuns
{
    private protected override async ValueTask<RunHost> StartAsync(Action<RunsOptions>? options = null)
    {
        var rabbit = await TestServers.Rabbit(TestContext.Current.CancellationToken);
        var postgres = await TestServers.Postgres(TestContext.Current.CancellationToken);
        var broker = await rabbit.NewVirtualHostAsync();
        var database = await postgres.NewInstallationAsync(TestContext.Current.CancellationToken);
        return await RunHost.StartAsync(
            coordination => coordination.UseRabbitMq(broker.ToString()).UsePostgres(database, o => o.Grace = TimeSpan.FromSeconds(1)),
            options
        );
    }
}
