using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD008: a parallel branch that takes a value or sleeps before anything tells it from its siblings.</summary>
internal static class UnnamedBranches
{
    public static IEnumerable<Diagnostic> Check(ReplayedCode code) =>
        from call in StepBody
            .Walk(code.Calls.Where(StartsBranches).SelectMany(code.CalleesOf), body => Beginning(body).SelectMany(code.CalleesOf))
            .SelectMany(Beginning)
            .OfType<IInvocationOperation>()
        where call.TargetMethod.Name is "Now" or "NewId" or "NextRandom" or "SleepAsync" && call.IsOnContext()
        select Diagnostic.Create(Rules.UnnamedBranch, call.Syntax.GetLocation(), call.TargetMethod.Name);

    private static bool StartsBranches(IInvocationOperation call) =>
        (call.TargetMethod.ContainingType.FullName(), call.TargetMethod.Name) switch
        {
            ("System.Threading.Tasks.Parallel", _) => true,
            ("System.Threading.Tasks.Task", "Run") => call.Ancestors().Any(one => one is ILoopOperation or IAnonymousFunctionOperation),
            _ => false,
        };

    /// <summary>The operations of a function until it has named its branch, or has awaited a call of the context, whose position its later calls follow.</summary>
    private static IEnumerable<IOperation> Beginning(IOperation body)
    {
        var own = StepBody.OwnOperations(body).ToList();
        var end = own.Where(operation =>
                operation is IAwaitOperation or IInvocationOperation { TargetMethod.Name: "Branch" } && operation.UsesContext()
            )
            .Select(operation => operation.Syntax.Span.End)
            .DefaultIfEmpty(int.MaxValue)
            .Min();
        return own.Where(operation => operation.Syntax.SpanStart < end);
    }
}
