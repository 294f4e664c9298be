using Coordination.AspNetCore;
using Coordination.Contracts.V1;
using Coordination.Workers;

namespace Coordination.Api;

// Submissions.
internal sealed partial class ToolRuns
{
    /// <summary>Submits a run, or finds the run of the same request key. Returns when it is accepted and has ended, has a question, or the wait is over.</summary>
    /// <remarks>A key from a header needs <paramref name="spellings"/>.</remarks>
    public async Task<ToolRun> StartAsync(
        Caller caller,
        ServedTool tool,
        ToolRequest request,
        TimeSpan wait,
        CancellationToken cancellationToken,
        KeySpellings? spellings = null
    )
    {
        var started = time.GetTimestamp();
        var entry = new AuditEntry(
            caller.Viewer,
            AuditKind.RunSubmit,
            $"tool {tool.Name}",
            null,
            "done",
            Detail: $"requester {caller.Requester}"
        );
        await RequireAsync(caller, tool.Role, entry, cancellationToken);
        if (tool.IsConversation)
            throw new ToolRefusal(RefusalCode.NotFound, "This agent holds conversations. Send it a turn instead of starting a run.");
        if (spellings is not null && request.Key is { } sent)
            request = request with
            {
                Key = await spellings.ChooseAsync(caller, $"runs {tool.Name}", sent, IsStoredAsync, cancellationToken),
            };
        using var slot = waits.TryTake(caller);
        var run = await SubmitAsync(caller, tool, request, entry, isBusy: slot is null, awaitsEnd: wait > TimeSpan.Zero, cancellationToken);
        try
        {
            return await WaitAsync(caller, run, slot is null ? TimeSpan.Zero : wait - time.GetElapsedTime(started), cancellationToken);
        }
        catch (Exception error) when (Unavailability.Is(error))
        {
            // The run is accepted. An error would make the caller start a second one, so it gets the handle.
            return run;
        }

        async Task<bool> IsStoredAsync(string key)
        {
            var id = ToolCall.RunIdOf(caller, tool.Name, key, await reads.SecretAsync(cancellationToken));
            return (await watch.ReadAsync(id, cancellationToken)).Run is not null;
        }
    }

    private async Task<ToolRun> SubmitAsync(
        Caller caller,
        ServedTool tool,
        ToolRequest request,
        AuditEntry entry,
        bool isBusy,
        bool awaitsEnd,
        CancellationToken cancellationToken
    )
    {
        var call = ToolCall.Of(caller, tool.Name, request, await reads.SecretAsync(cancellationToken));
        entry = entry with { RunId = call.RunId };
        var (_, run, revision, _) = await watch.ReadAsync(call.RunId, cancellationToken);
        // Only a new run is validated: a repeated call gets its run even if the agent's schema has changed since.
        if (run is null)
        {
            if (isBusy)
                throw waits.Refusal(caller, "This call started nothing; try again later.");
            var resolved = await catalog.ResolveAsync(tool, cancellationToken);
            var plan = resolved.PlanFor(resolved.TakesRequestKey ? request.InputWithKey ?? request.Input : request.Input, caller.InputName);
            plan = request.Limits.Lower(plan, reads.HostLimits);
            try
            {
                // The HTTP API finds a run's entry by its name.
                run = await AcceptedAsync(
                    caller,
                    call,
                    caller.IsMcp ? plan : plan with { Name = tool.Name },
                    request with
                    {
                        Identity = caller.IdentityFor(tool),
                        Scheduling = (FairnessKeys.Of(tool.FairnessKey, caller, request.Labels), tool.Priority),
                    },
                    entry,
                    revision.RejectedAt,
                    awaitsEnd,
                    cancellationToken
                );
            }
            catch (Exception error) when (Unavailability.Is(error))
            {
                throw Undecided(caller, call, "The database is not responding");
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
        throw new ToolRefusal(
            RefusalCode.KeyConflict,
            $"This {caller.KeyName} was used before with other {(caller.IsMcp ? "arguments" : "input or settings")}. Use a new key for new work."
        );
    }

    /// <summary>Submits the run and waits until a host accepts it, because only then can its id be looked up.</summary>
    private async Task<ToolRun> AcceptedAsync(
        Caller caller,
        ToolCall call,
        RunPlan plan,
        ToolRequest request,
        AuditEntry entry,
        DateTimeOffset? rejectedBefore,
        bool awaitsEnd,
        CancellationToken cancellationToken
    )
    {
        var options = new SubmitOptions
        {
            RunId = call.RunId,
            Requester = caller.Requester,
            Caller = request.Identity,
            Tenant = call.Tenant,
            BusinessScope = call.Scope,
            Title = request.Title,
            Labels = request.Labels,
            StartAt = request.StartAt,
            FairnessKey = request.Scheduling.FairnessKey,
            Priority = request.Scheduling.Priority,
            HasDefaultLimits = !caller.IsMcp,
            DefaultsOfLimits = defaults,
        };
        try
        {
            await runs.SubmitWithAsync(plan, options, audit.Line(entry), cancellationToken);
        }
        catch (AdmissionException refused)
        {
            throw ToolRefusal.Of(refused);
        }
        catch (ArgumentException invalid)
        {
            throw ToolRefusal.Invalid(caller.InputName, Text.Cause(invalid));
        }
        catch (InvalidOperationException conflict) when (conflict.InnerException is null)
        {
            // A concurrent call has started a run of this id with another plan. The caller compares the arguments.
        }
        var deciding = awaitsEnd
            ? watch.UntilAsync(call.RunId, IsDecided, ServedTool.LongestWait, cancellationToken)
            : watch.UntilSoonAsync(call.RunId, IsDecided, ServedTool.LongestWait, cancellationToken);
        var decided = await deciding ?? throw Undecided(caller, call, "No host has accepted the run yet");
        if (decided.Run is { } run)
            return run;
        var rejection = await reads.RejectionAsync(call.RunId, rejectedBefore, cancellationToken);
        // The loser of two concurrent submissions is rejected too.
        if (await reads.FindAsync(call.RunId, cancellationToken) is { } winner)
            return winner;
        await audit.WriteAsync(entry with { Outcome = "refused", Detail = "the host rejected the run" }, cancellationToken);
        throw new ToolRefusal(RefusalCode.Rejected, $"The run was rejected, and nothing was executed. {rejection}.");

        bool IsDecided(RunSnapshot now) => now.Run is not null || now.Revision.RejectedAt > (rejectedBefore ?? DateTimeOffset.MinValue);
    }

    private static ToolRefusal Undecided(Caller caller, ToolCall call, string cause) =>
        new(
            RefusalCode.Undecided,
            $"{cause}, but the run may still start. To get its result without starting a second run, repeat the call with {caller.KeyName} {Quoted(caller, call.Key)}."
        )
        {
            Key = call.Key,
        };

    private static string Quoted(Caller caller, string key) => !caller.IsMcp && IdempotencyHeader.IsQuoted(key) ? key : $"\"{key}\"";
}
