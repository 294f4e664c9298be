using System.Globalization;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using static Coordination.Monitor.Tests.Replay.Recorder;

namespace Coordination.Monitor.Tests.Replay;

/// <summary>An export has everything that a step received, from either database.</summary>
[Trait("req", "TRC-06")]
public abstract class ExportContract(Recorder recorder)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_of_twelve_steps_replays_without_a_request_or_an_effect()
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.AssistantTurns == 0
                ? Reply.Of(new ReasoningItem("Look first."), new ToolCallItem("find"), new ToolCallItem("pay", """{"cents":4990}"""))
                : Reply.Text($"Zoë <{Guid.NewGuid()}>")
        );
        var calls = 0;
        Func<Order, AgentContext, Task<string>> Code(IChatClient model) =>
            async (order, context) =>
            {
                var find = context.ReadTool(() => new { stock = Interlocked.Increment(ref calls) }, "find");
                var pay = AIFunctionFactory.Create((int cents) => $"paid {cents}, receipt {Interlocked.Increment(ref calls)}", "pay");
                var options = new ChatOptions
                {
                    Tools = [find, context.Tool(pay, new EffectTool("pay", EffectClass.Irreversible) { Once = true })],
                };
                var prompt = $"At {context.Now():O}, case {context.NewId()}, luck {context.NextRandom()}: {order.Text}";
                return (await context.ToolLoop(model).GetResponseAsync(prompt, options, Cancel)).Text;
            };
        var formats = ScriptedProvider.Formats;
        var plan = Plan.Named("twelve");
        for (var i = 0; i < 12; i++)
        {
            var from = i == 0 ? null : new Dictionary<string, string> { ["text"] = $"s{i - 1}#/text" };
            var code = recorder.Define(Code(provider.Client(formats[i % 3]))).Code;
            plan.Step($"s{i}", i % 2 == 0 ? "agent" : "terse", new { code }, inputFrom: from);
        }

        var file = await recorder.ExportAsync(await recorder.Host.RunAsync(plan));
        (provider.Requests.Count, calls).ShouldBe((24, 24));

        for (var i = 0; i < 12; i++)
        {
            var recorded = RecordedText(file, $"s{i}");
            (await ReplayAsync(file, Code(TestAgentContext.OfflineModel), $"s{i}")).ShouldBe(recorded);
            (await ReplayAsync(file, Code(provider.Client(formats[i % 3])), $"s{i}")).ShouldBe(recorded);
        }

        (provider.Requests.Count, calls).ShouldBe((24, 24));
    }

    [Fact]
    public async Task Answers_child_runs_records_sleeps_and_large_values_replay_as_they_were()
    {
        var large = new string('x', 1_100_000);
        var child = recorder.Define((order, _) => Task.FromResult($"{Guid.NewGuid()}{order.Text}"), large[..300_000]);
        async Task<string> Code(Order order, AgentContext context)
        {
            var account = context.Record<Said>("account");
            var page = await context.Read("fetch", null, _ => NotInReplay(context, large));
            var below = await context.CallAsync<Said>("research", "agent", child, Cancel);
            await context.SleepAsync(TimeSpan.FromMilliseconds(5), Cancel);
            var amount = context.AskPerson<int>("amount", "How much?");
            var seen = $"{account.Value?.Text} v{account.Version}";
            account.Set(new Said("after"));
            return string.Create(CultureInfo.InvariantCulture, $"{seen} {amount} {page.Length} {order.Text.Length} {below.Text}");
        }

        Task WriteAsync(string text) =>
            recorder.Host.RunAsync(
                Plan.Named("write")
                    .Step(
                        "step",
                        "agent",
                        recorder.Define(
                            (_, context) =>
                            {
                                context.Record<Said>("account").Set(new Said(text));
                                return Task.FromResult("");
                            }
                        )
                    )
                    .Records("account")
            );
        var runs = recorder.Host.Runs;
        await WriteAsync("before");
        var run = await runs.SubmitAsync(
            Plan.Named("all").Step("step", "agent", recorder.Define(Code, large)).Records("account"),
            null,
            Cancel
        );
        await Eventually.Until(async () => (await runs.GetQuestionsAsync(run, Cancel)).Count > 0, TimeSpan.FromMinutes(1), "the question");
        var waiting = await recorder.ExportAsync(run);
        await runs.AnswerAsync(run, "step", "amount", 17, "ada", Cancel);
        await runs.WaitAsync(run, TimeSpan.FromMinutes(1), Cancel);
        await WriteAsync("later");
        var file = await recorder.ExportAsync(run);

        var replayed = await ReplayAsync(file, Code);

        replayed.ShouldStartWith("before v1 17 1100000 1100000 ");
        replayed.ShouldBe(RecordedText(file));
        (await Should.ThrowAsync<InputRequiredException>(ReplayAsync(waiting, Code))).QuestionId.ShouldBe("amount");
    }

    [Fact]
    public async Task Only_payload_readers_export_and_the_audit_log_records_it()
    {
        var run = await recorder.Host.RunAsync(Plans.Review("ticket"));

        (await recorder.Host.TextAsync($"runs/{run}/recording", "viewer,operator,approver,admin")).Status.ShouldBe(403);
        (await recorder.Host.TextAsync($"runs/{run}/recording?step=none", "payload-reader")).Status.ShouldBe(404);
        var file = await recorder.Host.GetAsync($"runs/{run}/recording?step=plan", "payload-reader");

        file.GetProperty("run").GetProperty("steps").GetArrayLength().ShouldBe(1);
        (await recorder.Host.TextAsync($"runs/{run}/audit")).Text.ShouldContain($"export for replay of step plan of run {run}");
    }
}

public sealed class ExportsOnSqlite(Recorder recorder) : ExportContract(recorder), IClassFixture<Recorder>;

[Trait("needs", "servers")]
public sealed class ExportsOnServers(RecorderOnServers recorder) : ExportContract(recorder), IClassFixture<RecorderOnServers>;
