using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Gateway;

/// <summary>Writes the answers to <see cref="EmbeddingBatches"/> as the one answer that the program's client expects, without keeping their vectors.</summary>
internal sealed class JoinedEmbeddings
{
    private readonly JsonObject rest = [];

    /// <summary>The vectors so far.</summary>
    public int Count { get; private set; }

    /// <summary>Returns the text that a batch's answer adds.</summary>
    public string Add(string batch)
    {
        var answer = JsonElement.Parse(batch);
        var (text, first) = (new StringBuilder(), Count);
        foreach (var item in answer.At("data").AsItems().Where(item => item.Member("embedding") is not null))
        {
            var vector = JsonObject.Create(item)!;
            vector["index"] = first + item.At("index").AsInteger() ?? Count;
            text.Append(Count++ == 0 ? """{"data":[""" : ",").Append(vector.ToJsonString(ChatJson.Readable));
        }

        foreach (var member in answer.AsMembers().Where(member => member.Name != "data"))
        {
            var value = JsonNode.Parse(member.Value.GetRawText());
            rest[member.Name] = member.Name == "usage" ? Sum(rest["usage"], value) : value;
        }

        return text.ToString();
    }

    /// <summary>Returns the text after the last vector.</summary>
    public string End() => rest.Count == 0 ? "]}" : $"],{rest.ToJsonString(ChatJson.Readable)[1..]}";

    private static JsonNode? Sum(JsonNode? earlier, JsonNode? later) =>
        (earlier, later) switch
        {
            (JsonObject before, JsonObject now) => new JsonObject(
                before
                    .UnionBy(now, member => member.Key)
                    .Select(member => KeyValuePair.Create(member.Key, Sum(before[member.Key], now[member.Key])))
            ),
            (JsonValue before, JsonValue now) when before.TryGetValue(out decimal one) && now.TryGetValue(out decimal other) => one + other,
            _ => (later ?? earlier)?.DeepClone(),
        };
}
