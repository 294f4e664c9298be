using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Gateway;

/// <summary>
/// Divides a request for embeddings whose answer may not fit into one record of the journal. Each batch is a model call of its own, so a replay must find the
/// same batches: never change these numbers. Pure.
/// </summary>
internal static class EmbeddingBatches
{
    private const int RecordBytes = 8_000_000;

    /// <summary>Only the answer tells the dimensions of a request that names none.</summary>
    private const int AssumedDimensions = 4_096;

    /// <summary>What one number takes in a <see cref="RecordedBody"/>: four bytes, or a double's 17 digits.</summary>
    private const int BytesInBase64 = 6;
    private const int BytesAsDigits = 14;

    /// <summary>Returns the body of each batch; null if the whole answer fits.</summary>
    public static List<byte[]>? Of(byte[] request)
    {
        var body = JsonElement.Parse(request);
        var inputs = body.At("input").AsItems().ToList();
        var dimensions = body.At("dimensions").AsInteger() is > 0 and <= RecordBytes and var named ? named : AssumedDimensions;
        var each = dimensions * (body.At("encoding_format").AsString() == "base64" ? BytesInBase64 : BytesAsDigits);
        var size = (int)Math.Max(1, RecordBytes / each);
        // A list of numbers is the tokens of one input.
        return inputs.Count <= size || inputs.Exists(input => input.ValueKind == JsonValueKind.Number)
            ? null
            : [.. inputs.Chunk(size).Select(BodyWith)];

        byte[] BodyWith(JsonElement[] batch)
        {
            var members = JsonObject.Create(body)!;
            members["input"] = JsonSerializer.SerializeToNode(batch);
            return JsonSerializer.SerializeToUtf8Bytes(members, ChatJson.Readable);
        }
    }
}
