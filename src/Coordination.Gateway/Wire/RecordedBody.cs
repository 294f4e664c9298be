using System.IO.Compression;
using System.Text;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>The provider's own text inside a recorded answer. It is compressed, because the events of a stream repeat almost everything.</summary>
internal static class RecordedBody
{
    private const string Property = "coordination:wire";

    public static AdditionalPropertiesDictionary Write(string body)
    {
        using var packed = new MemoryStream();
        using (var packer = new BrotliStream(packed, CompressionLevel.Optimal))
        {
            packer.Write(Encoding.UTF8.GetBytes(body));
        }

        return new() { [Property] = Convert.ToBase64String(packed.ToArray()) };
    }

    /// <summary>Returns null if the properties have no body.</summary>
    public static string? Read(AdditionalPropertiesDictionary? properties)
    {
        if (properties?.GetValueOrDefault(Property) is not string packed)
        {
            return null;
        }

        using var reader = new StreamReader(
            new BrotliStream(new MemoryStream(Convert.FromBase64String(packed)), CompressionMode.Decompress)
        );
        return reader.ReadToEnd();
    }
}
