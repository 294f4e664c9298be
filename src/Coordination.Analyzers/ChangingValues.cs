using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD016: replayed code takes a new id, the time or a random number, which reaches a journaled call inside an object or a closure.</summary>
internal static class ChangingValues
{
    public static IEnumerable<Diagnostic> Check(Trace trace)
    {
        var values = trace
            .Visits.Where(visit =>
                UnrecordedValues.RemedyFor(visit.Operation) is not null && visit.Function is null && !visit.IsDeclaredHarmless()
            )
            .ToList();
        if (values.Count == 0)
        {
            return [];
        }

        var observers = Observations(trace)
            .SelectMany(seen => seen.Value.Sources().Intersect(values), (seen, value) => (value, seen.By))
            .ToLookup(one => one.value, one => one.By);
        // A time that only one function or only the output gets is never compared with that of another execution.
        return from value in values
            let remedy = UnrecordedValues.RemedyFor(value.Operation)
            let seen = observers[value].Distinct().ToList()
            where
                seen.Count > 1
                || seen.Exists(one => one.Operation is IArgumentOperation || (one != trace.Body && value.Type?.Name == "Guid"))
            where !IsReportedEarlier(value, trace)
            select Diagnostic.Create(Rules.ChangingValue, value.Location, value.Operation.Syntax, remedy);
    }

    /// <summary>The values that leave the execution, each with the argument, the function or the method through which it does.</summary>
    private static IEnumerable<(Visit Value, Visit By)> Observations(Trace trace)
    {
        var arguments =
            from call in trace.Calls
            where !call.IsFollowed && UnrecordedValues.IsJournaled(call.Call!) && call.Function is null
            from argument in call.Arguments
            select (argument, argument);
        var captured =
            from function in trace.Calls
            where function.IsRecorded && function.OnContext() != "Read"
            from visit in function.Bodies.SelectMany(body => body.Extent)
            where
                visit.Parent is { IsFollowed: false, Operation: IInvocationOperation }
                && visit.Operation is IArgumentOperation
                && !visit.IsLogged()
            select (visit, function);
        return arguments.Concat(captured).Concat(trace.Results.Select(result => (result, trace.Body)));
    }

    /// <summary>COORD001 and COORD006 report the values that the agent's own class passes as arguments.</summary>
    private static bool IsReportedEarlier(Visit value, Trace trace)
    {
        var members = trace
            .Visits.Where(visit => visit.Method is { MethodKind: not (MethodKind.AnonymousFunction or MethodKind.LocalFunction) })
            .Where(body =>
                SymbolEqualityComparer.Default.Equals(body.Method!.ContainingType.OriginalDefinition, trace.Body.Method!.ContainingType)
            )
            .Select(body => (body.Method!.OriginalDefinition, body.Operation))
            .Distinct();
        return UnrecordedValues.Check(new ReplayedCode([.. members])).Any(found => found.Location == value.Location);
    }
}
