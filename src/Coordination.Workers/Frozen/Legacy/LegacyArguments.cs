using System.Collections.Concurrent;
using System.Text.Json;

namespace Coordination.Workers;

/// <summary>Releases up to 0.3 hashed arguments without their <see cref="OmittedMembers"/>, so different calls could share a record. The first of them keeps it.</summary>
internal sealed class LegacyArguments(IReadOnlyList<JournalRecord> records)
{
    private readonly HashSet<(string? Tool, string? Hash)> recorded = [.. records.Select(record => (record.Tool, record.ArgsHash))];
    private ConcurrentDictionary<(string Tool, string Hash), string> Owners => LazyInitializer.EnsureInitialized(ref field!);

    /// <summary>Returns the intent under which the journal has the call, if that differs from the given one.</summary>
    public EffectIntent? Recorded(EffectIntent whole, object? args, Func<JsonElement, EffectIntent> intentOf)
    {
        if (OmittedMembers.Of(args, typeof(object), withUnreadable: true).Count == 0)
        {
            return null;
        }

        var json = JsonSerializer.SerializeToElement(args, AgentJson.Options);
        return
            CanonicalForms.Hashes(json).FirstOrDefault(hash => recorded.Contains((whole.Tool.Id, hash))) is { } known
            && Owners.GetOrAdd((whole.Tool.Id, known), whole.ArgsHash) == whole.ArgsHash
            ? intentOf(json)
            : null;
    }
}
