namespace Coordination.Workers.Tests.Effects;

public sealed class When_a_history_is_read
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact, Trait("req", "WAL-09")]
    public void The_call_that_is_in_doubt_is_the_one_without_an_end_and_not_the_one_refused_after_it()
    {
        var state = EffectHistory.Of([
            Record(0, JournalKind.Intent),
            Record(1, JournalKind.Outcome, EffectStatus.Unknown),
            Record(2, JournalKind.Intent),
            Record(3, JournalKind.Outcome, EffectStatus.Failed),
        ])["key"];

        state.MayHaveHappened.ShouldBeTrue();
        state.DoubtfulAt.ShouldBe(Start);
        state.CalledAt.ShouldBe(Start.AddSeconds(2));
    }

    [Fact, Trait("req", "WAL-09")]
    public void What_a_person_says_did_not_happen_is_in_doubt_no_more() =>
        EffectHistory
            .Of([Record(0, JournalKind.Intent), Record(1, JournalKind.Intent), Record(2, JournalKind.Signal, EffectStatus.NotDone)])["key"]
            .MayHaveHappened.ShouldBeFalse();

    private static JournalRecord Record(int second, string kind, EffectStatus? status = null) =>
        new()
        {
            RunId = Guid.Empty,
            Kind = kind,
            StepId = "step",
            Attempt = 1,
            Epoch = 1,
            Worker = "here",
            At = Start.AddSeconds(second),
            Key = "key",
            Status = status is { } ended ? EnumNames.Of(ended) : null,
        };
}
