using System.Collections.Concurrent;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Consensus;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Manual;

/// <summary>"Reject, revise, review again" of docs/guides/human-in-the-loop.md, in one process on SQLite.</summary>
public sealed class A_draft_under_review : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private static readonly string[] Voters = ["style", "facts", "legal"];
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("review-");
    private readonly FakeModel model = new("Draft 1", "Draft 2", "Draft 3");
    private readonly Blog blog = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public sealed record Topic(string Name);

    public sealed record Article(string Text);

    public sealed record Review(bool Approved, string? Feedback = null);

    public sealed class Writer(IChatClient model, Blog blog) : IAgent<Topic, Article>
    {
        public async Task<Article> ExecuteAsync(Topic topic, AgentContext context, CancellationToken cancellationToken)
        {
            List<ChatMessage> chat = [new(ChatRole.User, $"Write about {topic.Name}.")];
            for (var round = 1; round <= 3; round++)
            {
                var draft = new Article((await context.Ask(model, chat)).Text);
                var review = context.AskPerson<Review>($"review-{round}", $"Publish this?\n{draft.Text}");
                if (review.Approved)
                {
                    await context.Effect("publish", EffectClass.Keyed, draft, (key, token) => blog.PostAsync(key, draft, token));
                    return draft;
                }
                chat.Add(new(ChatRole.Assistant, draft.Text));
                chat.Add(new(ChatRole.User, $"Revise it: {review.Feedback}"));
            }
            throw new PermanentFailure("The reviewer rejected three drafts.");
        }
    }

    private static async Task<bool> TryPublishAsync(Article draft, int round, AgentContext context, CancellationToken token)
    {
        var ballot = new DecisionPlan
        {
            Policy = "review",
            Question = "Publish this?",
            Allow = "publish",
            Others = ["revise"],
        };
        var plan = Plan.Named("publish").Step("post", "publisher", draft, decision: ballot).Build();
        try
        {
            await context.CallAsync($"publish-{round}", plan, token);
            return true;
        }
        catch (RunFailure failure) when (failure.Run.Reason == ReasonCode.AdmissionDenied)
        {
            return false;
        }
    }

    [Fact]
    public async Task Is_revised_with_the_feedback_and_published_once_across_a_restart()
    {
        Guid id;
        using (var before = await StartAsync())
        {
            id = await SubmitAsync(before, "writer");
            (await ReviewAsync(before, id, 1, new Review(false, "Shorter."))).ShouldBe("Publish this?\nDraft 1");
            await QuestionAsync(before, id, 2);
            await before.StopAsync(Cancel);
        }
        blog.Posts.ShouldBeEmpty();

        using var host = await StartAsync();
        (await ReviewAsync(host, id, 2, new { approved = true })).ShouldBe("Publish this?\nDraft 2");

        (await EndAsync(host, id)).Status.ShouldBe("completed");
        blog.Posts.ShouldBe(["Draft 2"]);
        model.Prompts.ShouldBe(["Write about tea.", "Revise it: Shorter."]);
    }

    [Fact]
    public async Task Fails_its_run_unpublished_after_three_rejections()
    {
        using var host = await StartAsync();
        var id = await SubmitAsync(host, "writer");

        for (var round = 1; round <= 3; round++)
            await ReviewAsync(host, id, round, new Review(false, "No."));

        (await EndAsync(host, id)).Status.ShouldBe("failed");
        blog.Posts.ShouldBeEmpty();
        model.Prompts.Count.ShouldBe(3);
    }

    [Fact]
    public async Task Gets_another_ballot_after_a_person_has_overruled_the_voters()
    {
        using var host = await StartAsync();
        var ballots = host.Services.GetRequiredService<BallotClient>();
        var id = await SubmitAsync(host, "editor");

        var answered = new List<Guid>();
        foreach (var option in new[] { "revise", "publish" })
        {
            BallotInfo? open = null;
            await Eventually.Until(
                async () =>
                {
                    var waiting = await ballots.ListAsync("people", cancellationToken: Cancel);
                    open = waiting.SingleOrDefault(one => !answered.Contains(one.BallotId));
                    return open is not null;
                },
                Soon,
                "a ballot that waits for a person",
                Cancel
            );
            answered.Add(open!.BallotId);
            await ballots.AnswerAsync(open.BallotId, option, "ana", cancellationToken: Cancel);
        }

        (await EndAsync(host, id)).Status.ShouldBe("completed");
        blog.Posts.ShouldBe(["Draft 2"]);
    }

    public void Dispose()
    {
        model.Dispose();
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        folder.Delete(recursive: true);
    }

    private static RunClient Runs(IHost host) => host.Services.GetRequiredService<RunClient>();

    private static Task<Guid> SubmitAsync(IHost host, string agentType) =>
        Runs(host).SubmitAsync(Plan.Named("article").Step("write", agentType, new Topic("tea")), cancellationToken: Cancel);

    private static async Task<OpenQuestion> QuestionAsync(IHost host, Guid id, int round)
    {
        OpenQuestion? open = null;
        await Eventually.Until(
            async () =>
            {
                open = (await Runs(host).GetQuestionsAsync(id, Cancel)).SingleOrDefault(one => one.QuestionId == $"review-{round}");
                return open is not null;
            },
            Soon,
            $"the question of round {round}",
            Cancel
        );
        return open!;
    }

    /// <summary>Answers the question of a round, and returns its text.</summary>
    private static async Task<string> ReviewAsync(IHost host, Guid id, int round, object answer)
    {
        var open = await QuestionAsync(host, id, round);
        await Runs(host).AnswerAsync(id, open.StepId, open.QuestionId, answer, "ana", Cancel);
        return open.Question;
    }

    private static async Task<RunInfo> EndAsync(IHost host, Guid id)
    {
        var run = await Runs(host).WaitAsync(id, Soon, Cancel);
        await host.StopAsync(Cancel);
        return run;
    }

    private async Task<IHost> StartAsync()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(c =>
            c.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "review.db")).AddRuns().AddConsensus(AddPolicy)
        );
        builder.Services.AddSingleton<IChatClient>(model).AddSingleton(blog);
        builder.Services.AddAgent<Writer>("writer");
        builder.Services.AddAgent<Editor>("editor");
        builder.Services.AddAgent<Publisher>("publisher");
        foreach (var voter in Voters)
            builder.Services.AddVoter<Supporter>(voter);
        var host = builder.Build();
        await host.StartAsync(Cancel);
        return host;
    }

    private static void AddPolicy(ConsensusOptions consensus)
    {
        foreach (var voter in Voters)
            consensus.Voters.Add(new VoterProfile { Name = voter, Family = voter });
        consensus.Policies.Add(
            new BallotPolicy
            {
                Name = "review",
                Voters = [.. Voters],
                Approval = true,
            }
        );
    }

    public sealed class Blog
    {
        public ConcurrentQueue<string> Posts { get; } = new();

        public Task PostAsync(string key, Article article, CancellationToken cancellationToken)
        {
            Posts.Enqueue(article.Text);
            return Task.CompletedTask;
        }
    }

    private sealed class Editor : IAgent<Topic, Article>
    {
        public async Task<Article> ExecuteAsync(Topic topic, AgentContext context, CancellationToken cancellationToken)
        {
            for (var round = 1; ; round++)
            {
                var draft = new Article($"Draft {round}");
                if (await TryPublishAsync(draft, round, context, cancellationToken))
                    return draft;
            }
        }
    }

    private sealed class Publisher(Blog blog) : IAgent<Article, Article>
    {
        public async Task<Article> ExecuteAsync(Article article, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect("publish", EffectClass.Keyed, article, (key, token) => blog.PostAsync(key, article, token));
            return article;
        }
    }

    private sealed class Supporter : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For("publish", confidence: 0.9));
    }
}
