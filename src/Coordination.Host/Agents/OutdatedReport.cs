using Coordination.Host.CommandLine;

namespace Coordination.Host.Agents;

/// <summary>The outdated processes, as <c>agents list</c> and <c>migrate --check</c> print them.</summary>
internal static class OutdatedReport
{
    /// <summary>Returns null, and says so, if the database role may not read them.</summary>
    public static async Task<IReadOnlyList<OutdatedProcess>?> ReadAsync(
        IQueries queries,
        Output output,
        CancellationToken cancellationToken
    )
    {
        var processes = await OutdatedReads.ReadAsync(queries, cancellationToken);
        if (processes is null)
            output.Note(
                "Outdated processes are not shown. This role needs SELECT on agent_instance, monitor_turn and coord_v1_agent_work."
            );
        return processes;
    }

    public static void Print(IEnumerable<OutdatedProcess> processes, Action<string> print)
    {
        foreach (var group in OutdatedGroup.Of(processes))
        {
            print($"{group.Title}: {string.Join(", ", group.Names)}");
            foreach (var gaps in group.Gaps())
                print($"  {gaps}");
        }
    }
}
