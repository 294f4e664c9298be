using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Remembers which model of a chain has produced the parts of a conversation that only it can continue: signed reasoning, and the tool
/// calls of the current iteration. Replayed answers pass through here too, so every attempt learns the same.
/// </summary>
internal sealed class Conversations
{
    private readonly SmallDictionary<string, Origin> origins = new(StringComparer.Ordinal);

    public StoredResponses Stored { get; } = new();

    public void Note(ChatResponse response, Origin origin)
    {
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

    /// <summary>Whether another model may continue a stored response: in a tool loop or in a later turn, and only with all its messages.</summary>
    public bool CanMove(string conversation, IList<ChatMessage> prompt) =>
        StoredResponses.IsLocal(conversation)
        || (
            Stored.ById.GetValueOrDefault(conversation) is { IsPartial: false } copy
            && (Continued(prompt) is not null || copy.Chain.Last().IsEarlier)
        );

    /// <summary>Returns the request as the model can accept it. What no model of this step has produced counts as the first model's.</summary>
    public (IList<ChatMessage> Prompt, ChatOptions? Options) For(
        ModelAddress to,
        bool isFirst,
        IList<ChatMessage> prompt,
        ChatOptions? options
    )
    {
        return ForeignMessages.Adapt(prompt, options, to.Provider, IsForeign);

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
}
