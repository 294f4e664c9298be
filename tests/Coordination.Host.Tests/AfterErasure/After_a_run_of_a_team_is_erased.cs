using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Host.Tests.AfterErasure;

[Trait("needs", "servers")]
[Collection(OnTheStreet.Name)]
public sealed class After_a_run_of_a_team_is_erased(Street street)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_team_reads_when_it_was_erased_and_may_repeat_its_submission()
    {
        var plan = Plan.Named("erased").Step("pay", "red-work", new Street.Parcel(5));
        var run = await street.Shop.SubmitAsync(plan, cancellationToken: Cancel);
        (await street.Shop.WaitAsync(run, Street.Patience, Cancel)).ErasedAt.ShouldBeNull();

        await After_a_run_is_erased.EraseAsync(street.Host<IUnitOfWorkFactory>(), run);

        await street.Shop.SubmitAsync(plan, new() { RunId = run }, Cancel);
        (await street.Shop.WaitAsync(run, Street.Patience, Cancel)).ErasedAt.ShouldNotBeNull();
    }
}
