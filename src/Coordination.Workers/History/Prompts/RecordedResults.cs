namespace Coordination.Workers;

/// <summary>What the rules for changed prompts need from the journal, beyond its history.</summary>
/// <param name="Find">Returns the state of the call with a key.</param>
/// <param name="PayloadOf">Returns the payload that a request for a message has received.</param>
/// <param name="Records">Returns the records that the execution has loaded.</param>
internal sealed record RecordedResults(
    Func<string, EffectState?> Find,
    Func<Request, byte[]?> PayloadOf,
    Func<IReadOnlyList<JournalRecord>> Records
);
