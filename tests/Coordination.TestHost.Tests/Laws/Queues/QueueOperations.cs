using Coordination.Client;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>What happens to the imports of a <see cref="Crowd"/>.</summary>
internal enum Incident
{
    Submit,
    SubmitForAnotherKey,
    Finish,
    CancelRunning,
    CancelFirstWaiting,
    CancelLastWaiting,

    /// <summary>Every running import reaches its deadline. It needs skipped time.</summary>
    Expire,

    /// <summary>The process is killed while a place is handed on.</summary>
    Crash,

    /// <summary>A backup is taken while a place is handed on, and is restored after more has happened.</summary>
    Restore,
    Raise,
    Lower,
}

/// <summary>Sets a limit for each key, fills one key's places and queue, lets the incidents happen, and finishes the remaining imports.</summary>
internal sealed record Crowd(int Places, params Incident[] Incidents) : Operation
{
    private const int FirstWaiting = 2;

    public override IEnumerable<Operation> Parts =>
        Incidents.Select((_, left) => this with { Incidents = [.. Incidents.Where((_, index) => index != left)] });

    public static Crowd Draw(Random random) =>
        new(random.Next(1, 4) is 3 ? 2 : 1, random.GetItems([Incident.Submit, Incident.Submit, .. Enum.GetValues<Incident>()], 5));

    public override async Task ApplyAsync(Trial trial)
    {
        var (imports, places) = (new Imports(trial.Installation), Places);
        await imports.LimitAsync(places);
        foreach (var (index, incident) in Enumerable.Repeat(Incident.Submit, Places + FirstWaiting).Concat(Incidents).Index())
        {
            var hasWaiters = imports.Waiting.Count > 0;
            places = Math.Max(
                1,
                places
                    + (
                        incident == Incident.Raise ? 1
                        : incident == Incident.Lower ? -1
                        : 0
                    )
            );
            await (
                (incident, imports.Running, imports.Waiting) switch
                {
                    (Incident.Submit, _, _) => imports.SubmitAsync(Imports.Keys[0]),
                    (Incident.SubmitForAnotherKey, _, _) => imports.SubmitAsync(Imports.Keys[1 + (index % 2)]),
                    (Incident.Finish, [.., var run], _) => imports.FinishAsync(run),
                    (Incident.CancelRunning, [var run, ..], _) => imports.CancelAsync(run),
                    (Incident.CancelFirstWaiting, _, [var run, ..]) => imports.CancelAsync(run),
                    (Incident.CancelLastWaiting, _, [.., var run]) => imports.CancelAsync(run),
                    (Incident.Expire, _, _) when trial.Installation is EmbeddedInstallation => ExpireAsync(trial, imports),
                    (Incident.Crash, [var run, ..], _) => CrashAsync(trial, imports, run),
                    (Incident.Restore, [var run, ..], _) => RestoreAsync(trial, imports, run),
                    (Incident.Raise or Incident.Lower, _, _) => imports.LimitAsync(places),
                    _ => Task.CompletedTask,
                }
            );
            await imports.CheckAsync();
            trial.Oracle.Saw(Outcome.QueueMovedAfterExpiry, hasWaiters && incident == Incident.Expire);
            trial.Oracle.Saw(Outcome.QueueMovedAfterCrash, hasWaiters && incident == Incident.Crash);
            trial.Oracle.Saw(Outcome.QueueMovedAfterRestore, hasWaiters && incident == Incident.Restore);
            trial.Oracle.Saw(Outcome.QueueMovedAfterRaise, hasWaiters && incident == Incident.Raise);
        }

        await imports.DrainAsync();
        await imports.LimitAsync(atOnce: null);
    }

    public override string ToString() => $"import under a limit of {Places} at once: {string.Join(", ", Incidents)}";

    /// <summary>The queued imports are older than the deadline too, but theirs begins when they start.</summary>
    private static async Task ExpireAsync(Trial trial, Imports imports)
    {
        imports.Ended(imports.Running);
        await trial.Installation.PassAsync(Imports.Deadline + TimeSpan.FromMinutes(1));
    }

    private static async Task CrashAsync(Trial trial, Imports imports, Guid running)
    {
        await imports.FinishAsync(running);
        await trial.Installation.CrashAsync();
    }

    private static async Task RestoreAsync(Trial trial, Imports imports, Guid running)
    {
        await imports.FinishAsync(running);
        await new BackUp().ApplyAsync(trial);
        await imports.CheckAsync();
        var rewind = imports.Remember();
        await imports.SubmitAsync(Imports.Keys[0]);
        await imports.CheckAsync();
        await imports.FinishAsync(imports.Running[0]);
        await imports.CheckAsync();
        rewind();
        await new Restore(WithFile: false).ApplyAsync(trial);
    }
}

/// <summary>Applies operations under a limit of one run at once in every scope. The laws are the same as without it.</summary>
internal sealed record OneAtATime(params Operation[] Operations) : Operation
{
    public override IEnumerable<Operation> Parts => Operations;

    public override async Task ApplyAsync(Trial trial)
    {
        await LimitAsync(trial.Installation, atOnce: 1);
        foreach (var operation in Operations)
        {
            await operation.ApplyAsync(trial);
            await trial.CheckAsync();
        }

        await Imports.RequireEmptyQueuesAsync(trial.Installation);
        await LimitAsync(trial.Installation, atOnce: null);
    }

    public override string ToString() => $"with one run at a time, {string.Join("; ", Operations.AsEnumerable())}";

    private static async Task LimitAsync(Installation installation, int? atOnce)
    {
        foreach (var scope in QueueNames.Scopes)
            await Imports.SetLimitAsync(installation, scope, "*", atOnce);
        await installation.RefreshLimitsAsync();
    }
}
