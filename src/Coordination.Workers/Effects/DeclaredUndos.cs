using System.Globalization;

namespace Coordination.Workers;

/// <summary>Reads from a step's journal which undos its agent has declared, and matches undos to effects. Pure.</summary>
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

    /// <summary>Returns the name of an undo's effects, without the major version that may follow it, as in <c>charge@2</c>.</summary>
    public static string ToolOf(string undo) =>
        undo.LastIndexOf('@') is > 0 and var at && int.TryParse(undo.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out _)
            ? undo[..at]
            : undo;

    /// <summary>Returns the undo for the effects of a tool's id; null if none of these is for its name and its major version.</summary>
    public static string? For(string id, IReadOnlyCollection<string> undos, ReleaseDefaults defaults)
    {
        var tool = ToolOf(id);
        return undos.Contains(id) ? id
            : undos.Contains(tool) && (id == $"{tool}@1" || !defaults.MatchesUndosByMajor) ? tool
            : null;
    }

    /// <summary>Whether one of the undos is for any major version of a tool.</summary>
    public static bool Mention(string tool, IEnumerable<string> undos) => undos.Any(undo => undo == tool || ToolOf(undo) == tool);

    /// <summary>Names the undo that is missing for a tool's id. The version matters only if the build has an undo of another one.</summary>
    public static string NameOfMissing(string id, IEnumerable<string> undosOfBuild) =>
        Mention(ToolOf(id), undosOfBuild) || !id.EndsWith("@1", StringComparison.Ordinal) ? id : ToolOf(id);

    /// <summary>Returns the name of an undo that the step owes, and which is not among a build's undos; null if the build has them all.</summary>
    public static string? Removed(
        IReadOnlyList<JournalRecord> recordsOfStep,
        IReadOnlyCollection<string> undosOfBuild,
        ReleaseDefaults defaults
    )
    {
        var declared = In(recordsOfStep).Keys;
        return EffectHistory
            .Of(recordsOfStep)
            .Values.Where(PerformedEffects.MayHaveActed)
            .Where(effect => Mention(ToolOf(effect.Tool), declared) && For(effect.Tool, undosOfBuild, defaults) is null)
            .Select(effect => NameOfMissing(effect.Tool, undosOfBuild))
            .FirstOrDefault();
    }
}
