using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Asks a model for a typed value, and validates the response with the schema, the data annotations and the agent's checks.</summary>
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
        var below = client.GetService<JournaledChatClient>();
        var value = default(T);
        await new AnswerCheck(session, below, options).AskAsync(
            messages,
            JudgeAsync,
            "Answer again, with nothing but JSON of the given schema."
        );
        return value!;

        async Task<(ChatResponse, bool, Rejection?)> JudgeAsync(IList<ChatMessage> prompt)
        {
            var (response, isLegacy) = client is JournaledChatClient journaled
                ? await journaled.CallAsync(prompt, options, typeof(T), cancellationToken)
                : (await client.GetResponseAsync(prompt, options, cancellationToken), false);
            // An earlier release may have acted on its verdict, so its answers are judged by its rules.
            var (json, rules) = isLegacy
                ? (Parse(response.Text), ReadRules.Legacy)
                : (StructuredOutput<T>.ValueIn(response), ReadRules.WholeGraph);
            var problem = Read(json, rules, check, out value) ?? below?.ProblemOf(response);
            return (
                response,
                true,
                problem is null ? null : (isLegacy ? null : AnswerCheck.Incomplete(response)) ?? new Rejection(problem)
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
}
