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

        return journal.Decision(JournalKind.CheckpointTool(name), "") with
        {
            Result = json,
        };
    }

    public T Find<T>(string name, T otherwise) =>
        store.Find(name) is { } json ? AgentJson.Read<T>(JsonElement.Parse(json), AgentJson.Reading)! : otherwise;
}
