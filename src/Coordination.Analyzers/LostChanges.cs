using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD010: a function changes something in memory that other code uses, although a replay skips the function.</summary>
internal static class LostChanges
{
    public static IEnumerable<Diagnostic> Check(Trace trace, SourceCode source)
    {
        List<Use>? uses = null;
        foreach (var change in trace.Changes)
        {
            if (change.At.Function is { } function && Outlives(change.Target, function) && !change.At.IsDeclaredHarmless())
            {
                uses ??= [.. trace.Visits.SelectMany(visit => UsesBy(visit, trace))];
                var inStep = uses.Find(use => Sees(use, change) && Follows(use.At, change, function) && !IsRestored(use.At, change, trace));
                if ((inStep?.At.Location ?? UseInReversal(change, trace, source)) is { } found)
                {
                    var line = found.GetLineSpan();
                    yield return Diagnostic.Create(
                        Rules.LostChange,
                        change.At.Location,
                        change.Subject.Operation.Syntax,
                        $"{Path.GetFileName(line.Path)}({line.StartLinePosition.Line + 1})",
                        function.OnContext() is "Effect" or "Read" or "Transaction"
                            ? "Return the value from the function, and make the change outside it"
                            : "Wrap the tool with context.UnrecordedTool, which every replay runs again, and make its outside calls through the context"
                    );
                }
            }
        }
    }

    private static bool Outlives(Place target, Visit function) => !function.Runs(target.Creator);

    /// <summary>A compensation, a clean-up and an undo run in an execution of their own, where the agent's field has its initial value.</summary>
    private static Location? UseInReversal(Change change, Trace trace, SourceCode source)
    {
        if (
            change.Subject.Operation is not IMemberReferenceOperation { Member: var member }
            || change.Subject.Receiver?.Referent != trace.Body.Self
            || change.Target.IsShared
        )
        {
            return null;
        }

        var uses = trace
            .Body.Method!.ContainingType.GetMembers()
            .OfType<IMethodSymbol>()
            .Where(method => method.Name is "CompensateAsync" or "CleanUpAsync" or "Undo")
            .Select(source.BodyOf)
            .Where(body => body != trace.Body.Operation)
            .SelectMany(body => body.Descendants())
            .OfType<IMemberReferenceOperation>()
            .Where(use => SymbolEqualityComparer.Default.Equals(use.Member, member))
            .ToList();
        return
            uses is [var first, ..]
            && (first.Parent as IAssignmentOperation)?.Target != first
            && first.Parent?.Parent is not IExpressionStatementOperation
            ? first.Syntax.GetLocation()
            : null;
    }

    private static IEnumerable<Use> UsesBy(Visit visit, Trace trace)
    {
        if (
            visit.Variable is not null
            && visit.Operation is not IVariableDeclaratorOperation
            && !visit.IsAssigned()
            && !IsOnlyUpdated(visit)
        )
        {
            yield return new Use(visit, Depth.Variable);
        }

        var parent = visit.Parent;
        Depth? depth = parent?.Operation switch
        {
            IInvocationOperation { TargetMethod.Name: "Dispose" or "DisposeAsync" } => null,
            IInvocationOperation or IObjectCreationOperation when parent.IsFollowed || visit.Method is not null => null,
            IInvocationOperation when parent.ChangesReceiver() => visit == parent.Receiver && !IsDiscarded(parent) ? Depth.Object : null,
            IInvocationOperation when parent.IsOnCollection() => Depth.Object,
            IInvocationOperation when parent.CreatesTool() || parent.Same is not null => null,
            IInvocationOperation or IInterpolationOperation or ISpreadOperation or IIsPatternOperation => Depth.Contents,
            IObjectCreationOperation when visit.Operation is IArgumentOperation => Depth.Contents,
            IForEachLoopOperation loop when visit.Operation == loop.Collection => Depth.Object,
            IReturnOperation
                when parent.Path.First(one => one.Method is not null) is var body
                    && (body == trace.Body || body.Parent?.IsRecorded == true) => Depth.Contents,
            _ => null,
        };
        if (depth is not null)
        {
            yield return new Use(visit, depth.Value);
        }
    }

