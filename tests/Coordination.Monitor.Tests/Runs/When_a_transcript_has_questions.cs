using System.Text.Json;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Runs;

[Trait("req", "OPS-01")]
public sealed class When_a_transcript_has_questions
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_answer_follows_the_attempt_that_asked_and_an_approval_names_its_call()
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.AssistantTurns < 2 ? Reply.ToolCall("refund", """{"order":17,"cents":4990}""") : Reply.Text("Paid.")
        );
        await using var host = await MonitorHost.EmbeddedAsync(setting =>
            setting.Services = all =>
                all.AddSingleton(new Prompt()).AddSingleton(provider.Client(WireFormat.OpenAIChat)).AddAgent<RefundAgent>("refunds")
        );
        var run = await host.Runs.SubmitAsync(
            Plan.Named("ticket").Step("one", "refunds", new Ticket("Refund.")),
            cancellationToken: Cancel
        );
        var answered = new HashSet<string>();
        foreach (var (answer, by) in new[] { (false, "support"), (true, "finance"), (true, "lead") })
        {
            string? id = null;
            await Eventually.Until(
                async () => (await host.Runs.GetQuestionsAsync(run, Cancel)) is [var open] && answered.Add(id = open.QuestionId),
                MaxWait,
                "the next question",
                Cancel
            );
            await host.Runs.AnswerAsync(run, "one", id!, answer, by, Cancel);
        }
        (await host.Runs.WaitAsync(run, MaxWait, Cancel)).Status.ShouldBe("completed");

        var page = await host.GetAsync($"runs/{run}/transcript", "viewer,payload-reader");

        var entries = page.Deserialize<TranscriptPage>(JsonSerializerOptions.Web)!.Rows.Single().Entries;
        entries
            .Select(entry =>
                entry.Answer is { } one ? $"{one.By}: {one.Value} to {one.ToolCall ?? one.QuestionId}" : $"call {entry.Call?.Number}"
            )
            .ShouldBe([
                "call 1",
                """support: False to refund with {"cents":4990,"order":17}""",
                "call 2",
                """finance: True to refund with {"cents":4990,"order":17}""",
                "call 3",
                "lead: True to close",
            ]);
        entries[^1].Note.ShouldBe("The question 'close' was answered by lead.");
        entries[^1].Answer!.Question.ShouldBe("May I close the ticket?");
        entries[0].Call!.Answer[0].Parts[^1].Tool.ShouldNotBeNull("a rejected request keeps its card");
        (entries[2].Attempt, entries[2].Call!.Answer[0].Parts[^1].Tool!.Attempt).ShouldBe((2, 3));
    }

    [Theory, InlineData(4990, false), InlineData(4990, true), InlineData(100, false), InlineData(100, true)]
    public async Task A_refund_appears_once_whether_the_prompt_was_edited_before_or_after_it(int cents, bool keepsPrompts)
    {
        var prompt = new Prompt();
        await using var provider = ScriptedProvider.Start(request =>
            request.AssistantTurns == 0 ? Reply.ToolCall("refund", $$"""{"order":17,"cents":{{cents}}}""") : Reply.Text("Paid.")
        );
        await using var host = await MonitorHost.EmbeddedAsync(setting =>
        {
            // Later defaults keep the answer, so the model would be asked only once.
            setting.Defaults = "0.6";
            setting.Services = all =>
                all.AddSingleton(prompt)
                    .AddSingleton(provider.Client(WireFormat.OpenAIChat))
                    .AddAgent<RefundAgent>("refunds", agent => (agent.KeepPrompts, agent.StrictReplay) = (keepsPrompts, false));
        });
        var run = await host.Runs.SubmitAsync(
            Plan.Named("ticket").Step("one", "refunds", new Ticket("Refund.")),
            cancellationToken: Cancel
        );
        for (string? id = null; id != "close"; )
        {
            var answered = id;
            await Eventually.Until(
                async () => await host.Runs.GetQuestionsAsync(run, Cancel) is [var open] && (id = open.QuestionId) != answered,
                MaxWait,
                "the next question",
                Cancel
            );
            prompt.Text = "Be kind.";
            await host.Runs.AnswerAsync(run, "one", id!, true, "lead", Cancel);
        }
        (await host.Runs.WaitAsync(run, MaxWait, Cancel)).Status.ShouldBe("completed");

        var page = await host.GetAsync($"runs/{run}/transcript", "viewer,payload-reader");

        var entries = page.Deserialize<TranscriptPage>(JsonSerializerOptions.Web)!.Rows.Single().Entries;
        var messages = entries.SelectMany(entry => entry.Call?.Prompt.Concat(entry.Call.Answer) ?? []);
        var parts = messages.SelectMany(message => message.Parts).ToList();
        parts.Where(part => part.Tool is not null).ShouldHaveSingleItem().Tool!.Tries.ShouldBe(1);
        parts.Single(part => part.Kind == "other").Text.ShouldStartWith("Requests the same call of refund");
    }

    private sealed class Prompt
    {
        public string Text { get; set; } = "Be brief.";
    }

    private sealed class RefundAgent(IChatClient model, Prompt prompt) : IAgent<Ticket, bool>
    {
        public async Task<bool> ExecuteAsync(Ticket input, AgentContext context, CancellationToken cancellationToken)
        {
            var refund = context.Tool(
                AIFunctionFactory.Create((int order, int cents) => $"paid {cents} for {order}", "refund"),
                new EffectTool("refund", EffectClass.Keyed) { Scope = ["order"] },
                new ToolApproval((int cents) => cents > 500)
            );
            using var loop = context.ToolLoop(model, new ModelPrice(3_000_000, 15_000_000));
            await loop.GetResponseAsync(
                input.Text,
                new ChatOptions
                {
                    Instructions = prompt.Text,
                    Tools = [refund],
                    MaxOutputTokens = 100,
                },
                cancellationToken
            );
            return context.AskPerson<bool>("close", "May I close the ticket?");
        }
    }
}
