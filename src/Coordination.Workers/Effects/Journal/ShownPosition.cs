using System.Globalization;

namespace Coordination.Workers;

/// <summary>Where a step has shown a value. A replay arrives at the same positions, so they tell an old value from a new one.</summary>
/// <param name="Stage">
/// Twice the history position of the newest result that the code has got. It is one more once an effect's function has shown a value,
/// because a replay skips that function.
/// </param>
/// <param name="Count">How often the name has been shown in this stage.</param>
[System.Runtime.InteropServices.StructLayout(System.Runtime.InteropServices.LayoutKind.Auto)]
internal readonly record struct ShownPosition(int Stage, int Count)
{
    public bool IsBefore(ShownPosition other) => (Stage, Count).CompareTo((other.Stage, other.Count)) < 0;

    public override string ToString() => $"{Stage}.{Count}";

    /// <summary>Returns the start of the step for a text that is no position.</summary>
    public static ShownPosition Parse(string? text) =>
        text?.Split('.') is [var first, var second]
        && int.TryParse(first, CultureInfo.InvariantCulture, out var stage)
        && int.TryParse(second, CultureInfo.InvariantCulture, out var count)
            ? new(stage, count)
            : default;
}
