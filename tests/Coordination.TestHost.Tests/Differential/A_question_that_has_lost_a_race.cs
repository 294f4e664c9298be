using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.TestHost.Tests.Differential;

public sealed class A_question_that_has_lost_a_race
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Is_closed_until_the_agent_awaits_it_again()
    {
        await using var host = await Scripted.StartAsync(
            async (_, context, token) =>
            {
                var answer = context.AskPersonAsync("first", new PersonQuestion<string>("Pay?"), token);
                await Task.WhenAny(answer, context.SleepAsync(Hour, token));
                await context.SleepAsync(2 * Hour, token);
                return await answer;
            },
            new() { Defaults = TestDefaults.Newest }
        );
        var run = await host.SubmitAsync("job", plan => plan.Within(TimeSpan.FromDays(2)));

        (await OpenAfterAsync(TimeSpan.Zero), await OpenAfterAsync(2 * Hour), await OpenAfterAsync(2 * Hour)).ShouldBe((1, 0, 1));
        await host.AnswerAsync(run.RunId, "first", "yes", Token);
        (await host.RunToEndAsync(run.RunId, Token)).Status.ShouldBe(RunInfo.Completed);

        async Task<int> OpenAfterAsync(TimeSpan time)
        {
            await host.AdvanceAsync(time, Token);
            return (await host.Runs.GetQuestionsAsync(run.RunId, Token)).Count;
        }
    }
}
