using System.Collections.Concurrent;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Remembers which model of a chain has produced the parts of a conversation that only it can continue: signed reasoning, and the tool
/// calls of the current turn. Replayed answers pass through here too, so every attempt learns the same.
/// </summary>
internal sealed class Conversations
{
    private readonly ConcurrentDictionary<string, Origin> origins = new(StringComparer.Ordinal);

    /// <summary>The tool loops that a provider stores, by conversation id. A fallback needs all their messages.</summary>
    private readonly ConcurrentDictionary<string, StoredTurn> stored = new(StringComparer.Ordinal);

    public void Note(IList<ChatMessage> prompt, string? conversation, ChatResponse response, Origin origin)
    {
        if (response.ConversationId is { } id && (conversation is null || CanMove(conversation, prompt)))
        {
            // Function invocation reuses its list of messages.
            stored[id] = new StoredTurn(conversation is null ? null : stored[conversation], [.. prompt, .. response.Messages]);
        }

        var contents = response.Messages.SelectMany(message => message.Contents);
        foreach (var mark in contents.Select(MarkOf).OfType<string>())
        {
            origins[mark] = origin;
        }
    }

    public Origin? OriginOf(AIContent content) => MarkOf(content) is { } mark ? origins.GetValueOrDefault(mark) : null;

    /// <summary>Notes the model that produced a content in an earlier turn of the conversation.</summary>
    public void Restore(AIContent content, ModelAddress model)
    {
        if (MarkOf(content) is { } mark)
        {
            origins.TryAdd(mark, new Origin(model, "It answered in an earlier turn."));
        }
    }

    /// <summary>The model whose tool calls the prompt answers; null if no model of this step has made them.</summary>
    public Origin? Continued(IList<ChatMessage> prompt) =>
        prompt.LastOrDefault()?.Contents.OfType<FunctionResultContent>().FirstOrDefault() is { } result
            ? origins.GetValueOrDefault(result.CallId)
            : null;

    /// <summary>Whether the prompt continues a tool loop whose stored messages this step has all seen.</summary>
    public bool CanMove(string conversation, IList<ChatMessage> prompt) =>
        stored.ContainsKey(conversation) && Continued(prompt) is not null;

    /// <summary>Returns the request as the model can accept it. What no model of this step has produced counts as the first model's.</summary>
    public (IList<ChatMessage> Prompt, ChatOptions? Options) For(
        ModelAddress to,
        bool isFirst,
        bool hasStoredIt,
        IList<ChatMessage> prompt,
        ChatOptions? options
    )
    {
        if (options?.ConversationId is { } id && !hasStoredIt && CanMove(id, prompt))
        {
            (prompt, options) = ([.. stored[id].All, .. prompt], options.Clone());
            options.ConversationId = null;
        }

        return ForeignTurns.Adapt(prompt, options, to.Provider, IsForeign);

        bool IsForeign(AIContent content) =>
            MarkOf(content) is { } mark && (origins.GetValueOrDefault(mark) is { } origin ? origin.Model != to : !isFirst);
    }

    private static string? MarkOf(AIContent content) =>
        content switch
        {
            FunctionCallContent call => call.CallId,
            TextReasoningContent reasoning => reasoning.ProtectedData ?? reasoning.Text,
            _ => null,
        };

    /// <summary>The model that has answered and, for a fallback, why the first model has not.</summary>
    internal sealed record Origin(ModelAddress Model, string? Cause);

    private sealed record StoredTurn(StoredTurn? Previous, ChatMessage[] Messages)
    {
        public IEnumerable<ChatMessage> All
        {
            get
            {
                var turns = new Stack<ChatMessage[]>();
                for (var turn = this; turn is not null; turn = turn.Previous)
                {
                    turns.Push(turn.Messages);
                }

                return turns.SelectMany(messages => messages);
            }
        }
    }
}
