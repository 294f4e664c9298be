using Coordination.TestRun;
using TestResult = Coordination.TestRun.TestResult;

namespace Coordination.Testing.Tests;

/// <summary>A failed test may be bad luck once; what looks for counterexamples or holds a promise may not.</summary>
public sealed class What_a_run_of_all_tests_comes_to
{
    [Fact]
    public void A_failed_test_is_repeated()
    {
        var unlucky = Failed("unlucky");

        Repeated(Program(unlucky, Passed("other"))).ShouldBe(["unlucky"]);
    }

    [Fact]
    public void One_that_passes_alone_is_named_with_its_first_message_and_fails_nothing()
    {
        var unlucky = Failed("unlucky", "The first line.\nThe second.");
        var program = Program(unlucky, Passed("other"));

        var verdict = new Verdict([program], [new FlakyTest(program, unlucky)]);

        verdict.IsGreen.ShouldBeTrue();
        verdict.Lines().ShouldBe(["unsteady: unlucky (containers): The first line.", "2 passed, 0 failed, 0 skipped"]);
    }

    [Fact]
    public void One_that_fails_again_fails_the_run()
    {
        var verdict = new Verdict([Program(Failed("broken"), Passed("other"))], []);

        verdict.IsGreen.ShouldBeFalse();
        verdict.Lines().ShouldBe(["failed: program (containers): broken", "1 passed, 1 failed, 0 skipped"]);
    }

    [Theory]
    [InlineData("counterexample")]
    [InlineData("compatibility")]
    [InlineData("security")]
    public void A_finding_is_not_repeated_and_nothing_is_beside_it(string kind) =>
        Repeated(Program(Failed("finding", traits: $"kind={kind}"), Failed("unlucky"))).ShouldBeEmpty();

    [Fact]
    public void One_whose_server_did_not_answer_found_nothing_and_is_repeated()
    {
        var message = $"{typeof(ServerUnavailableException)} : It does not answer.";

        Repeated(Program(Failed("no server", message, "kind=security"))).ShouldBe(["no server"]);
    }

    [Fact]
    public void More_than_three_are_not_repeated()
    {
        Repeated(Program(Failed("1"), Failed("2"), Failed("3"))).Count.ShouldBe(3);
        Repeated(Program(Failed("1"), Failed("2")), Program(Failed("3"), Failed("4"))).ShouldBeEmpty();
    }

    [Fact]
    public void A_program_that_crashed_fails_the_run_whatever_its_tests_say()
    {
        var crashed = Program(Passed("one")) with { Trouble = "It ended." };

        Repeated(crashed, Program(Failed("unlucky"))).ShouldBeEmpty();
        new Verdict([crashed], []).IsGreen.ShouldBeFalse();
    }

    [Fact]
    public void A_skipped_test_and_a_run_without_tests_are_red()
    {
        new Verdict([Program(Passed("one"), new TestResult("left out", "M", "Skip", 0, "", []))], []).IsGreen.ShouldBeFalse();
        new Verdict([Program()], []).IsGreen.ShouldBeFalse();
    }

    [Fact]
    public void Its_twenty_slowest_classes_are_listed_with_the_sum_of_their_tests()
    {
        var single = Enumerable
            .Range(1, 25)
            .Select(seconds => new TestResult("test", $"Tests.Class{seconds}.Method", "Pass", seconds, "", []));
        var program = Program([.. single, new TestResult("other", "Tests.Class2.Other", "Fail", 30.5, "", [])]);

        var lines = new ClassTimes([program]).Slowest().Select(line => line.Trim()).ToList();

        lines.Count.ShouldBe(1 + 20);
        lines[1..3].ShouldBe(["32.5 s  Tests.Class2 (containers)", "25.0 s  Tests.Class25 (containers)"]);
    }

    [Fact]
    public void Its_classes_that_are_much_slower_than_in_the_committed_table_are_listed()
    {
        var table = TimesOf(("Doubled", 15), ("Noisy", 30), ("Quick", 1)).Table().ToList();

        var slower = TimesOf(("Doubled", 30.5), ("Noisy", 55), ("Quick", 9), ("Added", 12), ("Small", 2)).SlowerThan(table);

        table[..2].ShouldBe(["class\tpart\ttests\tseconds", "Doubled\tcontainers\t1\t15.0"]);
        slower
            .Skip(1)
            .Select(line => line.Trim())
            .ShouldBe(["30.5 s  Doubled (containers), was 15.0 s", "12.0 s  Added (containers), new"]);
    }

    [Fact]
    public void Its_times_are_converted_to_those_of_the_machine_that_made_the_committed_table()
    {
        var table = TimesOf(("First", 20), ("Second", 40), ("Slowed", 10)).Table();

        var scaled = TimesOf(("First", 10), ("Second", 20), ("Slowed", 30), ("Added", 3)).ScaledTo(table);

        scaled.Table().Skip(1).Select(line => line.Split('\t')[3]).ShouldBe(["6.0", "20.0", "40.0", "60.0"]);
    }

    private static ClassTimes TimesOf(params (string Class, double Seconds)[] classes) =>
        new([Program([.. classes.Select(one => new TestResult("test", $"{one.Class}.Method", "Pass", one.Seconds, "", []))])]);

    private static IReadOnlyList<string> Repeated(params ProjectResult[] results) =>
        [.. Verdict.WorthRepeating(results).Select(one => one.Test.Name)];

    private static ProjectResult Program(params TestResult[] tests) => new("program", "containers", 0, 1, tests, Trouble: null);

    private static TestResult Passed(string name) => new(name, "M", "Pass", 0, "", []);

    private static TestResult Failed(string name, string message = "wrong", params string[] traits) =>
        new(name, "M", "Fail", 0, message, traits);
}
