namespace Coordination.Sagas.Consensus;

/// <summary>Who votes and how is decided. Checked when the host starts.</summary>
public sealed class ConsensusOptions
{
    public IList<VoterProfile> Voters { get; } = [];

    public IList<BallotPolicy> Policies { get; } = [];

    /// <summary>Messages of ballots handled at the same time, 1 to 1,000.</summary>
    public int Concurrency { get; set; } = 64;

    /// <summary>Adds the voters and policies of a JSON file, as <c>coordination host</c> reads it from <c>Coordination:ConsensusFile</c>.</summary>
    /// <exception cref="InvalidOperationException">The file cannot be read, or is invalid. The message lists every fault.</exception>
    public void AddFile(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        if (ConsensusFile.Read(path, this) is [_, ..] faults)
            throw new InvalidOperationException(string.Join('\n', faults));
    }

    /// <summary>Every fault, each with its place.</summary>
    public IReadOnlyList<string> Faults() => PolicyCheck.Faults(this);
}
