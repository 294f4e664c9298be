using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Sagas.Locks;

namespace Coordination.Sagas.Tests.Locks;

/// <summary>The tables of locks and records in memory. A decision sees as few rows as it does in a database.</summary>
internal sealed class MemoryLocks
{
    private long tickets;

    public List<LockRow> Rows { get; } = [];
    public Dictionary<string, RecordValue> Records { get; } = new(StringComparer.Ordinal);

    public IReadOnlyList<LockRow> Load(Guid run, string[] names) =>
        [
            .. names.SelectMany(name =>
            {
                var isInside = Rows.Where(row => row.Name == name).ToLookup(row => row.IsGranted || row.Scope != "" || row.RunId == run);
                return isInside[true].Concat(isInside[false].OrderBy(row => row.Ticket).Take(1));
            }),
        ];

    public Dictionary<string, RecordValue> Read(string[] names) =>
        names.ToDictionary(
            name => name,
            name => Records.GetValueOrDefault(name) ?? new RecordValue { Version = 0 },
            StringComparer.Ordinal
        );

    public void Write(string name, long version, JsonElement value)
    {
        version.ShouldBe(Read([name])[name].Version + 1);
        Records[name] = new RecordValue { Version = version, Value = value };
    }

    public void Store(Guid run, LockChanges changes)
    {
        foreach (var (key, isClosed) in changes.Removed)
            Change(row => Is(row, key), row => isClosed ? row with { IsClosed = true } : null);
        foreach (var key in changes.Granted)
            Change(row => Is(row, key), row => row with { IsGranted = true });
        foreach (var (key, request, isGranted) in changes.Added)
        {
            var ticket = LockQueue.Ticket(++tickets, key.Undo);
            Rows.AddRange(
                request.Names.Select(name => new LockRow
                {
                    Name = name,
                    RunId = run,
                    Key = key,
                    Scope = request.Scope,
                    Path = request.Path,
                    Width = request.Names.Length,
                    Ticket = ticket,
                    IsGranted = isGranted,
                })
            );
        }

        bool Is(LockRow row, LockKey key) => row.RunId == run && row.Key == key && !row.IsClosed;
    }

    public void Change(Func<LockRow, bool> which, Func<LockRow, LockRow?> change)
    {
        var changed = Rows.Select(row => which(row) ? change(row) : row).OfType<LockRow>().ToList();
        Rows.Clear();
        Rows.AddRange(changed);
    }
}
