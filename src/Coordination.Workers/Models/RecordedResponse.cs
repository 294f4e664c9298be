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
    private const string Scalars = "coordination:scalars";

    private static readonly JsonSerializerOptions AsStored = new() { Encoder = AgentJson.Options.Encoder };

    /// <param name="response">The answer.</param>
    /// <param name="keepsTypes">See <see cref="ReleaseDefaults.KeepsScalarsOfResponses"/>.</param>
    public static JsonElement Write(ChatResponse response, bool keepsTypes)
    {
        var answer = JsonSerializer.SerializeToNode(response, ChatJson.Options)!.AsObject();
        if (keepsTypes && ScalarsOf(response) is { Count: > 0 } scalars)
        {
            answer[Scalars] = JsonSerializer.SerializeToNode(scalars);
        }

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

        var properties = PropertiesOf(response);
        properties.ForEach(Unwrap);
        foreach (var scalar in answer.TryGetProperty(Scalars, out var typed) ? typed.Deserialize<List<Scalar>>()! : [])
        {
            properties.ElementAtOrDefault(scalar.Owner)?[scalar.Name] = scalar.Value.Restore();
        }

        return response;
    }

    private static List<AdditionalPropertiesDictionary?> PropertiesOf(ChatResponse response) =>
        [
            response.AdditionalProperties,
            .. response.Messages.Select(message => message.AdditionalProperties),
            .. ContentsOf(response).Select(content => content.AdditionalProperties),
        ];

    private static List<Scalar> ScalarsOf(ChatResponse response) =>
        [
            .. from owner in PropertiesOf(response).Index()
            from property in owner.Item ?? []
            let value = property.Value is string or bool ? null : TypedScalar.Of(property.Value)
            where value is not null
            select new Scalar(owner.Index, property.Key, value),
        ];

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

    /// <summary>An additional property whose type JSON does not tell. Its owner is a position in <see cref="PropertiesOf"/>.</summary>
    private sealed record Scalar(int Owner, string Name, TypedScalar Value);
}
