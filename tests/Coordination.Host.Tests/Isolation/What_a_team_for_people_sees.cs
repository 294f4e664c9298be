using System.Data.Common;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Host.Tests.Isolation;

/// <summary>A team for people sees what it may decide, and the steps of its own runs.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(Intruders.Name)]
public sealed class What_a_team_for_people_sees(Intruders intruders)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private TeamInstallation TeamInstallation => intruders.TeamInstallation;

    [Fact]
    public async Task It_reads_the_open_questions_of_its_tenant_in_full_and_no_other_step()
    {
        await using var desk = Client("desk");
        await using var foreign = await ForeignAsync("questions");
        var client = desk.GetRequiredService<RunClient>();
        var run = await TeamInstallation.Shop.SubmitAsync(
            Plan.Named("asks")
                .Step("before", "red-work", new TeamInstallation.Parcel(1))
                .Step("one", "red-work", new TeamInstallation.Parcel(1, "ask"), after: ["before"]),
            cancellationToken: Cancel
        );
        await intruders.UntilAsync($"SELECT '' FROM coordination.run_history WHERE run_id = '{run}' AND type = 'question-asked'");

        var question = (await client.GetQuestionsAsync(run, Cancel)).ShouldHaveSingleItem();

        (question.StepId, question.Question).ShouldBe(("one", TeamInstallation.Question));
        (await intruders.As("desk").ReadAsync($"SELECT step_id FROM coordination.coord_v1_steps WHERE run_id = '{run}'")).ShouldBe(["one"]);
        (await foreign.GetRequiredService<RunClient>().GetQuestionsAsync(cancellationToken: Cancel)).ShouldBeEmpty();
        (await intruders.As("questions").ReadAsync("SELECT body FROM coordination.own_question")).ShouldBeEmpty();
        await Should.ThrowAsync<ArgumentException>(() => client.AnswerAsync(run, "one", "pay", "true", "ana", Cancel));
        var inbox = desk.GetRequiredService<PeopleInbox>();
        var item = (await inbox.GetAsync(run, Cancel)).ShouldHaveSingleItem();
        await inbox.AnswerAsync(item, true, "ana", Cancel);
        await Should.ThrowAsync<InvalidOperationException>(() => inbox.AnswerAsync(item, false, "ben", Cancel));
        (await intruders.As("questions").ReadAsync("SELECT body FROM coordination.own_answer")).ShouldBeEmpty();
        await intruders.ShouldCompleteAsync(run);
    }

    [Fact]
    public async Task It_finds_and_answers_a_question_deep_in_a_run_tree()
    {
        await using var desk = Client("desk");
        await using var foreign = await ForeignAsync("trees");
        var client = desk.GetRequiredService<RunClient>();
        var plan = Plan.Named("tree").Step("one", "red-work", new TeamInstallation.Parcel(7, "escalate twice"));
        var root = await TeamInstallation.Shop.SubmitAsync(plan, cancellationToken: Cancel);
        await intruders.UntilAsync(
            $"SELECT '' FROM coordination.run_history JOIN coordination.run_child USING (run_id) WHERE root_run_id = '{root}' AND type = 'question-asked'"
        );

        var question = (await client.GetTreeQuestionsAsync(root, Cancel)).ShouldHaveSingleItem();

        (question.RootRunId, question.Assignee, $"{question.Subject}").ShouldBe((root, "adjusters", """{"cents":7}"""));
        (await client.GetTreeQuestionsAsync(question.RunId, Cancel)).ShouldBe([question]);
        (await client.GetQuestionsAsync(root, Cancel)).ShouldBeEmpty();
        (await foreign.GetRequiredService<RunClient>().GetTreeQuestionsAsync(root, Cancel)).ShouldBeEmpty();
        (await intruders.As("trees").ReadAsync("SELECT '' FROM coordination.own_child_run")).ShouldBeEmpty();
        var shown = (await Typed.RunAsync("runs", "show", $"{question.RunId}", "--database", TeamInstallation.Owner)).All;
        foreach (var part in new[] { "\"cents\": 7", "assignee     adjusters", "default      applies at" })
            shown.ShouldContain(part);
        await client.AnswerAsync(question.RunId, question.StepId, question.QuestionId, true, "ana", Cancel);
        await intruders.ShouldCompleteAsync(root);
    }

    [Fact]
    public async Task It_reads_all_steps_of_a_run_that_it_submitted()
    {
        await using var desk = Client("desk");
        var client = desk.GetRequiredService<RunClient>();
        var run = await client.SubmitAsync(
            Plan.Named("own").Step("one", "red-work", new TeamInstallation.Parcel(1)),
            cancellationToken: Cancel
        );
        await client.WaitAsync(run, TeamInstallation.MaxWait, Cancel);

        var steps = await intruders
            .As("desk")
            .ReadAsync($"SELECT step_id || ' ' || status FROM coordination.coord_v1_steps WHERE run_id = '{run}'");

        steps.ShouldBe(["one done"]);
    }

    [Fact]
    public async Task It_reads_a_ballot_with_its_votes_once_people_are_asked()
    {
        await using var desk = Client("desk");
        await using var foreign = await ForeignAsync("ballots");
        var (ballots, strangers) = (desk.GetRequiredService<BallotClient>(), foreign.GetRequiredService<BallotClient>());
        var (id, sealedId) = (await OpenAsync(TeamInstallation.Divisive), await OpenAsync(TeamInstallation.Slow));
        await intruders.UntilAsync($"SELECT '' FROM coordination.ballot WHERE ballot_id = '{id}' AND status = 'People'");
        await intruders.UntilAsync($"SELECT '' FROM coordination.ballot_record WHERE ballot_id = '{sealedId}' AND kind = 'vote'");

        var ballot = (await ballots.ListAsync("people", cancellationToken: Cancel)).ShouldHaveSingleItem();

        (ballot.BallotId, ballot.Question, ballot.People, ballot.Voters).ShouldBe((id, TeamInstallation.Divisive, 1, 3));
        ballot.Outcome.ShouldNotBeNull();
        (await ballots.RecordAsync(id, Cancel)).ShouldContain(line => line.Kind == "vote");
        (await ballots.GetAsync(sealedId, Cancel)).ShouldBeNull();
        (await ballots.RecordAsync(sealedId, Cancel)).ShouldBeEmpty();
        (await strangers.GetAsync(id, Cancel)).ShouldBeNull();
        (await strangers.RecordAsync(id, Cancel)).ShouldBeEmpty();
        (await TeamInstallation.Blue.GetRequiredService<BallotClient>().GetAsync(id, Cancel)).ShouldBeNull();
        TeamInstallation.Open(sealedId);
        var item = (await desk.GetRequiredService<PeopleInbox>().GetAsync(cancellationToken: Cancel)).Single(one => one.Ballot is not null);
        item.Options.Select(option => option.Name).ShouldBe(["refund", "review", "refuse"]);
        await Should.ThrowAsync<ArgumentException>(() => strangers.AnswerAsync(id, "refund", "eve", cancellationToken: Cancel));
        await ballots.AnswerAsync(id, "review", "ana", cancellationToken: Cancel);
        await Should.ThrowAsync<InvalidOperationException>(() => ballots.AnswerAsync(id, "refund", "ben", cancellationToken: Cancel));
    }

    [Fact]
    public async Task Another_team_is_told_which_right_it_lacks()
    {
        var refused = await Should.ThrowAsync<DbException>(() => TeamInstallation.Shop.GetQuestionsAsync(cancellationToken: Cancel));
        var typed = await Typed.RunAsync("runs", "list", "--database", TeamInstallation.Logins["shop"].Database);

        refused.ShouldNotBeOfType<PostgresException>();
        refused.SqlState.ShouldBe(PostgresErrorCodes.InsufficientPrivilege);
        refused.Message.ShouldContain(TeamInstallation.Logins["shop"].Name);
        refused.Message.ShouldContain("--for-people");
        typed.All.ShouldContain("team's settings");
        typed.All.ShouldNotContain(PostgresErrorCodes.InsufficientPrivilege);
    }

    [Fact]
    public async Task Another_team_s_answer_is_refused_before_it_is_sent()
    {
        var id = Guid.CreateVersion7();
        Func<Task>[] calls =
        [
            () => TeamInstallation.Shop.AnswerAsync(id, "one", "pay", true, "ana", Cancel),
            () => TeamInstallation.Shop.UndoAsync(id, "ana", cancellationToken: Cancel),
            () => TeamInstallation.ShopsBallots.AnswerAsync(id, "refund", "ana", cancellationToken: Cancel),
            () => TeamInstallation.ShopsBallots.CancelAsync(id, "ana", cancellationToken: Cancel),
        ];

        foreach (var call in calls)
            (await Should.ThrowAsync<DbException>(call)).Message.ShouldContain("--for-people");
    }

    private ServiceProvider Client(string team) =>
        new ServiceCollection().AddCoordinationClient(TeamInstallation.Logins[team].Database).BuildServiceProvider();

    private async Task<ServiceProvider> ForeignAsync(string team)
    {
        await TeamInstallation.AddAsync(team, "--for-people", "--tenant", "acme");
        return Client(team);
    }

    private Task<Guid> OpenAsync(string question) =>
        TeamInstallation.ShopsBallots.OpenAsync(
            new BallotRequest
            {
                Policy = "refund",
                Question = question,
                Options = [BallotRequest.Option("refund"), BallotRequest.Option("review"), BallotRequest.Option("refuse")],
            },
            Cancel
        );
}