    /// <summary>As in <c>count++;</c>, whose result nothing reads.</summary>
    private static bool IsOnlyUpdated(Visit variable) =>
        variable.Parent?.Operation switch
        {
            IAssignmentOperation or IIncrementOrDecrementOperation => variable.Parent.Children[0] == variable
                && IsDiscarded(variable.Parent),
            IArgumentOperation { Parameter.RefKind: RefKind.Ref } => IsDiscarded(variable.Parent.Parent!),
            _ => false,
        };

    private static bool IsDiscarded(Visit value) =>
        value.Parent?.Operation is IExpressionStatementOperation or IObjectOrCollectionInitializerOperation;

    private static bool Sees(Use use, Change change) =>
        use.Depth switch
        {
            Depth.Variable => change.IsAssignment ? use.At.Variable == change.Target : use.At.Variable!.Owner == change.Target,
            _ when !change.IsAssignment && use.At.Referent == change.Target => true,
            Depth.Contents => !change.Target.IsShared && use.Contents.Contains(change.Target),
            _ => false,
        } && !use.At.IsLogged();

    /// <summary>Whether the use can be evaluated after the function, in an execution that has skipped it.</summary>
    private static bool Follows(Visit use, Change change, Visit function)
    {
        // For a function, a shared object is the outside world, which keeps its state.
        if (change.Target.IsShared && use.Function is not null)
        {
            return false;
        }

        var isLooped =
            !change.Target.IsElement
            && function.Loops.Any(loop => use.Loops.Contains(loop) && change.Target.Creator?.Loops.Contains(loop) != true);
        return function.Runs(use)
            ? isLooped || function.IsTool()
            : isLooped || use.Path.Any(one => one.IsTool() && one.Runs(use)) || (use.Time > change.At.Time && !function.Excludes(use));
    }

    /// <summary>Whether the code that uses the state has given it a new value first, or fills it on demand like a cache.</summary>
    private static bool IsRestored(Visit use, Change change, Trace trace) =>
        trace.Changes.Any(other =>
            other.Target == change.Target
            && other.At.Function == use.Function
            && (
                use.Function is null
                    ? Replaces(other)
                        && other.At.Time > change.At.Time
                        && other.At.Time < use.Time
                        && other.At.Parent?.Parent?.Contains(use) == true
                    : (Replaces(other) && other.At.Time < use.Time) || IsCacheLookup(use, other)
            )
        );

    private static bool Replaces(Change change) =>
        change.IsAssignment
            ? change.At.Operation is ISimpleAssignmentOperation or IDeconstructionAssignmentOperation
            : change.At.Call?.TargetMethod.Name == "Clear";

    private static bool IsCacheLookup(Visit use, Change fill) =>
        fill.At.Operation is ICoalesceAssignmentOperation
        || fill.At.Call?.TargetMethod.Name == "GetOrAdd"
        || (
            fill.IsAssignment
                ? Replaces(fill) && IsNullTest(use)
                : use.Function!.Extent.Any(one =>
                    one.Call?.TargetMethod.Name is "TryGetValue" or "ContainsKey" && one.Receiver?.Referent == fill.Target
                ) && !use.Function.IsTool()
        );

    private static bool IsNullTest(Visit use) =>
        use.Path.Skip(1).FirstOrDefault(one => one.Operation is not IConversionOperation)
            is { Operation: IIsPatternOperation or IBinaryOperation } test
        && test.Extent.Any(part => part.Operation.ConstantValue is { HasValue: true, Value: null });

    private enum Depth
    {
        /// <summary>Reads a variable or a member.</summary>
        Variable,

        /// <summary>Reads a collection, but not the members of its elements.</summary>
        Object,

        /// <summary>Hands an object to code that may read all of it.</summary>
        Contents,
    }

    private sealed record Use(Visit At, Depth Depth)
    {
        public HashSet<Place> Contents => field ??= [.. At.Referent.Reachable(At.Time)];
    }
}
