using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.AI;

namespace Research;

internal sealed record Note(string Text);

internal sealed record Outline([property: Length(1, 5)] string[] Questions);

internal sealed record Answer(string StepId, string QuestionId, bool Yes);

internal sealed record Review(bool Publish, string Reason);

internal static class Agents
{
    public static AgentContract<Note, Note> Lead { get; } = new("lead");
    public static AgentContract<Note, Note> Researcher { get; } = new("researcher");
    public static AgentContract<Note, Note> Publisher { get; } = new("publisher");
}

/// <summary>Plans the research, delegates its questions, and revises the report until it is published.</summary>
internal sealed class Lead(IChatClient model) : IAgent<Note, Note>
{
    private static readonly DecisionPlan Ballot = new()
    {
        Policy = "review",
        Question = "Publish?",
        Allow = "publish",
        Others = ["revise"],
    };

    public async Task<Note> ExecuteAsync(Note topic, AgentContext context, CancellationToken token)
    {
        var outline = await context.Ask<Outline>(model, [new(ChatRole.User, $"Ask three research questions on: {topic.Text}")]);
        var findings = await Task.WhenAll(
            outline.Questions.Select((text, i) => context.CallAsync($"q{i}", Agents.Researcher, new Note(text), token))
        );
        List<ChatMessage> chat =
        [
            .. findings.Select(finding => new ChatMessage(ChatRole.User, $"Finding: {finding.Text}")),
            new(ChatRole.User, $"Write a short report on: {topic.Text}"),
        ];
        await TakeCorrectionsAsync(TimeSpan.Zero);
        for (var round = 1; ; round++)
        {
            var draft = await model.WriteAsync(context, chat, $"Draft {round}");
            chat.Add(new(ChatRole.Assistant, draft.Text));
            if (await TakeCorrectionsAsync(TimeSpan.Zero))
                continue;
            try
            {
                var plan = Plan.Named("publish");
                plan.AddStep("publish", Agents.Publisher, draft, new() { Decision = Ballot });
                await context.CallAsync($"publish-{round}", plan, token);
                return draft;
            }
            catch (RunFailure refused)
            {
                context.Publish($"{refused.Run.Detail} Send a correction.", $"Draft {round} was not published");
                if (!await TakeCorrectionsAsync(TimeSpan.FromHours(1)))
                    throw new PermanentFailure("Nobody sent a correction within an hour.");
            }
        }

        async Task<bool> TakeCorrectionsAsync(TimeSpan wait)
        {
            var before = chat.Count;
            while (await context.ReceiveAsync<Note>("correction", chat.Count == before ? wait : TimeSpan.Zero, token) is { } correction)
                chat.Add(new(ChatRole.User, $"Write the report with this correction: {correction.Payload.Text}"));
            return chat.Count > before;
        }
    }
}

internal sealed class Researcher(IChatClient model) : IAgent<Note, Note>
{
    public Task<Note> ExecuteAsync(Note question, AgentContext context, CancellationToken token) =>
        model.WriteAsync(context, [new(ChatRole.User, $"Answer in one paragraph: {question.Text}")], question.Text);
}

internal sealed class Reviewer(IChatClient model) : IVoter
{
    public async Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken token)
    {
        var prompt = $"Review this report for {context.AgentType}. May it be published?\n{question.ReadSubject<Note>().Text}";
        var review = await context.Ask<Review>(model, [new(ChatRole.User, prompt)]);
        return VoteAnswer.For(review.Publish ? "publish" : "revise", confidence: 0.8, rationale: review.Reason);
    }
}

/// <summary>Publishes exactly the text that the reviewers and a person have approved, and only once.</summary>
internal sealed class Publisher : IAgent<Note, Note>
{
    private static readonly EffectTool Publish = new("publish", EffectClass.Idempotent) { Tier = "T1" };

    public async Task<Note> ExecuteAsync(Note report, AgentContext context, CancellationToken token)
    {
        if (!await context.AskPersonAsync<bool>("approve", new($"The reviewers approve. Publish this?\n\n{report.Text}"), token))
            throw new PermanentFailure("You rejected the draft.");
        var file = $"report-{context.RootRunId}.md";
        await context.Effect(Publish, report, (_, stop) => File.WriteAllTextAsync(file, report.Text, stop), context.Decision);
        context.Publish(file, "Published");
        return new Note(file);
    }
}
