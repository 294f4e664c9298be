using System.Text.Json;
using Coordination.Contracts;
using Coordination.Host.CommandLine;
using Coordination.Monitor;
using Coordination.Workers;

namespace Coordination.Host.Runs;

/// <summary>Runs in words for people.</summary>
internal static class RunPrinter
{
    public static void Outcome(RunInfo run, Output output)
    {
        output.Line(run.Reason is null ? run.Status : $"{run.Status}: {run.Reason}");
        Erasure(run.ErasedAt, output);
        if (run.FailedStep is { } failed)
            output.Line(run.Detail is null ? $"failed at    {failed}" : $"failed at    {failed}: {run.Detail}");
        if (run.Compensated.Count > 0)
            output.Line($"compensated  {string.Join(", ", run.Compensated)}");
        if (run.NotCompensated.Count > 0)
            output.Line($"not compensated  {string.Join(", ", run.NotCompensated)}");
        foreach (var act in run.StandingActs)
            output.Line($"still stands {act}");
        foreach (var lack in run.Missing)
            output.Line($"missing      {lack}");
        Cost(run.Cost, output);
        foreach (var (step, result) in run.Outputs.OrderBy(pair => pair.Key, StringComparer.Ordinal))
            output.Line($"output       {step}: {result.GetRawText()}");
    }

    public static void Details(RunDetails details, Output output)
    {
        var run = details.Run;
        output.Line($"run          {run.RunId}  {run.Name}");
        output.Line($"status       {run.Status}{(run.Reason is null ? "" : $": {run.Reason}")}");
        Erasure(run.ErasedAt, output);
        if (run.HeldBy is { } stop)
            output.Line(Stopped(stop));
        output.Line($"requester    {run.Requester}{(run.Title is null ? "" : $", about {run.Title}")}");
        if (run.Tenant != Envelope.DefaultTenant)
            output.Line($"tenant       {run.Tenant}");
        if (run.Priority is not (null or "normal"))
            output.Line($"priority     {run.Priority}");
        if (run.FairnessKey is { } key)
            output.Line($"fairness key {key}");
        foreach (var label in details.Labels ?? [])
            output.Line($"label        {label}");
        output.Line($"accepted     {Output.When(run.AcceptedAt)}, deadline {Output.When(run.DeadlineAt)}");
        if (run.EndedAt is { } ended)
            output.Line($"ended        {Output.When(ended)} after {(ended - run.AcceptedAt).TotalSeconds:0.0} s");
        Cost(details.Cost, output);
        if (run.JoinedRunId is { } joined)
            output.Line($"joined       run {joined}: the same requester and scope");
        if (details.Parent is { } parent)
            output.Line(
                $"{(parent.Call is null ? "submitted by" : "called by   ")} {parent.Name}, step {parent.StepId}, run {parent.RunId}: {parent.Status}"
            );
        AgainCommand.Print(details.Rerun, output);
        if (run.FailedStep is not null)
            output.Line($"failed at    {run.FailedStep}");
        if (Words(run.Compensated) is { } undone)
            output.Line($"compensated  {undone}");
        if (Words(run.NotCompensated) is { } left)
            output.Line($"not compensated  {left}");
        if (details.Undo is { } undo)
            output.Line($"compensation requested by {undo.By}{(undo.Reason is null ? "" : $": {undo.Reason}")}");
        foreach (var cleanUp in details.CleanUps ?? [])
            output.Line($"clean-up     {cleanUp.StepId}: {cleanUp.Status}");
        RemainingEffects.Print(details, output);
        foreach (var mark in run.Marks ?? [])
            output.Line($"mark         {mark.Kind}{(mark.StepId is null ? "" : $" at {mark.StepId}")}: {mark.Reason}");
        output.Write(Steps(details.Steps));
        if (details.Children is { Total: > 0 } children)
            Called(children, output);
        if (details.Messages is { } messages)
            MessageViews.Print(messages, output);
        foreach (var step in details.Steps.Where(step => step.QuestionId is not null))
            Question(run.RunId, step, output);
        foreach (var ballot in details.BallotsForPeople)
            output.Line($"to decide    {BallotCommand(ballot)}");
        foreach (var wait in details.LockWaits ?? [])
            output.Line($"blocked      {(wait.StepId is { } step ? $"step {step}" : "the run")} waits for {LockLabels.Of(wait)}");
        if (details.Queue is { } queue)
            Queued(queue, output);
        foreach (var hold in details.BudgetHolds ?? [])
            output.Lines(hold.Lines());
        if (run.Outputs is { ValueKind: JsonValueKind.Object } outputs)
        {
            foreach (var member in outputs.EnumerateObject())
                output.Line($"output       {member.Name}: {member.Value.GetRawText()}");
        }
        foreach (var entry in details.History ?? [])
            output.Line(Entry(entry));
    }

    public static void Erasure(DateTimeOffset? erasedAt, Output output)
    {
        if (erasedAt is not null)
            output.Line($"erased       {Output.When(erasedAt)}: its inputs, outputs and texts were removed");
    }

    private static void Queued(QueueView queue, Output output)
    {
        output.Line($"queued       for {queue.Name}, behind {queue.Running} running and {queue.Waiting} waiting run(s)");
        foreach (var holder in queue.Holders)
            output.Line($"place of     run {holder}");
    }

