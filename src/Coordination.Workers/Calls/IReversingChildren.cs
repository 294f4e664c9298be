namespace Coordination.Workers;

/// <summary>The child runs of a compensation. One that has failed can be replaced by a later generation, whose id has a suffix.</summary>
internal interface IReversingChildren
{
    /// <summary>Returns the suffix of the latest child run with this name. It is empty for the first.</summary>
    string GenerationOf(string name);

    /// <summary>Returns the suffix of a new child run that replaces one which has failed without acting; null if that failure stands.</summary>
    string? NextGeneration(string name, RunInfo end);

    /// <summary>Journals that a child run starts or has failed, which shows later what has followed a failure.</summary>
    void NoteChild(string name, string generation, bool hasFailed);
}
