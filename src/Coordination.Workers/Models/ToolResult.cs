using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// A function's result on its way through the journal. SDKs send an image, a string and JSON in different ways, so the outcome's detail says which of
/// them the recorded JSON stands for. Without a detail it is JSON.
/// </summary>
internal static class ToolResult
{
    public static (JsonElement Json, string? Detail) Write(object? result) =>
        result switch
        {
            AIContent content => (JsonSerializer.SerializeToElement(content, ChatJson.Options), JournalKind.ReturnedContent),
            IEnumerable<AIContent> contents => (
                JsonSerializer.SerializeToElement<IList<AIContent>>([.. contents], ChatJson.Options),
                JournalKind.ReturnedContents
            ),
            JsonElement { ValueKind: not JsonValueKind.Undefined } json => (
                JsonSerializer.SerializeToElement(BadCharacters.Replace(json, keepsNul: true), ChatJson.Options),
                null
            ),
            _ => (
                JsonSerializer.SerializeToElement(result, ChatJson.Options),
                result is null ? JournalKind.ReturnedNothing
                : result is string ? JournalKind.ReturnedText
                : null
            ),
        };

    public static object? Read(JsonElement json, string? detail) =>
        detail switch
        {
            JournalKind.ReturnedNothing => null,
            JournalKind.ReturnedText => json.GetString(),
            JournalKind.ReturnedContent => json.Deserialize<AIContent>(ChatJson.Options),
            JournalKind.ReturnedContents => json.Deserialize<IList<AIContent>>(ChatJson.Options),
            _ => json,
        };
}
