using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>The copy of a response that a provider has stored, with all that led to it.</summary>
internal sealed class StoredResponse(StoredResponse? previous, ChatMessage[] messages)
{
    private ChatMessage[] Own => messages;

    public StoredResponse? Previous => previous;

    /// <summary>The model that has answered; null if that is not known.</summary>
    public ModelAddress? Model { get; init; }

    /// <summary>Whether the provider has messages that the copy lacks.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Whether this step has not seen the response itself.</summary>
    public bool IsEarlier { get; init; }

    /// <summary>This response and those before it, the latest first.</summary>
    public IEnumerable<StoredResponse> Chain
    {
        get
        {
            for (var response = this; response is not null; response = response.Previous)
            {
                yield return response;
            }
        }
    }

    public IEnumerable<ChatMessage> Messages => Chain.Reverse().SelectMany(response => response.Own);
}

/// <summary>
/// Copies of what providers store, by <see cref="ChatOptions.ConversationId"/>, so that a call can go on without the provider's own. Replayed answers pass
/// through here too, and a turn begins with the copies that its conversation has kept.
/// </summary>
internal sealed class StoredResponses
{
    /// <summary>Begins the id of a response that only has a copy, because its provider stores nothing.</summary>
    public const string LocalPrefix = "coordination:";

    /// <summary>Begins the ids of OpenAI's Responses.</summary>
    public const string ResponsesPrefix = "resp_";

    public SmallDictionary<string, StoredResponse> ById { get; } = new(StringComparer.Ordinal);

    /// <summary>The id in the session of a hosted agent.</summary>
    public string? OfSession { get; set; }

    /// <summary>In a turn, returns what its history has of the earlier turns. It stands in for a missing copy.</summary>
    public Func<IEnumerable<ChatMessage>>? History { get; set; }

    /// <summary>In a turn, returns the acts of the turns that have not completed since one stored this id.</summary>
    public Func<string, IEnumerable<ChatMessage>>? ActsSince { get; set; }

    /// <summary>In a turn, the conversation's state as the turn found it.</summary>
    public string? State { get; set; }

    public static bool IsLocal(string id) => id.StartsWith(LocalPrefix, StringComparison.Ordinal);

    public static bool IsAct(ChatMessage message) => message.AdditionalProperties?.ContainsKey(ConversationRules.UnfinishedMark) is true;

    /// <summary>Whether the id certainly stands for earlier messages. An agent may also use one that only labels its calls.</summary>
    public bool StandsForMessages(string id) =>
        ById.ContainsKey(id) || id == OfSession || IsLocal(id) || id.Contains(ResponsesPrefix, StringComparison.Ordinal);

    /// <summary>Whether the agent keeps the id outside the conversation. It may then have the messages too, so it handles an expiry itself.</summary>
    public bool IsKeptByAgent(string id) =>
        !ById.ContainsKey(id) && id != OfSession && !IsLocal(id) && State?.Contains(id, StringComparison.Ordinal) is not true;

    /// <summary>Returns the copy of what precedes a prompt.</summary>
    public StoredResponse Before(string id, IList<ChatMessage> prompt) =>
        ById.GetValueOrDefault(id)
        ?? new StoredResponse(previous: null, [.. (History?.Invoke() ?? []).Except(prompt).Where(message => !IsAct(message))])
        {
            IsPartial = true,
            IsEarlier = true,
        };

    /// <summary>Puts the acts that the provider has not seen before a prompt, unless the agent sends them itself.</summary>
    public IList<ChatMessage> WithActs(string id, IList<ChatMessage> prompt) =>
        ActsSince is null || !StandsForMessages(id) || ById.GetValueOrDefault(id) is { IsEarlier: false } || prompt.Any(IsAct)
            ? prompt
            : [.. ActsSince(id), .. prompt];

    /// <param name="prompt">The messages as the agent has passed them.</param>
    /// <param name="continued">The id that it has passed with them.</param>
    /// <param name="response">The answer.</param>
    /// <param name="model">Its model.</param>
    /// <param name="hasLostMessages">Whether a partial copy is all that remains.</param>
    public void Note(IList<ChatMessage> prompt, string? continued, ChatResponse response, ModelAddress model, bool hasLostMessages)
    {
        if (response.ConversationId is not { Length: > 0 } id)
        {
            return;
        }

        var before = continued is null ? null : Before(continued, prompt);
        // Function invocation reuses its list of messages, and replaces the contents of an answer that needs approval.
        ById[id] = new StoredResponse(
            before,
            [
                .. continued is null ? prompt : WithActs(continued, prompt),
                .. response.Messages.Select(message => new ChatMessage(message.Role, [.. message.Contents])),
            ]
        )
        {
            Model = model,
            IsPartial = before is { IsPartial: true } && !hasLostMessages,
        };
    }
}
