using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>Runs the rules that follow calls through the whole compilation.</summary>
internal static class TracedRules
{
    /// <summary>Traces each method that a worker calls, and then each other method that has the context and was not reached.</summary>
    public static List<Diagnostic> Check(SourceCode source, ProgramDefaults defaults)
    {
        var found = new List<Diagnostic>();
        var reached = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
        var methods = source.Types.SelectMany(type => type.GetMembers()).OfType<IMethodSymbol>().ToList();
        var entries = methods
            .Where(Symbols.HasContext)
            .OrderByDescending(StepBody.IsStep)
            .Select(method => (Method: method, Body: source.BodyOf(method)))
            .Concat(
                source.NestedFunctionsWith("AgentContext").Where(function => function.Method.Parameters.Any(one => one.Type.IsContext()))
            )
            .Concat(methods.Exists(TakesAgentAsDelegate) ? LambdasWithContext(source) : []);
        foreach (var (method, body) in entries)
        {
            if ((StepBody.IsStep(method) || !reached.Contains(method)) && body is not null)
            {
                // The iterator defers the work, so that an exception ends only this method's check.
                AgentAnalyzer.Report(found.Add, new[] { body }.SelectMany(one => CheckMethod(method, one)));
            }
        }

        return [.. found.GroupBy(one => (one.Id, one.Location)).Select(same => same.First())];

        IEnumerable<Diagnostic> CheckMethod(IMethodSymbol method, IOperation body)
        {
            var trace = Tracer.Of(method, body, source);
            reached.UnionWith(trace.Visits.Select(visit => visit.Method?.OriginalDefinition).OfType<ISymbol>());
            UnwrappedTools.MarkRecorded(trace);
            return
            [
                .. LostChanges.Check(trace, source),
                .. DeadHandlers.Check(trace, defaults),
                .. RealTimers.Check(trace),
                .. CountedWaits.Check(trace),
                .. TrackedEntities.Check(trace, source),
                .. UnwrappedTools.Check(trace, source),
                .. AsyncVoids.Check(trace),
                .. ChangingValues.Check(trace),
                .. EqualReads.Check(trace, defaults),
                .. HandledBackoffs.Check(trace, defaults),
            ];
        }
    }

    private static bool TakesAgentAsDelegate(IMethodSymbol method) =>
        method.Parameters.Any(parameter => (parameter.Type as INamedTypeSymbol)?.DelegateInvokeMethod?.HasContext() == true);

    /// <summary>The lambdas that an adapter of the program may run as agents. They need not name the type of their parameter.</summary>
    private static IEnumerable<(IMethodSymbol Method, IOperation? Body)> LambdasWithContext(SourceCode source) =>
        source
            .CallsOf(
                "Effect",
                "Read",
                "Transaction",
                "Tool",
                "Model",
                "AskPersonAsync",
                "SleepAsync",
                "ReceiveAsync",
                "CallAsync",
                "VoteAsync"
            )
            .Select(call =>
                call.Ancestors()
                    .OfType<IAnonymousFunctionOperation>()
                    .LastOrDefault(lambda => lambda.Symbol.Parameters.Any(one => one.Type.IsContext()))
            )
            .OfType<IAnonymousFunctionOperation>()
            .Select(lambda => (lambda.Symbol, (IOperation?)lambda.Body));
}
