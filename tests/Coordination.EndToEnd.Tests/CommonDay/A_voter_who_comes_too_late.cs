using System.Collections.Concurrent;
using Coordination.EndToEnd.Tests.Ballots;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.CommonDay;

/// <summary>Requests for votes wait for voters that are away, and are taken back with their ballot's end.</summary>
[Trait("needs", "servers"), Trait("req", "BKP-01")]
public sealed class A_voter_who_comes_too_late
{
    private static readonly string[] Voters = ["refund-a", "refund-b", "fraud-desk"];

    private sealed class Asked
    {
        public ConcurrentQueue<Guid> Ballots { get; } = new();
    }

    private sealed class Desk(Asked asked) : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken)
        {
            asked.Ballots.Enqueue(context.RunId);
            return Task.FromResult(VoteAnswer.For("refund"));
        }
    }

    [Fact]
    public async Task Is_not_asked_about_what_has_ended()
    {
        var ct = TestContext.Current.CancellationToken;
        var broker = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await using var host = await BallotProcess.OpenAsync(broker, database, BallotProcess.Refunds(), runs: true);
        var asked = new Asked();
        Task<BallotProcess> VoteAsync() =>
            BallotProcess.OpenAsync(
                broker,
                database,
                ballots: null,
                builder =>
                {
                    builder.Services.AddSingleton(asked);
                    foreach (var voter in Voters)
                        builder.Services.AddVoter<Desk>(voter);
                }
            );
        await using (await VoteAsync())
            await Eventually.Until(async () => (await host.Runs.GetAgentTypesAsync(ct)).Count == 3, BallotProcess.Soon, "the voters", ct);

        var ended = await host.AskAsync();
        await Eventually.Until(
            async () => await host.CountAsync("coord_v1_ballots", $"ballot_id = '{ended}' AND status = 'voting'") == 1,
            BallotProcess.Soon,
            "the ballot to be open",
            ct
        );
        await host.Client.CancelAsync(ended, "tester", cancellationToken: ct);
        await host.DecisionAsync(ended);
        await using var back = await VoteAsync();
        var open = await host.AskAsync();

        (await host.DecisionAsync(open)).Option.ShouldBe("refund");
        asked.Ballots.Distinct().ShouldBe([open]);
    }
}
