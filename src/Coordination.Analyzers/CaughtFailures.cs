using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD005: a handler that lets the step go on after a failed effect or read, although nothing can declare what is missing.</summary>
internal static class CaughtFailures
{
    public static IEnumerable<Diagnostic> Check(IMethodSymbol method, IOperation body)
    {
        // A voter may abstain instead.
        if (method.Name.EndsWith("VoteAsync", StringComparison.Ordinal))
        {
            yield break;
        }

        foreach (var handler in body.Descendants().OfType<ICatchClauseOperation>())
        {
            if (
                handler.ExceptionType.FullName() is "Coordination.Workers.EffectFailure" or "System.Exception" or "System.Object"
                && handler.Parent is ITryOperation guarded
                && guarded.Body.Descendants().OfType<IInvocationOperation>().FirstOrDefault(CanFail) is { } call
                && !body.Descendants().Any(other => other.Syntax.SpanStart >= handler.Syntax.SpanStart && MayResolve(other))
            )
            {
                yield return Diagnostic.Create(
                    Rules.UndeclaredFailure,
                    handler.Syntax.GetFirstToken().GetLocation(),
                    call.TargetMethod.Name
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
