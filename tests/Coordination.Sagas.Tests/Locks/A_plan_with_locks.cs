using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Tests.LifeCycles;
using Coordination.Sagas.Tests.Runs;
using Coordination.Store;

namespace Coordination.Sagas.Tests.Locks;

[Trait("req", "LCK-01")]
public sealed class A_plan_with_locks
{
    private static readonly PlanStep Step = Plans.Step("one") with
    {
        Input = Plans.Json("""{"id":17.0,"path":"a/b","blank":" ","list":[1]}"""),
    };

    [Theory]
    [InlineData("", "is empty")]
    [InlineData(" ", "is empty")]
    [InlineData("account/17 ", "white space")]
    [InlineData("account\n17", "control character")]
    [InlineData("account/{id}", "write {/id}")]
    [InlineData("account/{/id", "write {/id}")]
    [InlineData("account/{/~}", "'~0'")]
    [InlineData("account/{/other}", "nothing at '/other'")]
    [InlineData("account/{/Id}", "write {/id}")]
    [InlineData("account/{/list}", "a number or a string")]
    [InlineData("account/{/blank}", "not empty")]
    public void Is_refused_with_the_position_of_a_bad_name_and_the_remedy(string name, string remedy)
    {
        var problem = Plans.Of(Plans.Step("first"), Step with { Records = ["good", name] }).Problems().ShouldHaveSingleItem();

        problem.Path.ShouldBe("plan.steps[1].records[1]");
        problem.Message.ShouldContain(remedy);
    }

    [Fact]
    public void Is_refused_past_each_limit_and_accepted_at_it()
    {
        string[] Names(int count) => [.. Enumerable.Range(0, count).Select(i => $"n{i}")];
        IEnumerable<string> Paths(RunPlan plan) => plan.Problems().Select(problem => problem.Path);

        Paths(Plans.Of(Step with { Locks = [new string('x', 200), .. Names(6)], Records = ["r"], HoldMs = 1 })).ShouldBeEmpty();
        Paths(Plans.Of(Step with { Locks = [new string('x', 201)] })).ShouldBe(["plan.steps[0].locks[0]"]);
        Paths(Plans.Of(Step with { Locks = Names(8), Records = ["r"] })).ShouldBe(["plan.steps[0].locks"]);
        Paths(Plans.Of(Step with { HoldMs = 1 })).ShouldBe(["plan.steps[0].holdMs"]);
        Paths(Plans.Of(Step) with { Locks = ["a/{/id}"] }).ShouldBe(["plan.locks[0]"]);
        Paths(
                Plans.Of(
                    Step with
                    {
                        Locks = ["a"],
                        Agents = 2,
                        Agreement = new() { Policy = "p" },
                    }
                )
            )
            .ShouldBe(["plan.steps[0]"]);
    }

    [Fact]
    public void Gives_a_template_and_a_literal_the_same_name() =>
        LockCheck
            .OfPlanAlone.Resolve(
                Step with
                {
                    Locks = ["account/{/id}", "account/17", "file/{/path}"],
                },
                0,
                null,
                Step.Input,
                isComplete: true
            )
            .Names.ShouldBe(["account/17", "file/a/b"]);

    [Fact, Trait("req", "LCK-05")]
    public void May_use_only_the_names_of_the_holder_above_it_and_no_record_twice()
    {
        var plan = Plans.Of(Step with { Locks = ["a", "c"], Records = ["b"] });

        (plan with { Locks = ["a", "b"] })
            .Problems()
            .ShouldHaveSingleItem()
            .Message.ShouldContain("'c' is not allowed below the holder of locks a, b");
        new LockCheck(new LockScope("p/", ["a", "b", "c"], ["b"]), null, [])
            .Problems(plan)
            .ShouldHaveSingleItem()
            .Path.ShouldBe("plan.steps[0].records[0]");
    }

    [Fact]
    public void Needs_each_name_granted_to_the_submitter_and_to_the_teams_of_its_agents()
    {
        var plan = Plans.Of(
            Step with
            {
                Locks = ["account/17"],
                Compensation = new() { AgentType = "refund" },
            }
        );
        Team[] Teams(string without) =>
            [
                .. new[] { ("shop", "mail"), ("fees", Plans.Agent), ("refunds", "refund") }.Select(one => new Team
                {
                    Name = one.Item1,
                    Agents = [one.Item2],
                    Locks = [one.Item1 == without ? "order/" : "account/"],
                }),
            ];

        new LockCheck(null, "team-shop", Teams(without: "")).Problems(plan).ShouldBeEmpty();
        new LockCheck(null, "team-removed", Teams(without: ""))
            .Problems(plan)
            .ShouldHaveSingleItem()
            .Message.ShouldContain("team 'removed'");
        foreach (var team in (string[])["shop", "fees", "refunds"])
        {
            var problem = new LockCheck(null, "team-shop", Teams(without: team)).Problems(plan).ShouldHaveSingleItem();
            (problem.Code, problem.Message.Contains($"teams add {team} --locks", StringComparison.Ordinal)).ShouldBe(
                (ReasonCode.AdmissionDenied, true)
            );
        }
    }

    [Fact, Trait("req", "LCK-04")]
    public void Has_its_hold_limit_extended_by_a_stop()
    {
        var held = new LockHoldScript(Plans.Of(Step with { Locks = ["a"], HoldMs = 5_000 })).State;

        var paused = RunClock.After(held, new RunPause(TimeSpan.FromMinutes(1), DateTimeOffset.UnixEpoch, TimeSpan.Zero));

        RunTimers.Of(paused)[new(RunTimerKind.Hold, "one", 1)].ShouldBe(DateTimeOffset.UnixEpoch.AddSeconds(65));
    }

    [Theory, Trait("req", "STA-01")]
    [InlineData(null, StepStatus.RetryWait, "has no member 'records'")]
    [InlineData("other", StepStatus.Failed, "does not name")]
    [InlineData("r", StepStatus.Failed, "at most 32768")]
    public void Writes_nothing_for_a_result_that_ignores_or_misuses_its_records(string? changed, StepStatus status, string detail)
    {
        var script = new LockHoldScript(Plans.Of(Step with { Records = ["r"] }));
        var value = Plans.Json($"\"{new string('x', 33_000)}\"");

        var decision = script.Decide(
            new StepCompleted
            {
                RunId = script.State.RunId,
                StepId = "one",
                Attempt = 1,
                Output = Plans.Json("1"),
                Records = changed is null ? null : new Dictionary<string, System.Text.Json.JsonElement> { [changed] = value },
            }
        );

        decision.Actions.OfType<RunAction.WriteRecord>().ShouldBeEmpty();
        decision.Next["one"].Status.ShouldBe(status);
        decision.Next["one"].Detail.ShouldNotBeNull().ShouldContain(detail);
    }

    /// <summary>A run whose step <c>one</c> is granted its locks at once.</summary>
    private sealed class LockHoldScript(RunPlan plan)
    {
        private static readonly RunContext Known = new(DateTimeOffset.UnixEpoch, 0.5, new RunLimits()) { Called = [] };

        public RunState State { get; } =
            RunRules
                .Start(
                    plan.Submit(),
                    Known with
                    {
                        Granted = new Dictionary<Sagas.Locks.LockKey, Dictionary<string, RecordValue>>
                        {
                            [new("one", Undo: false)] = new MemoryLocks().Read([.. plan.Steps[0].Records ?? []]),
                        },
                    }
                )
                .Next;

        public Decision Decide(IRunMessage message) => CheckedRules.Decide(State, message, Known);
    }
}
