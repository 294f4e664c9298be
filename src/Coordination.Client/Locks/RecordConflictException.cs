using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>A write to a shared record was refused with VERSION_CONFLICT, because the record has changed or is locked. Read it again and retry.</summary>
public sealed class RecordConflictException : Exception
{
    internal RecordConflictException(string name, long expected, long version, Guid? heldBy)
        : base(
            $"{ReasonCode.VersionConflict}: record '{name}' "
                + (version != expected ? $"has version {version}, not {expected}." : $"is locked by run {heldBy}.")
                + " Nothing was written. Read the record again and retry. If it stays busy, change it in a step, which waits for its turn."
        ) => (Version, HeldBy) = (version, heldBy);

    /// <summary>The record's current version; 0 if it has never been written.</summary>
    public long Version { get; }

    /// <summary>The run that holds the record's lock, if any.</summary>
    public Guid? HeldBy { get; }
}
