using System.Diagnostics;
using Coordination.Persistence;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Coordination.Workers;

/// <summary>Observes the application's EF Core contexts through .NET diagnostics, so that injected, pooled and hand-made ones are all seen.</summary>
internal sealed class DatabaseWatch : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private const string UnrecordedSave =
        "outside the journal, so a replay writes again. Write inside context.Transaction or context.Effect. "
        + "If a repeat is harmless, put it in using (context.Unrecorded()).";

    private static readonly string?[] Events =
    [
        CoreEventId.StartedTracking.Name,
        CoreEventId.ValueGenerated.Name,
        CoreEventId.SaveChangesStarting.Name,
        RelationalEventId.TransactionStarted.Name,
    ];

    private static readonly Lazy<IDisposable> Watch = new(() => DiagnosticListener.AllListeners.Subscribe(new DatabaseWatch()));

    private DatabaseWatch() { }

    /// <summary>Watches from now on, as long as the process lives.</summary>
    public static void Begin() => _ = Watch.Value;

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == DbLoggerCategory.Name)
        {
            // A context remembers for a second that nobody listens to its commands, so the answer for those must not depend on the caller.
            value.Subscribe(
                this,
                name => name == RelationalEventId.CommandExecuting.Name || (Flow.Current is not null && Events.Contains(name))
            );
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        var generated = (value.Value as PropertyValueEventData)?.EntityEntry;
        var entry = generated ?? (value.Value as EntityEntryEventData)?.EntityEntry;
        if (
            UnrecordedWork.OfCaller is not { } work
            || (entry?.Context ?? (value.Value as DbContextEventData)?.Context) is not ({ } db and not ModuleDbContext)
        )
        {
            return;
        }

        work.Entities.Used(db, entry?.Entity, hasGeneratedValue: generated is not null);
        var isSave = value.Key == CoreEventId.SaveChangesStarting.Name;
        if (!(isSave ? db.ChangeTracker.HasChanges() : IsWrite(value.Value)))
        {
            return;
        }

        if (EffectScope.Current is not { } function)
        {
            work.Writing($"The agent writes through {db.GetType().Name} {UnrecordedSave}");
            return;
        }

        work.WritingIn(function);
        if (isSave)
        {
            work.Entities.Saving(db);
        }
    }

    public void OnCompleted() { }

    public void OnError(Exception error) { }

    private static bool IsWrite(object? data) =>
        data
            is CommandEventData
            {
                CommandSource: CommandSource.ExecuteUpdate or CommandSource.ExecuteDelete or CommandSource.ExecuteSqlRaw
            };
}
