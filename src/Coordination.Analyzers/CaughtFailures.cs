using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD005: a handler that lets the step go on after a failed effect or read, although nothing can declare what is missing.</summary>
internal static class CaughtFailures
{
    public static IEnumerable<Diagnostic> Check(IMethodSymbol method, IOperation body, ProgramDefaults defaults)
    {
        // Since the defaults 0.6, an agent handles a failure by catching it. A voter may always abstain.
        var isForward = method.Name.EndsWith("ExecuteAsync", StringComparison.Ordinal);
        var isUnknown = isForward && defaults.Release is null;
        if (method.Name.EndsWith("VoteAsync", StringComparison.Ordinal) || (isForward && !isUnknown && !defaults.AreBefore(6)))
        {
            yield break;
        }

        // Where the defaults are unknown, a fallback to another call shows that the code is written for 0.6 or later.
        foreach (var handler in body.Descendants().OfType<ICatchClauseOperation>())
        {
            if (
                handler.ExceptionType.FullName() is "Coordination.Workers.EffectFailure" or "System.Exception" or "System.Object"
                && handler.Parent is ITryOperation guarded
                && guarded.Body.Descendants().OfType<IInvocationOperation>().FirstOrDefault(CanFail) is { } call
                && !body.Descendants().Any(other => other.Syntax.SpanStart >= handler.Syntax.SpanStart && MayResolve(other))
                && !(isUnknown && handler.Descendants().OfType<IInvocationOperation>().Any(CanFail))
            )
            {
                yield return Diagnostic.Create(
                    Rules.UndeclaredFailure,
                    handler.Syntax.GetFirstToken().GetLocation(),
                    isForward ? "Without the defaults 0.6 or later, a step" : "A compensation or a clean-up",
                    call.TargetMethod.Name,
                    isForward ? defaults.Hint : ""
                );
            }
        }
    }

    /// <summary>A failed model call needs no declaration if another model answers.</summary>
    private static bool CanFail(IInvocationOperation call) =>
        call.TargetMethod.Name is "Effect" or "Read" or "Transaction" && call.Instance?.Type.IsA(StepBody.Context) == true;

    /// <summary>Whether the operation throws, declares what is missing, or calls code that may do so.</summary>
    private static bool MayResolve(IOperation operation) =>
        operation is IThrowOperation or IInvocationOperation { TargetMethod.Name: "Missing" or "Throw" }
        || operation is IInvocationOperation { TargetMethod.MethodKind: MethodKind.LocalFunction or MethodKind.DelegateInvoke }
        || (operation is IArgumentOperation argument && argument.Value.Unconverted().Type.IsA(StepBody.Context));
}
