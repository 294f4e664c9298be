using System.Globalization;

namespace Coordination.Workers;

/// <summary>Where a step has shown a value. A replay arrives at the same positions, so they tell an old value from a new one.</summary>
/// <param name="Stage">
/// Twice the history position of the newest result that the code has got. It is one more once an effect's function has shown a value,
/// because a replay skips that function.
/// </param>
/// <param name="Count">How often the name has been shown in this stage.</param>
/// <param name="After">The number of the flow's last request, or of the enclosing call if its function has made none.</param>
[System.Runtime.InteropServices.StructLayout(System.Runtime.InteropServices.LayoutKind.Auto)]
internal readonly record struct ShownPosition(int Stage, int Count, int After)
{
    public bool IsBefore(ShownPosition other) => (Stage, Count).CompareTo((other.Stage, other.Count)) < 0;

    /// <summary>Whether the value was shown inside the request's function, directly after the request, or anywhere after it if it is a <c>Kept</c>.</summary>
    public bool Follows(RequestState request, StepHistory history)
    {
        // A dropped request follows the same reads as the checkpoint at the end of its span.
        var after = history.Past?.SpanOf(After)?.End.Number ?? After;
        for (var state = history.Find(after); state is not null; state = state.Request.Scope is { } key ? history.Find(key) : null)
        {
            if (state == request || state.CheckpointReads.Contains(request.Number))
            {
                return true;
            }
        }

        return false;
    }

    public override string ToString() => $"{Stage}.{Count}.{After}";

    /// <summary>Returns the start of the step for a text that is no position.</summary>
    public static ShownPosition Parse(string? text) =>
        text?.Split('.') is [var first, var second, var third]
        && int.TryParse(first, CultureInfo.InvariantCulture, out var stage)
        && int.TryParse(second, CultureInfo.InvariantCulture, out var count)
        && int.TryParse(third, CultureInfo.InvariantCulture, out var after)
            ? new(stage, count, after)
            : default;
}
