using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Consensus;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;

namespace Coordination.TestHost.Tests.Votes;

[Trait("req", "VOTE-11")]
[Trait("tier", "wide")]
public sealed class A_voter_that_fails
{
    private static CancellationToken Token => Board.Token;

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest), Trait("kind", "counterexample")]
    public async Task Allows_nothing_that_its_silence_would_not_allow(string defaults)
    {
        var random = new Random(TestSeed.First(112));
        var policies = Enumerable.Range(0, 24).Select(number => PolicyOf(number, random)).ToList();
        await using var board = await Board.StartAsync(defaults, policies);
        List<(Guid Id, string Subject, string Failing)> cases = [];
        foreach (var policy in policies.Concat(policies))
        {
            string[] words =
            [
                .. Enumerable.Range(0, 6).Select(_ => random.GetItems(["Pay", "Pay", "Pay", "Pay", "Pay", "Pay", "Deny", "abstain"], 1)[0]),
            ];
            var failing = random.GetItems([0, 0, 1, 2, 4], 1)[0];
            words[failing] = Board.Faults[cases.Count % Board.Faults.Length];
            var subject = string.Join(' ', words);
            cases.Add((await board.OpenAsync(subject, policy.Name), subject, Board.Voters[failing]));
        }

        await board.Test.AdvanceAsync(TimeSpan.FromHours(8), Token);

        var allowed = 0;
        foreach (var (id, subject, failing) in cases)
        {
            var (ballot, record) = (await board.VerifiedAsync(id), await board.RecordAsync(id));
            var story = $"{subject} under {record[0].Opening!.Policy}";
            if (ballot.Option is not null)
            {
                allowed++;
                ballot.Option.ShouldBe(WithSilent(record[0].Opening!, subject, failing).Option, story);
            }
            if (defaults == TestDefaults.Newest && failing is "v0" or "v1")
                ballot.Status.ShouldBe("people", story);
        }
        allowed.ShouldBeGreaterThan(4);
    }

    [Theory, InlineData("html Pay Pay"), InlineData("Pay 400 Pay"), InlineData("caught Pay Pay"), InlineData("lowercase Pay Pay")]
    public async Task With_a_veto_or_expertise_sends_the_ballot_to_people_at_once(string subject)
    {
        await using var board = await Board.StartAsync(TestDefaults.Newest, [Board.Policy with { OnNoQuorum = Fallback.SafeOption }]);
        var id = await board.OpenAsync(subject);

        await board.Test.AdvanceAsync(TimeSpan.Zero, Token);

        var ballot = await board.VerifiedAsync(id);
        (ballot.Status, ballot.Outcome).ShouldBe(("people", ReasonCode.NoQuorum));
        var record = await board.RecordAsync(id);
        record.Count(line => $"{line.Vote?.Treatment}" == "Failed").ShouldBe(1);
        record
            .Single(line => line.Close is not null)
            .Close!.Explanation[^1]
            .ShouldContain("could have blocked a decision, and did not vote");
    }

    [Theory, InlineData("hangs Pay Pay"), InlineData("Pay hangs Pay")]
    public async Task Without_a_word_sends_the_ballot_to_people_if_it_has_a_veto_or_expertise(string subject)
    {
        await using var board = await Board.StartAsync(TestDefaults.Newest, [Board.Policy with { Deadline = TimeSpan.FromSeconds(2) }]);

        (await board.HoldAsync(subject)).Status.ShouldBe("people");
    }

    [Fact]
    public async Task With_a_veto_and_no_worker_gets_its_extension_before_people_decide()
    {
        var policy = Board.Policy with { OnNoQuorum = Fallback.ExtendThenSafeOption };
        await using var board = await Board.StartAsync(TestDefaults.Newest, [policy]);
        var opening = (await board.RecordAsync((await board.HoldAsync("Pay Pay Pay")).BallotId))[0].Opening!;

        var ballot = WithSilent(opening, "Pay Pay Pay", "v0");

        (ballot.Extended, ballot.Status, ballot.Option).ShouldBe((true, BallotStatus.People, null));
    }

    [Fact]
    public async Task Is_named_by_the_run_that_has_awaited_the_vote()
    {
        await using var board = await Board.StartAsync("0.5", [Board.Policy]);

        var end = await board.Test.RunToEndAsync(await board.Test.SubmitAsync("400 Pay Pay"), Token);

        end.Value.Text.ShouldBe("Pay");
        end.Run.Missing.ShouldHaveSingleItem().ShouldEndWith("the vote of v0, which could not vote (NON_RETRYABLE)");
    }

    [Theory, InlineData("outage outage Pay"), InlineData("throws throws Pay")]
    public async Task During_a_short_outage_retries_within_the_deadline(string subject)
    {
        await using var board = await Board.StartAsync("0.5", [Board.Policy]);

        var ballot = await board.HoldAsync(subject);

        (ballot.Option, ballot.DecidedBy).ShouldBe(("Pay", "votes"));
    }

    private static BallotPolicy PolicyOf(int number, Random random)
    {
        var kind = Enum.GetValues<QuorumKind>()[number % 6];
        return Board.Policy with
        {
            Name = $"policy-{number}",
            Voters = [.. Board.Voters],
            Deadline = TimeSpan.FromHours(1),
            Panels = random.Next(3) == 0 && kind != QuorumKind.Byzantine ? [3] : [],
            DebateRounds = random.Next(4) == 0 ? 1 : 0,
            OnSplit = random.GetItems(Enum.GetValues<Fallback>(), 1)[0],
            OnNoQuorum = random.GetItems(Enum.GetValues<Fallback>(), 1)[0],
            Arbiter = "judge",
            Rule = new TallyRule
            {
                Kind = kind,
                K = kind == QuorumKind.KOfN ? random.Next(2, 4) : 0,
                SilentVeto = number / 6 % 2 == 0 ? SilentVeto.Decide : SilentVeto.Escalate,
            },
        };
    }

    /// <summary>Lets the rules count the same ballot, in which one voter never replies.</summary>
    private static BallotState WithSilent(BallotOpening opening, string subject, string silent)
    {
        var (decision, now) = (BallotRules.Open(opening), opening.OpenedAt);
        var asked = new Queue<string>();
        while (decision.Next is { Status: BallotStatus.Voting } state)
        {
            foreach (var ask in decision.Actions.OfType<BallotAction.Ask>().Where(ask => ask.Voter != silent))
                asked.Enqueue(ask.Voter);
            IBallotMessage message = asked.TryDequeue(out var voter)
                ? new CastVote
                {
                    BallotId = opening.BallotId,
                    VoteId = Guid.NewGuid(),
                    Round = state.Round,
                    Voter = voter,
                    Choice = Board.WordOf(subject, voter).Replace("abstain", Vote.Abstain),
                }
                : new BallotTimerDue
                {
                    BallotId = opening.BallotId,
                    Kind = "deadline",
                    Round = state.Phase,
                };
            now = voter is null ? state.EndsAt!.Value : now;
            decision = BallotRules.Decide(state, message, default, now);
        }
        return decision.Next;
    }
}
