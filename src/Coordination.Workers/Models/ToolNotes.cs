using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Carries the notes of one call of an <see cref="EffectFunction"/> past the journal. The caller attaches it to the arguments, the function calls
/// <see cref="Write"/> before it returns or throws, and the caller reads <see cref="Delivered"/>, live and in a replay alike.
/// </summary>
internal sealed class ToolNotes
{
    /// <summary>Whether the function gets state that the caller restores from the notes.</summary>
    public bool IsStateful { get; private init; }

    /// <summary>The notes of the call's last try; null if it has written none, or if another request has made the call.</summary>
    public JsonElement? Delivered { get; private set; }

    public static ToolNotes Attach(AIFunctionArguments arguments, bool isStateful = true)
    {
        var notes = new ToolNotes { IsStateful = isStateful };
        (arguments.Context ??= new Dictionary<object, object?>())[typeof(ToolNotes)] = notes;
        return notes;
    }

    public static ToolNotes? Of(AIFunctionArguments arguments) =>
        arguments.Context?.TryGetValue(typeof(ToolNotes), out var notes) is true ? notes as ToolNotes : null;

    /// <summary>Sets the notes of the try whose function the caller is.</summary>
    public static void Write(JsonElement? notes) => EffectScope.Current?.Notes = notes?.Clone();

    /// <summary>Takes the notes of a request that has got its result, or a failure for the model.</summary>
    /// <exception cref="PermanentFailure">They were not kept. The agent cannot handle this.</exception>
    public void Receive(EffectSession session, string tool, string key, int request)
    {
        try
        {
            Delivered = session.Notes.Of(tool, key, request);
        }
        catch (PermanentFailure lost)
        {
            throw session.Suspension.Raise(lost);
        }

        if (IsStateful && session.Notes.IsResolved(key) && session.Find(key) is { Status: EffectStatus.Succeeded })
        {
            session.Warn($"A person has resolved a call of {tool}, so the step lacks whatever its function has changed in its context.");
        }
    }
}
