using Microsoft.CodeAnalysis;

namespace Coordination.Analyzers;

/// <summary>COORD015: an <c>async void</c> method or lambda that calls the context. Nothing can await it, or catch its exceptions.</summary>
internal static class AsyncVoids
{
    public static IEnumerable<Diagnostic> Check(Trace trace) =>
        from body in trace.Visits
        where body.Method is { IsAsync: true, ReturnsVoid: true }
        let call = body.Extent.FirstOrDefault(visit =>
            visit.CanFail() || visit.IsWait() || visit.OnContext() is "AskPerson" or "KeepAsync" or "TryReceiveAsync"
        )
        where call is not null
        select Diagnostic.Create(Rules.AsyncVoid, body.Method!.Locations[0], call.Call!.TargetMethod.Name);
}
