using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Asks a model for a typed value, and validates the response with the schema, the data annotations and the agent's checks.</summary>
internal sealed class ModelQuestion<T>
{
    private const string NotJson = "It is not JSON.";

    private readonly EffectSession session;
    private readonly IChatClient client;
    private readonly JournaledChatClient? below;
    private readonly ChatOptions options;
    private readonly Func<T, string?>? check;
    private readonly TypedIterations? iterations;
    private readonly AnswerCheck asking;
    private T? value;

    public ModelQuestion(EffectSession session, IChatClient client, ChatOptions? options, Func<T, string?>? check)
    {
        (this.session, this.client, this.check, below) = (session, client, check, client.GetService<JournaledChatClient>());
        this.options = options?.Clone() ?? new ChatOptions();
        this.options.ResponseFormat = StructuredOutput<T>.Format;
        iterations = session.TypedAnswers == TypedAnswerForm.Prompt ? new(StructuredOutput<T>.Format, StructuredOutput<T>.Schema) : null;
        asking = new AnswerCheck(session, below, this.options) { Iterations = iterations };
    }

    private bool IsFrozen => session.TypedAnswers == TypedAnswerForm.Frozen;

    /// <summary>A model sees no response format on many servers, and some adapters drop the schema's constraints.</summary>
    private string Repair =>
        IsFrozen
            ? "Answer again, with nothing but JSON of the given schema."
            : $"Answer again, with nothing but JSON of this schema: {StructuredOutput<T>.Schema}";

    public async Task<T> AskAsync(IList<ChatMessage> messages)
    {
        await asking.AskAsync(messages, JudgeAsync, Repair);
        return value!;
    }

    private async Task<(ChatResponse, bool, Rejection?)> JudgeAsync(IList<ChatMessage> prompt)
    {
        var (response, isLegacy) = await CallAsync(prompt);
        var json = JsonIn(response, isLegacy);
        if (json is null && iterations is { LackedFormat: true } && AnswerCheck.Incomplete(response) is null)
        {
            // Prose after the tool calls is no wrong value, so it does not use up the repair, and the backend's circuit breaker does not count it.
            iterations.EnforcesFormat = true;
            List<ChatMessage> earlier = [.. response.Messages, AnswerCheck.RepairPrompt(NotJson, Repair)];
            (response, _) = await CallAsync([.. prompt, .. earlier]);
            json = JsonIn(response, isLegacy: false);
            return Verdict(response, json, isLegacy: false, earlier);
        }

        return Verdict(response, json, isLegacy, earlier: []);
    }

    private (ChatResponse, bool, Rejection?) Verdict(ChatResponse response, JsonElement? json, bool isLegacy, List<ChatMessage> earlier)
    {
        var answer = asking.TakeAnswer();
        var rules =
            isLegacy ? ReadRules.Legacy
            : answer.Recorded is null ? ReadRules.WholeGraph
            : ReadRules.Accepted;
        var misfit =
            answer.Recorded?.Problem is not null ? null
            : json is null ? NotJson
            : Read(json.Value, rules);
        var verdict = answer.Judge(() => (misfit ?? ProblemOf(response), misfit is not null));
        // An accepted answer has a misfit only if its type has changed, and then there is no value to return.
        var problem = verdict.Problem ?? misfit;
        iterations?.EnforcesFormat = verdict.IsMisfit || misfit is not null;
        var rejection = problem is null
            ? null
            : (isLegacy ? null : AnswerCheck.Incomplete(response))
                ?? new Rejection(problem) { IsRepeated = json is null && earlier.Count > 0 };
        response.Messages = [.. earlier, .. response.Messages];
        return (response, true, rejection);
    }

    private string? ProblemOf(ChatResponse response) =>
        check?.Invoke(value!) is { } refused ? Text.Bounded(refused, 500) : below?.ProblemOf(response);

    private async Task<(ChatResponse Response, bool IsLegacy)> CallAsync(IList<ChatMessage> prompt) =>
        client is JournaledChatClient journaled
            ? await journaled.CallAsync(prompt, options, typeof(T), CancellationToken.None)
            : (await client.GetResponseAsync(prompt, options, CancellationToken.None), false);

    /// <summary>An earlier release may have acted on its verdict, so its answers are judged by its rules.</summary>
    private JsonElement? JsonIn(ChatResponse response, bool isLegacy)
    {
        var last = response.Messages.LastOrDefault()?.Text ?? "";
        return isLegacy ? Parse(response.Text) : StructuredOutput<T>.ValueIn(IsFrozen ? last : WithoutFence(last));
    }

    private string? Read(JsonElement json, ReadRules rules)
    {
        value = default;
        if (!IsFrozen && json.ValueKind == JsonValueKind.Null && Nullable.GetUnderlyingType(typeof(T)) is not null)
        {
            return null;
        }

        return AgentValue.TryRead(json, "answer", rules, out value, out var problem) ? null
            : IsFrozen ? problem!.Message
            : ExpectedFormats.NamedIn(problem!.Message, StructuredOutput<T>.ValueSchema);
    }

    /// <summary>A model without a response format often puts its JSON into a Markdown code block.</summary>
    private static string WithoutFence(string text) =>
        text.Trim() is ['`', '`', '`', .. var block, '`', '`', '`'] && block.IndexOf('\n', StringComparison.Ordinal) is >= 0 and var start
            ? block[start..]
            : text;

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
