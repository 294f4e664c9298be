using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Coordination.Workers;

/// <summary>
/// Writes and reads an SDK's own object behind a content (<c>RawRepresentation</c>). OpenAI's Responses adapter builds the next request from these
/// objects, for example a web search that a reasoning item refers to. The product references no SDK, so it knows them by their serialization contracts:
/// <c>IPersistableModel</c> of System.ClientModel (OpenAI, Azure), or a JSON converter on the type (Anthropic).
/// </summary>
internal static class ProviderItems
{
    private const string Persistable = "System.ClientModel.Primitives.IPersistableModel`1";
    private const string ReaderWriter = "System.ClientModel.Primitives.ModelReaderWriter";

    /// <summary>Null where the object has neither contract, or its SDK cannot write it.</summary>
    public static JsonObject? Write(object? item)
    {
        var type = item?.GetType();
        while (type is { IsVisible: false })
        {
            type = type.BaseType;
        }

        var json = type is null
            ? null
            : Try(() =>
                Method(type, "Write", parameters: 2) is { } write ? JsonNode.Parse(write.Invoke(null, [item, null])!.ToString()!)
                : HasConverter(type) ? JsonSerializer.SerializeToNode(item, type)
                : null
            );
        return json is null
            ? null
            : new JsonObject
            {
                ["assembly"] = type!.Assembly.GetName().Name,
                ["type"] = type.FullName,
                ["json"] = json,
            };
    }

    /// <summary>
    /// Null where this process does not have the type. The journal is data: it can name only a public type with one of the two contracts, in an assembly
    /// that is loaded already.
    /// </summary>
    public static object? Read(JsonElement stored) =>
        Try(() =>
        {
            var (assembly, name, json) = (
                stored.GetProperty("assembly").GetString(),
                stored.GetProperty("type").GetString()!,
                stored.GetProperty("json")
            );
            var type = name.Contains('[', StringComparison.Ordinal)
                ? null
                : Array.Find(AppDomain.CurrentDomain.GetAssemblies(), loaded => loaded.GetName().Name == assembly)?.GetType(name);
            return type is not { IsVisible: true } ? null
                : Method(type, "Read", parameters: 3) is { } read ? read.Invoke(null, [Binary(read, json), type, null])
                : HasConverter(type) ? json.Deserialize(type)
                : null;
        });

    private static object? Binary(MethodInfo read, JsonElement json) =>
        Activator.CreateInstance(read.GetParameters()[0].ParameterType, json.GetRawText());

    private static bool HasConverter(Type type) => type.IsClass && type.IsDefined(typeof(JsonConverterAttribute), inherit: false);

    /// <summary><c>Write(object, options)</c> or <c>Read(BinaryData, Type, options)</c>; null if the type is no persistable model.</summary>
    private static MethodInfo? Method(Type type, string name, int parameters) =>
        Array
            .Find(type.GetInterfaces(), contract => contract.IsGenericType && contract.GetGenericTypeDefinition().FullName == Persistable)
            ?.Assembly.GetType(ReaderWriter)
            ?.GetMethods()
            .FirstOrDefault(method => method.Name == name && !method.IsGenericMethod && method.GetParameters().Length == parameters);

    /// <summary>The answer is paid for and usable without the item, whatever the SDK throws.</summary>
    private static T? Try<T>(Func<T?> convert)
        where T : class
    {
        try
        {
            return convert();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return null;
        }
    }
}
