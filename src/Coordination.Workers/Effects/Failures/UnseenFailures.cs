using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Coordination.Workers;

/// <summary>
/// Extends a declaration to the failures that the agent cannot name, because awaiting <c>Task.WhenAll</c>, <c>Task.WhenAny</c> or
/// <c>Parallel.ForEachAsync</c> throws only one of them. It covers a failure if
/// 1. its call was made before the declaration, and had not ended when the work around the declared failure began; and
/// 2. the agent has not caught it. Only the exception's stack trace tells that.
/// </summary>
internal sealed class UnseenFailures(StepJournal journal)
{
    // Most steps have no failure.
    private ConcurrentDictionary<EffectFailure, Origin> Origins => LazyInitializer.EnsureInitialized(ref field!);

    private ConcurrentQueue<Declaration> Declarations => LazyInitializer.EnsureInitialized(ref field!);

    private StepScheduler Scheduler => journal.Scheduler;

    /// <summary>Notes where a failure arises. A rejected answer of a model arises outside any call.</summary>
    public void Note(EffectFailure failure)
    {
        var call = Scheduler.Current.Call;
        Origins[failure] = new Origin(EffectScope.Current, call?.Request.Number ?? Scheduler.Reached, call);
    }

    public bool IsInside(EffectFailure failure, string call) => Origins[failure].Scope?.Keys.Contains(call, StringComparer.Ordinal) is true;

    /// <summary>Whether the code of this scope has got the failure, and has made no call since. The step's own code has no key.</summary>
    public bool IsLastIn(EffectFailure failure, string? scope)
    {
        var origin = Origins[failure];
        lock (Scheduler.Gate)
        {
            var after = origin.Call?.Entry.CompletedAfter ?? origin.Request;
            return origin.Scope?.Key == scope
                && origin.EndedAfter < int.MaxValue
                && !Scheduler
                    .History.InScope(scope)
                    .Any(state =>
                        state.Number > after
                        && state is { IsWithdrawn: false, Request: { IsAwaited: true, Kind: not RequestKind.Checkpoint } }
                        && state.Number <= Scheduler.Reached
                    );
        }
    }

    /// <summary>Notes a declaration of the calling flow.</summary>
    /// <param name="named">The failure that it names; null if it covers all.</param>
    /// <param name="declared">The failures that it has declared.</param>
    public void Declare(EffectFailure? named, List<EffectFailure> declared)
    {
        var (flow, from) = (Scheduler.Current, 0);
        lock (Scheduler.Gate)
        {
            if (named is not null)
            {
                if (!Origins.TryGetValue(named, out var origin))
                {
                    return;
                }

                // An async helper leaves no trace in its caller's flow, so the work began after the flow's last request before the failed one.
                var before = flow.After;
                while (before > origin.Request)
                {
                    before = Scheduler.History.Find(before)?.Request.After ?? 0;
                }

                from = Math.Min(before + 1, origin.Request);
            }

            var hasJoined = flow.Scope.Open.All(call => call.IsTimeLimit);
            Declarations.Enqueue(new(named is null ? declared : [named], flow.Scope.Key, from, Scheduler.Reached, hasJoined));
        }
    }

    /// <summary>While other calls are open, a failure may belong to a branch that needs its retry. It is then covered only when the agent has returned.</summary>
    public bool IsCovered(EffectFailure failure) =>
        Origins[failure] is var origin
        && Declarations.Any(one =>
            (one.HasJoined || Scheduler.Root.HasCompleted)
            && origin.Request <= one.Until
            && origin.EndedAfter >= one.From
            && (one.Scope is null || IsInside(failure, one.Scope))
            && !WasCaught(failure, one.Failures)
        );

    /// <summary>
    /// A stack trace ends in the method that has caught the exception. The failure has merely faulted that method's task if the method has no handler for it, or
    /// if a declared failure has passed through the same place.
    /// </summary>
    private static bool WasCaught(EffectFailure failure, List<EffectFailure> declared)
    {
        if (PlacesOf(failure) is not [.., ({ DeclaringType: { } type } method, _) last])
        {
            // The attempt's timeout reaches the agent as another exception.
            return true;
        }

        if (type.Assembly == typeof(UnseenFailures).Assembly)
        {
            return false;
        }

        var handlers = method.GetMethodBody()?.ExceptionHandlingClauses.Count(clause => MayCatch(clause, failure));
        var ofCompiler = type.IsAssignableTo(typeof(IAsyncStateMachine)) ? 1 : 0;
        return !(handlers <= ofCompiler) && !declared.Exists(other => PlacesOf(other).SkipLast(1).Contains(last));
    }

    private static bool MayCatch(ExceptionHandlingClause clause, EffectFailure failure) =>
        clause.Flags == ExceptionHandlingClauseOptions.Filter
        || (clause.Flags == ExceptionHandlingClauseOptions.Clause && clause.CatchType!.IsInstanceOfType(failure));

    private static (MethodBase? Method, int Offset)[] PlacesOf(Exception error) =>
        Array.ConvertAll(new StackTrace(error).GetFrames(), frame => (frame.GetMethod(), frame.GetILOffset()));

    private sealed record Origin(EffectScope? Scope, int Request, PendingCall? Call)
    {
        public int EndedAfter => Call is null ? Request : Call.DeliveredAt ?? int.MaxValue;
    }

    private sealed record Declaration(List<EffectFailure> Failures, string? Scope, int From, int Until, bool HasJoined);
}
