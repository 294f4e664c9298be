using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Coordination.Workers;

/// <summary>
/// Reads a provider's error code from an SDK's exception. Only the code travels with a failure: the provider's message may repeat the prompt or a key,
/// and stays in the worker's log.
/// </summary>
internal static partial class ProviderErrors
{
    private const string ExhaustedQuota = "insufficient_quota";
    private const string Code = @"[A-Za-z][A-Za-z0-9_.-]{0,63}";

    /// <summary>Anthropic reports these causes only in its message. They are mapped to OpenAI's codes.</summary>
    private static readonly (string Phrase, string Code)[] Phrases =
    [
        ("prompt is too long", "context_length_exceeded"),
        ("credit balance is too low", ExhaustedQuota),
    ];

    /// <summary>Whether only a payment helps, although the status may say that the caller should wait.</summary>
    public static bool IsExhaustedQuota(string? code) => code is ExhaustedQuota or "billing_hard_limit_reached" or "billing_error";

    public static string Describe(HttpStatusCode status, string? code) =>
        code is null ? $"HTTP {(int)status}." : $"HTTP {(int)status} ({code}).";

    /// <summary>The code in a text of <see cref="Describe"/>, which is how the journal keeps it.</summary>
    public static string? CodeIn(string? detail) =>
        Described().Match(detail ?? "") is { Success: true } found ? found.Groups["code"].Value : null;

    public static string? CodeOf(Exception? error) => error is null ? null : CodeInBody(BodyOf(error)) ?? CodeOf(error.InnerException);

    /// <summary>Anthropic's SDK has the body in <c>ResponseBody</c>; OpenAI's and Azure's have it in <c>GetRawResponse().Content</c>.</summary>
    private static string? BodyOf(Exception error)
    {
        try
        {
            var response = error.GetType().GetMethod("GetRawResponse", Type.EmptyTypes)?.Invoke(error, null);
            return (Member(error, "ResponseBody") ?? Member(response, "Content"))?.ToString();
        }
        catch (System.Reflection.TargetInvocationException)
        {
            // The SDK has not buffered the response.
            return null;
        }
    }

    private static object? Member(object? owner, string name) =>
        owner?.GetType().GetProperties().FirstOrDefault(property => property.Name == name)?.GetValue(owner);

    private static string? CodeInBody(string? body)
    {
        try
        {
            if (body is null || JsonSerializer.Deserialize<JsonElement>(body) is not { ValueKind: JsonValueKind.Object } root)
            {
                return null;
            }

            var error = root.TryGetProperty("error", out var inner) && inner.ValueKind == JsonValueKind.Object ? inner : root;
            string? Word(string name) =>
                error.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
            var byPhrase = Array
                .Find(Phrases, known => Word("message")?.Contains(known.Phrase, StringComparison.OrdinalIgnoreCase) == true)
                .Code;
            return new[] { Word("code"), byPhrase, Word("type"), Word("status") }.FirstOrDefault(IsCode);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public static bool IsCode(string? text) => text is not null && OnlyCode().IsMatch(text);

    [GeneratedRegex($@"\A{Code}\z", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex OnlyCode();

    [GeneratedRegex($@"HTTP \d{{3}} \((?<code>{Code})\)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Described();
}
