using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Host.Tests.AfterErasure;

[Trait("needs", "servers")]
[Collection(SharedTeamInstallation.Name)]
public sealed class After_a_run_of_a_team_is_erased(TeamInstallation installation)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_team_reads_when_it_was_erased_and_may_repeat_its_submission()
    {
        var plan = Plan.Named("erased").Step("pay", "red-work", new TeamInstallation.Parcel(5));
        var run = await installation.Shop.SubmitAsync(plan, cancellationToken: Cancel);
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).ErasedAt.ShouldBeNull();

        await After_a_run_is_erased.EraseAsync(installation.Host<IUnitOfWorkFactory>(), run);

        await installation.Shop.SubmitAsync(plan, new() { RunId = run }, Cancel);
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).ErasedAt.ShouldNotBeNull();
    }
}
