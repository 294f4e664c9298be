namespace Coordination.Workers;

/// <summary>The context of a real attempt.</summary>
internal sealed class StepContext(Func<int?, string?, CancellationToken, Task>? progress) : AgentContext
{
    public override Task ReportProgressAsync(int? percent, string? note, CancellationToken cancellationToken = default)
    {
        if (percent is < 0 or > 100)
        {
            throw new ArgumentOutOfRangeException(nameof(percent), percent, "Progress must be 0 to 100, or null when unknown.");
        }

        // The host refuses a message with a blank note.
        var shown = Text.Bounded(note ?? "", 500);
        return progress?.Invoke(percent, string.IsNullOrWhiteSpace(shown) ? null : shown, cancellationToken) ?? Task.CompletedTask;
    }
}
