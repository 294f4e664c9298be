using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Deployment;

public sealed class When_a_turn_is_replayed : IDisposable
{
    private static readonly AgentContract<Line, Line> Contract = new("chat");

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("turns-");
    private readonly CancellationToken cancellationToken = TestContext.Current.CancellationToken;

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task It_starts_from_its_own_history_and_state_or_says_why_not()
    {
        await using var test = await CoordinationTestHost.StartAsync(c => c.Services.AddAgent<Chat>("chat"));
        var (chat, exporter) = (test.Runs.Conversation(Contract, "ada"), test.Services.GetRequiredService<StepReplays>().Exporter);
        var viewer = Monitor.Viewer.AtCommandLine("test");
        await chat.SendAsync(new("one"), "1");
        var second = await chat.SendAsync(new("two"), "2");
        var waiting = await chat.SendAsync(new("ask"), "3");
        var queued = await chat.SendAsync(new("four"), "4");
        await test.AdvanceAsync(TimeSpan.FromMinutes(1));

        await exporter.ExportUnfinishedAsync(folder.FullName, null, viewer, cancellationToken);
        var report = await DeploymentCheck.RunAsync(folder.FullName, services => services.AddAgent<Chat>("chat"));
        report.Steps.Select(step => step.Outcome).ShouldBe([StepOutcome.Resumes, StepOutcome.CanStart], ignoreOrder: true, $"{report}");

        await test.AnswerAsync(waiting, "sure", true);
        (await test.RunToEndAsync(queued)).Value.Text.ShouldBe("one two ask four 4");
        (await (await ExportAsync()).ReplayAsync(new Chat())).Text.ShouldBe("one two 2");

        await test.RunToEndAsync(await chat.SendAsync(new("forget"), "5"));
        (await Should.ThrowAsync<ArgumentException>(ExportAsync)).Message.ShouldContain("was replaced");

        var random = await chat.SendAsync(new("random"), "6");
        (await Should.ThrowAsync<InvalidOperationException>(() => test.RunToEndAsync(random))).Message.ShouldContain("differs");

        async Task<TestAgentContext> ExportAsync()
        {
            var (run, file) = (
                await exporter.ExportAsync(second, null, viewer, cancellationToken),
                Path.Combine(folder.FullName, "turn.json")
            );
            await Client.RecordingFolder.WriteAsync(file, Client.RecordingFile.Of(run), cancellationToken);
            return TestAgentContext.FromExport(file, "chat");
        }
    }

    private sealed record Line(string Text);

    private sealed class Chat : IAgent<Line, Line>
    {
        public async Task<Line> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken)
        {
            var (history, count) = (context.Conversation.History, context.Conversation.State<int>());
            history.Add(new(ChatRole.User, input.Text == "random" ? $"{Guid.NewGuid()}" : input.Text));
            count.Set(count.Value + 1);
            var text = $"{string.Join(' ', history)} {count.Value}";
            if (input.Text == "ask")
                await context.AskPersonAsync<bool>("sure", new(text), cancellationToken);
            if (input.Text == "forget")
                history.Clear();
            return new(text);
        }
    }
}
