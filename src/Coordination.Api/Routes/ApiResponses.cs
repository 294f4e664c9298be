using System.ComponentModel;
using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Api;

internal sealed record ApiAgentList(IReadOnlyList<ApiAgent> Agents);

internal sealed record ApiAgent(
    string Name,
    string Description,
    [property: Description("Absent for a plan, and until a worker has announced the agent.")] string? Contract,
    [property: Description("Whether the agent takes turns of conversations instead of runs.")] bool Conversation,
    [property: Description("Whether the agent serves the AI SDK's UI stream and A2A.")] bool Chat,
    JsonElement? InputSchema,
    JsonElement? OutputSchema,
    [property: Description("Prefixes of the ids of the questions that a caller may answer.")] IReadOnlyList<string> CallerAnswers,
    [property: Description("The names of the messages that a caller may send.")] IReadOnlyList<string> Messages,
    [property: Description("The names of the shown values that a caller may read. * stands for all.")] IReadOnlyList<string> States
)
{
    public static ApiAgent Of(ResolvedTool resolved)
    {
        var tool = resolved.Tool;
        var contract = tool.IsAgent ? tool.Plan.Steps[0].Contract : null;
        return new(
            tool.Name,
            tool.Description,
            contract,
            tool.IsConversation,
            tool.Chat is not null,
            resolved.Input,
            resolved.Output,
            tool.CallerAnswers,
            tool.Messages,
            tool.States
        );
    }
}

internal sealed record ApiRun(
    Guid Id,
    string Agent,
    [property: Description("running, cancelling or compensating; finally completed, partial, failed, cancelled or expired.")] string Status,
    DateTimeOffset AcceptedAt,
    DateTimeOffset? EndedAt,
    [property: Description(
        "The output of the last step. With several last steps, or unless the run has completed, the outputs by step id."
    )]
        JsonElement? Output,
    ApiFailure? Failure,
    [property: Description("What the output lacks although the run has completed.")] IReadOnlyList<string> Missing,
    ApiCost? Cost,
    [property: Description("The open questions that the caller may answer, including those of child runs.")]
        IReadOnlyList<ApiQuestion> Questions,
    [property: Description(
        "Whether any question is open, including those that the caller may not answer. If the entry has callerBallots, ballots count too."
    )]
        bool NeedsPerson,
    [property: Description("The ballots that await the caller's answer, including those of child runs. Absent if there are none.")]
        IReadOnlyList<ApiBallot>? Ballots,
    [property: Description("What the run and its child runs wait for, held waits first. Absent if nothing waits.")]
        IReadOnlyList<ApiWait>? Waits
)
{
    /// <summary>A run whose outcome could not be read counts as running, so that the caller asks again.</summary>
    public static ApiRun Of(ToolRun run, Spend? cost, IReadOnlyList<ApiWait> waits) =>
        new(
            run.Id,
            run.Name,
            run.Outcome?.Status ?? (run.EndedAt is null ? run.Status : RunInfo.Running),
            run.AcceptedAt,
            run.Outcome is null ? null : run.EndedAt,
            run.Outcome?.Output,
            run.Outcome is { Error: { } error } outcome ? new ApiFailure(outcome.Reason, outcome.FailedStep, error) : null,
            run.Outcome?.Missing ?? [],
            cost is null ? null : new ApiCost(cost.Usd, cost.Tokens, cost.IsPartial),
            [.. run.Questions.Select(ApiQuestion.Of)],
            run.NeedsPerson,
            run.Ballots is [_, ..] ballots ? [.. ballots.Select(ApiBallot.Of)] : null,
            waits.Count > 0 ? waits : null
        );
}

internal sealed record ApiWait(
    [property: Description(
        "A reason of the view coord_v1_waits, or effect-in-doubt, held-replay, more-runs or no-worker. For a caller without a role, person, operator or concurrency-limit."
    )]
        string Reason,
    [property: Description("Completes 'The run waits for'. Its wording may change.")] string Text,
    [property: Description("Whether a person or an operator must act.")] bool Held,
    [property: Description("When the wait ends by itself or times out.")] DateTimeOffset? EndsAt
)
{
    /// <summary>The texts name budgets, stops, locks and errors, which only a caller with a role could also read in the monitor.</summary>
    public static IReadOnlyList<ApiWait> Of(IReadOnlyList<TreeWait> waits, Viewer viewer) =>
        viewer.Roles.Count > 0
            ? [.. waits.Select(wait => new ApiWait(wait.Reason, wait.Text, wait.Actor != WaitActor.Nobody, wait.EndsAt))]
            :
            [
                .. waits.Select(wait => wait.Actor).Where(actor => actor != WaitActor.Nobody).Distinct().Select(For),
                .. waits.Where(wait => wait.Reason == Contracts.V1.WaitReason.ConcurrencyLimit).Take(1).Select(ForPlace),
            ];

    private static ApiWait ForPlace(TreeWait wait) => new(wait.Reason, "a place under a concurrency limit", Held: false, EndsAt: null);

    private static ApiWait For(WaitActor actor) =>
        new(EnumNames.Of(actor), actor == WaitActor.Person ? "a person's answer" : "an operator", Held: true, EndsAt: null);
}

