using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests;

/// <summary>A team's login cannot read questions, so only the host can check its answers.</summary>
[Trait("needs", "servers")]
[Collection(OnTheStreet.Name)]
public sealed class When_a_team_answers_a_question(Street street)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_host_refuses_the_wrong_type_and_takes_the_right_answer_afterwards()
    {
        await using var services = new ServiceCollection().AddCoordinationClient(street.Logins["desk"].Database).BuildServiceProvider();
        var desk = services.GetRequiredService<RunClient>();
        var run = await street.Shop.SubmitAsync(
            Plan.Named("asks").Step("one", "red-work", new Street.Parcel(1, "ask")),
            cancellationToken: Cancel
        );
        await SeenAsync("question-asked");

        await desk.AnswerAsync(run, "one", "pay", "true", "ana", Cancel);

        await SeenAsync("It must be true or false");
        await desk.AnswerAsync(run, "one", "pay", true, "ana", Cancel);
        (await street.Shop.WaitAsync(run, Street.Patience, Cancel)).Status.ShouldBe("completed");

        Task SeenAsync(string words) =>
            Eventually.Until(
                async () =>
                    (await Typed.RunAsync("runs", "show", $"{run}", "--history", "--database", street.Owner)).Out.Contains(
                        words,
                        StringComparison.Ordinal
                    ),
                TimeSpan.FromSeconds(20),
                words,
                Cancel
            );
    }
}
