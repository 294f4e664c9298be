using Microsoft.CodeAnalysis;

namespace Coordination.Analyzers;

/// <summary>COORD019: a circuit breaker of Polly that handles cancellations too, and so opens when enough steps wait inside it.</summary>
internal static class CountedWaits
{
    public static IEnumerable<Diagnostic> Check(Trace trace) =>
        from execution in trace.Calls
        where execution.RunsUnderPolly()
        let settings = execution.PollySettings().ToList()
        where settings.Exists(one => one.Call!.TargetMethod.Name.Contains("CircuitBreaker"))
        from wait in execution.Bodies.SelectMany(body => body.OwnExtent).Where(KnownCalls.IsWait).Take(1)
        from predicate in settings
        where predicate.Call!.TargetMethod is { Name: "Handle" or "Or", Parameters.Length: 0, TypeArguments.Length: 1 }
        where predicate.Call!.TargetMethod.TypeArguments[0].FullName() is "System.Exception" or "System.OperationCanceledException"
        select Diagnostic.Create(Rules.CountedWait, predicate.Location, wait.Call!.TargetMethod.Name);
}
