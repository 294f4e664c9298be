using Coordination.Gateway.Tests.Builds;

namespace Coordination.Gateway.Tests.Parity;

[Trait("tier", "ci"), Trait("req", "TRC-06"), Trait("tier", "wide")]
public sealed class A_recorded_step_in_CSharp() : A_recorded_step(Production.CSharp);

[Trait("tier", "ci"), Trait("req", "TRC-06"), Trait("tier", "wide")]
public sealed class A_recorded_step_in_Python() : A_recorded_step("python");

[Trait("tier", "ci"), Trait("req", "TRC-06"), Trait("tier", "wide")]
public sealed class A_recorded_step_in_TypeScript() : A_recorded_step("typescript");

/// <summary>The conformance suite's cases for offline replay and the deployment check. Each job has its recorded code, and the code of today.</summary>
public abstract class A_recorded_step(string language) : IAsyncDisposable
{
    private static readonly Line Think = new("think", "assess");
    private static readonly Line Pay = new("pay", "refund", 49_900);
    private static readonly Line Tell = new("tell", "mail");
    private static readonly Line Ask = new("ask", "close");

    private readonly Production production = new(language);

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return production.DisposeAsync();
    }

    [Fact]
    public async Task Replays_offline_without_any_call_and_names_the_first_difference()
    {
        Line[] everything =
        [
            new("id"),
            Think,
            new("both", Body: [new("look", "order"), new("child", "check", 1)]),
            new("loop", "fee", 2),
            Tell,
            new("sleep"),
            new("receive", "note"),
            Ask,
        ];
        (string Job, Line[] Recorded, Line[] Today, string End)[] cases =
        [
            ("unchanged", everything, everything, "same output"),
            ("amount", [Pay], [Pay with { N = 4_990 }], "diverged at pay@1 cents"),
            ("prompt", [Think], [Think with { N = 1 }], "diverged at model@1 messages[0]"),
            ("omitted", [Pay, Tell], [Pay], "diverged at tell@1 -"),
            ("incident", [Think, new("fail")], [Think, new("bug", "sku")], "own error sku"),
            ("waiting", [Pay, Ask], [Pay, Ask], "suspended"),
        ];
        await production.BeginAsync(new(cases.ToDictionary(one => one.Job, one => one.Recorded)));
        await production.Host.AdvanceAsync(TimeSpan.FromHours(3), TestContext.Current.CancellationToken);
        await production.Host.AnswerAsync(production.Runs["unchanged"], "close", true, TestContext.Current.CancellationToken);
        var exports = await Task.WhenAll(cases.Select(one => production.ExportAsync(one.Job)));
        production.Calls.Clear();

        var ends = await production.ReplayAsync(new(cases.ToDictionary(one => one.Job, one => one.Today)), exports);

        ends.Zip(cases)
            .Where(one => !one.First.StartsWith(one.Second.End, StringComparison.Ordinal))
            .Select(one => $"{one.Second.Job}: {one.First}")
            .ShouldBeEmpty();
        ends[1].ShouldContain("recorded: 49900\n  today:    4990");
        production.Calls.ShouldBeEmpty();
    }

    [Fact]
    public async Task Is_listed_by_the_deployment_check_if_a_build_would_hold_it_or_ask_its_model_again()
    {
        Line[] code = [Think, new("start", N: 1), Pay, Ask];
        var before = new Build(
            new()
            {
                ["unchanged"] = code,
                ["amount"] = code,
                ["prompt"] = [Pay, Think, Ask],
                ["bug"] = code,
            }
        );
        var after = new Build(
            new(before.Code)
            {
                ["amount"] = [.. code[..2], Pay with { N = 4_990 }, Ask],
                ["prompt"] = [Pay, Think with { N = 1 }, Ask],
                ["bug"] = [Think, new("bug", "sku")],
            }
        );
        await production.BeginAsync(before);
        production.Calls.Clear();

        var (unchanged, edited) = (await production.CheckAsync(before), await production.CheckAsync(after));

        (unchanged.IsSafe, edited.IsSafe).ShouldBe((true, false), string.Join('\n', unchanged.Steps.AsEnumerable()));
        unchanged.Steps.Select(step => step.Outcome).ShouldBe(["Resumes", "Resumes", "Resumes", "Resumes"]);
        var verdicts = production.Runs.ToDictionary(run => run.Key, run => edited.Steps.Single(step => step.RunId == run.Value));
        verdicts.Values.Select(step => step.Outcome).ShouldBe(["Resumes", "Held", "AsksModelAgain", "Held"]);
        verdicts["bug"].Detail.ShouldMatch("The agent throws (KeyError|RangeError|KeyNotFoundException): '?sku");
        verdicts["amount"].Detail.ShouldContain("first at cents.\n  recorded: 49900\n  today:    4990");
        production.Calls.ShouldBeEmpty();
    }
}
