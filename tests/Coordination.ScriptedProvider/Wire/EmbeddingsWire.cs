using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers.Wire;

/// <summary>The embedding routes. A text's vector is its length and 0.5. Gemini reports no usage: https://ai.google.dev/api/embeddings</summary>
internal sealed class EmbeddingsWire(WireFormat format, string path) : IWire
{
    public WireFormat Format => format;

    public string Path => path;

    public ModelRequest Read(ModelRequest request, JsonObject body) =>
        request with
        {
            UserTexts =
                format == WireFormat.Gemini
                    ? [.. body.Items("requests").Select(one => one.At("content").Content("parts"))]
                    : [.. body.Items("input").Select(text => text.AsText()!)],
        };

    public JsonNode Write(ModelRequest request, Reply reply)
    {
        var (vectors, tokens) = (request.UserTexts.Select(text => (float[])[text.Length, 0.5f]), reply.Usage.Input);
        return JsonSerializer.SerializeToNode<object>(
            format switch
            {
                WireFormat.Gemini => new { embeddings = vectors.Select(values => new { values }) },
                WireFormat.Ollama => new
                {
                    model = request.Model,
                    embeddings = vectors,
                    prompt_eval_count = tokens,
                },
                _ => new
                {
                    model = request.Model,
                    data = vectors.Select(
                        (vector, index) =>
                            new
                            {
                                index,
                                embedding = request.Json.Text("encoding_format") == "float"
                                    ? vector
                                    : (object)Convert.ToBase64String(MemoryMarshal.AsBytes(vector.AsSpan())),
                            }
                    ),
                    usage = new { prompt_tokens = tokens, total_tokens = tokens },
                },
            }
        )!;
    }
}
