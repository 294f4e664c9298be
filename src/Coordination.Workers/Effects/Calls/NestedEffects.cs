namespace Coordination.Workers;

/// <summary>
/// Notes in an intent which calls enclose it. A replay returns the recorded result of the outer call and never reaches the nested effect, which must
/// then not count as a divergence.
/// </summary>
internal static class NestedEffects
{
    private const int MaxDepth = 10;

    /// <summary>The detail of an intent: the note, followed by the enclosing calls.</summary>
    public static string? Detail(string? note, EffectScope? outer)
    {
        var inside = outer is null ? null : string.Join(", ", outer.Keys.TakeLast(MaxDepth).Select(JournalKind.Inside));
        return note is null ? inside
            : inside is null ? Text.Bounded(note, 500)
            : $"{Text.Bounded(note, 250)}, {inside}";
    }

    public static bool IsInside(EffectState effect, string outerKey) =>
        effect.IntentDetail?.Contains(JournalKind.Inside(outerKey), StringComparison.Ordinal) == true;
}
