namespace Coordination.Workers;

/// <summary>
/// Stores the defaults under which a step began as part of the definition in its journal, such as <c>refund.v1~defaults-0.6~history</c>. A worker that does not
/// know the defaults sees another definition, and leaves the step alone. The original defaults have no mark. Pure.
/// </summary>
internal static class StepDefaults
{
    /// <summary>Ends the definition of a contained agent, so that a build which is not contained leaves its steps alone.</summary>
    public const string ContainedMark = "~contained";

    /// <summary>Ends the definition in the record of a stopped call, because a worker of release 0.5 would make that call.</summary>
    public const string StoppedCallMark = "~stopped-call";

    private const string Mark = "~defaults-";

    /// <summary>Returns the definition under which a suspended step waits for a worker that knows its defaults.</summary>
    public static string Marked(string definition, ReleaseDefaults defaults) =>
        defaults == ReleaseDefaults.Original ? definition : definition + Mark + defaults.Release;

    /// <summary>Returns the definition as the agent's options name it.</summary>
    public static string Unmarked(string definition) =>
        new[] { Mark, ContainedMark, StoppedCallMark }.Aggregate(
            HistoryWriter.WithoutSuffix(definition),
            (rest, mark) => rest.Split(mark, 2)[0]
        );

    /// <summary>Returns every definition that the journal of a step can have, if these definitions and defaults have written it.</summary>
    public static IEnumerable<string> Spellings(IEnumerable<string> definitions, IEnumerable<ReleaseDefaults> known) =>
        definitions.SelectMany(definition =>
            known
                .Select(defaults => Marked(definition, defaults))
                .SelectMany(marked => (string[])[marked, marked + HistoryWriter.DefinitionSuffix])
                .Append(definition + StoppedCallMark)
        );

    /// <summary>Returns the release whose defaults a step has, given the definitions of its records; null if it has no record.</summary>
    public static string? ReleaseOf(IEnumerable<string?> definitions)
    {
        string? release = null;
        foreach (var definition in definitions)
        {
            var plain = HistoryWriter.WithoutSuffix(definition ?? "");
            if (plain != definition && plain.LastIndexOf(Mark, StringComparison.Ordinal) is >= 0 and var start)
            {
                return plain[(start + Mark.Length)..];
            }

            release = ReleaseDefaults.Original.Release;
        }

        return release;
    }
}
