using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// A function's result on its way through the journal. SDKs send an image, a string and JSON in different ways, so the outcome's detail says which of
/// them the recorded JSON stands for. Without a detail it is JSON.
/// </summary>
internal static class ToolResult
{
    private const string Nothing = "returned nothing";
    private const string Text = "returned text";
    private const string Content = "returned content";
    private const string Contents = "returned a list of contents";

    public static (JsonElement Json, string? Detail) Write(object? result) =>
        result switch
        {
            AIContent content => (JsonSerializer.SerializeToElement(content, ChatJson.Options), Content),
            IEnumerable<AIContent> contents => (
                JsonSerializer.SerializeToElement<IList<AIContent>>([.. contents], ChatJson.Options),
                Contents
            ),
            JsonElement { ValueKind: not JsonValueKind.Undefined } json => (
                JsonSerializer.SerializeToElement(BadCharacters.Replace(json, keepsNul: true), ChatJson.Options),
                null
            ),
            _ => (
                JsonSerializer.SerializeToElement(result, ChatJson.Options),
                result is null ? Nothing
                : result is string ? Text
                : null
            ),
        };

    public static object? Read(JsonElement json, string? detail) =>
        detail switch
        {
            Nothing => null,
            Text => json.GetString(),
            Content => json.Deserialize<AIContent>(ChatJson.Options),
            Contents => json.Deserialize<IList<AIContent>>(ChatJson.Options),
            _ => json,
        };
}
