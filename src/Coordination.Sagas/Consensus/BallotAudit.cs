using System.Collections.Immutable;
using System.ComponentModel;
using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Sagas.Consensus;

/// <summary>
/// Verifies a ballot from its record alone: the chain of hashes says that no line was changed, and <see cref="BallotReplay"/> that every line is the one the rules
/// write after those before it. Pure.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class BallotAudit
{
    /// <summary>What does not hold; empty when everything does.</summary>
    /// <param name="lines">Text and hash of every line, in order.</param>
    /// <param name="lastHash">The hash kept in the ballot's row, which a cut-off record does not reach; null where it is not known.</param>
    public static ImmutableArray<string> Faults(IReadOnlyList<(string Text, string Hash)> lines, string? lastHash = null) =>
        FaultsWith(erasure: null, lines, lastHash);

    /// <summary>Verifies a ballot as <c>BallotClient</c> returns it. Unlike <see cref="Faults"/>, this can confirm an erased ballot.</summary>
    public static ImmutableArray<string> FaultsOf(BallotInfo ballot, IReadOnlyList<BallotLine> record)
    {
        ArgumentNullException.ThrowIfNull(ballot);
        var lastHash = record is [.., var last] ? last.LastHash : null;
        return FaultsWith(BallotVerdict.Parse(ballot.ErasureVerdict), [.. record.Select(line => (line.Line, line.Hash))], lastHash);
    }

    /// <summary>Verifies a record together with the verdict of its erasure, which is null if the ballot was not erased.</summary>
    internal static ImmutableArray<string> FaultsWith(
        BallotVerdict? erasure,
        IReadOnlyList<(string Text, string Hash)> lines,
        string? lastHash
    )
    {
        ArgumentNullException.ThrowIfNull(lines);
        if (erasure?.Fault is { } earlier)
            return [$"before the erasure, {earlier}"];
        var records = new List<(BallotRecord Record, string Text)>(lines.Count);
        var hash = BallotRecord.Start;
        foreach (var (line, i) in lines.Select((line, i) => (line, i)))
        {
            hash = BallotRecord.Hash(hash, line.Text);
            if (hash != line.Hash)
                return [$"line {i + 1}: the hash does not match, so this line or an earlier one was changed."];
            try
            {
                records.Add((BallotRecord.Parse(line.Text), line.Text));
            }
            catch (JsonException)
            {
                return [$"line {i + 1}: cannot be read."];
            }
        }
        var faults = ImmutableArray.CreateBuilder<string>();
        if (lastHash is not null && hash != lastHash)
            faults.Add($"the record ends with line {lines.Count}, but the ballot's row has the hash of a different last line.");
        if (erasure is null && records is [{ Record.Opening.IsErased: true }, ..])
            faults.Add("the record says that it was erased, but no stored erasure confirms that its votes were verified.");
        if (
            erasure is not null
            && (
                lines.ElementAtOrDefault(erasure.Lines - 1).Hash != erasure.HashAfter
                || records.Skip(erasure.Lines).Any(line => line.Record.Kind != BallotRecordKind.Outcome)
            )
        )
            faults.Add("the record was changed after its erasure.");
        faults.AddRange(new BallotReplay(records).Run());
        return faults.ToImmutable();
    }

    /// <summary>Compares the decision in a record with one that is stored beside it. Returns null if they agree.</summary>
    internal static string? DecisionFault(IEnumerable<BallotRecord> record, RecordedDecision? stored) =>
        record.LastOrDefault(line => line.Decision is not null)?.Decision is { } recorded
        && (recorded.Outcome, recorded.Option, recorded.DecidedBy) == (stored?.Outcome, stored?.Option, stored?.DecidedBy)
            ? null
            : "the stored decision differs from the one in the ballot's record.";
}
