using System.Text.Json;

namespace Coordination.Workers;

/// <summary>Saves and finds the values of a step's checkpoints.</summary>
internal interface ICheckpointStore
{
    Task KeepAsync(string name, JournalRecord record);

    byte[]? Find(string name);

    /// <summary>Loads the value that the agent is likely to ask for, so that <see cref="Find"/> need not block.</summary>
    Task PreloadAsync() => Task.CompletedTask;
}

/// <summary>Writes and reads a value that has chat messages, which plain JSON does not restore.</summary>
internal interface ICheckpointFormat
{
    /// <summary>Returns null for a value without messages.</summary>
    /// <exception cref="ArgumentException">The value cannot be written.</exception>
    byte[]? Write<T>(T value, string subject, EffectSession session);

    T Read<T>(byte[] json, EffectSession session);
}

/// <summary>Named checkpoints that a step saves for its later attempts.</summary>
internal sealed class Checkpoints(EffectSession session, StepJournal journal, ICheckpointStore store)
{
    private const int MaxName = 100;

    /// <summary>A step that a release up to 0.3 has begun stores no pieces.</summary>
    private int MaxBytes => session.Policy.HasHistory ? BodyLimits.Most : CheckpointPieces.MaxInline;

    /// <inheritdoc cref="ICheckpointStore.PreloadAsync"/>
    public Task PreloadAsync() => store.PreloadAsync();

    public Task KeepAsync<T>(string name, T value, ICheckpointFormat? messages = null)
    {
        // An async method would hide the request from the caller's flow.
        try
        {
            return store.KeepAsync(name, RecordOf(name, value, session.Policy.HasHistory ? messages : null));
        }
        catch (Exception refused) when (refused is ArgumentException or PermanentFailure)
        {
            return Task.FromException(refused);
        }
    }

    private JournalRecord RecordOf<T>(string name, T value, ICheckpointFormat? messages)
    {
        if (string.IsNullOrWhiteSpace(name) || name.Length > MaxName)
        {
            throw new ArgumentException($"The name of a recorded value must be 1 to {MaxName} characters.", nameof(name));
        }

        var subject = $"The {typeof(T).Name} of a checkpoint";
        var json = messages?.Write(value, subject, session) ?? StoredValue.WriteBytes(value, subject, session.WarnOrRefuse);
        if (json.Length > MaxBytes)
        {
            throw new ArgumentException(
                $"'{name}' has {json.Length:N0} bytes; {MaxBytes:N0} can be kept. Summarize or drop older messages before you save them. "
                    + "Store files and pictures elsewhere and keep a reference.",
                nameof(value)
            );
        }

        return journal.Decision(JournalKind.CheckpointTool(name), "") with
        {
            Result = json,
        };
    }

    public T Find<T>(string name, T otherwise, ICheckpointFormat? messages = null) =>
        store.Find(name) is not { } json ? otherwise
        : messages is not null && CheckpointPieces.HasMessages(json) ? messages.Read<T>(json, session)
        : AgentJson.Read<T>(JsonElement.Parse(json), AgentJson.Reading)!;
}
