using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.AI;

namespace Claims.Assessment;

/// <summary>Stands in for an LLM. It adds up the dollar amounts in its prompt, and denies whatever is called doubtful.</summary>
public sealed partial class ScriptedModel : IChatClient
{
    public const string Name = "scripted";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Web)
    {
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    };

    public Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var prompt = messages.First(message => message.Role == ChatRole.User).Text;
        var cents = CentsIn(prompt);
        var doubtful = prompt.Contains("doubtful", StringComparison.Ordinal);
        var reason = doubtful ? "A document is doubtful." : "The documents support the amount.";
        object answer = (options?.ResponseFormat as ChatResponseFormatJson)?.SchemaName switch
        {
            nameof(Review) => new Review(cents, reason),
            _ => new Opinion(doubtful ? Verdict.Deny : Verdict.Pay, reason),
        };
        var reply = new ChatMessage(ChatRole.Assistant, JsonSerializer.Serialize(answer, Json));
        return Task.FromResult(
            new ChatResponse(reply)
            {
                Usage = new() { InputTokenCount = 200, OutputTokenCount = 20 },
            }
        );
    }

    /// <summary>Chats: it makes the refund that the last message asks for or looks up its terms, and then quotes the result word by word.</summary>
    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var history = messages.ToList();
        var number = history.Count(message => message.Role == ChatRole.User);
        var usage = new UsageContent(new() { InputTokenCount = 200, OutputTokenCount = 20 });
        var (text, result) = (history[^1].Text, history[^1].Contents.OfType<FunctionResultContent>().FirstOrDefault());
        if (result is null && !text.StartsWith("Never mind", StringComparison.OrdinalIgnoreCase))
        {
            var call = text.Contains("refund", StringComparison.OrdinalIgnoreCase)
                ? new FunctionCallContent($"call-{number}", "refund", new Dictionary<string, object?> { ["cents"] = CentsIn(text) })
                : new FunctionCallContent($"call-{number}", "terms", new Dictionary<string, object?> { ["damage"] = text });
            yield return new(ChatRole.Assistant, [call, usage]) { FinishReason = ChatFinishReason.ToolCalls };
            yield break;
        }

        var answer = result is null ? "All right." : $"On your question {number}: {result.Result}";
        foreach (var (index, word) in answer.Split(' ').Index())
        {
            await Task.Delay(60, cancellationToken);
            yield return new(ChatRole.Assistant, index == 0 ? word : $" {word}");
        }

        yield return new(ChatRole.Assistant, [usage]) { FinishReason = ChatFinishReason.Stop };
    }

    public object? GetService(Type serviceType, object? serviceKey = null) =>
        serviceType == typeof(ChatClientMetadata) ? new ChatClientMetadata(defaultModelId: Name) : null;

    public void Dispose() { }

    private static long CentsIn(string text) =>
        (long)(Amounts().Matches(text).Sum(amount => decimal.Parse(amount.Value, CultureInfo.InvariantCulture)) * 100);

    [GeneratedRegex(@"(?<=\$)[0-9][0-9,]{0,11}(?:\.[0-9]{2})?", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Amounts();
}
