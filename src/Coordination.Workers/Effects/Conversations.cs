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

    public void Note(ChatResponse response, Origin origin)
    {
        var contents = response.Messages.SelectMany(message => message.Contents);
        foreach (var mark in contents.Select(MarkOf).OfType<string>())
        {
            origins[mark] = origin;
        }
    }

    /// <summary>The model whose tool calls the prompt answers; null if no model of this step has made them.</summary>
    public Origin? Continued(IList<ChatMessage> prompt) =>
        prompt.LastOrDefault()?.Contents.OfType<FunctionResultContent>().FirstOrDefault() is { } result
            ? origins.GetValueOrDefault(result.CallId)
            : null;

    /// <summary>Returns the prompt without other models' reasoning, which a provider would refuse as forged. Unknown reasoning counts as the first model's.</summary>
    public IList<ChatMessage> For(ModelAddress to, bool isFirst, IList<ChatMessage> prompt)
    {
        return [.. prompt.Select(message => message.Contents.Any(IsForeign) ? Without(message) : message).OfType<ChatMessage>()];

        bool IsForeign(AIContent content) =>
            content is TextReasoningContent && (origins.GetValueOrDefault(MarkOf(content)!) is { } origin ? origin.Model != to : !isFirst);

        ChatMessage? Without(ChatMessage message)
        {
            var kept = message.Clone();
            (kept.Contents, kept.RawRepresentation) = ([.. message.Contents.Where(content => !IsForeign(content))], null);
            return kept.Contents.Count > 0 ? kept : null;
        }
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
