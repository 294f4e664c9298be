using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Monitor.Tests.Acting;
using Coordination.Monitor.Tests.Reruns;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Runs;

[Trait("req", "RTY-13")]
public sealed class The_id_of_a_joined_submission_embedded(RerunHost.Embedded fixture)
    : The_id_of_a_joined_submission(fixture),
        IClassFixture<RerunHost.Embedded>;

[Trait("req", "RTY-13"), Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class The_id_of_a_joined_submission_on_servers(RerunHost.OnServers fixture)
    : The_id_of_a_joined_submission(fixture),
        IClassFixture<RerunHost.OnServers>;

public abstract class The_id_of_a_joined_submission(RerunHost fixture)
{
    private const string Tenant = "red";
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private static readonly RunPlan Asks = Plan.Named("asks")
        .Step("pay", "writer", new Chapter { Pays = true })
        .Step("ask", "writer", new Chapter { Asks = true }, after: ["pay"]);

    private readonly SubmitOptions scoped = new() { BusinessScope = $"order/{Guid.NewGuid()}", Tenant = Tenant };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private RunClient Client => Get<RunClient>();

    [Fact]
    public async Task Cancels_the_run_straight_after_the_submission()
    {
        var (run, _) = await JoinAsync(Asks);

        await Client.CancelAsync(await Client.SubmitAsync(Asks, scoped, Stop), "ann", cancellationToken: Stop);

        (await EndAsync(run)).ShouldBe("cancelled");
    }

    [Fact]
    public async Task Reads_and_answers_through_the_client()
    {
        var (run, joined) = await JoinAsync(Asks);
        var effects = Get<EffectClient>();

        (await Client.GetQuestionsAsync(joined, Stop)).ShouldHaveSingleItem().RunId.ShouldBe(run);
        await Should.ThrowAsync<ArgumentException>(() => Client.AnswerAsync(joined, "ask", "approve", "text", "ann", Stop));
        await Client.AnswerAsync(joined, "ask", "approve", true, "ann", Stop);

        (await EndAsync(run)).ShouldBe("completed");
        (await effects.ListAsync(joined, cancellationToken: Stop)).ShouldNotBeEmpty();
        (await effects.JournalAsync(joined, cancellationToken: Stop)).ShouldNotBeEmpty();
        (await effects.VerifyAsync(joined, Stop)).ShouldBe(await effects.VerifyAsync(run, Stop));
    }

    [Fact]
    public async Task Shares_feed_cursors_with_the_run_and_its_other_ids()
    {
        var ((run, joined), (_, third)) = (await JoinAsync(Asks), await JoinAsync(Asks));
        await Client.CancelAsync(run, "ann", cancellationToken: Stop);
        await EndAsync(run);

        foreach (var (from, to) in new[] { (run, joined), (joined, run), (joined, third) })
        {
            var events = await Client.WatchAsync(from, cancellationToken: Stop).ToListAsync(Stop);
            (await Client.CheckFeedAsync(to, events[0].Cursor, Stop)).ShouldBe(FeedCheck.Open);
            (await Client.WatchAsync(to, events[0].Cursor, Stop).CountAsync(Stop)).ShouldBe(events.Count - 1);
            (await Client.CheckFeedAsync(Guid.NewGuid(), events[0].Cursor, Stop)).ShouldBe(FeedCheck.BadCursor);
        }
    }

    [Fact]
    public async Task Answers_and_runs_again_by_message_but_only_in_its_tenant()
    {
        var (run, joined) = await JoinAsync(Asks);
        var answer = new InputAnswered
        {
            RunId = joined,
            StepId = "ask",
            QuestionId = "approve",
            Answer = JsonSerializer.SerializeToElement(true),
            AnsweredBy = "ann",
        };
        var again = new SubmitRerun
        {
            RunId = Guid.CreateVersion7(),
            SourceRunId = joined,
            FromStep = "ask",
            RequestedBy = "ann",
        };

        await SendAsync(joined, answer, "blue");
        await Eventually.Until(
            async () => await fixture.Host.OneAsync("dead_letter", "detail", "group_id", joined) == $"There is no run {joined}.",
            MaxWait,
            "the refusal",
            Stop
        );
        await SendAsync(joined, answer);
        (await EndAsync(run)).ShouldBe("completed");
        await SendAsync(again.RunId, again);

        await QuestionAsync(again.RunId);
    }

    [Theory]
    [InlineData("client")]
    [InlineData("message")]
    [InlineData("monitor")]
    public async Task Cancels_and_compensates(string via)
    {
        var (run, joined) = await JoinAsync(
            Plan.Named("doubt")
                .Step("hold", "writer", new Chapter { Pays = true }, compensateWith: "writer")
                .Step("charge", "doubtful", after: ["hold"], pivot: true)
        );

        await (
            via switch
            {
                "client" => Client.CancelAsync(joined, "ann", cancellationToken: Stop),
                "message" => SendAsync(joined, new CancelRun { RunId = joined, RequestedBy = "ann" }),
                _ => OperateAsync("run.cancel", new { run = joined }, new { }),
            }
        );
        (await EndAsync(run)).ShouldBe("cancelled");
        await (
            via switch
            {
                "client" => Client.UndoAsync(joined, "ann", cancellationToken: Stop),
                "message" => SendAsync(joined, new UndoRun { RunId = joined, RequestedBy = "ann" }),
                _ => OperateAsync("run.undo", new { run = joined }, new { }),
            }
        );

        await Eventually.Until(async () => await Client.GetAsync(run, Stop) is { Compensated: ["hold"] }, MaxWait, "the refund", Stop);
        await OperateAsync("run.again", new { run = joined }, new { force = true });
    }

    [Fact]
    public async Task Reads_and_answers_through_the_monitor()
    {
        var (run, joined) = await JoinAsync(Asks);
        using var ann = fixture.Host.As("ann");

        (await ann.ReadAsync($"timers?run={joined}")).GetRawText().ShouldContain($"{run}");
        await OperateAsync(
            "run.answer",
            new
            {
                run = joined,
                step = "ask",
                question = "approve",
            },
            new { answer = true }
        );

        (await EndAsync(run)).ShouldBe("completed");
        foreach (var path in new[] { $"effects?run={joined}", $"runs/{joined}/audit", $"runs/{joined}/export", $"runs/{joined}/recording" })
            (await ann.ReadAsync(path)).GetRawText().ShouldContain($"{run}", customMessage: path);
    }

    [Fact]
    public async Task Starts_no_run_when_it_is_submitted_again_after_the_end()
    {
        var (run, joined) = await JoinAsync(Asks);
        await Client.CancelAsync(run, "ann", cancellationToken: Stop);
        await EndAsync(run);

        var message = await SendAsync(
            joined,
            new SubmitRun
            {
                RunId = joined,
                Plan = Asks,
                Requester = SubmissionBuilder.ThisProgram,
                BusinessScope = scoped.BusinessScope,
            }
        );

        await Eventually.Until(
            async () => await fixture.Host.OneAsync("inbox", "1", "message_id", message) is not null,
            MaxWait,
            "its delivery",
            Stop
        );
        (await fixture.Host.OneAsync("run", "status", "run_id", joined)).ShouldBeNull();
    }

    private T Get<T>()
        where T : notnull => fixture.Host.Services.GetRequiredService<T>();

    private async Task<string> EndAsync(Guid run) => (await Client.WaitAsync(run, MaxWait, Stop)).Status;

    private async Task QuestionAsync(Guid run) =>
        await Eventually.Until(async () => (await Client.GetQuestionsAsync(run, Stop)).Count == 1, MaxWait, "the question", Stop);

    private async Task<(Guid Run, Guid Joined)> JoinAsync(RunPlan plan)
    {
        await AcceptedAsync(plan);
        var second = await AcceptedAsync(plan);
        var run = second.JoinedRunId.ShouldNotBeNull();
        await QuestionAsync(run);
        return (run, second.RunId);
    }

    private async Task<RunInfo> AcceptedAsync(RunPlan plan)
    {
        var id = await Client.SubmitAsync(plan, scoped, Stop);
        await Eventually.Until(async () => await Client.GetAsync(id, Stop) is not null, MaxWait, "the acceptance", Stop);
        return (await Client.GetAsync(id, Stop))!;
    }

    private async Task<Guid> SendAsync(Guid run, object message, string tenant = Tenant)
    {
        var envelope = Get<EnvelopeFactory>().Root(run, tenant) with { RunId = run };
        await using var work = Get<IUnitOfWorkFactory>().Create();
        RunCommands.Send(work, message, envelope);
        await work.CommitAsync(Stop);
        return envelope.MessageId;
    }

    private async Task OperateAsync(string kind, object target, object parameters)
    {
        using var ann = fixture.Host.As("ann");
        using var answer = await ann.OperateAsync(
            new
            {
                kind,
                targets = new[] { target },
                parameters,
                reason = "a test",
            }
        );
        answer.IsSuccessStatusCode.ShouldBeTrue(await answer.Content.ReadAsStringAsync(Stop));
    }
}
