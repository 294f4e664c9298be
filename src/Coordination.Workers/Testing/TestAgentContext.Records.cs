using Coordination.Contracts.V1;

namespace Coordination.Workers;

// Shared records in tests.
public sealed partial class TestAgentContext
{
    /// <summary>
    /// The stored values of shared records by name, each at version 1. Any other record that the agent asks for is new. Read the agent's changes with
    /// <see cref="AgentContext.Record{T}"/>. As in a worker, the next attempt starts from the stored values again.
    /// </summary>
    public IDictionary<string, object?> Records { get; private init; } = new Dictionary<string, object?>(StringComparer.Ordinal);

    private protected override StepRecords RecordsOf(string name)
    {
        SharedRecords.Declare(
            name,
            Records.TryGetValue(name, out var value)
                ? new RecordValue { Version = 1, Value = WholeJson.Of(value) }
                : new RecordValue { Version = 0 }
        );
        return SharedRecords;
    }
}
