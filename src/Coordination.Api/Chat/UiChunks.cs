using System.Text.Json;

namespace Coordination.Api;

/// <summary>
/// Turns the events of a turn into the chunks of the AI SDK's UI message stream. Pure. The whole message is one step, because <c>reset-step</c>
/// withdraws only the current step, and a replacement can concern text before a question.
/// </summary>
internal sealed class UiChunks
{
    private const string TextId = "text";

    private bool isInText;

    public static string Error(string text) => Json(new { type = "error", errorText = text });

    /// <summary>
    /// Starts the message, and settles the questions that the client has in it. Without <c>providerExecuted</c>, the client would send an answer
    /// again after each response. A question that is still open is opened again at the end.
    /// </summary>
    public static IEnumerable<string> Start(Guid runId, IEnumerable<UiQuestion> questions) =>
        questions
            .Select(question =>
                question.Answer is { } output
                    ? Json(
                        new
                        {
                            type = "tool-output-available",
                            toolCallId = question.Key,
                            output,
                            providerExecuted = true,
                        }
                    )
                    : Json(
                        new
                        {
                            type = "tool-output-error",
                            toolCallId = question.Key,
                            errorText = "Not answered here.",
                            providerExecuted = true,
                        }
                    )
            )
            .Prepend(Json(new { type = "start", messageId = runId }));

    public IEnumerable<string> Of(TurnEvent happened)
    {
        switch (happened)
        {
            case TurnEvent.Appended appended:
                return Append(appended.Text);
            case TurnEvent.Replaced replaced:
                isInText = false;
                return [Json(new { type = "reset-step" }), .. Append(replaced.Text)];
            case TurnEvent.Asked asked:
                return [.. EndText(), .. asked.Questions.Select(Ask), .. Finish("tool-calls")];
            case TurnEvent.Ended { Outcome.Error: { } error }:
                return [.. EndText(), Error(error)];
            case TurnEvent.Ended:
                return [.. EndText(), .. Finish("stop")];
            default:
                return [];
        }
    }

    private List<string> Append(string delta)
    {
        if (delta.Length == 0)
            return [];
        List<string> start = isInText ? [] : [Json(new { type = "text-start", id = TextId })];
        isInText = true;
        return
        [
            .. start,
            Json(
                new
                {
                    type = "text-delta",
                    id = TextId,
                    delta,
                }
            ),
        ];
    }

    private List<string> EndText() => isInText ? [Json(new { type = "text-end", id = TextId })] : [];

    private static string Ask(RunQuestion question) =>
        Json(
            new
            {
                type = "tool-input-available",
                toolCallId = question.Key,
                toolName = "question",
                dynamic = true,
                providerExecuted = false,
                input = new
                {
                    question.Asked.QuestionId,
                    text = question.Open.Question,
                    question.Open.Subject,
                    question.Asked.Schema,
                },
            }
        );

    private static List<string> Finish(string finishReason) => [Json(new { type = "finish", finishReason }), "[DONE]"];

    private static string Json(object chunk) => JsonSerializer.Serialize(chunk, JsonSerializerOptions.Web);
}

/// <summary>A question in the client's message, with the answer that the page has added, if any.</summary>
internal sealed record UiQuestion(string Key, JsonElement? Answer);
