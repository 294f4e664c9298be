using System.Runtime.InteropServices;
using System.Text.Json;
using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>An item of a request's prompt, and what is derived from it. Every later request of a conversation has it again. Pure.</summary>
internal sealed class WireMessage(JsonElement json)
{
    private long? size;

    public JsonElement Json => json;

    public ReadOnlySpan<byte> Utf8 => JsonMarshal.GetRawUtf8Value(json);

    public AIContent[] Contents => field ??= [.. WireContents.OfItem(json)];

    /// <summary>The first of its <see cref="CanonicalForms"/>.</summary>
    public byte[] Canonical => field ??= CanonicalJson.Of(json);

    public OutlinePart Outline => field ??= OutlinePart.OfMessage(json);

    /// <inheritdoc cref="BodySize"/>
    public long Size => size ??= BodySize.Of(json);
}
