using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Votes;

public sealed class The_inbox_of_people
{
    private const string Split = "Pay Deny Review";

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => Board.Token;

    [Fact]
    public async Task Leads_a_caller_through_the_ballots_and_questions_of_a_tree()
    {
        await using var board = await Board.StartAsync(TestDefaults.Newest, [Board.Policy], VoteAndAskAsync);
        var inbox = board.Test.Services.GetRequiredService<PeopleInbox>();
        var run = await board.Test.SubmitAsync("parent");
        List<string> shown = [];

        // The example of docs/guides/human-in-the-loop.md.
        while (await inbox.WaitAsync(run, TimeSpan.FromMinutes(5), person: "ana") is { } item)
            await inbox.AnswerAsync(item, item.Ballot is null ? Approve(item) : Choose(item), answeredBy: "ana");

        shown.ShouldBe([$"Pay it? {Split} Pay/Deny/Review", "Sure? Pay"]);
        (await board.Test.RunToEndAsync(run, Token)).Value.Text.ShouldBe("Pay True");

        bool Approve(PeopleInboxItem item)
        {
            shown.Add($"{item.Text} {item.Subject}");
            return true;
        }

        Verdict Choose(PeopleInboxItem item)
        {
            shown.Add($"{item.Text} {item.Subject} {string.Join('/', item.Options.Select(option => option.Name))}");
            return Verdict.Pay;
        }
    }

    [Fact]
    public async Task Lists_a_tree_or_everything_and_leaves_the_released_calls_unchanged()
    {
        await using var board = await Board.StartAsync(TestDefaults.Newest, [Board.Policy], VoteAndAskAsync);
        var inbox = board.Test.Services.GetRequiredService<PeopleInbox>();
        var (run, alone) = (await board.Test.SubmitAsync("parent"), await board.OpenAsync(Split));
        await board.Test.AdvanceAsync(TimeSpan.FromSeconds(5), Token);

        var own = (await inbox.GetAsync(run, Token)).ShouldHaveSingleItem().Ballot!.BallotId;

        (await inbox.GetAsync(cancellationToken: Token)).Select(item => item.Ballot!.BallotId).ShouldBe([own, alone], ignoreOrder: true);
        (await board.Test.Runs.GetTreeQuestionsAsync(run, Token)).ShouldBeEmpty();
        (await board.Ballots.ListAsync(runId: run, cancellationToken: Token)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Refuses_an_answer_to_a_question_that_does_not_count()
    {
        await using var board = await Board.StartAsync(TestDefaults.Newest, [Board.Policy], VoteAndAskAsync);
        var inbox = board.Test.Services.GetRequiredService<PeopleInbox>();
        var (answered, cancelled) = (await board.Test.SubmitAsync("Pay Pay Pay"), await board.Test.SubmitAsync("Pay Pay Pay"));
        var (first, second) = (
            (await inbox.WaitAsync(answered, MaxWait, null, Token))!,
            (await inbox.WaitAsync(cancelled, MaxWait, null, Token))!
        );
        await board.Test.Runs.CancelAsync(cancelled, "ben", cancellationToken: Token);
        await board.Test.RunToEndAsync(cancelled.RunId, Token);

        await Should.ThrowAsync<ArgumentException>(inbox.AnswerAsync(first, "yes", "ana", Token));
        await inbox.AnswerAsync(first, true, "ana", Token);
        await inbox.AnswerAsync(first, true, "ana", Token);

        (await Should.ThrowAsync<InvalidOperationException>(inbox.AnswerAsync(first, false, "ben", Token))).Message.ShouldContain(
            "came first"
        );
        (await Should.ThrowAsync<InvalidOperationException>(inbox.AnswerAsync(second, true, "ana", Token))).Message.ShouldContain(
            "no longer open"
        );
    }

    private static async Task<string> VoteAndAskAsync(string job, AgentContext context, CancellationToken token)
    {
        if (job == "parent")
            return (await context.CallAsync("child", Scripted.Contract, new Job(Split), token)).Text;
        var choice = await Board.VoteAsync(job, context, token);
        return $"{choice} {await context.AskPersonAsync<bool>("sure", new("Sure?") { Subject = choice }, token)}";
    }
}
