using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// A model's answer as the journal keeps it: the JSON of Microsoft.Extensions.AI, and in one more member the <see cref="ProviderItems"/> of its contents
/// by position.
/// </summary>
internal static class RecordedResponse
{
    private const string Items = "coordination:providerItems";

    private static readonly JsonSerializerOptions AsStored = new() { Encoder = AgentJson.Options.Encoder };

    public static JsonElement Write(ChatResponse response)
    {
        var answer = JsonSerializer.SerializeToNode(response, ChatJson.Options)!.AsObject();
        JsonArray items = [.. ContentsOf(response).Select(content => ProviderItems.Write(content.RawRepresentation))];
        if (items.Any(item => item is not null))
        {
            answer[Items] = items;
            var whole = JsonSerializer.SerializeToElement(answer, AsStored);
            if (JsonMarshal.GetRawUtf8Value(whole).Length <= BodyLimits.Most)
            {
                return whole;
            }

            // The items repeat the contents, for example a generated image. An answer without them is better than none.
            answer.Remove(Items);
        }

        return JsonSerializer.SerializeToElement(answer);
    }

    /// <param name="answer">From the journal. The first attempt reads it too, so that every attempt works with the same values.</param>
    /// <param name="fresh">What the SDK has returned in this attempt; null in a replay.</param>
    public static ChatResponse Read(JsonElement answer, ChatResponse? fresh)
    {
        var response = answer.Deserialize<ChatResponse>(ChatJson.Options)!;
        var items =
            fresh is not null ? ContentsOf(fresh).Select(content => content.RawRepresentation)
            : answer.TryGetProperty(Items, out var stored)
                ? stored.EnumerateArray().Select(item => item.ValueKind == JsonValueKind.Object ? ProviderItems.Read(item) : null)
            : [];
        foreach (var (content, item) in ContentsOf(response).Zip(items))
        {
            content.RawRepresentation = item;
        }

        response.RawRepresentation = fresh?.RawRepresentation;
        foreach (var (message, original) in response.Messages.Zip(fresh?.Messages ?? []))
        {
            message.RawRepresentation = original.RawRepresentation;
        }

        Unwrap(response.AdditionalProperties);
        foreach (var message in response.Messages)
        {
            Unwrap(message.AdditionalProperties);
        }

        foreach (var content in ContentsOf(response))
        {
            Unwrap(content.AdditionalProperties);
        }

        return response;
    }

    private static IEnumerable<AIContent> ContentsOf(ChatResponse response) => response.Messages.SelectMany(message => message.Contents);

    /// <summary>Adapters look for the strings and Booleans that they have put there, not for JSON elements.</summary>
    public static void Unwrap(AdditionalPropertiesDictionary? properties)
    {
        foreach (var (name, value) in properties?.ToArray() ?? [])
        {
            properties![name] = value switch
            {
                JsonElement { ValueKind: JsonValueKind.String } text => text.GetString(),
                JsonElement { ValueKind: JsonValueKind.True or JsonValueKind.False } flag => flag.GetBoolean(),
                _ => value,
            };
        }
    }
}
