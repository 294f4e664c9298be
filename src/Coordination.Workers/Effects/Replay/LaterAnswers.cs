using System.Collections.Concurrent;
using System.Text.Json;

namespace Coordination.Workers;

/// <summary>The answers of an attempt that may be kept. It gets those of the later attempts when it continues.</summary>
internal sealed class LaterAnswers(IReadOnlyDictionary<string, JsonElement> given)
    : ConcurrentDictionary<string, JsonElement>(given, StringComparer.Ordinal)
{
    public void Add(IReadOnlyDictionary<string, JsonElement> later)
    {
        foreach (var (id, answer) in later)
        {
            this[id] = answer;
        }
    }
}
