using System.Collections.Concurrent;

namespace Coordination.Workers;

/// <summary>Without a history, a checkpoint is the last value that was saved under its name.</summary>
internal sealed class LegacyCheckpoints(EffectSession session) : ICheckpointStore
{
    private readonly ConcurrentDictionary<string, byte[]> values = new(
        session
            .Resumed.Where(JournalKind.IsCheckpoint)
            .GroupBy(
                record => JournalKind.NameAfterPrefix(record.Tool!),
                (name, all) => KeyValuePair.Create(name, all.Last().Result!),
                StringComparer.Ordinal
            ),
        StringComparer.Ordinal
    );

    public Task KeepAsync(string name, JournalRecord record) =>
        session.ScheduleAsync(
            new Request(RequestKind.Checkpoint, name),
            allocate: null,
            async _ =>
            {
                await session.Journal.AppendAsync(record);
                return values[name] = record.Result!;
            },
            CancellationToken.None
        );

    public byte[]? Find(string name) => values.GetValueOrDefault(name);
}
