using System.Collections.Concurrent;
using System.Text.Json;

namespace Coordination.Workers;

/// <summary>Named checkpoints that a step saves for its later attempts.</summary>
internal sealed class Checkpoints(StepJournal journal, Suspension suspension)
{
    public const string TimeoutPrefix = "in time:";

    private const string Prefix = "kept:";
    private const int MostName = 100;
    private const int MostBytes = 64 * 1024;
    private readonly ConcurrentDictionary<string, byte[]> values = new(StringComparer.Ordinal);

    /// <summary>Set under strict replay.</summary>
    public CheckpointHistory? History { get; set; }

    public Task KeepAsync<T>(string name, T value) => History?.KeepAsync(name, RecordOf(name, value)) ?? AppendAsync(name, value);

    private async Task AppendAsync<T>(string name, T value)
    {
        var record = RecordOf(name, value);
        suspension.ThrowIfRaised();
        await journal.AppendAsync(record);
        values[name] = record.Result!;
    }

    private JournalRecord RecordOf<T>(string name, T value)
    {
        if (string.IsNullOrWhiteSpace(name) || name.Length > MostName)
        {
            throw new ArgumentException($"The name of a recorded value must be 1 to {MostName} characters.", nameof(name));
        }

        var json = JsonSerializer.SerializeToUtf8Bytes(value, AgentJson.Options);
        if (json.Length > MostBytes)
        {
            throw new ArgumentException(
                $"'{name}' has {json.Length:N0} bytes; {MostBytes:N0} can be kept. Store it elsewhere and keep a reference.",
                nameof(value)
            );
        }

        return journal.Decision(Prefix + name, "") with
        {
            Result = json,
        };
    }

    /// <summary>Whether the record is a checkpoint of the agent's own. The winner of a timeout is stored like one.</summary>
    public static bool IsAgents(JournalRecord record) =>
        record is { Kind: JournalKind.Decision, Key: null, Tool: { } tool }
        && tool.StartsWith(Prefix, StringComparison.Ordinal)
        && !tool.StartsWith(Prefix + TimeoutPrefix, StringComparison.Ordinal);

    public T Find<T>(string name, T otherwise) =>
        (History is null ? values.GetValueOrDefault(name) : History.Find(name)) is { } json
            ? JsonSerializer.Deserialize<T>(json, AgentJson.Options)!
            : otherwise;

    public static bool IsCheckpoint(JournalRecord record) =>
        record is { Kind: JournalKind.Decision, Key: null, Result: not null, Tool: { } tool }
        && tool.StartsWith(Prefix, StringComparison.Ordinal);

    public void Replay(IEnumerable<JournalRecord> records)
    {
        foreach (var record in records.Where(IsCheckpoint))
        {
            values[record.Tool![Prefix.Length..]] = record.Result!;
        }
    }
}
