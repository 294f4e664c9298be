using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>The JSON of prompts, answers and tool results: that of Microsoft.Extensions.AI, with a provider's own content types written as their base types.</summary>
internal static class ChatJson
{
    public static readonly JsonSerializerOptions Options = new(AIJsonUtilities.DefaultOptions)
    {
        // The default is the system's line end, and this JSON is indented.
        NewLine = "\n",
        TypeInfoResolver = AIJsonUtilities.DefaultOptions.TypeInfoResolver!.WithAddedModifier(type =>
            type.PolymorphismOptions?.UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToNearestAncestor
        ),
        Converters = { ApplicationConverters.Instance },
    };

    /// <summary>What the providers' adapters write for a tool's arguments and results, as on Linux.</summary>
    public static readonly JsonSerializerOptions Sent = new(AIJsonUtilities.DefaultOptions) { NewLine = "\n" };

    /// <summary>For the schema of a typed answer, which is read with the application's converters.</summary>
    public static readonly JsonSerializerOptions Schemas = new(AIJsonUtilities.DefaultOptions)
    {
        NewLine = "\n",
        Converters = { ApplicationConverters.Instance },
    };

    /// <summary>For JSON inside a prompt's text.</summary>
    public static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
}
