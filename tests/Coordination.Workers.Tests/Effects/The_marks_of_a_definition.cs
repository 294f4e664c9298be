namespace Coordination.Workers.Tests.Effects;

/// <summary>Journals and claims hold these strings, and released workers compare them. Never change one.</summary>
public sealed class The_marks_of_a_definition
{
    private static readonly ReleaseDefaults Later = ReleaseDefaults.Find("0.6")!;

    [Fact]
    public void Are_written_as_released_workers_expect_them()
    {
        DefinitionMarks.Contained("pay.v1").ShouldBe("pay.v1~contained");
        DefinitionMarks.WithStoppedCall("pay.v1").ShouldBe("pay.v1~stopped-call");
        DefinitionMarks.WithHistory("pay.v1", ReleaseDefaults.Original).ShouldBe("pay.v1~history");
        DefinitionMarks.WithHistory(DefinitionMarks.Contained("pay.v1"), Later).ShouldBe("pay.v1~contained~defaults-0.6~history");
    }

    [Fact]
    public void Give_a_worker_one_spelling_for_each_record_that_it_can_continue() =>
        DefinitionMarks
            .Spellings(["pay.v1"], [ReleaseDefaults.Original, Later])
            .ShouldBe(["pay.v1", "pay.v1~history", "pay.v1~defaults-0.6", "pay.v1~defaults-0.6~history", "pay.v1~stopped-call"]);

    [Theory]
    [InlineData("pay.v1", "pay.v1", "pay.v1", "0.5")]
    [InlineData("pay.v1~history", "pay.v1", "pay.v1", "0.5")]
    [InlineData("pay.v1~defaults-0.6~history", "pay.v1", "pay.v1~defaults-0.6", "0.6")]
    [InlineData("pay.v1~contained~defaults-0.6~history", "pay.v1", "pay.v1~contained~defaults-0.6", "0.6")]
    [InlineData("pay.v1~contained~stopped-call", "pay.v1", "pay.v1~contained~stopped-call", "0.5")]
    [InlineData("pay.v1~defaults-0.99~history", "pay.v1", "pay.v1~defaults-0.99", "0.99")]
    [InlineData("pay.v1~defaults-0.6", "pay.v1", "pay.v1~defaults-0.6", "0.5")]
    [InlineData("pay~blue~history", "pay~blue", "pay~blue", "0.5")]
    [InlineData("pay~history~history", "pay~history", "pay~history", "0.5")]
    public void Are_read_back(string stored, string name, string awaited, string release)
    {
        DefinitionMarks.Unmarked(stored).ShouldBe(name);
        DefinitionMarks.WithoutHistory(stored).ShouldBe(awaited);
        DefinitionMarks.HasHistory(stored).ShouldBe(stored != awaited);
        DefinitionMarks.ReleaseOf([null, stored]).ShouldBe(release);
    }

    [Theory]
    [InlineData("pay.v1~defaults-0.6~history", true)]
    [InlineData("pay.v1~history~history", true)]
    [InlineData("pay.v1~defaults-0.99~history", false)]
    [InlineData("pay.v1~contained~history", false)]
    public void Keep_away_a_worker_that_does_not_know_them(string stored, bool continues) =>
        DefinitionMarks.IsAmong(stored, [.. DefinitionMarks.Spellings(["pay.v1"], [ReleaseDefaults.Original, Later])]).ShouldBe(continues);
}
