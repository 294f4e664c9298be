using System.Collections.Immutable;

namespace Coordination.Client;

/// <summary>The nearest holder above a step or a run. Only its names may be used below it, so no cycle of waits can arise.</summary>
/// <param name="Path">Identifies the holder. The path of every request below it begins with this one.</param>
/// <param name="Names">The holder's locks.</param>
/// <param name="Records">The records that the holder and the holders above it have read.</param>
internal sealed record LockScope(string Path, ImmutableArray<string> Names, ImmutableArray<string> Records)
{
    /// <summary>When the holder's time limit ends; null if that is unknown.</summary>
    public DateTimeOffset? EndsAt { get; init; }

    /// <summary>Returns why the name may not be used below the holder, or null if it may.</summary>
    public string? Refusal(string name, bool isRecord) =>
        !Names.Contains(name)
            ? $"{LockNames.Quoted(name)} is not allowed below the holder of {Text.Bounded(LockNames.Describe(Names), 300)}, because it could deadlock: "
                + "add it to the locks of the enclosing run or the calling step"
        : isRecord && Records.Contains(name)
            ? $"a calling step has already read the record {LockNames.Quoted(name)}: pass its value as input, or name it under locks in the calling step"
        : null;
}
