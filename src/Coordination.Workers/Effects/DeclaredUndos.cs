namespace Coordination.Workers;

/// <summary>Reads from a step's journal which undos its agent has declared. Pure.</summary>
internal static class DeclaredUndos
{
    /// <summary>Returns the class of each undo that the agent declared while it executed a step.</summary>
    public static Dictionary<string, EffectClass> In(IEnumerable<JournalRecord> records)
    {
        Dictionary<string, EffectClass> undos = new(StringComparer.Ordinal);
        foreach (var record in records)
        {
            if (JournalKind.DeclaredUndoIn(record) is var (tool, effectClass))
            {
                undos[tool] = effectClass;
            }
        }

        return undos;
    }

    /// <summary>Returns the name of an effect whose undo the step owes, and which is not among a build's undos; null if the build has them all.</summary>
    public static string? Removed(IReadOnlyList<JournalRecord> recordsOfStep, IReadOnlyCollection<string> undosOfBuild) =>
        EffectHistory
            .Of(recordsOfStep)
            .Values.Where(PerformedEffects.MayHaveActed)
            .Select(effect => effect.Tool[..effect.Tool.LastIndexOf('@')])
            .Intersect(In(recordsOfStep).Keys, StringComparer.Ordinal)
            .Except(undosOfBuild, StringComparer.Ordinal)
            .FirstOrDefault();
}
