using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Corrects the verdict on a function's error by what else the library knows of the call. Pure.</summary>
internal static class CallEvidence
{
    public static CallVerdict Weigh(CallVerdict verdict, Exception error, EffectTool tool, EffectScope scope, ReleaseDefaults defaults)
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
        var isDoubted = verdict.Certain && !IsDeclared(error) && (defaults.DoubtsErrors ? !sent.AreAllRefused : sent.MayHaveWritten);
        if (isDoubted)
        {
            var cause = sent.IsEmpty ? "The library has not seen the function's requests" : "The function had sent another request";
            verdict = verdict with { Certain = false, Detail = $"{verdict.Detail} {cause}, so it may have acted.".TrimStart() };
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
            CallFailedException or RunFailure when scope.ForeignError is null => null,
            _ => new RecordedError(
                scope.ForeignError ?? RecordedError.Describe(error),
                IsUnexplained: tool is { Class: EffectClass.Pure, FailsFast: false } && verdict.Text is not null
            ),
        };

    /// <summary>Whether the function, or the library's own client, has said that nothing was executed.</summary>
    private static bool IsDeclared(Exception error) =>
        error is AggregateException several
            ? SdkErrors.Each(several).All(IsDeclared)
            : error is PermanentFailure or TransientFailure or CallFailedException;
}
