using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD007: a side effect in <c>finally</c>, which runs at every suspension, and where the context refuses calls then.</summary>
internal static class FinallyBlocks
{
    private const string Runs = "runs at every suspension, although the step has not ended";
    private const string IsSkipped = "is skipped when a waiting step is cancelled or expires";

    public static IEnumerable<Diagnostic> Check(ReplayedCode code)
    {
        // A compensation, a clean-up and a vote have no clean-up of their own.
        var forward = code.Steps.Where(step => step.Method.Name.EndsWith("ExecuteAsync", StringComparison.Ordinal));
        var blocks = code.Reached(forward.Select(step => step.Body)).OfType<ITryOperation>().Select(guarded => guarded.Finally);
        return from call in code.Reached(blocks.OfType<IOperation>()).OfType<IInvocationOperation>()
            let fault = IsAct(call) ? IsSkipped
            : UnjournaledCalls.IsWrite(call, code) || IsCommandToService(call, code) ? Runs
            : null
            where fault is not null
            select Diagnostic.Create(Rules.SideEffectInFinally, call.Syntax.GetLocation(), call.TargetMethod.Name, fault);
    }

    private static bool IsAct(IInvocationOperation call) =>
        (call.IsOnContext() && call.TargetMethod.Name is "Effect" or "Transaction" or "CallAsync" or "CallMcpAsync")
        || call.SubmitsOrSends();

    /// <summary>A call whose result is unused is made for its side effect. Semaphores, logs and metrics belong to one execution, so they may be used there.</summary>
    private static bool IsCommandToService(IInvocationOperation call, ReplayedCode code) =>
        call.Ancestors().FirstOrDefault(one => one is not (IAwaitOperation or IInvocationOperation { TargetMethod.Name: "ConfigureAwait" }))
            is IExpressionStatementOperation
        && call.TargetMethod.Name is not ("Dispose" or "DisposeAsync")
        && call.Receiver() is { } service
        && !(service.Type.IsIn("System") || service.Type.IsIn("Microsoft.Extensions.Logging") || call.UsesContext())
        && code.IsInjected(service);
}
