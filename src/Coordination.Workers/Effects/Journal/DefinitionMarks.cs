namespace Coordination.Workers;

/// <summary>
/// Writes and reads the marks that follow an agent's definition in journals and claims, as in <c>refund.v1~contained~defaults-0.6~history</c>.
/// A worker that does not know a mark sees another definition, and leaves the step alone. No other code knows their spelling or order. Pure.
/// </summary>
internal static class DefinitionMarks
{
    private const string ContainedMark = "~contained";
    private const string DefaultsMark = "~defaults-";
    private const string HistoryMark = "~history";
    private const string StoppedCallMark = "~stopped-call";

    /// <summary>Returns the definition of a contained agent, whose steps a build that is not contained must leave alone.</summary>
    public static string Contained(string definition) => definition + ContainedMark;

    /// <summary>Returns the definition in the record of a stopped call. A worker of release 0.5 would make that call.</summary>
    public static string WithStoppedCall(string definition) => definition + StoppedCallMark;

    /// <summary>Returns the definition in the records of a step's history. It includes the defaults under which the step began.</summary>
    public static string WithHistory(string definition, ReleaseDefaults defaults) => WithDefaults(definition, defaults) + HistoryMark;

    public static bool HasHistory(string? definition) => definition?.EndsWith(HistoryMark, StringComparison.Ordinal) is true;

    /// <summary>Returns the definition under which a suspended step waits for a compatible worker.</summary>
    public static string WithoutHistory(string definition) => HasHistory(definition) ? definition[..^HistoryMark.Length] : definition;

    /// <summary>Returns the definition as the agent's options name it.</summary>
    public static string Unmarked(string definition) =>
        new[] { DefaultsMark, ContainedMark, StoppedCallMark }.Aggregate(
            WithoutHistory(definition),
            (rest, mark) => rest.Split(mark, 2)[0]
        );

    /// <summary>Returns every definition that the journal of a step can have, if these definitions and defaults have written it.</summary>
    public static IEnumerable<string> Spellings(IEnumerable<string> definitions, IEnumerable<ReleaseDefaults> known) =>
        definitions.SelectMany(definition =>
            known
                .SelectMany(defaults => (string[])[WithDefaults(definition, defaults), WithHistory(definition, defaults)])
                .Append(WithStoppedCall(definition))
        );

    /// <summary>Whether a worker with these <see cref="Spellings"/> can continue the step of a record.</summary>
    public static bool IsAmong(string definition, IReadOnlyCollection<string> spellings) =>
        spellings.Contains(definition) || (HasHistory(definition) && IsAmong(WithoutHistory(definition), spellings));

    /// <summary>Returns the release whose defaults a step has, given the definitions of its records; null if it has no record.</summary>
    public static string? ReleaseOf(IEnumerable<string?> definitions)
    {
        string? release = null;
        foreach (var definition in definitions)
        {
            var plain = WithoutHistory(definition ?? "");
            if (plain != definition && plain.LastIndexOf(DefaultsMark, StringComparison.Ordinal) is >= 0 and var start)
            {
                return plain[(start + DefaultsMark.Length)..];
            }

            release = ReleaseDefaults.Original.Release;
        }

        return release;
    }

    /// <summary>The original defaults have no mark.</summary>
    private static string WithDefaults(string definition, ReleaseDefaults defaults) =>
        defaults == ReleaseDefaults.Original ? definition : definition + DefaultsMark + defaults.Release;
}
