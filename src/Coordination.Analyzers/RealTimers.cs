using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD012: a timer of the process that limits a wait. A suspension ends the execution, and the timer with it.</summary>
internal static class RealTimers
{
    public static IEnumerable<Diagnostic> Check(Trace trace) =>
        from call in trace.Calls
        from limit in LimitsOf(call, trace)
        select Diagnostic.Create(Rules.RealTimer, limit.Timer.Location, limit.Wait.Call!.TargetMethod.Name);

    private static IEnumerable<(Visit Timer, Visit Wait)> LimitsOf(Visit call, Trace trace)
    {
        var method = call.Call!.TargetMethod;
        var isOfTask = method.ContainingType.FullName() == "System.Threading.Tasks.Task";
        if (call.IsWait() || call.OnContext() == "WithTimeoutAsync")
        {
            return Pair(TimersOfTokens(call, trace), call.OwnExtent.Where(visit => visit == call || call.Runs(visit)));
        }

        if (isOfTask && method.Name is "WaitAsync" or "Wait" or "WaitAll" or "WaitAny")
        {
            var tasks = call.Receiver ?? call.Argument(0)!;
            return Pair(HasTimeout(call) ? [call] : TimersOfTokens(call, trace).Concat(DelaysAmong(call, trace)), tasks.Work());
        }

        if (isOfTask && method.Name == "WhenAny")
        {
            return Pair(DelaysAmong(call, trace), call.Arguments.SelectMany(argument => argument.Work()));
        }

        return call.RunsUnderPolly()
            ? Pair(
                call.PollySettings().Where(one => one.Call!.TargetMethod.Name is "AddTimeout" or "TimeoutAsync" or "Timeout"),
                call.Bodies.SelectMany(body => body.OwnExtent)
            )
            : [];
    }

    private static IEnumerable<(Visit, Visit)> Pair(IEnumerable<Visit> timers, IEnumerable<Visit> work) =>
        from wait in work.Where(KnownCalls.IsWait).Take(1)
        from timer in timers
        select (timer, wait);

    /// <summary>A delay inside a method that also calls the context is a pause of that competitor, and no competitor itself.</summary>
    private static IEnumerable<Visit> DelaysAmong(Visit race, Trace trace) =>
        from visit in race.Arguments.SelectMany(argument => argument.Work())
        where race.Call!.TargetMethod.Name is "WhenAny" or "WaitAny"
        where IsDelay(visit)
        where HasTimeout(visit) || TimersOfTokens(visit, trace).Any()
        let competitor = visit.Path.TakeWhile(one => !one.Contains(race)).LastOrDefault(one => one.Method is not null)
        where competitor?.Extent.Any(one => one.OnContext() is not null) != true
        select visit;

    private static IEnumerable<Visit> TimersOfTokens(Visit call, Trace trace) =>
        call
            .Arguments.Where(argument => argument.Children[0].Type?.Name == "CancellationToken")
            .SelectMany(argument => argument.Sources())
            .Where(source => source.Type?.Name == "CancellationTokenSource")
            .SelectMany(source =>
                trace
                    .Calls.Where(one => one.Receiver?.Referent == source.Referent)
                    .SelectMany(TimersThatCancel)
                    .Concat(source.Operation is IObjectCreationOperation ? [source] : [])
            )
            .Where(HasTimeout);

    private static IEnumerable<Visit> TimersThatCancel(Visit call) =>
        call.Call!.TargetMethod.Name switch
        {
            "CancelAfter" => [call],
            "Cancel" or "CancelAsync" => call
                .Path.Select(one => one.Call?.TargetMethod.Name == "ContinueWith" ? one.Receiver!.Origin : one)
                .Where(one => one.Type?.Name is "Timer" or "ITimer" || IsDelay(one)),
            _ => [],
        };

    private static bool IsDelay(Visit visit) => visit.Call?.TargetMethod is { Name: "Delay", ContainingType.Name: "Task" };

    private static bool HasTimeout(Visit call) =>
        call.Arguments.Any(argument =>
            argument.Children[0].Type is { Name: "TimeSpan" } or { SpecialType: SpecialType.System_Int32 }
            && argument.Origin.Operation
                is not (
                    IFieldReferenceOperation { Field.Name: "Infinite" or "InfiniteTimeSpan" }
                    or { ConstantValue: { HasValue: true, Value: -1 } }
                )
        );
}
