using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Host.Tests;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_a_step_of_a_team_is_cleaned_up
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task It_reads_the_journal_although_its_claims_are_deleted_and_runs_show_names_it()
    {
        await using var installation = new TeamInstallation();
        await installation.InstallAsync();
        await installation.AddAsync("green", "--agents", TeamInstallation.Vacant);
        await installation.StartHostAsync(_ => { });
        var released = new List<string>();
        var team = await installation.StartAsync(
            "green",
            services => services.AddSingleton(released).AddAgent<Booker>(TeamInstallation.Vacant)
        );
        var runs = team.Services.GetRequiredService<RunClient>();
        var run = await runs.SubmitAsync(
            Plan.Named("trip").Step("book", TeamInstallation.Vacant, new TeamInstallation.Parcel(5)).Build(),
            null,
            Cancel
        );
        await Eventually.Until(
            async () => (await ShowAsync()).Contains("to answer", StringComparison.Ordinal),
            TeamInstallation.MaxWait,
            "the question",
            Cancel
        );
        await using var source = NpgsqlDataSource.Create(installation.Owner);
        await using (var retention = source.CreateCommand("DELETE FROM coordination.step_claim"))
            (await retention.ExecuteNonQueryAsync(Cancel)).ShouldBe(1);

        await runs.CancelAsync(run, "ana", cancellationToken: Cancel);

        (await runs.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).NotCompensated.ShouldBeEmpty();
        released.ShouldBe(["1A"]);
        (await ShowAsync()).ShouldMatch("(?s)clean-up     book: completed.*reserve@1 in step book was passed to its clean-up");

        async Task<string> ShowAsync() => (await Typed.RunAsync("runs", "show", $"{run}", "--database", installation.Owner)).All;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Its_effect_in_flight_finishes_first_unless_the_cancellation_is_forced(bool force)
    {
        await using var installation = new TeamInstallation();
        await installation.InstallAsync();
        await installation.AddAsync("green", "--agents", TeamInstallation.Vacant);
        await installation.StartHostAsync(_ => { });
        var bank = new Bank();
        var team = await installation.StartAsync(
            "green",
            services => services.AddCoordinationDefaults(TestDefaults.Newest).AddSingleton(bank).AddAgent<Payer>(TeamInstallation.Vacant)
        );
        var runs = team.Services.GetRequiredService<RunClient>();
        var plan = Plan.Named("trip").Step("pay", TeamInstallation.Vacant, new TeamInstallation.Parcel(5)).Build();
        var run = await runs.SubmitAsync(plan, null, Cancel);
        var (ofAgent, ofEffect) = await bank.Called.Task.WaitAsync(TeamInstallation.MaxWait, Cancel);

        await runs.CancelAsync(run, "ana", force: force, cancellationToken: Cancel);
        await Eventually.Until(() => (force ? ofEffect : ofAgent).IsCancellationRequested, TeamInstallation.MaxWait, "the token", Cancel);
        if (!force)
            bank.Answer.SetResult();

        var end = await runs.WaitAsync(run, TeamInstallation.MaxWait, Cancel);
        (bank.Refunds, end.StandingActs.Count).ShouldBe(force ? (0, 1) : (1, 0));
    }

    private sealed class Bank
    {
        public TaskCompletionSource<(CancellationToken OfAgent, CancellationToken OfEffect)> Called { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
        public TaskCompletionSource Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
        public int Refunds { get; set; }
    }

    private sealed class Payer(Bank bank) : IAgent<TeamInstallation.Parcel, bool>, IUndoingAgent
    {
        public void Undo(UndoList undo) => undo.Add("charge", EffectClass.Keyed, (_, _, _) => Task.FromResult(++bank.Refunds));

        public async Task<bool> ExecuteAsync(TeamInstallation.Parcel input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect(
                new EffectTool("charge", EffectClass.Keyed) { Timeout = TimeSpan.FromMinutes(10) },
                input,
                (_, token) =>
                {
                    bank.Called.SetResult((cancellationToken, token));
                    return bank.Answer.Task.WaitAsync(token);
                }
            );
            return true;
        }
    }

    private sealed class Booker(List<string> released) : IAgent<TeamInstallation.Parcel, bool>, ICleanUpAgent<TeamInstallation.Parcel>
    {
        public async Task<bool> ExecuteAsync(TeamInstallation.Parcel input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect("reserve", EffectClass.Keyed, input, (_, _) => Task.FromResult("1A"));
            return await context.AskPersonAsync<bool>("confirm", new("Book it?"), cancellationToken);
        }

        public Task CleanUpAsync(
            TeamInstallation.Parcel input,
            PerformedEffects effects,
            AgentContext context,
            CancellationToken cancellationToken
        ) =>
            context.Effect(
                "release",
                EffectClass.Keyed,
                input,
                (_, _) =>
                {
                    released.Add(effects.All.Single().Result<string>());
                    return Task.CompletedTask;
                }
            );
    }
}
