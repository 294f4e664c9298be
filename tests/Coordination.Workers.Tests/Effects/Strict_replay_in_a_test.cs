namespace Coordination.Workers.Tests.Effects;

public sealed class Strict_replay_in_a_test
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1, "paid")]
    [InlineData(3, "late")]
    public async Task Skips_to_the_first_event_and_keeps_its_winner(int hours, string expected)
    {
        static async Task<string> RaceAsync(AgentContext context)
        {
            var paid = context.ReceiveAsync<string>("paid", TimeSpan.FromDays(1), Token);
            var winner = await Task.WhenAny(paid, context.SleepAsync(TimeSpan.FromHours(2), Token));
            await paid;
            return winner == paid ? "paid" : "late";
        }
        var context = new TestAgentContext { StrictReplay = true };
        context.Send("paid", "", after: TimeSpan.FromHours(hours));

        (await RaceAsync(context)).ShouldBe(expected);
        (await RaceAsync(await context.NextAttemptAsync())).ShouldBe(expected);
    }

    [Fact]
    public async Task Gives_no_branch_the_message_of_a_slower_one()
    {
        static async Task<string> ReadAsync(AgentContext context, string branch, int count)
        {
            var text = await context.Read(branch, null, _ => Task.FromResult(""));
            while (text.Length < count)
                text += (await context.TryReceiveAsync<string>("chat", Token))!.Payload;
            return text;
        }
        var context = new TestAgentContext { StrictReplay = true };
        Array.ForEach(["1", "2"], text => context.Send("chat", text));
        await Task.WhenAll(ReadAsync(context, "a", 0), ReadAsync(context, "b", 1));
        var next = await context.NextAttemptAsync();

        (await Task.WhenAll(ReadAsync(next, "a", 1), ReadAsync(next, "b", 1))).ShouldBe(["2", "1"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Binds_the_answer_of_AskPersonAsync_to_its_text_as_default_replay_does(bool isStrict)
    {
        var context = new TestAgentContext { StrictReplay = isStrict };
        var asked = await Should.ThrowAsync<InputRequiredException>(context.AskPersonAsync<bool>("approve", new("Pay 5?"), Token));
        var answered = await context.NextAttemptAsync(asked.QuestionId, true);
        (await answered.AskPersonAsync<bool>("approve", new("Pay 5?"), Token)).ShouldBeTrue();

        var changed = await answered.NextAttemptAsync();

        (await Should.ThrowAsync<InputRequiredException>(changed.AskPersonAsync<bool>("approve", new("Pay 9?"), Token))).Question.ShouldBe(
            "Pay 9?"
        );
    }
}
