using Coordination.Faults.Checker;
using Coordination.Faults.Day;
using Coordination.Testing;

namespace Coordination.Faults.Tests;

/// <summary>A fleet to which happens what happens on any day: nothing fails for it, and nothing is done twice or after its run's end.</summary>
[Collection(Fleets.OneAtATime)]
[Trait("req", "BKP-01")]
public sealed class A_common_day
{
    private static readonly bool IsLong = Environment.GetEnvironmentVariable("COORDINATION_FAULTS") == "long";
    private static readonly Guid Run = new("0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55");
    private static readonly DateTimeOffset At = DateTimeOffset.UnixEpoch;

    [Fact]
    [Trait("needs", "servers"), Trait("kind", "counterexample"), Trait("run", "alone"), Trait("long", "day")]
    public async Task Fails_no_run()
    {
        var settings = (IsLong ? DaySettings.Full : DaySettings.Short) with { Seed = TestSeed.First(1) };

        var report = await new DaySuite(settings, TestContext.Current.TestOutputHelper!.WriteLine).RunAsync(
            TestContext.Current.CancellationToken
        );

        report.Violations.ShouldBeEmpty(report.Summary());
        report.IsVoid.ShouldBeFalse(report.Summary());
        TestContext.Current.TestOutputHelper!.WriteLine(SuiteFigure.Line(report.Evidence.Runs.Count, "runs"));
    }

    [Fact]
    public void Of_a_run_that_did_as_it_was_meant_is_without_fault() => DayChecks.Check(Good).ShouldBeEmpty();

    [Fact]
    public void With_a_payment_after_a_run_s_end_is_at_fault() =>
        DayChecks
            .Check(Good with { Calls = [.. Good.Calls, new DayCall(Run, "pay", "undo", "u", At.AddHours(1))] })
            .ShouldContain(v => v.What.Contains("after its end"));

    [Fact]
    public void With_a_payment_under_two_keys_is_at_fault() =>
        DayChecks.Check(Good with { Calls = [.. Good.Calls, new DayCall(Run, "pay", "do", "other", At)] }).ShouldNotBeEmpty();

    [Fact]
    public void With_a_run_that_failed_or_is_gone_is_at_fault()
    {
        DayChecks.Check(Good with { Runs = [new DayRun(Run, "failed", At.AddMinutes(1))] }).ShouldNotBeEmpty();
        DayChecks.Check(Good with { Runs = [] }).ShouldNotBeEmpty();
    }

    [Fact]
    public void With_a_doubt_a_letter_or_a_failed_step_is_at_fault()
    {
        DayChecks.Check(Good with { Doubts = 1 }).ShouldHaveSingleItem();
        DayChecks.Check(Good with { Parked = ["agent-pay"] }).ShouldHaveSingleItem();
        DayChecks
            .Check(Good with { History = [.. Good.History, new HistoryLine(Run, 3, At, "step-failed", "pay", 1)] })
            .ShouldHaveSingleItem();
    }

    private static DayEvidence Good =>
        new()
        {
            Submissions = [new Submission(Run, "paid", "ok")],
            Runs = [new DayRun(Run, "completed", At.AddMinutes(1))],
            History = [new HistoryLine(Run, 1, At, "step-completed", "hold", 1), new HistoryLine(Run, 2, At, "step-completed", "pay", 1)],
            Calls = [new DayCall(Run, "hold", "do", "h", At), new DayCall(Run, "pay", "do", "p", At)],
        };
}
