using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Computes the hashes that <see cref="PromptHash"/> defines, and serializes each message of a conversation only once in an attempt. Every call compares its
/// messages with those of the recent prompts, so a message that the agent has changed is hashed again.
/// </summary>
internal sealed class PromptHasher
{
    private const int MaxConversations = 32;

    /// <summary>Limits the conversations that are kept besides the current one.</summary>
    private const int MaxBytesOfOthers = 4 * 1024 * 1024;

    private static readonly ConditionalWeakTable<EffectSession, PromptHasher> OfSessions = [];

    private readonly Lock gate = new();
    private readonly MessageSnapshot snapshot = new();

    /// <summary>The most recently used is the last.</summary>
    private readonly List<HashedPrompt> recent = [];
    private readonly List<HashedPrompt> candidates = [];

    public static PromptHasher Of(EffectSession session) => OfSessions.GetValue(session, _ => new PromptHasher());

    /// <summary>Returns the hash of each of the prompt's <see cref="CanonicalForms"/>, the parts that a journal keeps or an offline replay compares, and its outline.</summary>
    public (string[] Hashes, Lazy<PromptPart[]> Parts, Lazy<PromptOutline> Outline) Hash(IList<ChatMessage> prompt, ChatOptions? options)
    {
        var frame = PromptHash.Whole([], options);
        var forms = CanonicalForms.Of(JsonSerializer.SerializeToElement(frame));
        lock (gate)
        {
            var hashed = Follow(prompt);
            HashedMessage[] messages = [.. hashed.Messages];
            return (hashed.Hashes(forms), PartsOf(frame, messages), new(() => OutlineOf(forms[0], messages)));
        }
    }

    /// <summary>
    /// Lists the hashes that the prompt has with each of the <see cref="LineEnds"/>. Data and answers keep theirs when the source's change, so it tries the
    /// options with the system messages, then the user's messages too, and then everything.
    /// </summary>
    public IEnumerable<string> WithOtherLineEnds(IList<ChatMessage> prompt, ChatOptions? options)
    {
        const int LastRank = 2;
        var frame = JsonSerializer.SerializeToElement(PromptHash.Whole([], options));
        HashedMessage[] messages;
        lock (gate)
        {
            messages = [.. Follow(prompt).Messages];
        }

        foreach (var end in LineEnds.All)
        {
            byte[][] frames = [Rewritten(frame, end)];
            using var other = new HashedPrompt(messages);
            for (var rank = 0; rank <= LastRank; rank++)
            {
                for (var i = 0; i < messages.Length; i++)
                {
                    if (RankOf(messages[i]) == rank && messages[i].Forms[0].AsSpan().IndexOf("\\n"u8) >= 0)
                    {
                        other.Set(i, messages[i] with { Forms = [Rewritten(UntrustedJson.Parse(messages[i].Forms[0])!.Value, end)] });
                    }
                }

                yield return other.Hashes(frames)[0];
            }
        }

        static byte[] Rewritten(JsonElement json, string end) => CanonicalForms.Rewritten(json, text => LineEnds.With(end, text));

        static int RankOf(HashedMessage message) =>
            message.Json.At("role").AsString() switch
            {
                "system" or "developer" => 0,
                "user" => 1,
                _ => LastRank,
            };
    }

    /// <summary>A fallback model shares the digest of the messages alone with the model that failed.</summary>
    public PromptSubject SubjectOf(IChatClient? client, IList<ChatMessage> prompt, ChatOptions? options)
    {
        if (client?.GetService<ForwardedCall>()?.Recorded?.Body is { } recorded)
        {
            return recorded.Subject;
        }

        lock (gate)
        {
            return new(
                Digest.Of(string.Concat(Follow(prompt).Messages.Select(message => message.Digest))),
                options?.Instructions is { } instructions ? Digest.Of(instructions) : null
            );
        }
    }

