using System.Text.Json;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Monitor.Tests.Runs;

[Trait("req", "OPS-01")]
public abstract class When_a_transcript_is_read
{
    private const string Reader = "viewer,payload-reader";

    private protected async Task Each_message_stands_once_and_each_tool_call_has_its_result(WireFormat format)
    {
        await using var provider = ScriptedProvider.Start(SupportAgent.Script);
        await using var host = await StartAsync(setting => setting.Services = all => SupportAgent.AddTo(all, provider.Client(format)));
        var run = await host.RunAsync(
            Plan.Named("ticket")
                .Step("again", "discreet", inputFrom: new Dictionary<string, string> { ["text"] = "first#/text" })
                .Step("first", "support", new Ticket("Please refund me.", Levels: 0))
                .Step("tree", "support", new Ticket("Hello.", Levels: 2), after: ["again"])
        );

        (await host.TextAsync($"runs/{run}/transcript")).Status.ShouldBe(403);
        (await host.TextAsync($"runs/{run}/transcript?step=none", Reader)).Status.ShouldBe(404);
        var page = await ReadAsync<TranscriptPage>(host, $"runs/{run}/transcript?limit=2");
        page.Rows.Select(step => step.StepId).ShouldBe(["first", "again"]);
        (await host.GetAsync($"runs/{run}/audit")).GetRawText().ShouldContain($"transcript of run {run}");
        page.Rows[1].Payloads[0].Body!.Value.GetProperty("text").GetString().ShouldBe(SupportAgent.Answer);
        foreach (var step in page.Rows)
        {
            var calls = step.Entries.Select(entry => entry.Call).OfType<TranscriptCall>().ToList();
            var parts = calls.SelectMany(call => call.Prompt.Concat(call.Answer)).SelectMany(message => message.Parts).ToList();
            step.Entries.Select(entry => entry.Tool?.Name).OfType<string>().ShouldBe(["log@1"]);
            parts
                .Where(part => part.Tool is not null)
                .Select(part => $"{part.Tool!.Name} {part.Tool.Result} {part.Tool.Outcome?.Status}")
                .ShouldBe([
                    .. Enumerable.Range(1, 17).Select(order => $$"""find {"state":"<shipped {{order}}>"} succeeded"""),
                    "refund paid 4990 for 17 succeeded",
                ]);
            var isKept = step.StepId == "first";
            string?[] texts =
            [
                isKept ? "Please refund me." : null,
                format == WireFormat.Anthropic ? SupportAgent.Reasoning : null,
                SupportAgent.Answer,
            ];
            parts.Select(part => part.Text).OfType<string>().ShouldBe(texts.OfType<string>());
            calls.Count(call => call.Instructions == SupportAgent.Instructions).ShouldBe(isKept ? 1 : 0);
            calls[0].Options.ShouldBe(isKept ? "tools: find, refund; max output tokens: 4000" : null);
            calls
                .Select(call => call.PromptNote)
                .Distinct()
                .ShouldBe([isKept ? null : JournaledPrompt.Missing(PromptGap.OptionOff).Explanation]);
            (calls.Count, calls[^1].FinishReason, calls[^1].Outcome!.CostMicroUsd).ShouldBe((19, "stop", 600));
        }
        var rest = await ReadAsync<TranscriptPage>(host, $"runs/{run}/transcript?after={page.Next}");
        (rest.Rows.Single().Entries[^1].Call!.FinishReason, rest.Next).ShouldBe(("length", null));
        (await ReadAsync<TranscriptPage>(host, $"runs/{run}/transcript?step=tree&at=1")).Rows.Single().Entries.ShouldBeEmpty();

        // The released route still returns whole prompts.
        var contents = await ReadAsync<StepContents>(host, $"runs/{run}/steps/first/contents");
        var last = contents.Calls[^2].Asked!.Value;
        last.EnumerateObject().Select(member => member.Name).ShouldBe(["model", "provider", "endpoint", "typedAnswers", "prompt"]);
        last.GetProperty("prompt").GetProperty("messages").GetArrayLength().ShouldBe(format == WireFormat.OpenAIResponses ? 1 : 37);

        var below = (await ReadAsync<Descendants>(host, $"runs/{run}/descendants")).Rows;
        below.Select(row => (row.Run.Call, row.Children, row.Cost!.MicroUsd)).ShouldBe([("level-2", 1, 1_200), ("level-1", 0, 600)]);
        below[1].ParentRunId.ShouldBe(below[0].Run.RunId);
        (await ReadAsync<Descendants>(host, $"runs/{run}/descendants?at=1")).Rows.ShouldBeEmpty();
    }

    private protected abstract Task<MonitorHost> StartAsync(Action<HostSetting> set);

    private static async Task<T> ReadAsync<T>(MonitorHost host, string path) =>
        (await host.GetAsync(path, Reader)).Deserialize<T>(JsonSerializerOptions.Web)!;
}

public sealed class When_a_transcript_is_read_from_a_file : When_a_transcript_is_read
{
    [Theory, InlineData(WireFormat.Anthropic), InlineData(WireFormat.OpenAIResponses)]
    public Task Each_message_stands_once_with_tool_results_and_child_runs(WireFormat format) =>
        Each_message_stands_once_and_each_tool_call_has_its_result(format);

    private protected override Task<MonitorHost> StartAsync(Action<HostSetting> set) => MonitorHost.EmbeddedAsync(set);
}

[Trait("needs", "servers")]
public sealed class When_a_transcript_is_read_from_servers : When_a_transcript_is_read
{
    [Fact]
    public Task Each_message_stands_once_with_tool_results_and_child_runs() =>
        Each_message_stands_once_and_each_tool_call_has_its_result(WireFormat.OpenAIChat);

    private protected override Task<MonitorHost> StartAsync(Action<HostSetting> set) =>
        MonitorHost.OnServersAsync(TestContext.Current.CancellationToken, set);
}
