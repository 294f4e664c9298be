using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Finishing: one terminal event lists the completed, missing and compensated steps.
internal sealed partial class RunDecider
{
    private Dictionary<string, JsonElement>? finalOutputs;

    private void Finish(RunStatus outcome)
    {
        run = run with { Status = outcome, EndedAt = context.Now };
        ReleaseUnneeded();
        var done = Ids(s => s.CompletedAs is not null && s.Status != StepStatus.Compensated);
        var missing = Ids(s => s.CompletedAs is null && !IsOneOfSeveral(s));
        var undone = CompensatedWork.Of(run);
        finalOutputs = outcome is RunStatus.Completed or RunStatus.Partial ? FinalOutputs() : null;
        Publish(
            outcome switch
            {
                RunStatus.Completed => new RunCompleted
                {
                    RunId = run.RunId,
                    Outputs = EventOutputs(),
                    Missing = Lacking(),
                },
                RunStatus.Partial => new RunPartial
                {
                    RunId = run.RunId,
                    Reason = run.Reason ?? ReasonCode.NonRetryable,
                    Done = done,
                    Missing = missing,
                    Outputs = EventOutputs(),
                },
                RunStatus.Cancelled => new RunCancelled
                {
                    RunId = run.RunId,
                    RequestedBy = run.Ending?.RequestedBy ?? run.Requester,
                    Compensated = undone.Steps,
                    NotCompensated = undone.Left,
                },
                RunStatus.Expired => new RunExpired
                {
                    RunId = run.RunId,
                    Done = done,
                    Missing = missing,
                    Compensated = undone.Steps,
                    NotCompensated = undone.Left,
                },
                _ => new RunFailed
                {
                    RunId = run.RunId,
                    Reason = run.Reason ?? ReasonCode.NonRetryable,
                    FailedStep = run.FailedStep,
                    Compensated = undone.Steps,
                    NotCompensated = undone.Left,
                },
            }
        );
        Record(HistoryEvents.Ended, data: [("status", RunJson.NameOf(outcome)), ("reason", run.Reason)]);
    }

    private List<string>? Lacking()
    {
        List<string> lacking = [.. run.Steps.SelectMany(s => (s.Missing ?? []).Select(what => $"{s.Id}: {what}")).Take(MaxLacking)];
        return lacking.Count == 0 ? null : lacking;
    }

    private const int MaxLacking = 100;

    private List<string> Ids(Func<StepState, bool> which) => [.. run.Steps.Where(which).Select(s => s.Id)];

    /// <summary>Returns the outputs of the done steps that no other done step builds on, the smallest first.</summary>
    private Dictionary<string, JsonElement> FinalOutputs()
    {
        var usedUp = run
            .Steps.Where(s => s.Status == StepStatus.Done)
            .SelectMany(DependenciesOf)
            .Select(s => s.Id)
            .ToHashSet(StringComparer.Ordinal);
        return run
            .Steps.Where(s => s.Status == StepStatus.Done && !usedUp.Contains(s.Id))
            .OrderBy(s => JsonSize.Of(s.Output))
            .ToDictionary(s => s.Id, s => s.Output!.Value, StringComparer.Ordinal);
    }

    /// <summary>Returns as many of the final outputs as an event may carry.</summary>
    private Dictionary<string, JsonElement> EventOutputs()
    {
        var outputs = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        var bytes = 0;
        foreach (var (id, output) in finalOutputs!)
        {
            bytes += JsonSize.Of(output) + id.Length;
            if (bytes > context.Limits.MaxEventOutputBytes)
                break;
            outputs[id] = output;
        }
        return outputs;
    }
}
