using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>What a provider gets of a call. The journal knows the call by the agent's own prompt, so no change here affects a replay.</summary>
internal sealed record SentPrompt(IList<ChatMessage> Messages, ChatOptions? Options)
{
    /// <summary>Whether it refers to nothing that a provider has stored or signed.</summary>
    public bool IsPortable { get; private init; }

    public static SentPrompt For(EffectSession session, ModelRoute route, bool isChain, IList<ChatMessage> prompt, ChatOptions? options)
    {
        if (route.Forwarded is not null)
        {
            // The client sends its own body, which nothing here could adapt.
            return new(prompt, options) { IsPortable = true };
        }

        var stored = session.Conversations.Stored;
        if (options?.ConversationId is not { } id)
        {
            prompt = session.Scheduler.IsTurn ? HistoryRepair.ForProvider(prompt, route.To.Provider) : prompt;
        }
        else if (
            stored.StandsForMessages(id)
            && !MayHave(route, id, stored.ById.GetValueOrDefault(id))
            && Portable(session, route, prompt, options) is { } portable
        )
        {
            return portable;
        }
        else
        {
            prompt = stored.WithActs(id, prompt);
        }

        (prompt, options) = isChain ? session.Conversations.For(route.To, route.Index == 0, prompt, options) : (prompt, options);
        return new(prompt, options);
    }

    /// <summary>Returns the call in a form that any provider takes. Outside a turn that needs the whole copy of a stored response, or the result is null.</summary>
    public static SentPrompt? Portable(EffectSession session, ModelRoute route, IList<ChatMessage> prompt, ChatOptions? options)
    {
        var (stored, id) = (session.Conversations.Stored, options?.ConversationId);
        var before = id is null ? null : stored.Before(id, prompt);
        if (!session.Scheduler.IsTurn && before is not { IsPartial: false })
        {
            return null;
        }

        var whole = ForeignMessages.Plain(before is null ? prompt : before.Messages.Concat(stored.WithActs(id!, prompt)));
        if (before is { IsPartial: true })
        {
            HistoryRepair.BeginWithUser(whole);
        }

        options = options?.Clone();
        options?.ConversationId = null;
        var sdk = route.To.Provider;
        (prompt, options) = ForeignMessages.Adapt(HistoryRepair.ForProvider(whole, sdk), options, sdk, ForeignMessages.IsCall);
        return new(prompt, options) { IsPortable = true };
    }

    /// <summary>A provider that stores nothing ignores an id, and answers without the earlier messages.</summary>
    private static bool MayHave(ModelRoute route, string id, StoredResponse? copy) =>
        !StoredResponses.IsLocal(id)
        && FallbackChatClient.OwnerOf(id).Index == route.Index
        && !(route.IsChatCompletions && id.Contains(StoredResponses.ResponsesPrefix, StringComparison.Ordinal))
        && (
            copy?.Model is not { } owner || (owner.Provider == route.To.Provider && (copy.IsPartial || owner.Endpoint == route.To.Endpoint))
        );
}
