using System.Collections.Concurrent;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>Sends the parts of a stream to the program as they arrive.</summary>
/// <param name="request">The program's request.</param>
/// <param name="wire">Its body.</param>
/// <param name="keepsEvents">Whether the history keeps the events of a cancelled stream, instead of their text.</param>
internal sealed class StreamRelay(RemoteRequest request, WireRequest wire, bool keepsEvents)
{
    private readonly ConcurrentQueue<RecordedBody> sent = new();

    /// <inheritdoc cref="ForwardedCall.Seen"/>
    public string? Seen() =>
        sent.TryPeek(out var first) ? (first with { Body = string.Concat(sent.Select(part => part.Body)) }).Pack() : null;

    /// <summary>Returns the rest of the provider's text, and collects the answer's tool calls.</summary>
    public async Task<RecordedBody> RunAsync(IChatClient model, List<AIContent> calls)
    {
        RecordedBody? whole = null;
        await foreach (var update in model.GetStreamingResponseAsync(wire.Messages(), wire.Options(), request.Token))
        {
            calls.AddRange(update.Contents.OfType<FunctionCallContent>());
            whole ??= RecordedBody.Read(update.AdditionalProperties);
            if (PartOf(update) is { Body: not "" } part)
            {
                sent.Enqueue(part);
                request.HasParts = true;
                request.Send("part", new() { ["text"] = part.Body, ["requestId"] = part.RequestId });
            }
        }

        return whole! with
        {
            Body = whole.Body[sent.Sum(part => part.Body.Length)..],
        };
    }

    /// <summary>A recorded answer has a finish reason. Text without one is what the program saw before it cancelled the stream.</summary>
    private RecordedBody? PartOf(ChatResponseUpdate update) =>
        update switch
        {
            { RawRepresentation: ForwardedPart live } => new(live.Text, live.RequestId),
            { RawRepresentation: null, FinishReason: null, Text: not "" and var seen } => keepsEvents
                ? RecordedBody.Unpack(seen)
                : new(StreamOpening.Of(wire.Format, seen), RequestId: null),
            _ => null,
        };
}
