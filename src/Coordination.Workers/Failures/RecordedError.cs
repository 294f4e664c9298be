using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Coordination.Workers;

/// <summary>The exception that a call's function has thrown, as the journal stores it in the result of the failed outcome.</summary>
/// <param name="Thrown">Its class, text and data. Only the language that has written it reads it.</param>
/// <param name="IsUnexplained">Whether the library could not tell from the exception if another call may succeed.</param>
internal sealed record RecordedError(JsonElement? Thrown, bool IsUnexplained)
{
    private const int MaxBytes = 32 * 1024;
    private const int MaxMessage = 2_000;
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;
    private static readonly string[] SecretNames = ["header", "cookie", "auth", "token", "secret", "password", "apikey"];

    public static RecordedError? Read(byte[]? json) =>
        json is null ? null : JsonSerializer.Deserialize<RecordedError>(json, JsonSerializerOptions.Web);

    public byte[] Write() =>
        JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web) is { Length: <= MaxBytes } json
            ? json
            : (this with { Thrown = null }).Write();

    /// <summary>Describes a .NET exception by its class, its message, and those of its automatic properties that have simple values.</summary>
    public static JsonElement Describe(Exception error)
    {
        var data = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var (name, field) in PropertiesOf(error.GetType()))
        {
            data.TryAdd(name, JsonSerializer.SerializeToElement(field.GetValue(error), field.FieldType));
        }

        var type = error.GetType();
        var described = new DotNetException(
            $"{type.FullName}, {type.Assembly.GetName().Name}",
            Text.Bounded(error.Message, MaxMessage),
            data
        );
        return JsonSerializer.SerializeToElement(described, JsonSerializerOptions.Web);
    }

    /// <summary>Returns a copy of a .NET exception, without running its constructor; null if this program lacks its class, or the class has changed.</summary>
    public Exception? Restore()
    {
        try
        {
            if (
                Thrown?.Deserialize<DotNetException>(JsonSerializerOptions.Web) is not { DotNetType: { } name } described
                || Type.GetType(name, throwOnError: false) is not { IsAbstract: false } type
                || !type.IsAssignableTo(typeof(Exception))
            )
            {
                return null;
            }

            var error = (Exception)RuntimeHelpers.GetUninitializedObject(type);
            typeof(Exception).GetField("_message", Private)?.SetValue(error, described.Message);
            foreach (var (property, field) in PropertiesOf(type).Where(one => described.Data.ContainsKey(one.Name)))
            {
                field.SetValue(error, described.Data[property].Deserialize(field.FieldType));
            }

            return error;
        }
        catch (Exception unreadable) when (unreadable is JsonException or IOException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Objects are left out, because those of a client may hold its credentials.</summary>
    private static IEnumerable<(string Name, FieldInfo Field)> PropertiesOf(Type type) =>
        from property in type.GetProperties()
        let backing = property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", Private)
        where backing is not null && IsSimple(Nullable.GetUnderlyingType(backing.FieldType) ?? backing.FieldType)
        where !MayBeSecret(property)
        select (property.Name, backing);

    private static bool MayBeSecret(PropertyInfo property) =>
        !property.PropertyType.IsValueType && SecretNames.Any(name => property.Name.Contains(name, StringComparison.OrdinalIgnoreCase));

    private static bool IsSimple(Type type) =>
        Type.GetTypeCode(type) is not (TypeCode.Object or TypeCode.DBNull or TypeCode.Double or TypeCode.Single)
        || type == typeof(Guid)
        || type == typeof(DateTimeOffset)
        || type == typeof(DateOnly)
        || type == typeof(TimeSpan)
        || type == typeof(string[]);

    private sealed record DotNetException(string? DotNetType, string Message, Dictionary<string, JsonElement> Data);
}
