using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>
/// The child runs of a step. Each id derives from the step and the name, so that a resumed step finds them. A child run that has not ended by the
/// time the attempt is idle suspends it with <see cref="Wait.ChildRuns"/>, and the step resumes when one of its child runs ends.
/// </summary>
internal sealed class ChildRuns(RunClient runs, StepCaller step, CallSettings settings, Suspension suspension)
{
    private readonly RecordedChildRuns recorded = new(runs, name => IdsOf(step, settings, name));

    /// <summary>Starts the child run and waits for its end. If the history has matched the request, the stored plan may lack optional members of this one.</summary>
    public async Task<RunInfo> CallAsync(string name, RunPlan plan, StepScheduler scheduler, CancellationToken cancellationToken)
    {
        suspension.ThrowIfRaised();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(settings.Stop, cancellationToken);
        var end = await EndAsync(name, plan, allowed: false, scheduler, either.Token);
        if (end is { Status: "rejected", Reason: ReasonCode.DepthExceeded })
        {
            end = IsAllowed(end) ? await EndAsync(name, plan, allowed: true, scheduler, either.Token) : end;
        }

        return end is { Status: "completed", ErasedAt: null } ? end : throw new RunFailure(name, end.AsStored());
    }

    private static IEnumerable<Guid> IdsOf(StepCaller step, CallSettings settings, string name)
    {
        yield return ChildRunId.IdOf(step, settings.Undoes, name, allowed: false);
        if (settings.Answers.ContainsKey(InputRequired.MoreRunsQuestion))
        {
            yield return ChildRunId.IdOf(step, settings.Undoes, name, allowed: true);
        }
    }

    private async Task<RunInfo> EndAsync(
        string name,
        RunPlan plan,
        bool allowed,
        StepScheduler scheduler,
        CancellationToken cancellationToken
    )
    {
        var id = ChildRunId.IdOf(step, settings.Undoes, name, allowed);
        var isInHistory = scheduler.Current.Call?.IsKnown is true;
        Wait wait;
        RunInfo? end;
        try
        {
            await step.FlushAsync();
            var known = isInHistory ? await recorded.FindAsync(id, scheduler, cancellationToken) : null;
            // Only a replay repeats a submission that was lost.
            wait = new Wait.ChildRuns([name]) { IsWatched = known is not null };
            end =
                await runs.CallAsync(id, plan, step, name, known, settings.MayHaveHistory || allowed, isInHistory, cancellationToken)
                ?? await EndBeforeIdleAsync(id, wait, cancellationToken);
        }
        catch (InvalidOperationException other) when (DatabaseSetup.FaultOf(other) is null)
        {
            throw new PermanentFailure(
                $"This step has called '{name}' before, with another plan. Take another name for other work, and make plans of what the context gives.",
                ReasonCode.IdempotencyConflict
            );
        }

        return end ?? throw suspension.Raise(new SuspendSignal(wait));
    }

    /// <summary>The child run if it ends while the attempt keeps its slot; otherwise null.</summary>
    private async Task<RunInfo?> EndBeforeIdleAsync(Guid id, Wait wait, CancellationToken cancellationToken)
    {
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var inPlace = settings.InPlace();
        var idle = suspension.IdleAsync(wait, inPlace, decided.Token);
        var ended = runs.EndAsync(id, inPlace + Wait.MaxUnwoken, decided.Token);
        try
        {
            if (await Task.WhenAny(ended, idle) == ended && await ended is { } end)
            {
                return end;
            }

            await idle;
            return null;
        }
        finally
        {
            await decided.CancelAsync();
        }
    }

    /// <summary>Whether a person has approved child runs beyond the limit of the run tree.</summary>
    /// <exception cref="InputRequiredException">There is no answer yet.</exception>
    private bool IsAllowed(RunInfo refused) => MoreRuns.Said(settings.Answers) ?? throw suspension.Raise(MoreRuns.Question(WhyOf(refused)));

    private static string WhyOf(RunInfo refused) =>
        refused.Problems is { ValueKind: JsonValueKind.Array } problems
        && problems.EnumerateArray().FirstOrDefault() is { ValueKind: JsonValueKind.Object } first
        && first.TryGetProperty("message", out var message)
            ? message.GetString() ?? ""
            : refused.Reason ?? "";
}

/// <summary>The settings with which an attempt starts and awaits child runs.</summary>
internal sealed record CallSettings
{
    /// <summary>The step is being compensated, so its child runs get different ids.</summary>
    public required bool Undoes { get; init; }

    /// <summary>The step may have started child runs before.</summary>
    public required bool MayHaveHistory { get; init; }

    /// <summary>How long the step may wait in its slot before it is suspended.</summary>
    public required Func<TimeSpan> InPlace { get; init; }
    public required IReadOnlyDictionary<string, JsonElement> Answers { get; init; }

    /// <summary>Stops the attempt.</summary>
    public required CancellationToken Stop { get; init; }
}
