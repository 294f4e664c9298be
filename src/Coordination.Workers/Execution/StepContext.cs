using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>The context of a real attempt.</summary>
internal sealed class StepContext(Func<int?, string?, CancellationToken, Task>? progress) : AgentContext
{
    /// <summary>Draws a new fencing token; null if no lock covers the step.</summary>
    public Func<CancellationToken, Task<long?>>? DrawToken { get; init; }

    /// <summary>Takes published text; null drops it.</summary>
    public AttemptFeed? Feed { get; init; }

    public IServiceProvider? Services { get; set; }

    private protected override IServiceProvider? ServicesIfAny => Services;

    private protected override void Append(string text, string name) => Feed?.Publish(text, name);

    private protected override Task<RunInfo> StartAsync(string name, RunPlan plan, CancellationToken cancellationToken)
    {
        var child = base.StartAsync(name, plan, cancellationToken);
        return DrawToken is null ? child : OutrankAsync(child, DrawToken, cancellationToken);
    }

    /// <summary>Draws a new token after a child run. The child's steps had higher tokens, so a target would refuse this step otherwise.</summary>
    private async Task<RunInfo> OutrankAsync(
        Task<RunInfo> child,
        Func<CancellationToken, Task<long?>> draw,
        CancellationToken cancellationToken
    )
    {
        await ((Task)child).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (child.IsCompletedSuccessfully || child.Exception?.InnerException is RunFailure)
        {
            RaiseToken(await draw(cancellationToken) ?? 0);
        }

        return await child;
    }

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
