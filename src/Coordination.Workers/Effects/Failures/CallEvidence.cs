using System.Net;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Corrects the verdict on a function's error by what else the library knows of the call. Pure.</summary>
internal static class CallEvidence
{
    /// <summary>Why the refusal of an irreversible effect's requests does not permit another call.</summary>
    public const string Unseen =
        "The worker has seen no request accepted, but cannot see a subprocess, a file or another library. "
        + "A function that has executed nothing throws TransientFailure or PermanentFailure.";

    public static CallVerdict Weigh(CallVerdict verdict, Exception error, EffectTool tool, EffectScope scope, ReleaseDefaults defaults) =>
        WeighRequests(verdict, error, tool, scope, defaults) switch
        {
            { Certain: true, Retryable: true } weighed when NeedsDeclaration(error, tool, scope, defaults) => weighed with
            {
                Certain = false,
                Detail = $"{weighed.Detail} {Unseen}".TrimStart(),
            },
            var weighed => weighed,
        };

    /// <summary>Whether only the function could say that the call may be made again, and has not.</summary>
    public static bool NeedsDeclaration(Exception error, EffectTool tool, EffectScope scope, ReleaseDefaults defaults) =>
        MustDeclare(tool, scope, defaults) && !IsDeclared(error);

    /// <summary>Whether nothing but the function's own word proves that it has not acted.</summary>
    public static bool MustDeclare(EffectTool tool, EffectScope scope, ReleaseDefaults defaults) =>
        defaults.RepeatsOnlyDeclaredFailures && tool.Class == EffectClass.Irreversible && !scope.RollsBack;

    private static CallVerdict WeighRequests(
        CallVerdict verdict,
        Exception error,
        EffectTool tool,
        EffectScope scope,
        ReleaseDefaults defaults
    )
    {
        if (verdict.Text is { } text && defaults.RecordsErrors)
        {
            verdict = verdict with { Detail = Text.Bounded(text, 500) };
        }

        if (tool.Class == EffectClass.Pure || scope.RollsBack)
        {
            return verdict;
        }

        var sent = scope.Requests;
        if (defaults.TrustsRefusals && !verdict.Certain && SeenRefusal(verdict, error, sent) is { } status)
        {
            var refusal = CallErrors.Status(status, scope.RetryAfter, tool.Class == EffectClass.Keyed, ProviderErrors.CodeOf(error));
            return refusal with { Detail = verdict.Text is null ? refusal.Detail : verdict.Detail };
        }

        if (verdict.Text is not null && error is ArgumentException)
        {
            verdict = verdict with
            {
                Detail = $"{Text.Bounded(verdict.Detail!, 400)} If the function has not acted, throw PermanentFailure instead.",
            };
        }

        var isDoubted = verdict.Certain && !IsDeclared(error) && (defaults.DoubtsErrors ? !sent.AreAllRefused : sent.MayHaveWritten);
        if (isDoubted)
        {
            var cause = sent.IsEmpty ? "The library has not seen the function's requests" : "The function had sent another request";
            verdict = verdict with { Certain = false, Detail = $"{verdict.Detail} {cause}, so it may have acted.".TrimStart() };
        }

        if (!verdict.Certain && scope.Guard?.LostKey is { } lost)
        {
            return new CallVerdict(Certain: false, Retryable: false, ReasonCode.NonRetryable, lost);
        }

        // A repeat is safe for these classes, and may spare a person the question.
        var isRepeated = defaults.DoubtsErrors && tool.Class is EffectClass.Idempotent or EffectClass.Keyed;
        return isRepeated && !verdict.Retryable && (isDoubted || verdict.Text is not null)
            ? verdict with
            {
                Retryable = true,
                Code = ReasonCode.Degraded,
            }
            : verdict;
    }

    /// <summary>Returns what the journal keeps of the exception of a call that has certainly failed; null if the library has thrown it.</summary>
    public static RecordedError? Record(CallVerdict verdict, Exception error, EffectTool tool, EffectScope scope) =>
        error switch
        {
            EffectFailure nested when scope.ForeignError is null => nested.Error is { } inner ? inner with { IsUnexplained = false } : null,
            CallFailedException { InnerException: { } cause } when scope.RollsBack => new RecordedError(
                RecordedError.Describe(cause),
                IsUnexplained: false
            ),
            CallFailedException or RunFailure when scope.ForeignError is null => null,
            _ => new RecordedError(
                scope.ForeignError ?? RecordedError.Describe(error),
                IsUnexplained: tool is { Class: EffectClass.Pure, FailsFast: false } && verdict.Text is not null
            ),
        };

    /// <summary>
    /// Returns the status of the refusal that the error reports, if every request of the call was refused. An error without a status counts only after a
    /// refused write: a function may check with a GET that something is absent, and then create it without HTTP.
    /// </summary>
    private static HttpStatusCode? SeenRefusal(CallVerdict verdict, Exception error, SentRequests sent) =>
        sent is { AreAllRefused: true, LastRefusal: { } last }
        && error is not (AggregateException or CallFailedException)
        && (
            SdkErrors.CauseWithStatus(error) is { } cause
                ? SdkErrors.StatusOf(cause) == last.Status
                : verdict.Text is not null && last.IsOfWrite
        )
            ? last.Status
            : null;

    /// <summary>Whether the function, or the library's own client, has said that nothing was executed.</summary>
    private static bool IsDeclared(Exception error) =>
        error is AggregateException several
            ? SdkErrors.Each(several).All(IsDeclared)
            : error is PermanentFailure or TransientFailure or CallFailedException;
}
