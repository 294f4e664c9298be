using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Workers;

/// <summary>A field of an exception whose value the journal may keep. It leaves out whatever may hold a client's credentials, by its name or its type.</summary>
/// <param name="Name">The name of its property, or else its own.</param>
/// <param name="Field">The field.</param>
/// <param name="IsSimple">Whether it is an automatic property with a simple value, which is stored as release 0.6 stored it.</param>
internal sealed record ExceptionField(string Name, FieldInfo Field, bool IsSimple)
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly string[] SecretNames = ["header", "cookie", "auth", "token", "secret", "password", "apikey"];
    private static readonly string[] MoreSecretNames =
    [
        "credential",
        "connectionstring",
        "accesskey",
        "privatekey",
        "subscriptionkey",
        "passphrase",
        "signature",
    ];
    private static readonly string[] PartsOfClients =
    [
        "request",
        "requestmessage",
        "response",
        "client",
        "connection",
        "options",
        "settings",
        "config",
        "configuration",
    ];

    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        MaxDepth = 16,
        Converters = { ApplicationConverters.Instance },
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { MemberAccess.MakeSettable, WriteOnlyData } },
    };

    /// <summary>Returns the fields that the class shows through a public member, and those with a number or a flag.</summary>
    public static IEnumerable<ExceptionField> Of(Type type)
    {
        for (var owner = type; owner != typeof(Exception); owner = owner.BaseType!)
        {
            foreach (var field in owner.GetFields(Declared))
            {
                var name = field.Name.Split('>')[0].TrimStart('<').Trim('_');
                var property = Array.Find(type.GetProperties(), one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
                var held = Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType;
                if (
                    property is not null
                    || field.IsPublic
                    || (held.IsValueType && PlainValues.IsScalar(held) && owner.Assembly != typeof(ExceptionField).Assembly)
                )
                {
                    yield return new(
                        property?.Name ?? field.Name,
                        field,
                        field.Name == $"<{property?.Name}>k__BackingField" && HasSimpleValues(held)
                    );
                }
            }
        }
    }

    public static bool MayBeSecret(string name, object? value) => value is not (null or ValueType) && IsSecretName(name);

    /// <summary>Returns null for a value that is left out.</summary>
    public JsonElement? Write(Exception error)
    {
        var value = Field.GetValue(error);
        if (IsSimple)
        {
            return !Field.FieldType.IsValueType && Mentions(Name, SecretNames)
                ? null
                : JsonSerializer.SerializeToElement(value, Field.FieldType);
        }

        return value is null || !IsPlainData(Name, value)
            ? null
            : ValueLoss.Try<JsonElement?>(() =>
                Field.FieldType == typeof(object)
                    ? (TypedScalar.Of(value) is { } scalar ? JsonSerializer.SerializeToElement(scalar) : null)
                    : JsonSerializer.SerializeToElement(WithoutSecrets(JsonSerializer.SerializeToNode(value, Field.FieldType, Json)))
            );
    }

    /// <exception cref="JsonException">A simple property has changed its type. Any other field that cannot be read stays unset.</exception>
    public void Read(Exception error, JsonElement json)
    {
        var value = IsSimple
            ? json.Deserialize(Field.FieldType)
            : ValueLoss.Try(() =>
                Field.FieldType == typeof(object) ? json.Deserialize<TypedScalar>()!.Restore() : json.Deserialize(Field.FieldType, Json)
            );
        Field.SetValue(error, value);
    }

    private static bool Mentions(string name, string[] words) =>
        string.Concat(name.Where(char.IsLetter)) is var letters
        && words.Any(word => letters.Contains(word, StringComparison.OrdinalIgnoreCase));

    private static bool IsSecretName(string name) => Mentions(name, SecretNames) || Mentions(name, MoreSecretNames);

    private static bool IsPlainData(string name, object value) =>
        !MayBeSecret(name, value)
        && value switch
        {
            string or ValueType => value is not CancellationToken,
            Exception or Delegate or IQueryable => false,
            _ when PartsOfClients.Any(part => name.EndsWith(part, StringComparison.OrdinalIgnoreCase)) => false,
            IEnumerable items => items.Cast<object?>().Take(1_000).All(item => item is null || IsPlainData("", item)),
            _ => !StateFields.IsPlatform(value.GetType()) || value.GetType().Namespace == "System.ComponentModel.DataAnnotations",
        };

    private static void WriteOnlyData(JsonTypeInfo contract)
    {
        foreach (var member in contract.Properties)
        {
            member.IsRequired = false;
            member.ShouldSerialize = (_, value) => value is not null && IsPlainData(member.Name, value);
        }
    }

    /// <summary>Removes the entries of dictionaries, and the pairs of a name and a value, whose names suggest a secret.</summary>
    private static JsonNode? WithoutSecrets(JsonNode? node)
    {
        if (node is JsonObject members)
        {
            foreach (var (name, value) in members.ToList())
            {
                if (
                    WithoutSecrets(value)?.GetValueKind() is JsonValueKind.String or JsonValueKind.Array or JsonValueKind.Object
                    && IsSecretName(name)
                )
                {
                    members.Remove(name);
                }
            }
        }

        (node as JsonArray)?.RemoveAll(item =>
            WithoutSecrets(item) is JsonObject pair && pair.ContainsKey("value") && IsSecretName($"{pair["key"] ?? pair["name"]}")
        );
        return node;
    }

    private static bool HasSimpleValues(Type type) =>
        Type.GetTypeCode(type) is not (TypeCode.Object or TypeCode.DBNull or TypeCode.Double or TypeCode.Single)
        || type == typeof(Guid)
        || type == typeof(DateTimeOffset)
        || type == typeof(DateOnly)
        || type == typeof(TimeSpan)
        || type == typeof(string[]);
}
