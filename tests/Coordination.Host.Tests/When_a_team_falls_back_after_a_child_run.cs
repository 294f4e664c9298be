using Coordination.Workers;
using Parcel = Coordination.Host.Tests.TeamInstallation.Parcel;

namespace Coordination.Host.Tests;

[Trait("needs", "servers")]
[Collection(SharedTeamInstallation.Name)]
public sealed class When_a_team_falls_back_after_a_child_run(TeamInstallation installation)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>What the installation's agents do before they pay, for the notes that begin with <c>fallback</c>.</summary>
    internal static async Task TryAsync(Parcel parcel, AgentContext context, CancellationToken cancellationToken)
    {
        if (parcel.Note == "fallback: the child")
        {
            await context.Effect("card", EffectClass.Keyed, parcel, (_, _) => Task.CompletedTask);
            throw new PermanentFailure("Refused.");
        }

        try
        {
            await (
                parcel.Note == "fallback after a limit"
                    ? context.WithTimeoutAsync("wait", TimeSpan.FromSeconds(1), token => CallAsync("ask", token), cancellationToken)
                    : CallAsync("fallback: the child", cancellationToken)
            );
        }
        catch (Exception error) when (error is RunFailure or TimeoutException)
        {
            // The caller pays instead.
        }

        Task<Parcel> CallAsync(string note, CancellationToken token) =>
            context.CallAsync<Parcel>("child", "blue-work", parcel with { Note = note }, token);
    }

    [Fact]
    public async Task Its_time_limit_ends_the_child_of_another_team()
    {
        var end = await RunAsync("fallback after a limit");

        end.Status.ShouldBe(RunInfo.Completed, end.Detail);
    }

    [Fact]
    public async Task It_is_stopped_by_a_standing_act_of_another_team()
    {
        var end = await RunAsync("fallback after a failure");

        end.Status.ShouldBe(RunInfo.Failed);
        end.Detail!.ShouldContain("card@1 (done)");
    }

    private async Task<RunInfo> RunAsync(string note)
    {
        var run = await installation.Shop.SubmitAsync(Plan.Named("fallback").Step("one", "red-work", new Parcel(5, note)), null, Cancel);
        return await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel);
    }
}
