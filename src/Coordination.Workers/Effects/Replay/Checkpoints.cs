using System.Text.Json;

namespace Coordination.Workers;

/// <summary>Saves and finds the values of a step's checkpoints.</summary>
internal interface ICheckpointStore
{
    Task KeepAsync(string name, JournalRecord record);

    byte[]? Find(string name);
}

/// <summary>Named checkpoints that a step saves for its later attempts.</summary>
internal sealed class Checkpoints(EffectSession session, StepJournal journal, ICheckpointStore store)
{
    public const string TimeoutPrefix = "in time:";
    public const string Prefix = "kept:";

    private const int MaxName = 100;
    private const int MaxBytes = 64 * 1024;

    public Task KeepAsync<T>(string name, T value)
    {
        // An async method would hide the request from the caller's flow.
        try
        {
            return store.KeepAsync(name, RecordOf(name, value));
        }
        catch (Exception refused) when (refused is ArgumentException or PermanentFailure)
        {
            return Task.FromException(refused);
        }
    }

    private JournalRecord RecordOf<T>(string name, T value)
    {
        if (string.IsNullOrWhiteSpace(name) || name.Length > MaxName)
        {
            throw new ArgumentException($"The name of a recorded value must be 1 to {MaxName} characters.", nameof(name));
        }

        var json = StoredValue.WriteBytes(value, $"The {typeof(T).Name} of a checkpoint", session.WarnOrRefuse);
        if (json.Length > MaxBytes)
        {
            throw new ArgumentException(
                $"'{name}' has {json.Length:N0} bytes; {MaxBytes:N0} can be kept. Store it elsewhere and keep a reference.",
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
        store.Find(name) is { } json ? AgentJson.Read<T>(JsonElement.Parse(json), AgentJson.Reading)! : otherwise;

    public static bool IsCheckpoint(JournalRecord record) =>
        record is { Kind: JournalKind.Decision, Key: null, Result: not null, Tool: { } tool }
        && tool.StartsWith(Prefix, StringComparison.Ordinal);
}
