using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>A service of a client that forwards a request which another program has built. Its messages only describe that request.</summary>
/// <param name="Operation">The operation's name in traces and metrics.</param>
/// <param name="PromptBytes">Measures the request that these messages stand for.</param>
/// <param name="Outline">Returns the outline of that request.</param>
internal sealed record ForwardedCall(
    string Operation,
    Func<IList<ChatMessage>, long> PromptBytes,
    Func<IList<ChatMessage>, PromptOutline> Outline
)
{
    /// <summary>Whether providers charge nothing for it.</summary>
    public bool IsFree { get; init; }

    /// <summary>The limit for one try; null for the default.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Returns what the history keeps of a cancelled stream, instead of its text.</summary>
    public Func<string?>? Seen { get; init; }

    /// <summary>The <see cref="BodyDigest.Value"/> and the summary to record with the request; null if every replay needs the body.</summary>
    public (string Value, JsonElement Summary)? Digest { get; init; }

    /// <summary>The request that <see cref="RecordedBodies"/> has recognized. The messages and options then come from its summary.</summary>
    public Request? Recorded { get; init; }
}

/// <summary>The events of a forwarded stream since its previous part, as the provider has sent them. It is a part even without known content.</summary>
internal sealed record ForwardedPart(string Text, string? RequestId);
