using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Why an answer is rejected.</summary>
/// <param name="Problem">For the model and for people to read.</param>
/// <param name="ProviderCode">Set if the provider reports an incomplete answer, which a repair prompt would not change.</param>
internal sealed record Rejection(string Problem, string? ProviderCode = null)
{
    /// <summary>Whether the model was told of this problem already, so that it gets no repair prompt.</summary>
    public bool IsRepeated { get; init; }
}

/// <summary>
/// Asks until an answer passes its check. Each model of a chain gets one repair prompt, and then the next one is asked. The journaled client learns from
/// <see cref="Current"/> which model to start with, also below a tool loop.
/// </summary>
internal sealed class AnswerCheck(EffectSession session, JournaledChatClient? client, ChatOptions? options)
{
    private static readonly AsyncLocal<AnswerCheck?> Ambient = new();

    private readonly EffectScope? scope = EffectScope.Current;
    private readonly int failedBefore = session.Models.Failed;
    private Action<bool?>? report;
    private ReceivedAnswer? received;
    private string? firstPromptHash;
    private (int Index, bool HasNext) answeredBy;

    /// <summary>The first model that may still answer, and why those before it may not.</summary>
    public (int Index, string? Cause) From { get; private set; }

    /// <summary>Chooses between tools and the response format; null if every iteration has the agent's options.</summary>
    public TypedIterations? Iterations { get; init; }

    /// <summary>False if the code has no check, and only follows the verdicts in the history.</summary>
    public bool IsActive { get; init; } = true;

    /// <summary>The agent's stream, even if it gets no part before the check.</summary>
    public AnswerStream? Stream { get; init; }

    /// <summary>The check that waits for this client's answer; null if there is none. A call inside a tool is no part of it.</summary>
    public static AnswerCheck? Current(JournaledChatClient caller) => Ambient.Value is { } check && check.Covers(caller) ? check : null;

    /// <summary>Takes the way to tell the answering backend the verdict. A replayed answer has none, so it does not count twice.</summary>
    public void ReportTo(Action<bool?>? backend)
    {
        report?.Invoke(null);
        report = backend;
    }

    /// <summary>
    /// Notes the answer of a call that has not ended yet. A check in another process runs now, so that its duration cannot change the order of results.
    /// </summary>
    public async Task ReceiveAsync(PendingCall call, ChatResponse response)
    {
        firstPromptHash ??= call.Request.Hash;
        var answer = received = new ReceivedAnswer(session, call);
        if (answer.Recorded is null && client?.GetService<CheckedChatClient>()?.Remote is { } remote)
        {
            answer.Remote = await remote(response, call.Token);
        }
    }

    /// <summary>Returns the answer that is to be judged, which is the last one of a tool loop.</summary>
    public ReceivedAnswer TakeAnswer() => Interlocked.Exchange(ref received, null) ?? new(session, call: null);

    public void AnsweredBy(int index, bool hasNext, string? cause) => (answeredBy, From) = ((index, hasNext), (index, cause));

    /// <param name="messages">The prompt.</param>
    /// <param name="ask">Gets an answer, and judges it. An answer of tool calls has no verdict.</param>
    /// <param name="repair">Ends the repair prompt. It is part of journal keys: rewording it makes a resumed step ask its model again.</param>
    public async Task<ChatResponse> AskAsync(
        IList<ChatMessage> messages,
        Func<IList<ChatMessage>, Task<(ChatResponse Response, bool IsJudged, Rejection? Rejection)>> ask,
        string repair
    )
    {
        Ambient.Value = this;
        List<ChatMessage> prompt = [.. messages];
        var (original, count) = (prompt, prompt.Count);
        List<ChatMessage> progress = [];
        try
        {
            for (int? repaired = null; ; )
            {
                var (response, isJudged, rejection) = await ask(prompt);
                if (isJudged)
                {
                    Judged(response, rejection);
                }

                if (rejection is null)
                {
                    return Accepted(messages, response);
                }

                // The next model sees the tool calls that were made, and none of the rejected answers.
                progress.AddRange(response.Messages.Reverse().SkipWhile(message => message.Role != ChatRole.Tool).Reverse());
                if (repaired != answeredBy.Index && rejection is { ProviderCode: null, IsRepeated: false })
                {
                    repaired = answeredBy.Index;
                    prompt = [.. prompt, .. response.Messages, RepairPrompt(rejection.Problem, repair)];
                }
                else if (answeredBy.HasNext)
                {
                    From = (answeredBy.Index + 1, From.Cause ?? $"Its answer was rejected: {rejection.Problem}");
                    prompt = [.. original.Take(count), .. progress];
                    Iterations?.EnforcesFormat = false;
                }
                else if (RecordedFallbacks.Next(session, firstPromptHash) is not null)
                {
                    (prompt, repaired) = ([.. original.Take(count), .. progress], null);
                    Iterations?.EnforcesFormat = false;
                }
                else
                {
                    throw session.Models.Rejected(
                        PromptHasher.Of(session).SubjectOf(client, messages, options),
                        rejection.Problem,
                        rejection.ProviderCode
                    );
                }
            }
        }
        finally
        {
            ReportTo(null);
        }
    }

    public static ChatMessage RepairPrompt(string problem, string repair) =>
        new(ChatRole.User, $"This answer was refused: {problem} {repair}");

    /// <summary>Returns why the provider's response is incomplete; null if the provider reports no problem.</summary>
    public static Rejection? Incomplete(ChatResponse response)
    {
        var error = response.Messages.SelectMany(message => message.Contents).OfType<ErrorContent>().FirstOrDefault();
        return response.FinishReason == ChatFinishReason.Length
                ? new Rejection(
                    "The answer was truncated at the output token limit (finish reason length). Raise ChatOptions.MaxOutputTokens or ask for less.",
                    "length"
                )
            : error?.ErrorCode == "Refusal" ? new Rejection("The model refused to answer (refusal).", "refusal")
            : response.FinishReason == ChatFinishReason.ContentFilter
                ? new Rejection(
                    "The model refused to answer, or the provider's content filter stopped it (finish reason content_filter).",
                    "content_filter"
                )
            : ProviderErrors.IsCode(error?.ErrorCode)
                ? new Rejection($"The provider reported an error instead of an answer ({error!.ErrorCode}).", error.ErrorCode)
            : null;
    }

    private bool Covers(JournaledChatClient caller) => caller == client && EffectScope.Current == scope;

    private void Judged(ChatResponse response, Rejection? rejection)
    {
        session.Models.Judged(response.Usage, rejection?.Problem);
        report?.Invoke(rejection is null);
        report = null;
    }

    private ChatResponse Accepted(IList<ChatMessage> messages, ChatResponse response)
    {
        if (session.Models.HasUnanswered)
        {
            session.Models.Answered(PromptHasher.Of(session).SubjectOf(client, messages, options), failedBefore);
        }

        return response;
    }
}