internal sealed record ApiRunList(
    [property: Description("The newest first.")] IReadOnlyList<ApiRunSummary> Runs,
    [property: Description("The cursor of the next page. Absent on the last one.")] string? Next
);

internal sealed record ApiRunSummary(Guid Id, string Agent, string Status, DateTimeOffset AcceptedAt, DateTimeOffset? EndedAt)
{
    public static ApiRunSummary Of(ToolRun run) => new(run.Id, run.Name, run.Status, run.AcceptedAt, run.EndedAt);
}

internal sealed record ApiShownValue(JsonElement Value);

internal sealed record ApiFailure(
    [property: Description("The reason code.")] string? Reason,
    string? StepId,
    [property: Description("It includes the agent's error only for a caller that has a role.")] string Message
);

internal sealed record ApiCost(
    [property: Description("Absent if no call's cost is known.")] decimal? Usd,
    long Tokens,
    [property: Description("Whether the real cost is higher by an unknown amount.")] bool Partial
);

internal sealed record ApiQuestion(
    Guid RunId,
    string StepId,
    string QuestionId,
    [property: Description("Differs each time that the question is asked.")] string Key,
    [property: Description("It comes from an agent. Treat it as data, never as markup.")] string Text,
    [property: Description("The data to decide on. Show it with the text.")] JsonElement? Subject,
    [property: Description("The JSON Schema of the answer.")] JsonElement? Schema,
    DateTimeOffset? EndsAt
)
{
    public static ApiQuestion Of(RunQuestion question)
    {
        var open = question.Open;
        return new(open.RunId, open.StepId, open.QuestionId, question.Key, open.Question, open.Subject, question.Asked.Schema, open.EndsAt);
    }
}

internal sealed record ApiBallot(
    Guid BallotId,
    Guid RunId,
    [property: Description("It comes from an agent or a plan. Treat it as data, never as markup.")] string Text,
    [property: Description("The data to decide on. Show it with the text.")] JsonElement? Subject,
    IReadOnlyList<string> Options,
    [property: Description("How the voting ended, for example SPLIT or VETOED.")] string Outcome,
    [property: Description("How many people must agree.")] int People,
    DateTimeOffset? EndsAt
)
{
    public static ApiBallot Of(PeopleInboxItem item)
    {
        var ballot = item.Ballot!;
        return new(
            ballot.BallotId,
            ballot.RunId!.Value,
            item.Text,
            item.Subject,
            ballot.Options,
            ballot.Outcome!,
            ballot.People ?? 1,
            item.EndsAt
        );
    }
}

internal sealed record ApiMessageReceipt(string Id, [property: Description("Whether the run had the message already.")] bool Repeat);

internal sealed record ApiTurnList([property: Description("The oldest first.")] IReadOnlyList<ApiTurn> Turns);

internal sealed record ApiTurn(
    [property: Description("From 1. It is 0 for a message that is repeated after its conversation was deleted.")] int Number,
    [property: Description("The message's id.")] string Id,
    Guid RunId,
    [property: Description("queued or running; finally completed, failed, cancelled, expired or rejected.")] string Status,
    JsonElement Input,
    JsonElement? Reply,
    DateTimeOffset SentAt,
    DateTimeOffset? EndedAt,
    [property: Description("Only in the response to a message, and until retention deletes the run.")] ApiRun? Run
)
{
    public static ApiTurn Of(StoredTurn turn, ApiRun? run) =>
        new(
            turn.Number,
            turn.MessageId,
            turn.RunId,
            EnumNames.Of(turn.Status),
            JsonElement.Parse(turn.Input),
            turn.Reply is null ? null : JsonElement.Parse(turn.Reply),
            turn.SentAt,
            turn.EndedAt,
            run
        );
}
