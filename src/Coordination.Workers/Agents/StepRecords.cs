using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>The shared records of one attempt, and its changes to them. Thread safe.</summary>
/// <param name="received">The records of the command; null if it has none.</param>
internal sealed class StepRecords(IReadOnlyDictionary<string, RecordValue>? received)
{
    private readonly Dictionary<string, RecordValue> stored = received?.ToDictionary(StringComparer.Ordinal) ?? new(StringComparer.Ordinal);
    private readonly Dictionary<string, JsonElement> changed = new(StringComparer.Ordinal);
    private readonly Lock gate = new();

    /// <summary>The changes for the reply; null if the step has no records.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Changes
    {
        get
        {
            lock (gate)
            {
                return stored.Count == 0 ? null : changed.ToDictionary(StringComparer.Ordinal);
            }
        }
    }

    /// <summary>Adds a record unless the step has it. A test has no plan that names its records.</summary>
    public void Declare(string name, RecordValue record)
    {
        lock (gate)
        {
            stored.TryAdd(name, record);
        }
    }

    public long VersionOf(string name)
    {
        lock (gate)
        {
            return Stored(name).Version;
        }
    }

    public JsonElement? ValueOf(string name)
    {
        lock (gate)
        {
            return changed.TryGetValue(name, out var value) ? value : Stored(name).Value;
        }
    }

    public void Change(string name, Func<JsonElement?, JsonElement> change)
    {
        lock (gate)
        {
            var value = change(ValueOf(name));
            changed[name] = RecordTable.Fault(stored.Keys.Select(one => (one, one == name ? value : ValueOf(one)))) is { } fault
                ? throw new PermanentFailure($"The record was not changed: {fault}.", ReasonCode.ContractInvalid)
                : value;
        }
    }

    private RecordValue Stored(string name) =>
        stored.GetValueOrDefault(name)
        ?? throw new PermanentFailure(
            $"The plan does not name the record {LockNames.Quoted(name)} for this step: add it to the step's records. "
                + (stored.Count == 0 ? "The step has none." : $"The step has {string.Join(", ", stored.Keys.Select(LockNames.Quoted))}."),
            ReasonCode.ContractInvalid
        );
}
