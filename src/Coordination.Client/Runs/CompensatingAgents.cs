using System.Collections.Concurrent;
using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Tells from the registry whether an agent type can compensate. The answer only serves a warning, so it may be a minute old.</summary>
internal sealed class CompensatingAgents(IUnitOfWorkFactory units, TimeProvider time)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, (bool? Compensates, long ReadAt)> known = new(StringComparer.Ordinal);

    /// <summary>Returns null if its workers differ, or if the registry does not tell.</summary>
    public async Task<bool?> CompensatesAsync(string agentType, CancellationToken cancellationToken)
    {
        if (!known.TryGetValue(agentType, out var entry) || time.GetElapsedTime(entry.ReadAt) > MaxAge)
        {
            entry = known[agentType] = (await ReadAsync(agentType, cancellationToken), time.GetTimestamp());
        }

        return entry.Compensates;
    }

    private async Task<bool?> ReadAsync(string agentType, CancellationToken cancellationToken)
    {
        try
        {
            var answers = await units.QueryAsync(
                $"SELECT DISTINCT compensates FROM coordination.coord_v1_agents WHERE agent_type = {agentType}",
                row => row.Bool("compensates"),
                cancellationToken
            );
            return answers is [var only] ? only : null;
        }
        catch (DbException)
        {
            // A team lacks the right until `coordination migrate`, and no outage may fail a call whose child run has completed.
            return null;
        }
    }
}
