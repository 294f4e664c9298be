using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.AgentFramework;

/// <summary>The values of an object at one time.</summary>
/// <param name="Json">Its JSON.</param>
/// <param name="Kept">The paths of the objects in it that were changed in place. The others were replaced, and may be shared with other code.</param>
internal sealed record StoredState(JsonElement Json, IReadOnlyList<string> Kept);

/// <summary>An object that tools hold on to, as it is now. It can be given other values, and its own again, without losing its identity.</summary>
internal sealed class LiveValue
{
    private readonly JsonTypeInfo contract;
    private readonly Dictionary<string, object> objects = new(StringComparer.Ordinal);

    public LiveValue(object value, JsonTypeInfo contract)
    {
        (Value, this.contract, Json) = (value, contract, JsonSerializer.SerializeToElement(value, contract));
        Collect(value, contract, "");
    }

    public object Value { get; }

    public JsonElement Json { get; }

    /// <summary>The object and those that its members hold.</summary>
    public IEnumerable<object> Objects => objects.Values;

    /// <summary>Whether the serializer throws it for a value or a type that it cannot handle.</summary>
    public static bool IsRefusal(Exception error) =>
        error is JsonException or NotSupportedException or InvalidOperationException or ArgumentException;

    public LiveValue Now() => new(Value, contract);

    public StoredState Since(LiveValue? before) =>
        new(Json, [.. objects.Where(one => ReferenceEquals(before?.objects.GetValueOrDefault(one.Key), one.Value)).Select(one => one.Key)]);

    /// <summary>Puts back the values that the object had when this was made.</summary>
    public void Revert() => Fill(Value, contract, Json, "", (path, _) => objects.GetValueOrDefault(path));

    /// <summary>Gives the object the stored values.</summary>
    public void Take(StoredState stored) =>
        Fill(Value, contract, stored.Json, "", (path, current) => stored.Kept.Contains(path) ? current : null);

    private static IEnumerable<JsonPropertyInfo> MembersOf(JsonTypeInfo type) => type.Properties.Where(member => member.Get is not null);

    /// <summary>Returns null for a member that is only ever replaced.</summary>
    private static JsonTypeInfo? ContractOf(JsonPropertyInfo member, object? value) =>
        value is not (null or ValueType)
        && member.CustomConverter is null
        && member.Options.GetTypeInfo(member.PropertyType) is { Kind: not JsonTypeInfoKind.None, PolymorphismOptions: null } type
            ? type
            : null;

    /// <summary>Returns false if the target cannot be changed in place.</summary>
    private static bool Fill(object target, JsonTypeInfo type, JsonElement json, string path, Func<string, object?, object?> keep)
    {
        if (type.Kind != JsonTypeInfoKind.Object || json.ValueKind != JsonValueKind.Object)
        {
            return JsonElement.DeepEquals(JsonSerializer.SerializeToElement(target, type), json)
                || (json.Deserialize(type) is IEnumerable items && Refill(target, items));
        }

        var present = JsonSerializer.SerializeToElement(target, type);
        foreach (var member in MembersOf(type))
        {
            var (current, inner) = (member.Get!(target), $"{path}/{member.Name}");
            var (isStored, isPresent) = (
                json.TryGetProperty(member.Name, out var stored),
                present.TryGetProperty(member.Name, out var now)
            );
            var kept = member.Set is null ? current : keep(inner, current);
            if (isStored && ContractOf(member, kept) is { } nested && Fill(kept!, nested, stored, inner, keep))
            {
                if (!ReferenceEquals(kept, current))
                {
                    member.Set!(target, kept);
                }
            }
            else if (member.Set is { } set && (isStored != isPresent || (isStored && !JsonElement.DeepEquals(stored, now))))
            {
                // A member that the JSON never omits is missing only if a deployment has added it.
                if (isStored || member.ShouldSerialize is not null || type.Options.DefaultIgnoreCondition != default)
                {
                    set(target, isStored ? Read(member, stored) : DefaultOf(member.PropertyType));
                }
            }
        }

        return true;
    }

    private static object? DefaultOf(Type type) => type.IsValueType ? Activator.CreateInstance(type) : null;

    private static object? Read(JsonPropertyInfo member, JsonElement json)
    {
        var options = member.Options;
        if (member.CustomConverter is { } converter)
        {
            options = new(options);
            options.Converters.Insert(0, converter);
        }

        var value = json.Deserialize(member.PropertyType, options);
        // The serializer leaves out a collection that has no setter.
        if (ContractOf(member, value) is { Kind: JsonTypeInfoKind.Object } type)
        {
            Fill(value!, type, json, "", (_, current) => current);
        }

        return value;
    }

    private static bool Refill(object target, IEnumerable source)
    {
        List<object?> items = [.. source.Cast<object?>()];
        if (target is Array { Rank: 1 } array && array.Length == items.Count)
        {
            Array.Copy(items.ToArray(), array, items.Count);
            return true;
        }

        var collection = Array.Find(
            target.GetType().GetInterfaces(),
            one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(ICollection<>)
        );
        if (collection?.GetProperty(nameof(IList.IsReadOnly))!.GetValue(target) is not false)
        {
            return false;
        }

        collection.GetMethod(nameof(IList.Clear))!.Invoke(target, []);
        items.ForEach(item => collection.GetMethod(nameof(IList.Add))!.Invoke(target, [item]));
        return true;
    }

    private void Collect(object value, JsonTypeInfo type, string path)
    {
        if (objects.Values.Contains(value, ReferenceEqualityComparer.Instance))
        {
            return;
        }

        objects[path] = value;
        foreach (var member in type.Kind == JsonTypeInfoKind.Object ? MembersOf(type) : [])
        {
            if (member.Get!(value) is { } inner && ContractOf(member, inner) is { } nested)
            {
                Collect(inner, nested, $"{path}/{member.Name}");
            }
        }
    }
}
