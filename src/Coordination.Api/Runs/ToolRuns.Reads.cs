using System.Text.Json;

namespace Coordination.Api;

// Lists of runs, and the values that agents show.
internal sealed partial class ToolRuns
{
    /// <summary>Returns a page of the caller's runs or of a schedule's, the newest first, and the cursor of the next page.</summary>
    public async Task<(IReadOnlyList<ToolRun> Runs, string? Next)> ListAsync(
        Caller caller,
        RunListQuery query,
        CancellationToken cancellationToken
    )
    {
        var found = await reads.ListAsync(
            query,
            caller.ChosenTenant is { } chosen ? [chosen] : caller.Viewer.Tenants?.ToArray(),
            query.Size + 1,
            cancellationToken
        );
        return found.Count > query.Size ? ([.. found.Take(query.Size)], RunListQuery.CursorOf(found[query.Size - 1])) : (found, null);
    }

    /// <summary>Returns the last value that the run has shown under a name that its entry lists; null if it has shown none.</summary>
    public async Task<JsonElement?> ShownAsync(Caller caller, string? id, string name, CancellationToken cancellationToken)
    {
        const string Kind = AuditKind.PayloadRead;
        var (run, what) = (await OwnAsync(caller, id, cancellationToken), $"state {Text.Bounded(name, 64)}");
        if (EntryOf(caller, run)?.Shows(name) is not true)
            throw await ForbiddenAsync(caller, run, Kind, what, cancellationToken);
        var value = await runs.GetStateJsonAsync(run.Id, name, cancellationToken);
        if (value is not null)
            await audit.WriteAsync(new AuditEntry(caller.Viewer, Kind, $"{what}, run {run.Id}", run.Id, "done"), cancellationToken);
        return value;
    }
}
