using System.Text.Json;

namespace Coordination.Workers;

/// <summary>A value that the caller has omitted, and that the agent would not supply itself.</summary>
/// <param name="Entry">Its pointer and its value.</param>
/// <param name="Fits">Whether the agent's member can have this value.</param>
internal readonly record struct CallerValue(JsonProperty Entry, bool Fits);

/// <summary>Gives an agent the values that its caller has omitted from the input, wherever the agent's own defaults differ from them.</summary>
internal static class CallerValues
{
    /// <summary>Returns the input that the agent reads. A value that does not fit is added too, so that reading fails and names the member.</summary>
    public static JsonElement AddTo(JsonElement input, IReadOnlyList<CallerValue> values, AgentContext context)
    {
        var isIgnored = values.ToLookup(value =>
            value is { Fits: false, Entry.Value.ValueKind: JsonValueKind.Null } && !context.DefaultsOfStep.RefusesOmittedNull
        );
        foreach (var value in isIgnored[true])
        {
            context.SessionIfAny?.Warn(
                $"The caller's input has null at {value.Entry.Name}, where the agent allows none and uses its default."
            );
        }

        return OmittedInput.Apply(input, [.. isIgnored[false].Select(value => value.Entry)]);
    }

    /// <summary>
    /// Returns the omitted values without which the type would be read differently. It compares what the type reads, so initializers, converters and
    /// constructors need no rules of their own, and a worker of the caller's build adds nothing.
    /// </summary>
    public static List<CallerValue> Of(JsonElement input, JsonElement? omitted, Type type)
    {
        if (OmittedInput.EntriesOf(omitted) is not [_, ..] entries || ReadBack(input, type) is not { } own)
        {
            return [];
        }

        return [.. Differing(entries)];

        IEnumerable<CallerValue> Differing(List<JsonProperty> some)
        {
            var completed = OmittedInput.Apply(input, some);
            var read = ReadBack(completed, type);
            return read == own ? []
                : some.Count > 1 ? Differing(some[..(some.Count / 2)]).Concat(Differing(some[(some.Count / 2)..]))
                // A type with a random or a clock's value never reads the same twice, and may not know the member.
                : read is not null && ReadBack(UnknownMembers.WithoutNulls(completed, type), type, AgentJson.Reading) is null ? []
                : [new CallerValue(some[0], Fits: read is not null)];
        }
    }

    /// <summary>Returns the members that the type reads, except those that are null; null if it cannot read the JSON.</summary>
    private static string? ReadBack(JsonElement json, Type type, JsonSerializerOptions? options = null)
    {
        try
        {
            return OmittedInput.WithAllMembers(AgentJson.ReadAs(json, type, options ?? AgentJson.Tolerant), type) is { } members
                ? ArgumentHash.WithoutNulls(members)?.ToJsonString()
                : null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The adapter reads the input again, and reports the error.
            return null;
        }
    }
}
