using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>
/// The JSON rules of agents' inputs, outputs and answers: camelCase, exact names, enums as names; unknown members, missing required members, null
/// where none is allowed and doubled members are refused with their path.
/// </summary>
internal static class AgentJson
{
    public static readonly JsonSerializerOptions Options = new(JsonSerializerOptions.Strict)
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        MaxDepth = 30,
        // Models, other languages and jsonb do not write a type discriminator first.
        AllowOutOfOrderMetadataProperties = true,
        // Use the encoder of messages, so that a value has the same size in both.
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase, allowIntegerValues: false), ApplicationConverters.Instance },
    };

    /// <summary>Also sets the members that <see cref="Options"/> writes and cannot read, and public fields. Schemas and hashes keep to <see cref="Options"/>.</summary>
    public static readonly JsonSerializerOptions Reading = new(Options)
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { MemberAccess.MakeSettable } },
    };

    /// <summary>For another agent's output, to which its team may add members.</summary>
    public static readonly JsonSerializerOptions Tolerant = new(Reading) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip };

    /// <summary>Writes null also for a member that is not nullable.</summary>
    public static readonly JsonSerializerOptions WithNulls = new(Options) { RespectNullableAnnotations = false };

    /// <summary>For the result of a call. A foreign API may have left any member null, and the call has been made.</summary>
    public static readonly JsonSerializerOptions Results = new(Tolerant)
    {
        RespectNullableAnnotations = false,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { MemberAccess.MakeSettable, AllowUnwritten } },
    };

    /// <summary>Is told each value that the calling flow reads with <see cref="Tolerant"/>. Only a deployment check sets it.</summary>
    public static readonly AsyncLocal<Action<JsonElement, Type>?> TolerantReads = new();

    /// <summary>Reads a value whole, and stacks in their order. If the type of a read-only member or a field cannot be read, those members stay unset.</summary>
    /// <param name="json">The value.</param>
    /// <param name="options"><see cref="Reading"/>, or a variant of it.</param>
    public static T? Read<T>(JsonElement json, JsonSerializerOptions options)
    {
        if (options.UnmappedMemberHandling == JsonUnmappedMemberHandling.Skip)
        {
            TolerantReads.Value?.Invoke(json, typeof(T));
        }

        return (T?)ReadAs(json, typeof(T), options);
    }

    /// <summary>The same for a check, of which <see cref="TolerantReads"/> is not told.</summary>
    public static object? ReadAs(JsonElement json, Type type, JsonSerializerOptions options)
    {
        try
        {
            return Deserialize(json, type, options);
        }
        catch (JsonException) when (PlainIntegers.Of(json) is { } plain)
        {
            return Deserialize(plain, type, options);
        }
    }

    private static object? Deserialize(JsonElement json, Type type, JsonSerializerOptions options)
    {
        try
        {
            return json.Deserialize(type, Whole.GetOrAdd(options, given => StackOrder.KeptBy(given, given.TypeInfoResolver!)));
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException)
        {
            return json.Deserialize(
                type,
                PublicOnly.GetOrAdd(options, given => StackOrder.KeptBy(given, new DefaultJsonTypeInfoResolver()))
            );
        }
    }

    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Whole = new();
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> PublicOnly = new();

    /// <summary>A member that is not written while it is null cannot be required.</summary>
    private static void AllowUnwritten(JsonTypeInfo contract)
    {
        foreach (var member in contract.Properties.Where(one => one is { IsRequired: true, ShouldSerialize: not null }))
        {
            member.IsRequired = false;
        }
    }

    public static JsonNode SchemaOf<T>() => Options.GetJsonSchemaAsNode(typeof(T));
}