    private static void Cost(RunCost? cost, Output output)
    {
        if (cost is not { Total.Calls: > 0 })
            return;
        output.Line($"own cost     {Sum(cost.Own)}");
        output.Line($"total cost   {Sum(cost.Total)}, with child runs and votes");

        static string Sum(Spend spend) => $"{spend} for {spend.Tokens:N0} tokens in {spend.Calls:N0} call(s)";
    }

    /// <summary>Prints the whole question of a step, and the command that answers it.</summary>
    public static void Question(Guid runId, StepRow step, Output output)
    {
        if (step.Question is { } text)
        {
            output.Line($"question     {step.QuestionId} of step {step.StepId}");
            output.Quote(text);
        }
        if (QuestionValue.TextOf(step.QuestionSubject) is { } subject)
        {
            output.Line("subject");
            output.Quote(subject);
        }
        if (step.Assignee is { } assignee)
            output.Line($"assignee     {assignee}");
        if (QuestionValue.TextOf(step.DefaultAnswer) is { } answer)
        {
            output.Line($"default      applies at {Output.When(step.QuestionEndsAt)}");
            output.Quote(answer);
        }
        output.Line($"to answer    {PowerShellCommand.IfPreferred(new QuestionRow(runId, step.StepId, step.QuestionId!).Command)}");
    }

    /// <summary>The command that shows what a person is to decide, and how.</summary>
    public static string BallotCommand(Guid ballot) => PrintedCommand.Of("ballots show", ballot).ToString();

    private static string? Words(JsonElement? steps) =>
        steps is { ValueKind: JsonValueKind.Array } named && named.GetArrayLength() > 0
            ? string.Join(", ", named.EnumerateArray().Select(step => step.GetString()))
            : null;

    /// <summary>Why a run stands still, and how it goes on.</summary>
    public static string Stopped(FleetStop stop) =>
        $"stopped      waits for the end of {stop.InWords} (`{PrintedCommand.Of("resume", stop.Id).ForTerminal()}`{(stop.EndsAt is { } end ? $", or automatically at {Output.When(end)}" : "")})";

    public static TextTable Steps(IReadOnlyList<StepRow> steps)
    {
        var table = Output.Table("step", "agent", "status", "attempt", "took", "worked", "reason", "now");
        foreach (var step in steps)
        {
            table.AddTextRow(
                step.StepId,
                step.AgentType,
                step.InDoubt ? $"{step.Status} (in doubt)"
                    : step
                        is { Status: "dispatched" or "compensating", WaitReason: not null }
                            or {
                                WaitReason: Contracts.V1.WaitReason.Lock
                                    or Contracts.V1.WaitReason.StartTime
                                    or Contracts.V1.WaitReason.ConcurrencyLimit
                            }
                        ? $"{step.Status} ({step.WaitReason})"
                    : step.Status,
                step.Attempt == 0 ? "" : $"{step.Attempt}",
                step is { StartedAt: { } started, EndedAt: { } ended } ? $"{(ended - started).TotalSeconds:0.0} s" : "",
                step.WorkedMs is { } worked ? $"{worked / 1_000.0:0.0} s" : "",
                step.Detail is null ? step.Reason : $"{step.Reason}: {step.Detail}",
                Now(step)
            );
        }
        return table;
    }

    private static void Called(ChildrenView children, Output output)
    {
        var table = Output.Table("child run", "by step", "name", "plan", "status", "accepted", "ended");
        foreach (var run in children.Rows)
            table.AddTextRow(
                $"{run.RunId}",
                run.StepId,
                run.Call,
                run.Name,
                run.Undone is null ? run.Status : $"{run.Status}, {run.Undone}",
                Output.When(run.AcceptedAt),
                Output.When(run.EndedAt)
            );
        output.Write(table);
        if (children.Total > children.Rows.Count)
            output.Line($"and {children.Total - children.Rows.Count:N0} more");
    }

    private static string Now(StepRow step) =>
        string.Join(
            ", ",
            new[]
            {
                step switch
                {
                    { WaitingOn: null } => null,
                    { TakenAt: null } => $"waits for {step.WaitingOn}",
                    { WorkerIsGone: true } =>
                        $"waits for {step.WaitingOn}: the worker that had it since {Output.When(step.TakenAt)} is gone",
                    _ => $"running since {Output.When(step.TakenAt)}",
                },
                step.QuestionId is null ? null : $"question {step.QuestionId}",
                // What an attempt said last is no news of a step that is over.
                step is { Percent: not null, EndedAt: null }
                    ? $"{step.Percent} %"
                    : null,
                // A suspended step's note repeats its wait, and is out of date once the step is queued again.
                step is { EndedAt: null, WaitReason: null }
                && step.Note != $"waits for {step.WaitingOn}"
                    ? step.Note
                    : null,
            }.OfType<string>()
        );

    public static string Entry(HistoryRow entry)
    {
        var step = entry.StepId is null ? "" : $"  {entry.StepId}{(entry.Attempt is null ? "" : $" #{entry.Attempt}")}";
        var detail = entry.Detail is { } json ? $"  {json.GetRawText()}" : "";
        return $"{entry.At.UtcDateTime:HH:mm:ss.fff}  {entry.Event}{step}{detail}";
    }
}
