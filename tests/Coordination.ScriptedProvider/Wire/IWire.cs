using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers.Wire;

/// <summary>Reads and writes one wire format.</summary>
internal interface IWire
{
    WireFormat Format { get; }

    /// <summary>The end of the route's path.</summary>
    string Path { get; }

    /// <summary>Adds the format-neutral view to the request, and the first rule that it breaks.</summary>
    ModelRequest Read(ModelRequest request, JsonObject body);

    JsonNode Write(ModelRequest request, Reply reply);
}
