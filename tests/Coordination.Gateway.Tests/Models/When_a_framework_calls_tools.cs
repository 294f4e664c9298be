using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Models;

[Trait("tier", "wide")]
public sealed class When_a_framework_calls_tools(ModelHosts hosts) : IClassFixture<ModelHosts>
{
    private static readonly AgentContract<Job, string> Clerk = new("clerk");
    private static readonly AgentContract<Job, string> Mailer = new("mailer");

    public static TheoryData<string> FrameworkNames => [.. Sdk.Frameworks.Keys];

    public static MatrixTheoryData<string, bool> Frameworks => new(Sdk.Frameworks.Keys, [false, true]);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Frameworks))]
    public async Task Parallel_calls_wait_for_approval_and_nothing_is_paid_twice(string framework, bool streams)
    {
        var (host, run) = await StartAsync(
            framework,
            streams,
            Reply.Of(new TextItem("Let me see."), LookUp(1), LookUp(2), LookUp(1)),
            Reply.Of(Refund(1, 900), Refund(2, 100)),
            Reply.Of(Refund(2, 100), LookUp(1))
        );

        await AnswerAsync(host, run, approves: true);

        (await host.Test.RunToEndAsync(run, Token)).Value.ShouldBe("Done.");
        host.Requests.Length.ShouldBe(4);
        host.Requests[0].Tools.Single(tool => tool.Name == "refund").Schema!["properties"]!
            .AsObject()
            .Select(one => one.Key)
            .ShouldBe(["order", "cents"]);
        var results = host.Requests[^1].ToolCalls.Select(call => call.Result).ToList();
        results[2].ShouldBe(results[0], "Equal calls of one answer are one call.");
        results[6].ShouldNotBe(results[0], "A later answer reads again.");
        results[5].ShouldStartWith(EffectFunction.NotRepeated);
        var paid = (await host.TranscriptAsync(run.RunId))
            .SelectMany(entry => entry.Call?.Answer ?? [])
            .SelectMany(message => message.Parts)
            .Where(part => part.Tool is { Name: "refund", Tries: > 0 });
        paid.Select(part => (part.Tool!.Arguments!.Value.GetProperty("cents").GetInt32(), part.Tool.Tries)).ShouldBe([(900, 1), (100, 1)]);
        results[3].ShouldContain("true", Case.Insensitive, "The function gets the effect's key.");
    }

    [Theory]
    [MemberData(nameof(Frameworks))]
    public async Task The_model_is_told_of_a_rejection(string framework, bool streams)
    {
        var (host, run) = await StartAsync(framework, streams, Reply.Of(Refund(1, 900)));

        await AnswerAsync(host, run, approves: false);

        await host.Test.RunToEndAsync(run, Token);
        host.Requests[^1].ToolCalls.ShouldHaveSingleItem().Result.ShouldBe(EffectFunction.Rejected);
    }

    [Theory]
    [MemberData(nameof(FrameworkNames))]
    public async Task A_pinned_MCP_tool_is_approved_and_called_once(string framework)
    {
        using var target = new Parity.Target();
        var send = Reply.ToolCall("mail_send", $"{new JsonObject { ["port"] = target.Port, ["to"] = "room 900" }}");
        var host = await hosts.OfAsync(Sdk.Frameworks[framework], request => request.ToolCalls is [] ? send : Reply.Text("Done."));
        var run = await host.Test.Runs.SubmitAsync(Mailer, new(Streams: false), cancellationToken: Token);

        await AnswerAsync(host, run, approves: true);

        (await host.Test.RunToEndAsync(run, Token)).Value.ShouldBe("Done.");
        target.Acts.ShouldBe(["mail room 900"]);
        host.Requests[0].Tools.ShouldHaveSingleItem().Schema!["properties"]!.AsObject().Select(one => one.Key).ShouldBe(["port", "to"]);
        host.Requests[^1].ToolCalls.ShouldHaveSingleItem().Result.ShouldBe("sent to room 900");
    }

    private static ToolCallItem LookUp(int order) => new("look_up", $"{new JsonObject { ["order"] = order }}");

    private static ToolCallItem Refund(int order, int cents) => new("refund", $"{new JsonObject { ["order"] = order, ["cents"] = cents }}");

    private static async Task AnswerAsync(ModelHost host, RunHandle<string> run, bool approves)
    {
        await host.Test.AdvanceAsync(TimeSpan.Zero, Token);
        var question = (await host.Test.Runs.GetQuestionsAsync(run.RunId, Token)).ShouldHaveSingleItem();
        question.Question.ShouldContain("900");
        await host.Test.AnswerAsync(run.RunId, question.QuestionId, approves, Token);
    }

    private async Task<(ModelHost, RunHandle<string>)> StartAsync(string framework, bool streams, params Reply[] replies)
    {
        var left = new Queue<Reply>(replies);
        var host = await hosts.OfAsync(Sdk.Frameworks[framework], _ => left.TryDequeue(out var next) ? next : Reply.Text("Done."));
        return (host, await host.Test.Runs.SubmitAsync(Clerk, new(streams), cancellationToken: Token));
    }

    private sealed record Job(bool Streams);
}
