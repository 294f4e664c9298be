using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers.Wire;

/// <summary>The routes that count a prompt's tokens. The count is the reply's input.</summary>
internal sealed class TokenCountWire(WireFormat format, string path) : IWire
{
    public WireFormat Format => format;

    public string Path => path;

    public ModelRequest Read(ModelRequest request, JsonObject body) => request;

    public JsonNode Write(ModelRequest request, Reply reply) => new JsonObject { ["input_tokens"] = reply.Usage.Input };
}
