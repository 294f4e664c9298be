using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Threading.Channels;
using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Passes the parts of one model call to the agent while the call collects them for the journal. The call reads the provider's stream at its own
/// pace, so a slow agent holds no connection and no permit. A tool call and everything after it are held back until the answer is recorded.
/// </summary>
internal sealed class AnswerStream(bool separatesUsage)
{
    /// <summary>Bounded by <see cref="BodyLimits.Most"/>, as the answer is.</summary>
    private readonly Channel<ChatResponseUpdate> live = Channel.CreateUnbounded<ChatResponseUpdate>();
    private readonly List<ChatResponseUpdate> held = [];
    private readonly ConcurrentQueue<string> seen = new();
    private volatile bool hasBegun;

    /// <summary>Whether the agent has been given a part. From then on, no other try may answer in this attempt.</summary>
    public bool HasBegun => hasBegun;

    /// <summary>The text of the parts that the agent has been given; null if there is none.</summary>
    public string? SeenText => seen.IsEmpty ? null : Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(string.Concat(seen)));

    /// <summary>Gives the agent what it saw of a stream that was cancelled.</summary>
    public void Replay(string text) => live.Writer.TryWrite(new ChatResponseUpdate(ChatRole.Assistant, text));

    public static bool WasBroken(EffectState? call) => JournalKind.IsBrokenStream(call?.Detail);

    /// <summary>Some compatible servers cannot stream, or send no finish reason. Their next try asks for the whole answer.</summary>
    public static bool WasUnfinished(EffectState? call) => call?.Detail == JournalKind.UnfinishedStream;

    /// <summary>Yields the parts of the answer that the call records or replays.</summary>
    public async IAsyncEnumerable<ChatResponseUpdate> PartsAsync(Task<ChatResponse> call)
    {
        try
        {
            // The call's end continues the agent directly. Through the channel it could overtake, or fall behind, the results around it.
            for (var hasEnded = false; !hasEnded; )
            {
                hasEnded = await Task.WhenAny(call, live.Reader.WaitToReadAsync().AsTask()) == call;
                while (live.Reader.TryRead(out var update))
                {
                    seen.Enqueue(update.Text);
                    yield return update;
                }
            }
        }
        finally
        {
            // An agent that leaves its loop early acts on a part of the answer, so a replay must find that answer.
            await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var recorded = await call;
        foreach (var update in hasBegun ? [.. WithRecordedCalls(recorded)] : UpdatesOf(recorded))
        {
            yield return update;
        }
    }

    /// <summary>Makes one try. Returns null if the client does not implement streaming.</summary>
    /// <exception cref="CallFailedException">The provider has accepted the request, and its stream has failed.</exception>
    public async Task<ProviderAnswer?> ReceiveAsync(Func<IAsyncEnumerable<ChatResponseUpdate>> open, CancellationToken cancellationToken)
    {
        List<ChatResponseUpdate> updates = [];
        var (size, hasToolCall, scope) = (0L, false, EffectScope.Current!);
        UsageDetails? usage = null;
        held.Clear();
        try
        {
            await foreach (var update in open().WithCancellation(cancellationToken))
            {
                if ((size += 1 + update.Contents.Sum(SizeOf)) > BodyLimits.Most)
                {
                    throw new CallFailedException(
                        new(
                            Certain: false,
                            Retryable: false,
                            ReasonCode.ContractInvalid,
                            $"The answer exceeds {BodyLimits.Most >> 20} MB. {ModelCall.ShorterAnswer}"
                        )
                    );
                }

                usage = update.Contents.OfType<UsageContent>().Select(report => report.Details).Aggregate(usage, ProviderUsage.Combine);
                updates.Add(update);
                held.Add(CopyOf(update));
                hasToolCall |= update.Contents.Any(content => content is FunctionCallContent or InputRequestContent);
                if (!hasToolCall && (update.RawRepresentation is ForwardedPart || update.Contents.Any(IsPart)))
                {
                    hasBegun = true;
                    held.ForEach(part => live.Writer.TryWrite(part));
                    held.Clear();
                }
            }
        }
        catch (Exception error) when (error is NotSupportedException or NotImplementedException && updates.Count == 0 && !scope.WasAnswered)
        {
            return null;
        }
        catch (Exception error)
            when ((updates.Count > 0 || scope.WasAnswered)
                && IsProviders(error, scope)
                && (scope.LastResponse is { Status: < HttpStatusCode.BadRequest } || SdkErrors.CauseWithStatus(error) is null)
            )
        {
            var verdict = CallErrors.Read(error, retryAfter: null);
            throw ProviderErrors.Of(scope.LastResponse, error) is { } reported
                ? Failure(reported, error)
                : Failure(JournalKind.BrokenStream(verdict.Detail), verdict.Retryable ? verdict.Code : ReasonCode.Degraded, error);
        }

        var response = updates.ToChatResponse();
        response.Usage = usage;
        var answer = ProviderAnswer.Of(
            response,
            [.. updates.Select(update => update.RawRepresentation).OfType<object>()],
            scope.Key,
            scope.LastResponse
        );
        // An SDK ends its stream normally when a proxy closes it early, and may skip an error event. Hand-written clients often set no finish reason.
        var isFromSdk = updates.Count == 0 ? scope.WasAnswered : updates.Exists(update => update.RawRepresentation is not null);
        return answer.Failure is { } failure ? throw Failure(failure, null)
            : isFromSdk && response.FinishReason is null ? throw Failure(JournalKind.UnfinishedStream, ReasonCode.Degraded, null)
            : updates.Count == 0 ? null
            : answer;
    }

    /// <summary>A server's error may follow billed work that has not been sent yet, and a refusal does not.</summary>
    private CallFailedException Failure(ProviderFailure failure, Exception? cause)
    {
        var mayBeBilled = failure.MayBeBilled || hasBegun || failure.Status >= HttpStatusCode.InternalServerError;
        var verdict = CallErrors.Read(failure with { MayBeBilled = mayBeBilled }, retryAfter: null);
        return new(verdict with { Detail = JournalKind.BrokenStream(verdict.Detail) }, cause) { IsStale = failure.IsStale };
    }

    private static CallFailedException Failure(string detail, string code, Exception? cause) =>
        new(new CallVerdict(Certain: false, Retryable: true, code, detail), cause);

    /// <summary>Whether the error comes from the SDK, and not from this library or the agent's middleware.</summary>
    public static bool IsProviders(Exception error, EffectScope scope) =>
        error is not (CallFailedException or PermanentFailure or EffectFailure) && scope.SuspendedBy is null;

    /// <summary>An update with only a role, an id, usage or a finish reason waits for the next part, or for the record.</summary>
    private static bool IsPart(AIContent content) =>
        content is not (UsageContent or ErrorContent or TextContent { Text: "" } or TextReasoningContent { Text: "" })
        && content.GetType() != typeof(AIContent);

    private static long SizeOf(AIContent content) =>
        content switch
        {
            TextContent text => text.Text.Length,
            TextReasoningContent reasoning => reasoning.Text.Length,
            DataContent data => data.Data.Length,
            _ => 0,
        };

    /// <summary>Middleware above may edit the text that it gets, and does so again in a replay. The journal must keep the provider's text. Usage follows at the end, as it is recorded.</summary>
    private static ChatResponseUpdate CopyOf(ChatResponseUpdate update)
    {
        var copy = update.Clone();
        copy.Contents =
        [
            .. update
                .Contents.Where(content => content is not UsageContent && !ProviderAnswer.IsVoid(content))
                .Select(content =>
                    content is TextContent text
                        ? new TextContent(BadCharacters.Replace(text.Text))
                        {
                            Annotations = text.Annotations,
                            AdditionalProperties = text.AdditionalProperties,
                            RawRepresentation = text.RawRepresentation,
                        }
                        : content
                ),
        ];
        return copy;
    }

    /// <summary>
    /// Agent Framework takes usage without a message id for a message of its own, which would stand between a tool call and its result.
    /// </summary>
    private ChatResponseUpdate[] UpdatesOf(ChatResponse recorded)
    {
        var updates = recorded.ToChatResponseUpdates();
        updates.LastOrDefault()?.ConversationId = recorded.ConversationId;
        if (!separatesUsage && updates is [.., var last, { MessageId: null } usage] && updates.Length > recorded.Messages.Count)
        {
            (last.Contents, usage.Contents) = ([.. last.Contents, .. usage.Contents], []);
        }

        return updates;
    }

    /// <summary>The updates that were held back. A tool gets its arguments as they are recorded, so that every attempt works with the same values.</summary>
    private List<ChatResponseUpdate> WithRecordedCalls(ChatResponse recorded)
    {
        var calls = new Queue<AIContent>(recorded.Messages.SelectMany(message => message.Contents).OfType<FunctionCallContent>());
        foreach (var update in held)
        {
            update.Contents = [.. update.Contents.Select(Recorded).OfType<AIContent>()];
        }

        AIContent[] usage = recorded.Usage is { } details ? [new UsageContent(details)] : [];
        var end = new ChatResponseUpdate(role: null, usage)
        {
            FinishReason = recorded.FinishReason,
            ResponseId = recorded.ResponseId,
            ConversationId = recorded.ConversationId,
            MessageId = recorded.Messages.LastOrDefault()?.MessageId,
        };
        return [.. held, end];

        // The record may have fewer calls than the stream.
        AIContent? Recorded(AIContent content) =>
            content is not FunctionCallContent ? content
            : calls.TryDequeue(out var call) ? call
            : null;
    }
}
