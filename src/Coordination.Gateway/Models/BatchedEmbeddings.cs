using System.Text;
using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>Makes a large request for embeddings as several model calls, one after another. A crash then repeats at most one of them.</summary>
internal sealed class BatchedEmbeddings(RemoteRequest request, long inputs, List<WireRequest> batches)
{
    /// <summary>A program that takes no parts gets the whole answer in one line of the protocol.</summary>
    private const long MaxInOneLine = 60 << 20;

    /// <summary>Returns null if the request is one call: it is small, an earlier release has begun it, or a test's script has one reply for it.</summary>
    public static BatchedEmbeddings? Of(RemoteRequest request, WireRequest whole, byte[] body, bool isScripted)
    {
        if (whole.Format != WireFormat.Embeddings || EmbeddingBatches.Of(body) is not { } bodies)
        {
            return null;
        }

        var (session, batches) = (
            request.Context.Session,
            bodies.ConvertAll(one => new WireRequest(whole.Format, one, new KnownMessages()))
        );
        return HasBegun(session, whole) || (isScripted && !HasBegun(session, batches[0])) ? null : new(request, whole.Results, batches);
    }

    /// <summary>Returns the end of the joined answer, or all of it if the program takes no parts.</summary>
    /// <param name="modelFor">Returns the journaled model that sends a batch.</param>
    public async Task<RecordedBody> CallAsync(Func<WireRequest, IChatClient> modelFor)
    {
        var (joined, unsent, requestId) = (new JoinedEmbeddings(), new StringBuilder(), (string?)null);
        foreach (var batch in batches)
        {
            using var model = modelFor(batch);
            var response = await model.GetResponseAsync(batch.Messages(), batch.Options(), request.Token);
            var answer = RecordedBody.Read(response.AdditionalProperties)!;
            requestId ??= answer.RequestId;
            if (request.Body is not null)
            {
                request.Send("part", new() { ["text"] = joined.Add(answer.Body) });
            }
            else if (unsent.Append(joined.Add(answer.Body)).Length * inputs / joined.Count > MaxInOneLine)
            {
                throw new PermanentFailure(
                    $"The {inputs:N0} embeddings would have more than {MaxInOneLine >> 20} MB, which this release of the SDK cannot receive. "
                        + "Upgrade it, or send fewer inputs in one call.",
                    ReasonCode.ContractInvalid
                );
            }
        }

        return new(unsent.Append(joined.End()).ToString(), requestId);
    }

    private static bool HasBegun(EffectSession session, WireRequest wire)
    {
        var hashes = PromptHasher.Of(session).Hash(wire.Messages(), wire.Options()).Hashes;
        lock (session.Scheduler.Gate)
        {
            return session
                .Scheduler.History.Named(RequestKind.Model, JournalKind.ModelName)
                .Any(state => hashes.Contains(state.Request.Hash));
        }
    }
}
