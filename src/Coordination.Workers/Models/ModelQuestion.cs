using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Asks a model for a typed value, and validates the response with the schema, the data annotations and the agent's check. A rejected response gets
/// one repair prompt. A truncated, filtered or refused one gets none, because the same request would end the same way.
/// </summary>
internal static class ModelQuestion
{
    private const string NotJson = "It is not JSON.";

    public static async Task<T> AskAsync<T>(
        EffectSession session,
        IChatClient client,
        IList<ChatMessage> messages,
        ChatOptions? options,
        Func<T, string?>? check,
        CancellationToken cancellationToken
    )
    {
        options = options?.Clone() ?? new ChatOptions();
        options.ResponseFormat = StructuredOutput<T>.Format;
        var prompt = new List<ChatMessage>(messages);
        for (var repaired = false; ; repaired = true)
        {
            var (response, isLegacy) = client is JournaledChatClient journaled
                ? await journaled.CallAsync(prompt, options, LegacyPrompts.FormatOf<T>, cancellationToken)
                : (await client.GetResponseAsync(prompt, options, cancellationToken), false);
            // An earlier release may have acted on its verdict, so its answers are judged by its rules.
            var (json, rules) = isLegacy
                ? (Parse(response.Text), ReadRules.Legacy)
                : (StructuredOutput<T>.ValueIn(response), ReadRules.WholeGraph);
            var problem = Read(json, rules, check, out var value);
            var cause = problem is null || isLegacy ? null : CauseOf(response);
            session.Models.Judged(response.Usage, cause?.Detail ?? problem);
            if (problem is null)
            {
                if (session.Models.HasUnanswered)
                {
                    session.Models.Answered(PromptHash.OfMessages(messages));
                }

                return value!;
            }

            if (repaired || cause is not null)
            {
                throw session.Models.Rejected(PromptHash.OfMessages(messages), cause?.Detail ?? problem, cause?.Code);
            }

            prompt.AddRange(response.Messages);
            // Part of journal keys: rewording it makes a resumed step ask its model again.
            prompt.Add(
                new ChatMessage(
                    ChatRole.User,
                    $"This answer was refused: {problem} Answer again, with nothing but JSON of the given schema."
                )
            );
        }
    }

    private static string? Read<T>(JsonElement? json, ReadRules rules, Func<T, string?>? check, out T? value)
    {
        value = default;
        return json is null ? NotJson
            : !AgentValue.TryRead(json.Value, "answer", rules, out value, out var problem) ? problem!.Message
            : check?.Invoke(value!) is { } refused ? Text.Bounded(refused, 500)
            : null;
    }

    private static JsonElement? Parse(string text)
    {
        try
        {
            return JsonSerializer.Deserialize<JsonElement>(text);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns why the provider's response is incomplete; null if the provider reports no problem.</summary>
    private static (string Code, string Detail)? CauseOf(ChatResponse response)
    {
        var error = response.Messages.SelectMany(message => message.Contents).OfType<ErrorContent>().FirstOrDefault();
        return response.FinishReason == ChatFinishReason.Length
                ? (
                    "length",
                    "The answer was truncated at the output token limit (finish reason length). Raise ChatOptions.MaxOutputTokens or ask for less."
                )
            : error?.ErrorCode == "Refusal" ? ("refusal", "The model refused to answer (refusal).")
            : response.FinishReason == ChatFinishReason.ContentFilter
                ? (
                    "content_filter",
                    "The model refused to answer, or the provider's content filter stopped it (finish reason content_filter)."
                )
            : ProviderErrors.IsCode(error?.ErrorCode)
                ? (error!.ErrorCode!, $"The provider reported an error instead of an answer ({error.ErrorCode}).")
            : null;
    }
}
