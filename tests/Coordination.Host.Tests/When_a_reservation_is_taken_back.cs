using System.Collections.Concurrent;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests;

[Trait("needs", "servers")]
public sealed class When_a_reservation_is_taken_back
{
    private const int Slow = 0;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_next_holder_of_its_lock_waits_for_the_clean_up_and_an_operator_settles_what_is_left()
    {
        await using var installation = new TeamInstallation();
        await installation.InstallAsync();
        await installation.AddAsync("green", "--agents", TeamInstallation.Vacant, "--locks", "flight");
        await installation.StartHostAsync(_ => { });
        var stock = new Stock();
        var team = await installation.StartAsync(
            "green",
            services => services.AddSingleton(stock).AddAgent<Booker>(TeamInstallation.Vacant)
        );
        var runs = team.Services.GetRequiredService<RunClient>();
        await Eventually.Until(
            async () => (await runs.GetAgentTypesAsync(Cancel)).Contains(TeamInstallation.Vacant),
            TeamInstallation.MaxWait,
            "the agent",
            Cancel
        );

        var first = await runs.SubmitAsync(
            PlanOf(1).Step("slow", TeamInstallation.Vacant, new TeamInstallation.Parcel(Slow)),
            null,
            Cancel
        );
        await UntilAsync(() => stock.Calls.Contains("reserve 1") && stock.Calls.Contains("slow"));
        var second = await runs.SubmitAsync(PlanOf(2), null, Cancel);
        await ShownAsync(second, "lock");
        await runs.CancelAsync(first, "ana", cancellationToken: Cancel);
        await UntilAsync(() => stock.Calls.Contains("reserve 2"));
        stock.SlowStep.SetResult();

        stock.Calls.Where(call => call != "slow").ShouldBe(["reserve 1", "release 1", "reserve 2"]);
        (await runs.WaitAsync(first, TeamInstallation.MaxWait, Cancel)).NotCompensated.ShouldBeEmpty();
        await ShownAsync(first, "release@1 in step book was made as a reversal");

        stock.Refuses = true;
        await runs.CancelAsync(second, "ana", cancellationToken: Cancel);
        (await runs.WaitAsync(second, TeamInstallation.MaxWait, Cancel)).NotCompensated.ShouldBe(["book"]);
        (await RunAsync("effects", "release", $"{second}", stock.Keys[2])).ShouldContain("has not been reversed");
        (await RunAsync("runs", "erase", $"{second}", "--yes")).ShouldContain("still owes the reversal");
        (await RunAsync("runs", "erase", $"{second}", "--dry-run", "--force")).ShouldNotContain("still owes");
        (await RunAsync("runs", "undo", $"{second}", "--by-hand", "boook")).ShouldContain("It has executed: book");

        await RunAsync("runs", "undo", $"{second}", "--by-hand", "book");
        await ShownAsync(second, "book: completed");
        await ShownAsync(second, "by hand      book was reversed, as ");

        var settled = (await runs.GetAsync(second, Cancel))!;
        settled.NotCompensated.Concat(settled.StandingActs).ShouldBeEmpty();
        (await RunAsync("effects", "release", $"{second}", stock.Keys[2])).ShouldContain("A new run can make reserve@1 again");
        await ShownAsync(await runs.SubmitAsync(PlanOf(2), null, Cancel), "to answer");

        async Task<string> RunAsync(params string[] arguments) =>
            (await Typed.RunAsync([.. arguments, "--database", installation.Owner])).All;

        Task ShownAsync(Guid run, string text) =>
            Eventually.Until(async () => (await RunAsync("runs", "show", $"{run}")).Contains(text), TeamInstallation.MaxWait, text, Cancel);
    }

    private static PlanBuilder PlanOf(long seat) =>
        Plan.Named("trip").Step("book", TeamInstallation.Vacant, new TeamInstallation.Parcel(seat)).Locks("flight");

    private static Task UntilAsync(Func<bool> condition) =>
        Eventually.Until(() => Task.FromResult(condition()), TeamInstallation.MaxWait, "the calls", Cancel);

    private sealed class Stock
    {
        public ConcurrentQueue<string> Calls { get; } = new();
        public ConcurrentDictionary<long, string> Keys { get; } = new();
        public TaskCompletionSource SlowStep { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
        public bool Refuses { get; set; }

        public Task ReserveAsync(long seat, string key)
        {
            Keys[seat] = key;
            Calls.Enqueue($"reserve {seat}");
            return Task.CompletedTask;
        }

        public Task ReleaseAsync(long seat)
        {
            Calls.Enqueue(Refuses ? throw new PermanentFailure("The key has expired.") : $"release {seat}");
            return Task.CompletedTask;
        }
    }

    private sealed class Booker(Stock stock) : IAgent<TeamInstallation.Parcel, bool>, ICleanUpAgent<TeamInstallation.Parcel>
    {
        private static readonly EffectTool Reserve = new("reserve", EffectClass.Keyed)
        {
            Scope = ["seat"],
            OncePer = TimeSpan.FromDays(90),
        };

        public async Task<bool> ExecuteAsync(TeamInstallation.Parcel input, AgentContext context, CancellationToken cancellationToken)
        {
            var (seat, _) = input;
            if (seat == Slow)
            {
                stock.Calls.Enqueue("slow");
                await stock.SlowStep.Task;
                return true;
            }

            await context.Effect(Reserve, new { seat }, (key, _) => stock.ReserveAsync(seat, key));
            return await context.AskPersonAsync<bool>("confirm", new("Book it?"), cancellationToken);
        }

        public Task CleanUpAsync(
            TeamInstallation.Parcel input,
            PerformedEffects effects,
            AgentContext context,
            CancellationToken cancellationToken
        )
        {
            var (seat, _) = input;
            return context.Effect("release", EffectClass.Keyed, input, (_, _) => stock.ReleaseAsync(seat));
        }
    }
}
