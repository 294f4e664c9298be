using System.Text.Json;

namespace Coordination.Workers;

// Shown values in tests.
public sealed partial class TestAgentContext
{
    /// <summary>Returns the value that this attempt or an earlier one has last shown under a name; the default if there is none.</summary>
    public T? Shown<T>(string name) =>
        ShownState.Read<T>(Session.Journal.Shown.IfCompleted().TryGetValue(name, out var json) ? JsonElement.Parse(json) : null);
}
