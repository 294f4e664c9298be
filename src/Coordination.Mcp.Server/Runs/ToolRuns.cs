using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Workers;
using Microsoft.Extensions.Hosting;

namespace Coordination.Mcp.Server;

/// <summary>
/// Starts, reads, answers and cancels runs for callers, with their permissions and the audit log. It knows no protocol and stores nothing of its own, so any host
/// can answer for any run. Its methods throw <see cref="ToolRefusal"/>.
/// </summary>
internal sealed class ToolRuns(
    ToolCatalog catalog,
    ToolRunReads reads,
    RunClient runs,
    IUnitOfWorkFactory units,
    TimeProvider time,
    IHostApplicationLifetime lifetime,
    int maxWaiting
)
{
    private const string Submit = "run.submit";
    private static readonly TimeSpan QuestionPollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan OutageAllowance = TimeSpan.FromSeconds(10);
    private static readonly int MaxAnswerBytes = new RunLimits().MaxAnswerBytes;

    private readonly AuditTrail audit = new(units);
    private readonly AnswerClaims claims = new(units);
    private readonly RunEnds ends = new(new RunQueries(units), time);
    private int waiting;

    /// <summary>Waits end at shutdown, so that callers get a handle and do not delay it.</summary>
    private bool IsStopping => lifetime.ApplicationStopping.IsCancellationRequested;

    /// <summary>Submits a run, or finds the run of the same request key. Returns when it is accepted and has ended, needs a person, or the wait is over.</summary>
    public async Task<ToolRun> StartAsync(
        Caller caller,
        ServedTool tool,
        IDictionary<string, JsonElement> arguments,
        TimeSpan wait,
        CancellationToken cancellationToken
    )
    {
        var started = time.GetTimestamp();
        var entry = new AuditEntry(caller.Viewer, Submit, $"tool {tool.Name}", null, "done", Detail: $"requester {caller.Requester}");
        await RequireAsync(caller, tool.Role, entry, cancellationToken);
        try
        {
            if (Interlocked.Increment(ref waiting) > maxWaiting)
                throw new ToolRefusal($"The server is busy with {maxWaiting} waiting calls. This call started nothing; try again later.");
            var run = await SubmitAsync(caller, tool, arguments, entry, cancellationToken);
            try
            {
                return await WaitAsync(caller, run, wait - time.GetElapsedTime(started), cancellationToken);
            }
            catch (Exception error) when (Outage.Is(error))
            {
                // The run is accepted. An error would make the caller start a second one, so it gets the handle.
                return run;
            }
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
        }
    }

    /// <summary>Returns a run's state. It retries during a short database outage, because clients stop polling at the first error.</summary>
    public async Task<ToolRun> StateAsync(Caller caller, string? id, TimeSpan wait, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        while (true)
        {
            try
            {
                return await StateOnceAsync(caller, id, wait - time.GetElapsedTime(started), cancellationToken);
            }
            catch (Exception error) when (Outage.Is(error) && time.GetElapsedTime(started) < OutageAllowance && !IsStopping)
            {
                await Task.Delay(QuestionPollInterval, time, cancellationToken);
            }
        }
    }

    /// <summary>If too many calls are waiting, this one does not wait.</summary>
    private async Task<ToolRun> StateOnceAsync(Caller caller, string? id, TimeSpan wait, CancellationToken cancellationToken)
    {
        var run = await OwnAsync(caller, id, cancellationToken);
        if (wait <= TimeSpan.Zero)
            return await WaitAsync(caller, run, wait, cancellationToken);
        try
        {
            return await WaitAsync(caller, run, Interlocked.Increment(ref waiting) > maxWaiting ? TimeSpan.Zero : wait, cancellationToken);
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
        }
    }

    /// <summary>Answers each open question for which <paramref name="answerTo"/> returns a value. An invalid answer refuses them all.</summary>
    public async Task AnswerAsync(Caller caller, string? id, Func<RunQuestion, JsonElement?> answerTo, CancellationToken cancellationToken)
    {
        var run = await reads.WithQuestionsAsync(await OwnAsync(caller, id, cancellationToken), cancellationToken);
        var answers = new List<(RunQuestion Question, JsonElement Answer, AuditEntry Entry)>();
        foreach (var question in run.Questions)
        {
            if (answerTo(question) is not { } answer)
                continue;
            var target = $"question {question.Asked.QuestionId} of step {question.StepId}, run {run.Id}";
            var entry = new AuditEntry(caller.Viewer, OperationKind.RunAnswer, target, run.Id, "done");
            await RequireAsync(caller, MonitorRole.Approver, entry, cancellationToken);
            if (Mismatch(question, answer) is { } mismatch)
            {
                await audit.WriteAsync(
                    entry with
                    {
                        Outcome = "refused",
                        Detail = "the answer does not fit the question",
                    },
                    cancellationToken
                );
                throw new ToolRefusal($"The answer does not fit the question, which stays open. {mismatch}");
            }
            answers.Add((question, answer, entry));
        }
        foreach (var (question, answer, entry) in answers)
        {
            await using var work = units.Create();
            claims.Take(work, question.Asked.Subject, caller.Viewer);
            runs.Answer(work, run.Id, run.Tenant, question.StepId, question.Asked.QuestionId, answer, caller.Viewer.Name);
            work.Execute(audit.Line(entry));
            try
            {
                await work.CommitAsync(cancellationToken);
            }
            catch (GuardFailedException)
            {
                // The first answer counts, and this may be a repetition of it.
                await audit.WriteAsync(entry with { Outcome = "refused", Detail = AnswerClaims.Taken }, cancellationToken);
            }
        }
    }

    /// <summary>Requests cancellation, unless the run has ended.</summary>
    public async Task CancelAsync(Caller caller, string? id, CancellationToken cancellationToken)
    {
        var run = await OwnAsync(caller, id, cancellationToken);
        if (run.EndedAt is not null)
            return;
        await using var work = units.Create();
        runs.Cancel(work, run.Id, run.Tenant, caller.Viewer.Name, note: null, force: false);
        work.Execute(audit.Line(new AuditEntry(caller.Viewer, OperationKind.RunCancel, $"run {run.Id}", run.Id, "done")));
        await work.CommitAsync(cancellationToken);
    }

    private async Task<ToolRun> SubmitAsync(
        Caller caller,
        ServedTool tool,
        IDictionary<string, JsonElement> arguments,
        AuditEntry entry,
        CancellationToken cancellationToken
    )
    {
        var call = ToolCall.Of(caller, tool.Name, arguments, await reads.SecretAsync(cancellationToken));
        entry = entry with { RunId = call.RunId };
        var run = await reads.FindAsync(call.RunId, cancellationToken);
        // Only a new run is validated: a repeated call gets its run even if the agent's schema has changed since.
        if (run is null)
        {
            var plan = (await catalog.ResolveAsync(one => ReferenceEquals(one, tool), cancellationToken))[0].PlanFor(arguments);
            try
            {
                run = await AcceptedAsync(caller, call, plan, entry, cancellationToken);
            }
            catch (Exception error) when (Outage.Is(error))
            {
                throw Undecided(call, "The database is not responding");
            }
        }
        await RefuseErasedAsync(caller, run, cancellationToken);
        if (caller.Owns(run.Requester, run.Tenant) && run.Scope == call.Scope)
            return run;
        await audit.WriteAsync(
            entry with
            {
                Outcome = "refused",
                Detail = "the request key was used with other arguments",
            },
            cancellationToken
        );
        throw new ToolRefusal($"This {ResolvedTool.RequestKey} was used before with other arguments. Use a new key for new work.");
    }

    /// <summary>Submits the run and waits until a host accepts it, because only then can its id be looked up.</summary>
    private async Task<ToolRun> AcceptedAsync(
        Caller caller,
        ToolCall call,
        RunPlan plan,
        AuditEntry entry,
        CancellationToken cancellationToken
    )
    {
        var rejectedBefore = await reads.LastRejectedAsync(call.RunId, cancellationToken);
        var options = new SubmitOptions
        {
            RunId = call.RunId,
            Requester = caller.Requester,
            Tenant = call.Tenant,
            BusinessScope = call.Scope,
        };
        try
        {
            await runs.SubmitWithAsync(plan, options, audit.Line(entry), cancellationToken);
        }
        catch (ArgumentException invalid)
        {
            throw new ToolRefusal($"The arguments are invalid. {Text.Cause(invalid)}");
        }
        catch (InvalidOperationException conflict) when (conflict.InnerException is null)
        {
            // A concurrent call has started a run of this id with another plan. The caller compares the arguments.
        }
        var started = time.GetTimestamp();
        for (var pause = 10; time.GetElapsedTime(started) < ServedTool.LongestWait && !IsStopping; pause = Math.Min(2 * pause, 500))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(pause), time, cancellationToken);
            if (await reads.FindAsync(call.RunId, cancellationToken) is { } run)
                return run;
            if (await reads.RejectionAsync(call.RunId, rejectedBefore, cancellationToken) is not { } rejection)
                continue;
            // The loser of two concurrent submissions is rejected too.
            if (await reads.FindAsync(call.RunId, cancellationToken) is { } winner)
                return winner;
            await audit.WriteAsync(entry with { Outcome = "refused", Detail = "the host rejected the run" }, cancellationToken);
            throw new ToolRefusal($"The run was rejected, and nothing was executed. {rejection}.");
        }
        throw Undecided(call, "No host has accepted the run yet");
    }

    private async Task<ToolRun> WaitAsync(Caller caller, ToolRun run, TimeSpan wait, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        while (run.EndedAt is null)
        {
            run = await reads.WithQuestionsAsync(run, cancellationToken);
            var left = wait - time.GetElapsedTime(started);
            if (run.NeedsPerson || left <= TimeSpan.Zero || IsStopping)
                return run;
            await ends.WaitAsync(run.Id, left < QuestionPollInterval ? left : QuestionPollInterval, cancellationToken);
            run = await reads.FindAsync(run.Id, cancellationToken) ?? throw Unknown();
        }
        var outcome = await reads.OutcomeAsync(run.Id, cancellationToken) ?? throw Unknown();
        if (outcome.Output is not null)
            await audit.WriteAsync(
                new AuditEntry(caller.Viewer, "payload.read", $"output of run {run.Id}", run.Id, "done"),
                cancellationToken
            );
        return run with { Outcome = outcome };
    }

    /// <summary>Another caller's run looks like one that does not exist.</summary>
    private async Task<ToolRun> OwnAsync(Caller caller, string? id, CancellationToken cancellationToken)
    {
        if (!Guid.TryParse(id, out var runId) || await reads.FindAsync(runId, cancellationToken) is not { } run)
            throw Unknown();
        await RefuseErasedAsync(caller, run, cancellationToken);
        return caller.Owns(run.Requester, run.Tenant) ? run : throw Unknown();
    }

    /// <summary>Erasure removes a run's requester, so any caller of its tenant who knows the id learns of the erasure, and nothing else.</summary>
    private async Task RefuseErasedAsync(Caller caller, ToolRun run, CancellationToken cancellationToken)
    {
        if (
            run.Requester == Erased.Text
            && caller.Viewer.Tenants?.Contains(run.Tenant) != false
            && await ErasureTime.FindAsync(units, run.Id, cancellationToken) is { } at
        )
            throw new ToolRefusal($"{ErasureTime.NoOutputs(run.Id, at)} It has ended. Do not repeat the call.");
    }

    private async Task RequireAsync(Caller caller, MonitorRole role, AuditEntry entry, CancellationToken cancellationToken)
    {
        if (caller.Viewer.Is(role))
            return;
        await audit.WriteAsync(
            entry with
            {
                Outcome = "forbidden",
                Detail = $"lacks the role {MonitorRoles.NameOf(role)}",
            },
            cancellationToken
        );
        throw new ToolRefusal($"This requires the role {MonitorRoles.NameOf(role)}.");
    }

    private static string? Mismatch(RunQuestion question, JsonElement answer) =>
        JsonSize.Of(answer) > MaxAnswerBytes ? $"It is larger than {MaxAnswerBytes / 1024} KB."
        : question.Asked.Schema is { } schema && JsonShape.Problems(schema, answer, "answer") is [var problem, ..]
            ? $"{problem.Path}: {problem.Message}"
        : null;

    private static ToolRefusal Unknown() => new("There is no such run.");

    private static ToolRefusal Undecided(ToolCall call, string cause) =>
        new(
            $"{cause}, but the run may still start. To get its result without starting a second run, repeat the call with {ResolvedTool.RequestKey} \"{call.Key}\"."
        );
}
