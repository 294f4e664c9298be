using System.Text;
using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers.Tests.Calls;

/// <summary>What docs/guides/child-runs.md and testing.md say about child runs.</summary>
public sealed class The_page_about_calls
{
    public sealed record Change(IReadOnlyList<string> Files);

    public sealed record Text(string File);

    public sealed record Report(IReadOnlyList<string> Verdicts);

    public sealed class ReviewAgent : IAgent<Change, Report>
    {
        public async Task<Report> ExecuteAsync(Change change, AgentContext context, CancellationToken cancellationToken)
        {
            var reviews = await Task.WhenAll(
                change.Files.Select(file =>
                    context.CallAsync($"read:{file}", Plan.Named("read").Step("read", "reader", new Text(file)).Build(), cancellationToken)
                )
            );
            return new Report([.. reviews.Select(review => review.Outputs["read"].GetProperty("verdict").GetString()!)]);
        }
    }

    [Fact]
    public async Task A_report_has_the_verdict_of_each_file()
    {
        var context = new TestAgentContext();
        context.Runs["read:a.cs"] = TestAgentContext.Completed("read", new { verdict = "fine" });

        var report = await new ReviewAgent().ExecuteAsync(new Change(["a.cs"]), context, CancellationToken.None);

        report.Verdicts.ShouldBe(["fine"]);
    }

    [Fact]
    public async Task An_agent_under_test_is_told_of_failures_and_waits_as_in_a_worker()
    {
        var context = new TestAgentContext();
        context.Runs["read:a.cs"] = new RunInfo
        {
            RunId = Guid.NewGuid(),
            Status = "failed",
            Reason = ReasonCode.NonRetryable,
        };

        (await Should.ThrowAsync<RunFailure>(Review("a.cs"))).Call.ShouldBe("read:a.cs");
        (await Should.ThrowAsync<Exception>(Review("b.cs"))).Message.ShouldBe("The step waits for run 'read:b.cs'.");
        context.Called.Keys.ShouldBe(["read:a.cs", "read:b.cs"]);

        Task<Report> Review(string file) => new ReviewAgent().ExecuteAsync(new Change([file]), context, CancellationToken.None);
    }

    [Fact]
    [Trait("req", "BKP-05")]
    public void A_plan_says_how_far_its_tree_may_grow()
    {
        var plan = Plan.Named("audit").Calls(depth: 5, runs: 400).Step("all", "auditor", new { year = 2026 }).Build();

        Encoding.UTF8.GetString(ContractJson.Serialize(plan)).ShouldContain("\"calls\":{\"depth\":5,\"runs\":400}");
    }

    [Fact]
    [Trait("req", "BKP-05")]
    public async Task An_agent_under_test_needs_a_persons_word_for_more_runs_than_it_may_call()
    {
        (await Should.ThrowAsync<InputRequiredException>(ReviewAsync([]))).QuestionId.ShouldBe("runs:more");
        (await ReviewAsync(Answer(true))).Verdicts.Count.ShouldBe(3);
        var refused = await Should.ThrowAsync<RunFailure>(ReviewAsync(Answer(false)));
        (refused.Call, refused.Run.Reason).ShouldBe(("read:c.cs", ReasonCode.DepthExceeded));

        static Dictionary<string, JsonElement> Answer(bool said) => new() { ["runs:more"] = JsonSerializer.SerializeToElement(said) };

        static Task<Report> ReviewAsync(Dictionary<string, JsonElement> answers)
        {
            var context = new TestAgentContext { MayCall = 2, Answers = answers };
            string[] files = ["a.cs", "b.cs", "c.cs"];
            foreach (var file in files)
                context.Runs[$"read:{file}"] = TestAgentContext.Completed("read", new { verdict = "fine" });
            return new ReviewAgent().ExecuteAsync(new Change(files), context, CancellationToken.None);
        }
    }
}
