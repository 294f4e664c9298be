using System.Text.Json.Serialization;

namespace Coordination.Workers;

/// <summary>Extends the JSON in which Coordination stores and sends an application's values.</summary>
public static class CoordinationJson
{
    /// <summary>
    /// Registers converters for the whole process: its workers, clients, test hosts and test contexts. Call it when the program starts, in every program
    /// that writes or reads these types. A type keeps its first converter, so the call may be repeated.
    /// </summary>
    /// <param name="converters">
    /// They do not apply to strings, numbers, enums, GUIDs, the dates and times of .NET, or <see cref="object"/>, whose JSON is fixed.
    /// </param>
    /// <exception cref="InvalidOperationException">Coordination has already used one of the types without a converter.</exception>
    public static void AddConverters(params IEnumerable<JsonConverter> converters)
    {
        ArgumentNullException.ThrowIfNull(converters);
        ApplicationConverters.Instance.Add([.. converters.Select(one => one ?? throw new ArgumentNullException(nameof(converters)))]);
    }
}
