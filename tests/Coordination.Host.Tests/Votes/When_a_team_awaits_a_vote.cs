using Coordination.Client;
using Coordination.Contracts;
using Coordination.Workers;

namespace Coordination.Host.Tests.Votes;

[Trait("needs", "servers")]
[Collection(SharedTeamInstallation.Name)]
public sealed class When_a_team_awaits_a_vote(TeamInstallation installation)
{
    private enum Remedy
    {
        refund,
        review,
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>The code of the installation's agents for the note <c>vote</c>.</summary>
    internal static async Task<string> VoteAsync(TeamInstallation.Parcel parcel, AgentContext context, CancellationToken cancellationToken)
    {
        var vote = await context.VoteAsync<Remedy>("own", "refund", "Pay it back?", parcel, cancellationToken);
        try
        {
            var foreign = VotePlan.Of("blue-work", "refund", "Pay it back?", parcel, ["refund", "review"]);
            return (await context.CallAsync("foreign", foreign, cancellationToken)).Status;
        }
        catch (RunFailure failure)
        {
            return $"{vote.Choice} {failure.Run.Status} {failure.Run.Reason}";
        }
    }

    [Fact]
    public async Task It_reads_the_choice_but_cannot_vote_as_the_agent_of_another_team()
    {
        var run = await installation.Shop.SubmitAsync(
            Plan.Named("vote").Step("one", "red-work", new TeamInstallation.Parcel(5, "vote")),
            null,
            Cancel
        );

        var end = await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel);

        end.Status.ShouldBe("completed", end.Detail);
        end.Outputs["one"].GetProperty("note").GetString().ShouldBe($"refund rejected {ReasonCode.AdmissionDenied}");
    }
}