    /// <inheritdoc cref="PromptSize"/>
    public long SizeOf(IList<ChatMessage> prompt, ChatOptions? options)
    {
        var size = PromptSize.Of(options);
        lock (gate)
        {
            var messages = Follow(prompt).Messages;
            for (var i = 0; i < messages.Count; i++)
            {
                size += messages[i].Size ??= PromptSize.Of(prompt[i]);
            }
        }

        return size;
    }

    private static bool MayBeFailure(AIContent content) =>
        content is FunctionResultContent { Result: not (string or JsonElement { ValueKind: JsonValueKind.String }) };

    private static PromptOutline OutlineOf(byte[] frame, HashedMessage[] messages) =>
        PromptOutline.Of(
            Divergence.NodeOf(UntrustedJson.Parse(frame))!.AsObject(),
            messages.Select(message => message.Part ??= OutlinePart.OfMessage(UntrustedJson.Parse(message.Forms[0])!.Value))
        );

    private static Lazy<PromptPart[]> PartsOf(JsonObject frame, HashedMessage[] messages) =>
        new(() =>
        {
            frame["messages"] = new JsonArray([.. messages.Select(message => JsonObject.Create(message.Json))]);
            return PromptHash.Parts(frame);
        });

    /// <summary>Returns a conversation whose messages equal the prompt.</summary>
    private HashedPrompt Follow(IList<ChatMessage> prompt)
    {
        var (closest, common) = Closest(prompt);
        // A prompt that shares only a short beginning belongs to another conversation.
        var hashed = closest is not null && common * 2 >= closest.Messages.Count ? closest : new HashedPrompt(closest?.Messages ?? []);
        recent.Remove(hashed);
        while (recent.Count >= MaxConversations || recent.Sum(other => other.Bytes) > MaxBytesOfOthers)
        {
            recent[0].Dispose();
            recent.RemoveAt(0);
        }

        recent.Add(hashed);
        for (var i = common; i < prompt.Count; i++)
        {
            snapshot.Take(prompt[i]);
            if (!IsAt(hashed, i))
            {
                hashed.Set(i, Serialize(prompt[i]));
            }
        }

        hashed.Truncate(prompt.Count);
        return hashed;
    }

    /// <summary>Returns the recent prompt that begins with the most of these messages, and their number.</summary>
    private (HashedPrompt? Prompt, int Common) Closest(IList<ChatMessage> prompt)
    {
        candidates.Clear();
        candidates.AddRange(recent);
        var (closest, common) = (recent.LastOrDefault(), 0);
        while (common < prompt.Count && candidates.Count > 0)
        {
            snapshot.Take(prompt[common]);
            for (var i = candidates.Count - 1; i >= 0; i--)
            {
                if (!IsAt(candidates[i], common))
                {
                    candidates.RemoveAt(i);
                }
            }

            if (candidates.Count > 0)
            {
                (closest, common) = (candidates[^1], common + 1);
            }
        }

        return (closest, common);
    }

    private bool IsAt(HashedPrompt hashed, int index) => index < hashed.Messages.Count && snapshot.Matches(hashed.Messages[index].Snapshot);

    private HashedMessage Serialize(ChatMessage message)
    {
        // Only a tool's failure is hashed in another form. Every execution hashes its whole history, so the others are serialized only once.
        if (message is not null && !message.Contents.Any(MayBeFailure))
        {
            var bare = message.Clone();
            (bare.CreatedAt, bare.MessageId) = (null, null);
            var plain = JsonSerializer.SerializeToElement(bare, ChatJson.Options);
            return new HashedMessage(snapshot.ToArray(), CanonicalForms.Of(plain), plain);
        }

        var basic = PromptHash.Basic([message!], options: null);
        var json = JsonSerializer.SerializeToElement(basic["messages"]![0]);
        var hashed = JsonSerializer.SerializeToElement(PromptHash.AsHashed(basic)["messages"]![0]);
        return new HashedMessage(snapshot.ToArray(), CanonicalForms.Of(hashed), json);
    }
}
