using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;
using static Coordination.Workers.SdkObjects;

namespace Coordination.Workers;

/// <summary>An SDK's answer after normalization, which happens once, before the journal records it.</summary>
/// <param name="Response">The answer, with a finish reason, usage and call ids that mean the same for all providers.</param>
/// <param name="Usage">What the provider bills; null if that is unknown.</param>
/// <param name="Failure">Set if the answer is an error of the provider.</param>
internal sealed record ProviderAnswer(ChatResponse Response, ModelUsage? Usage, ProviderFailure? Failure)
{
    /// <summary>The additional property of a tool call whose arguments are invalid or truncated. The journal stores it.</summary>
    private const string Unparsed = "coordination:unparsed";

    /// <summary>Gemini's finish reasons for a tool call that it could not produce. Its adapter reports them as an ordinary end without content.</summary>
    private static readonly string[] FailedFinishes = ["MALFORMED_FUNCTION_CALL", "UNEXPECTED_TOOL_CALL", "MALFORMED_RESPONSE"];

    /// <param name="response">What the SDK has returned. It is changed in place.</param>
    /// <param name="raws">The SDK's own response, or the events of its stream.</param>
    /// <param name="key">The call's key, from which missing ids are derived.</param>
    /// <param name="http">The call's last HTTP response, if it was observed.</param>
    public static ProviderAnswer Of(ChatResponse response, IReadOnlyList<object> raws, string key, ResponseTail? http)
    {
        response.FinishReason ??= raws.Select(FinishOf).LastOrDefault(finish => finish is not null);
        var usage = ProviderUsage.Read(response, raws, http);
        foreach (var message in response.Messages.Where(message => message.Contents.Any(IsVoid)))
        {
            message.Contents = [.. message.Contents.Where(content => !IsVoid(content))];
        }

        var contents = response.Messages.SelectMany(message => message.Contents).ToList();
        MarkUnparsed(contents, response.FinishReason, http);
        contents.ForEach(BadCharacters.Replace);
        var isEmpty = !contents.Exists(IsSubstantial);
        var failure =
            raws.Select(FailureIn).LastOrDefault(found => found is not null)
            ?? (isEmpty || response.FinishReason is null || raws.Count > 1 ? ProviderErrors.Of(http, thrown: null) : null)
            ?? (
                isEmpty && raws.Count == 1 && http is not null && response is { FinishReason: null, Usage: null }
                    ? ProviderErrors.Reported("empty_response", message: null)
                    : null
            );
        IdentifyCalls(response, key);
        return new(
            response,
            usage,
            failure is null ? null : failure with { MayBeBilled = failure.MayBeBilled || usage is not null || !isEmpty }
        );
    }

    /// <summary>Returns the first tool call whose arguments must not reach its tool.</summary>
    public static FunctionCallContent? UnparsedCallIn(ChatResponse response) =>
        response
            .Messages.SelectMany(message => message.Contents)
            .OfType<FunctionCallContent>()
            .FirstOrDefault(call => call.AdditionalProperties?.ContainsKey(Unparsed) is true);

    /// <summary>Drops the calls that need approval, except the first. The model makes them again when it has that one's result.</summary>
    public static void KeepOneApproval(ChatResponse response, IList<AITool> tools)
    {
        var names = tools.Where(tool => tool.GetService<ApprovalRequiredAIFunction>() is not null).Select(tool => tool.Name).ToList();
        var further = response
            .Messages.SelectMany(message => message.Contents)
            .Where(content => content is FunctionCallContent call && names.Contains(call.Name))
            .Skip(1)
            .ToList();
        foreach (var message in response.Messages.Where(message => message.Contents.Any(further.Contains)))
        {
            message.Contents = [.. message.Contents.Where(content => !further.Contains(content))];
        }
    }

    /// <summary>Google's adapter turns a part with an empty text into content that, once recorded, becomes a message without parts.</summary>
    public static bool IsVoid(AIContent content) => content.GetType() == typeof(AIContent) && At(content.RawRepresentation, "Text") is "";

    /// <summary>Whether the content is a part of the answer, as opposed to reasoning, usage or an error.</summary>
    public static bool IsSubstantial(AIContent content) =>
        content switch
        {
            TextContent text => !string.IsNullOrWhiteSpace(text.Text),
            TextReasoningContent or UsageContent or ErrorContent => false,
            _ => true,
        };

    /// <summary>Nine letters and digits are a valid id for every provider; Mistral accepts nothing else.</summary>
    public static string CallId(string seed) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(seed)))[..9];

    /// <summary>The adapters set no finish reason for a Responses stream that ends incomplete, and for a prompt that Gemini has blocked.</summary>
    private static ChatFinishReason? FinishOf(object raw) =>
        TextAt(raw, "Response", "IncompleteStatusDetails", "Reason") switch
        {
            "max_output_tokens" => ChatFinishReason.Length,
            "content_filter" => ChatFinishReason.ContentFilter,
            _ => At(raw, "PromptFeedback", "BlockReason") is null ? null : ChatFinishReason.ContentFilter,
        };

    private static ProviderFailure? FailureIn(object raw)
    {
        var result = At(raw, "Response") ?? raw;
        return TextAt(result, "Status") is "Failed" or "Cancelled"
                ? ProviderErrors.Reported(TextAt(result, "Error", "Code"), TextAt(result, "Error", "Message"))
            : TextAt(raw, "Candidates", "0", "FinishReason") is { } finish
            && FailedFinishes.Contains(finish, StringComparer.OrdinalIgnoreCase)
                ? ProviderErrors.Reported(finish, message: null)
            : null;
    }

    /// <summary>Anthropic closes the JSON of a call that the token limit or a filter has cut, so a call at the end of a truncated answer counts as truncated.</summary>
    private static void MarkUnparsed(List<AIContent> contents, ChatFinishReason? finish, ResponseTail? http)
    {
        var truncated =
            finish == ChatFinishReason.Length || finish == ChatFinishReason.ContentFilter ? contents.FindLast(IsSubstantial) : null;
        foreach (var call in contents.OfType<FunctionCallContent>().Where(call => !call.InformationalOnly))
        {
            if (call == truncated || (call.Exception is { } error && !IsEmptyText(error)) || BadCharacters.HasHalfPair(call, http))
            {
                (call.AdditionalProperties ??= [])[Unparsed] = true;
            }
        }
    }

    /// <summary>Some servers send an empty text as the arguments of a tool without parameters.</summary>
    private static bool IsEmptyText(Exception error) =>
        (error.InnerException ?? error) is JsonException { Message: var message }
        && (
            message.Contains("does not contain any JSON tokens", StringComparison.Ordinal)
            || message.Contains("ExpectedJsonTokens", StringComparison.Ordinal)
        );

    /// <summary>Gemini's ids are optional, and some servers give all calls of an answer the same one.</summary>
    private static void IdentifyCalls(ChatResponse response, string key)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal) { "" };
        foreach (var contents in response.Messages.Select(message => message.Contents))
        {
            for (var i = 0; i < contents.Count; i++)
            {
                if (contents[i] is FunctionCallContent { InformationalOnly: false } call && !seen.Add(call.CallId))
                {
                    var id = CallId($"{key} {seen.Count}");
                    seen.Add(id);
                    contents[i] = new FunctionCallContent(id, call.Name, call.Arguments)
                    {
                        AdditionalProperties = call.AdditionalProperties,
                    };
                }
            }
        }
    }
}
