using System.Text.Json;
using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// A function that a model may call, as an effect of the step. Retries happen below the model, which sees one result. The model is told of a failure that
/// it can do something about, with another argument or another tool. Any other failure is thrown, because every further iteration would pay for the whole
/// context again.
/// </summary>
internal sealed class EffectFunction(AIFunction inner, EffectTool tool, DecisionToken? decision, EffectSession session)
    : DelegatingAIFunction(inner)
{
    public const string NotRepeated =
        "This call was not made again, because an equal one was made earlier in this step. This is the earlier result:";

    public const string Rejected = "A person rejected this call. It was not made.";

    /// <summary>The tool call that a person has just approved.</summary>
    public static AsyncLocal<FunctionInvocationContext?> ApprovedCall { get; } = new();

    /// <summary>Set while the agent's own code is known to call a tool, so that the rule for its repeated effects applies.</summary>
    public static AsyncLocal<bool> IsCalledByAgent { get; } = new();

    /// <summary>
    /// Set for a function that declares no scope. Its effects are told apart by all their arguments, and by how many equal calls a person has approved
    /// before.
    /// </summary>
    public int? UndeclaredRepetition { get; init; }

    /// <summary>Whether each call is an effect of its own: the tool says so, or nobody has wrapped the function and said that equal calls are one.</summary>
    public bool MakesEveryCall { get; init; }

    /// <inheritdoc cref="EffectIntent.TargetCheck"/>
    public Func<CancellationToken, Task<string?>>? TargetCheck { get; init; }

    public RepeatRules? Rules { get; init; }

    public IApprovalGate? Approval { get; init; }

    /// <summary>Converts the first result of a write when the model repeats the call in a later iteration, and the call is therefore not made.</summary>
    public Func<object?, object?>? WhenDuplicate { get; init; }

    /// <summary>Whether the tool has a guard or an approval, one of which a contained agent demands.</summary>
    public bool IsDeclared => tool.Requires is not null || Approval?.IsDeclared is true;

    /// <summary>Whether nothing would tell two of its effects apart.</summary>
    public bool LacksScope =>
        tool is { Class: not EffectClass.Pure, IsUnscoped: true } && UndeclaredRepetition is null && Approval?.IsUnconditional is not true;

    /// <summary>Whether an equal call in a later iteration is made again. Setting a value back to an earlier one must not be taken for a duplicate.</summary>
    private bool IsRepeatable =>
        tool.Class == EffectClass.Pure || (tool.Class == EffectClass.Idempotent && UndeclaredRepetition is not null);

    protected override async ValueTask<object?> InvokeCoreAsync(AIFunctionArguments arguments, CancellationToken cancellationToken)
    {
        var call = FunctionInvokingChatClient.CurrentContext;
        session.CutOffLoops.NoteCall(call);
        session.Suspension.ThrowIfRaised();
        session.Swallowed.ThrowIfEarlierInIteration();
        (string? Key, int Number) request = default;
        try
        {
            var first = FirstIntent(arguments);
            var intent = IsRepeatable ? session.Policy.Repeated(first) : first;
            if (!session.HasCalled(intent.Key) && ToolArguments.Problem(InnerFunction, arguments) is { } problem)
            {
                return new ToolFailure(ReasonCode.ContractInvalid, problem);
            }

            var isApproved = call is not null && ApprovedCall.Value == call;
            // The approval of an enclosing tool does not cover this one.
            var isCovered = isApproved && KernelFunctions.Find<EffectFunction>(call!.Function) == this;
            // Any function invocation calls a marked function only after its approval.
            var isMarked = call?.Function.Name == Name && ToolLoop.NeedsApproval(call.Function);
            isApproved |= isMarked && session.Defaults.RequiresToolScopes;
            var verdict = Judge(intent, arguments, isCovered || isMarked);
            if (verdict is { Reason: { } refusal, Asks: false })
            {
                return new ToolFailure(ReasonCode.AdmissionDenied, $"The call was not made. {refusal}");
            }

            if (verdict.Asks && !await AskOperatorAsync(arguments, verdict.Reason!))
            {
                return Rejected;
            }

            if (
                Approval is not null
                && !isCovered
                && await Approval.IsNeededAsync(intent, arguments)
                && !HasUsedScope(arguments, isDirect: call is null && !session.Repeats(tool))
            )
            {
                if (!await Approval.AskAsync(arguments))
                {
                    return Rejected;
                }

                isApproved = true;
            }

            intent = verdict.ApplyTo(intent) with
            {
                TargetCheck = TargetCheck,
                IsStateful = ToolNotes.Of(arguments) is { IsStateful: true },
            };
            request.Key = intent.Key;
            try
            {
                return await CallAsync(intent);
            }
            catch (EffectFailure excess) when (excess.Key == request.Key && JournalKind.IsUsedUp(excess.Code, excess.Detail))
            {
                session.Failures.Handled(excess);
                if (intent.Amounts is not { Stop.Asks: true } amounts)
                {
                    return new ToolFailure(ReasonCode.AdmissionDenied, $"The call was not made. {excess.Detail}");
                }

                return await AskOperatorAsync(arguments, excess.Detail!)
                    ? await CallAsync(intent with { Amounts = amounts with { Limits = null } })
                    : Rejected;
            }

            async Task<object?> CallAsync(EffectIntent admitted)
            {
                var result = await session.Policy.CallToolAsync(
                    () =>
                        ScheduleAsync(
                            admitted with
                            {
                                Rules = Rules,
                            },
                            arguments,
                            call,
                            isApproved,
                            placed => request = (placed.Key, placed.Number)
                        ),
                    new UnscheduledToolCall(admitted, first.Key, () => PerformAsync(admitted, arguments), IsRepeatable, WhenDuplicate)
                );
                ReceiveNotes();
                return result;
            }
        }
        catch (ArgumentException wrong)
        {
            return new ToolFailure(ReasonCode.ContractInvalid, Text.Bounded(wrong.Message, 500));
        }
        catch (EffectFailure failure) when (IsForTheModel(failure) && !IsGivenUp(failure))
        {
            session.Failures.Handled(failure);
            session.Loops.Restore(call, failure.Key);
            ReceiveNotes();
            return new ToolFailure(failure);
        }
        catch (EffectFailure failure)
        {
            session.Swallowed.Note(failure);
            throw;
        }

        void ReceiveNotes()
        {
            if (request.Key is { } key)
            {
                ToolNotes.Of(arguments)?.Receive(session, tool.Id, key, request.Number);
            }
        }
    }

    /// <summary>Whether the step's history has a finished call with this scope, which no approval can repeat. The answer is recorded.</summary>
    /// <param name="arguments">The call's arguments.</param>
    /// <param name="isDirect">Whether no model makes the call. Equal calls are then one call, whatever the tool.</param>
    public bool HasUsedScope(AIFunctionArguments arguments, bool isDirect = false)
    {
        if (
            MakesEveryCall
            || session is not { Policy.HasHistory: true, Scheduler: var scheduler }
            || (!isDirect && tool is { Scope.Count: 0 } or { Class: EffectClass.Pure or EffectClass.Idempotent })
        )
        {
            return false;
        }

        try
        {
            var isUsed = session.HasSucceeded(FirstIntent(arguments).Key);
            return scheduler
                .Take(new Request(RequestKind.Value, $"the scope of {tool.Id}"), added => added with { IsSuppressed = isUsed })
                .Request.IsSuppressed;
        }
        catch (ArgumentException)
        {
            // The call tells the model what its arguments lack.
            return false;
        }
    }

    private FactVerdict Judge(EffectIntent intent, AIFunctionArguments arguments, bool hasOuterApproval) =>
        session.FactGate.Judge(
            intent,
            Name,
            tool.Requires is null ? intent.GivenArgs : ToolArguments.Received(InnerFunction, arguments),
            canAsk: session.Settings.Command is ExecuteCommand,
            refusal: hasOuterApproval || ToolContainment.IsDeclared(this) ? null : ToolContainment.Refusal(session, Name)
        );

    /// <summary>A function that has lost its declaration in a deployment cannot ask, so its stopped call stays unmade.</summary>
    private async Task<bool> AskOperatorAsync(AIFunctionArguments arguments, string reason) =>
        Approval is not null && await Approval.AskOperatorAsync(arguments, ToolArguments.Received(InnerFunction, arguments), reason);

    private Task<object?> ScheduleAsync(
        EffectIntent first,
        AIFunctionArguments arguments,
        FunctionInvocationContext? call,
        bool isApproved,
        Action<Request> placed
    )
    {
        first = IsCalledByAgent.Value && first.IsKept && !MakesEveryCall ? session.Repeated.Numbered(first) : first;
        var isApprovedAgain = tool.Scope.Count == 0 && isApproved;
        return session.ScheduleAsync(
            first.Request,
            added =>
                MakesEveryCall
                    ? session.RepeatedCalls.AllocateAnother(added, first)
                    : session.RepeatedCalls.Allocate(
                        added,
                        first,
                        call,
                        isApprovedAgain,
                        isUndeclared: UndeclaredRepetition is not null,
                        changesState: IsRepeatable && ToolNotes.Of(arguments) is { IsStateful: true }
                    ),
            async pending =>
            {
                lock (session.Scheduler.Gate)
                {
                    session.RepeatedCalls.Seen(pending.Request, first, call);
                }

                if (call is not null && pending.Request.Scope is null)
                {
                    session.UnansweredCalls?.Add(call.CallContent.CallId, pending.Request.Key!);
                }

                var intent = session.AsRequested(first, pending.Request);
                var result = await PerformAsync(intent, arguments);
                session.Repeated.Received(intent, pending);
                // The earlier request may have failed or been left out, and then this one has made the call.
                pending.Value = pending.Recorded is null
                    ? (pending.Request.IsSuppressed && !pending.HasCalled ? "duplicate" : null)
                    : pending.Recorded.Value;
                return pending.Value is null ? result : WhenDuplicate?.Invoke(result) ?? $"{NotRepeated} {ToolResult.Write(result).Json}";
            },
            placed,
            CancellationToken.None
        );
    }

    private EffectIntent FirstIntent(AIFunctionArguments arguments)
    {
        CallArguments.Check(session, InnerFunction, arguments);
        var isRead = tool.Class == EffectClass.Pure;
        var intent = session.Intent(tool, ToolArguments.Of(InnerFunction, arguments), isRead ? null : decision);
        return isRead || UndeclaredRepetition is not null ? session.KeyedByArguments(intent, UndeclaredRepetition ?? 0) : intent;
    }

    private async Task<object?> PerformAsync(EffectIntent intent, AIFunctionArguments arguments)
    {
        string? detail = null;
        var call = FunctionInvokingChatClient.CurrentContext;
        var restoresSession = ToolNotes.Of(arguments) is { IsStateful: true };
        var json = await session.RequestAsync(
            intent,
            async (key, token) =>
            {
                (var written, detail) = ToolResult.Write(
                    await session.Loops.WatchAsync(call, key, restoresSession, () => base.InvokeCoreAsync(arguments, token))
                );
                return written;
            },
            probe: null,
            new CallNotes<JsonElement>((_, record) => record with { Detail = detail })
        );
        session.Loops.Restore(call, intent.Key);
        return ToolResult.Read(json, session.Find(intent.Key)?.Detail);
    }

    /// <summary>Whether a person has answered the call's doubt with <c>compensate</c>, which no model can remedy.</summary>
    private bool IsGivenUp(EffectFailure failure) =>
        session.Defaults.EndsAtCompensateVerdict && failure.Key is { } key && session.Find(key) is { Status: EffectStatus.GivenUp };

    private bool IsForTheModel(EffectFailure failure) =>
        // The refusal of a target check quotes the target, whose text has not been reviewed.
        (tool.FailsFast && !failure.Retryable && (TargetCheck is null || failure.Code != ReasonCode.AdmissionDenied))
        || failure.Code
            is ReasonCode.NonRetryable
                or ReasonCode.ContractInvalid
                or ReasonCode.IdempotencyConflict
                or ReasonCode.DuplicateFailure
                or ReasonCode.QualityRejected;
}
