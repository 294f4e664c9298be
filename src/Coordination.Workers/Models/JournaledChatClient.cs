using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// A model whose responses are journaled: it is called once, and every later attempt replays the response. A call is identified by its prompt and its
/// model (<see cref="ModelKeys"/>). The client sits below function invocation, so that each iteration has its own record.
/// </summary>
internal sealed class JournaledChatClient(IChatClient inner, EffectSession session, ModelPrice? price) : DelegatingChatClient(inner)
{
    /// <summary>It is part of journal keys: rewording it makes a resumed step ask its model again.</summary>
    private const string RepairCall =
        "The arguments of that tool call were truncated or not valid JSON, so no call of that answer was made. Make the calls again, with complete and short arguments.";

    /// <summary>Whether disposing this client disposes the provider's client.</summary>
    public bool OwnsInner { get; init; } = true;

    public override Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var prompt = messages as IList<ChatMessage> ?? [.. messages];
        session.Policy.Prompting(prompt);
        return AnswerAsync(prompt, options, agentsStream: null, cancellationToken);
    }

    private async Task<ChatResponse> AnswerAsync(
        IList<ChatMessage> prompt,
        ChatOptions? options,
        AnswerStream? agentsStream,
        CancellationToken cancellationToken
    )
    {
        session.CutOffLoops.NoteRequest(prompt, options);
        var checks = InnerClient.GetService<CheckedChatClient>();
        // A check must see the whole answer first. A broken stream suspends the step, which would leave an enclosing effect in doubt.
        var stream = checks is null or { StreamsLive: true } && EffectScope.Current is not { MustFinish: true } ? agentsStream : null;

        // Ask<T> applies the client's check together with its own. The verdicts of a removed check still count.
        if ((checks is not null || session.Scheduler.History.HasCheckedAnswers) && AnswerCheck.Current(this) is null)
        {
            var check = new AnswerCheck(session, this, options) { IsActive = checks is not null, Stream = agentsStream };
            return await check.AskAsync(prompt, asked => JudgeAsync(check, asked), "Answer again.");
        }

        var failedBefore = session.Models.Failed;
        var (response, _) = await CallAsync(prompt, options, answerType: null, cancellationToken, stream);
        if (session.Models.HasUnanswered)
        {
            session.Models.Answered(PromptHasher.Of(session).SubjectOf(InnerClient, prompt, options), failedBefore);
        }

        return response;

        async Task<(ChatResponse, bool, Rejection?)> JudgeAsync(AnswerCheck check, IList<ChatMessage> asked)
        {
            var (answer, _) = await CallAsync(asked, options, answerType: null, cancellationToken, stream);
            var received = check.TakeAnswer();
            if (!check.IsActive && !received.WasChecked)
            {
                return (answer, false, null);
            }

            var isFinal =
                received.Remote?.IsFinal ?? !answer.Messages.SelectMany(message => message.Contents).OfType<FunctionCallContent>().Any();
            var verdict = received.Judge(() => (received.Remote?.Problem ?? (isFinal ? ProblemOf(answer) : null), false));
            var rejection = verdict.Problem is { } problem ? AnswerCheck.Incomplete(answer) ?? new Rejection(problem) : null;
            return rejection is not null && stream is { HasBegun: true }
                ? throw session.Suspension.Raise(session.ReplayNow("A streamed answer was rejected."))
                : (answer, isFinal || rejection is not null, rejection);
        }
    }

    public override async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var prompt = messages as IList<ChatMessage> ?? [.. messages];
        session.Policy.Prompting(prompt);
        var stream = new AnswerStream(session.Policy.SeparatesUsage);
        await foreach (var update in stream.PartsAsync(AnswerAsync(prompt, options, stream, cancellationToken)))
        {
            yield return update;
        }
    }

    /// <summary>Returns the response, and whether an earlier release recorded it.</summary>
    /// <param name="prompt">The messages.</param>
    /// <param name="options">The model's options.</param>
    /// <param name="answerType">The type of a typed answer, for which an earlier release sent another response format.</param>
    /// <param name="cancellationToken">The caller's token.</param>
    /// <param name="stream">Takes the parts as they arrive; null asks for the whole answer.</param>
    public async Task<(ChatResponse Response, bool IsLegacy)> CallAsync(
        IList<ChatMessage> prompt,
        ChatOptions? options,
        Type? answerType,
        CancellationToken cancellationToken,
        AnswerStream? stream = null
    )
    {
        ToolContainment.CheckOffer(session, InnerClient, options);
        OfferedTools.CheckRequest(session, InnerClient, options);
        var answer = await TryAsync(prompt);
        OfferedTools.CheckAnswer(session, InnerClient, options, answer.Response);
        if (ProviderAnswer.UnparsedCallIn(answer.Response) is not { } call)
        {
            return answer;
        }

        // No caller sees such a call, because function invocation would run the tool with its defaults.
        if (stream is { HasBegun: true })
        {
            throw session.Suspension.Raise(session.ReplayNow("A streamed answer had a tool call with unusable arguments."));
        }

        answer = await TryAsync([.. prompt, new(ChatRole.Assistant, $"(a call of {call.Name})"), new(ChatRole.User, RepairCall)]);
        OfferedTools.CheckAnswer(session, InnerClient, options, answer.Response);
        return ProviderAnswer.UnparsedCallIn(answer.Response) is { } again
            ? throw session.Models.Rejected(
                PromptHasher.Of(session).SubjectOf(InnerClient, prompt, options),
                $"The model twice called a tool ({Text.Bounded(again.Name, 100)}) with arguments that were truncated or not valid JSON. No tool was run. If they are long, raise ChatOptions.MaxOutputTokens.",
                answer.Response.FinishReason == ChatFinishReason.Length ? "length" : null
            )
            : answer;

        Task<(ChatResponse Response, bool IsLegacy)> TryAsync(IList<ChatMessage> asked)
        {
            session.Suspension.ThrowIfRaised();
            session.Swallowed.ThrowIfToldIn(asked);
            session.Models.ThrowIfWasteful();
            var check = AnswerCheck.Current(this);
            var iteration = check?.Iterations?.Next(options) ?? options;
            var tries = new ModelTries(session, InnerClient, asked, iteration, ModelRoute.Of(InnerClient, options, price))
            {
                AgentOptions = options,
                Check = check,
                Stream = stream,
            };
            return tries.CallAsync(answerType, cancellationToken);
        }
    }

    /// <summary>Applies the check that the client has got from <c>WithCheck</c>, if any.</summary>
    public string? ProblemOf(ChatResponse response) =>
        InnerClient.GetService<CheckedChatClient>()?.Check(response) is { } problem ? Text.Bounded(problem, 500) : null;

    protected override void Dispose(bool disposing) => base.Dispose(disposing && OwnsInner);
}
