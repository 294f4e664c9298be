using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>
/// Judges a call that has ended because a call, a child run, a message or a time limit inside it has failed:
/// 1. the nested failures become its own, because a replay will not reach them;
/// 2. it has certainly failed if it has not acted itself, and no nested effect has an unknown outcome;
/// 3. otherwise it is in doubt. Another call would meet a permanent failure again, so the outcome keeps that failure, which applies once a person or a
///    probe says that the effect did not happen.
/// </summary>
internal sealed class NestedFailures(EffectLedger ledger, StepFailures failures)
{
    /// <summary>Returns the permanent failure that the detail of an unknown outcome keeps; null if it has none.</summary>
    public static CallVerdict? In(string? detail) =>
        JournalKind.NestedFailureIn(detail) is var (code, text) ? new CallVerdict(Certain: true, Retryable: false, code, text) : null;

    /// <summary>Returns the call's verdict; null if its error has another cause.</summary>
    /// <param name="tool">The call's tool.</param>
    /// <param name="scope">The call.</param>
    /// <param name="error">The exception that it has thrown.</param>
    /// <param name="own">What the exception alone says.</param>
    /// <param name="defaults">The step's defaults.</param>
    public CallVerdict? Judge(EffectTool tool, EffectScope scope, Exception error, CallVerdict own, ReleaseDefaults defaults)
    {
        var (undeclared, causes) = (failures.TakeInside(scope), CausesOf(error));
        var mustDeclare = CallEvidence.MustDeclare(tool, scope, defaults);
        // The library refuses a nested request with the exceptions by which a function declares that it has executed nothing.
        var nested = causes.FindAll(cause =>
            IsNested(cause) || (mustDeclare && cause is PermanentFailure or TransientFailure && scope.HasReceived(cause))
        );
        if (nested.Count == 0 && own is { Certain: false, Retryable: false } && tool.Class != EffectClass.Pure)
        {
            // The function has caught the failure, and has thrown an exception that does not refer to it.
            nested.AddRange(undeclared.Where(failure => !failure.Retryable));
        }

        if (nested.Count == 0)
        {
            return null;
        }

        var verdict = nested.Select(one => CallErrors.Read(one, null)).FirstOrDefault(one => !one.Retryable, own);
        if (tool.Class == EffectClass.Pure)
        {
            return verdict;
        }

        var effects = ledger.Where(effect =>
            effect.Class != EffectClass.Pure
            && (NestedEffects.IsInside(effect, scope.Key) || nested.Exists(one => (one as EffectFailure)?.Key == effect.Key))
        );
        var detail = WithDone(verdict.Detail, effects);
        return HasNotActed(tool, scope) && causes.TrueForAll(IsCertain) && !effects.Any(EffectRules.IsUncertain)
                ? verdict with
                {
                    Certain = true,
                    Detail = detail,
                }
            : nested.TrueForAll(one => one is EffectFailure { Retryable: true })
                ? verdict with
                {
                    Certain = verdict.Certain && !mustDeclare,
                }
            : new(
                Certain: false,
                Retryable: false,
                ReasonCode.NonRetryable,
                Text.Bounded(JournalKind.NestedFailure(verdict.Code, detail), 500)
            );
    }

    /// <summary>
    /// A write that is no HTTP request is invisible, so only the class of a function that acts through nested calls is trusted. An earlier call that was
    /// merely interrupted cannot have got past the nested one.
    /// </summary>
    private bool HasNotActed(EffectTool tool, EffectScope scope) =>
        scope.RollsBack
        || (
            tool.Class == EffectClass.Idempotent
            && !scope.HasWritten
            && ledger.Find(scope.Key) is { MayHaveHappened: false } or { Failures: 0 }
        );

    private static bool IsNested(Exception error) =>
        error is EffectFailure or RunFailure or RunMessageException || TimeLimits.HasPassed(error);

    /// <summary>The child run that a time limit has left behind may still act.</summary>
    private static bool IsCertain(Exception cause) =>
        cause is not (TimeoutException or EffectFailure { Code: ReasonCode.InDoubt } or RunFailure { Run.Reason: ReasonCode.InDoubt })
        && (IsNested(cause) || CallErrors.Read(cause, null).Certain);

    /// <summary>Returns the errors in an exception, without the exceptions that wrap a nested failure.</summary>
    private static List<Exception> CausesOf(Exception error) =>
        error switch
        {
            EffectFailure or CallFailedException or OperationCanceledException => [error],
            AggregateException several => [.. several.InnerExceptions.SelectMany(CausesOf)],
            { InnerException: { } inner } when CausesOf(inner) is var causes && causes.Exists(IsNested) => causes,
            _ => [error],
        };

    /// <summary>A model that is told only of the failure would repeat the effects before it.</summary>
    private static string? WithDone(string? detail, IReadOnlyList<EffectState> effects)
    {
        var done = effects.Where(effect => effect.Status == EffectStatus.Succeeded).Select(effect => effect.Tool);
        var tools = string.Join(", ", done.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
        return tools.Length == 0
            ? detail
            : $"{Text.Bounded(detail ?? "", 250)} These nested effects have happened: {Text.Bounded(tools, 150)}.";
    }
}
