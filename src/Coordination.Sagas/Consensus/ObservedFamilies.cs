using System.Text.RegularExpressions;

namespace Coordination.Sagas.Consensus;

/// <summary>
/// The model families of some voters, after merging the declared families whose votes came from one model. A vote that names no model keeps its declared
/// family. Records are verified with these rules, so they never change. Pure.
/// </summary>
/// <param name="Count">The number of families that remain.</param>
/// <param name="Warnings">One sentence for each model that has answered for several declared families.</param>
internal sealed partial record ObservedFamilies(int Count, IReadOnlyList<string> Warnings)
{
    private const int MaxNamed = 10;

    public static ObservedFamilies Of(IEnumerable<Elector> electors, IEnumerable<SealedVote> votes)
    {
        var byName = electors.ToDictionary(elector => elector.Voter, StringComparer.Ordinal);
        var families = byName.Values.Select(elector => elector.Family).Distinct().Select(family => new HashSet<string> { family }).ToList();
        List<string> warnings = [];
        var byModel = votes
            .Where(vote => vote.Model is not null && byName.ContainsKey(vote.Voter))
            .GroupBy(vote => Identity(vote.Model!), vote => byName[vote.Voter], StringComparer.Ordinal);
        foreach (var model in byModel.OrderBy(model => model.Key, StringComparer.Ordinal))
        {
            var declared = model.Select(elector => elector.Family).ToHashSet();
            if (declared.Count == 1)
                continue;
            HashSet<string> merged = [.. families.Where(declared.Overlaps).SelectMany(family => family)];
            families = [.. families.Where(family => !declared.Overlaps(family)), merged];
            var voters = model.Select(elector => elector.Voter).Distinct().Order(StringComparer.Ordinal).ToList();
            var named = string.Join(", ", voters.Take(MaxNamed)) + (voters.Count > MaxNamed ? " and others" : "");
            warnings.Add($"{named} declare different families, but the model {model.Key} has answered for all of them.");
        }
        return new(families.Count, warnings);
    }

    /// <summary>Observes all valid votes of a record, including those that came after the voting had ended.</summary>
    public static ObservedFamilies Of(BallotOpening opening, IEnumerable<BallotRecord> record) =>
        Of(
            opening.Seats.Select(seat => seat.Elector).DistinctBy(elector => elector.Voter),
            from line in record
            where line.Vote is { Treatment: var treatment } && (CountedVotes.IsValid(treatment) || treatment == VoteTreatment.Late)
            select SealedVote.Of(line.Vote!.Cast, line.Seq)
        );

    /// <summary>Removes what differs between sellers and snapshots of one model: <c>openai/GPT-4o-2024-08-06</c> is <c>gpt-4o</c>.</summary>
    private static string Identity(string model) => Suffix.Replace(model[(model.LastIndexOf('/') + 1)..].ToLowerInvariant(), "");

    [GeneratedRegex(@"[-@](\d{4}-?\d{2}-?\d{2}|latest)$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Suffix { get; }
}
