using System.IO.Compression;
using System.Text;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>The provider's own text inside a recorded answer. It is compressed, because the events of a stream repeat almost everything.</summary>
/// <param name="Body">The whole answer, or the events of its stream.</param>
/// <param name="RequestId">The provider's id of the request, if it has named one.</param>
internal sealed record RecordedBody(string Body, string? RequestId)
{
    private const string BodyProperty = "coordination:wire";
    private const string RequestIdProperty = "coordination:requestId";

    public AdditionalPropertiesDictionary Write() => new() { [BodyProperty] = Compress(Body), [RequestIdProperty] = RequestId };

    /// <summary>Returns null if the properties have no body.</summary>
    public static RecordedBody? Read(AdditionalPropertiesDictionary? properties) =>
        properties?.GetValueOrDefault(BodyProperty) is string packed
            ? new(Decompress(packed), properties.GetValueOrDefault(RequestIdProperty) as string)
            : null;

    /// <summary>Writes the one text that the history keeps of a cancelled stream.</summary>
    public string Pack() => Compress($"{RequestId}\n{Body}");

    public static RecordedBody Unpack(string packed)
    {
        var parts = Decompress(packed).Split('\n', 2);
        return new(parts[1], parts[0] is "" ? null : parts[0]);
    }

    private static string Compress(string text)
    {
        using var packed = new MemoryStream();
        using (var packer = new BrotliStream(packed, CompressionLevel.Optimal))
        {
            packer.Write(Encoding.UTF8.GetBytes(text));
        }

        return Convert.ToBase64String(packed.ToArray());
    }

    private static string Decompress(string packed)
    {
        using var reader = new StreamReader(
            new BrotliStream(new MemoryStream(Convert.FromBase64String(packed)), CompressionMode.Decompress)
        );
        return reader.ReadToEnd();
    }
}
