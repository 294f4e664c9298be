using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Host.Tests;

[Trait("needs", "servers")]
public sealed class When_a_step_of_a_team_is_cleaned_up
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task It_reads_the_journal_although_its_claims_are_deleted_and_runs_show_names_it()
    {
        await using var street = new Street();
        await street.InstallAsync();
        await street.AddAsync("green", "--agents", Street.Vacant);
        await street.StartHostAsync(_ => { });
        var released = new List<string>();
        var team = await street.StartAsync("green", services => services.AddSingleton(released).AddAgent<Booker>(Street.Vacant));
        var runs = team.Services.GetRequiredService<RunClient>();
        var run = await runs.SubmitAsync(Plan.Named("trip").Step("book", Street.Vacant, new Street.Parcel(5)).Build(), null, Cancel);
        await Eventually.Until(
            async () => (await ShowAsync()).Contains("to answer", StringComparison.Ordinal),
            Street.Patience,
            "the question",
            Cancel
        );
        await using var source = NpgsqlDataSource.Create(street.Owner);
        await using (var retention = source.CreateCommand("DELETE FROM coordination.step_claim"))
            (await retention.ExecuteNonQueryAsync(Cancel)).ShouldBe(1);

        await runs.CancelAsync(run, "ana", cancellationToken: Cancel);

        (await runs.WaitAsync(run, Street.Patience, Cancel)).NotCompensated.ShouldBeEmpty();
        released.ShouldBe(["1A"]);
        (await ShowAsync()).ShouldMatch("(?s)clean-up     book: completed.*reserve@1 in step book was passed to its clean-up");

        async Task<string> ShowAsync() => (await Typed.RunAsync("runs", "show", $"{run}", "--database", street.Owner)).All;
    }

    private sealed class Booker(List<string> released) : IAgent<Street.Parcel, bool>, ICleanUpAgent<Street.Parcel>
    {
        public async Task<bool> ExecuteAsync(Street.Parcel input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect("reserve", EffectClass.Keyed, input, (_, _) => Task.FromResult("1A"));
            return await context.AskPersonAsync<bool>("confirm", new("Book it?"), cancellationToken);
        }

        public Task CleanUpAsync(
            Street.Parcel input,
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
