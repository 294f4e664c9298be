using Coordination.Contracts.V1;
using Coordination.Testing;

namespace Coordination.Sagas.Tests.Hosting;

// What an operator's dashboard is made of.
public abstract partial class HostedBallots
{
    [Fact]
    [Trait("req", "VOTE-16")]
    public async Task Ballots_their_outcomes_and_changed_minds_are_counted_once_in_the_metrics()
    {
        var policy = $"metered-{Guid.NewGuid():N}";
        using var measured = new BallotMeasurements($"{policy}.1");
        await using var host = await StartAsync(Refunds(p => p with { Name = policy, DebateRounds = 1 }));
        var asked = Ballot() with { Policy = policy };

        // An expert disagrees: a person decides.
        host.Voters.Answer = request => ScriptedVoters.For(request, request.Voter == "fraud-desk" ? "review" : "refund");
        var disputed = asked with { Flags = ["fraud"] };
        await host.OpenAsync(disputed);
        await host.UntilAsync(disputed.BallotId, "people");
        await host.SendAsync(disputed.BallotId, Answer(disputed.BallotId, "ada", "review"));
        var answered = await ReportAsync(disputed.BallotId, "review");
        await Eventually.Until(
            () => measured.Counts.Any(count => count.StartsWith("judged", StringComparison.Ordinal)),
            MaxWait,
            "the first report to be counted"
        );
        // An outcome counts once: what a second report did shows by the time the other ballots are over.
        await ReportAsync(disputed.BallotId, "refund");

        // One is talked round by evidence, in the right direction.
        host.Voters.Answer = request =>
            (request.Voter, request.Round) switch
            {
                ("refund-a", _) => ScriptedVoters.For(request, "refund"),
                ("refund-b", 1) => ScriptedVoters.For(request, "review"),
                ("refund-b", _) => ScriptedVoters.For(request, "refund") with { Evidence = ["bank:7"] },
                (_, 1) => ScriptedVoters.For(request, "ABSTAIN"),
                _ => null,
            };
        var debated = await EndAsync(asked with { BallotId = Guid.CreateVersion7() }, right: "refund");

        // All who are heard agree, and are wrong. The third comes too late.
        host.Voters.Answer = request => ScriptedVoters.For(request, "refund");
        var unanimous = await EndAsync(asked with { BallotId = Guid.CreateVersion7() }, right: "review");

        string[] expected =
        [
            "decided decided_by=people outcome=DISSENT_ESCALATED: 1",
            "decided decided_by=votes outcome=DECIDED: 2",
            "escalated outcome=DISSENT_ESCALATED: 1",
            "flips direction=wrong-to-right: 1",
            "judged right=no unanimous=yes: 1",
            "judged right=yes unanimous=no: 2",
            "opened tier=T1: 3",
            "refused reason=EXPIRED type=CastVote: 1",
            "refused reason=IDEMPOTENCY_CONFLICT type=ReportOutcome: 1",
        ];
        await Eventually.Until(() => measured.Total >= 13, MaxWait, "everything is counted");
        measured.Counts.ShouldBe(expected);
        measured.Seconds("votes").ShouldBe([debated, unanimous], 1e-3);
        measured.Seconds("people").ShouldBe([answered], 1e-3);

        async Task<double> EndAsync(OpenBallot ballot, string right)
        {
            await host.OpenAsync(ballot);
            return await ReportAsync(ballot.BallotId, right);
        }

        async Task<double> ReportAsync(Guid ballot, string right)
        {
            var end = await host.UntilAsync(ballot, "decided");
            await host.SendAsync(
                ballot,
                new ReportOutcome
                {
                    BallotId = ballot,
                    Right = right,
                    ReportedBy = "accounting",
                }
            );
            return (end.DecidedAt!.Value - end.OpenedAt).TotalSeconds;
        }
    }
}
