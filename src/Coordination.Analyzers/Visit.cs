using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>One evaluation of an operation in a <see cref="Trace"/>. The operations of a helper have a visit for each call of it.</summary>
internal sealed class Visit(IOperation operation, Visit? parent, Place self)
{
    public IOperation Operation => operation;

    /// <summary>The enclosing operation or, for a body, the call that runs it.</summary>
    public Visit? Parent => parent;

    /// <summary>The object that <c>this</c> denotes.</summary>
    public Place Self => self;

    public List<Visit> Children { get; } = [];

    /// <summary>The bodies of the methods and lambdas that it runs.</summary>
    public List<Visit> Bodies { get; } = [];

    /// <summary>The method whose body it is; null if it is no body.</summary>
    public IMethodSymbol? Method { get; init; }

    /// <summary>Whether it initializes a shared object, so that a replay does not evaluate it again.</summary>
    public bool RunsOnce { get; init; }

    /// <summary>Whether the called method's own body was followed.</summary>
    public bool IsFollowed { get; set; }

    /// <summary>Whether the journal records the result of its <see cref="Bodies"/>, so that a replay skips them.</summary>
    public bool IsRecorded { get; set; }

    /// <summary>Orders the visits by when their evaluation ends.</summary>
    public int Time { get; set; } = int.MaxValue;

    /// <summary>The variable or member that it names.</summary>
    public Place? Variable { get; set; }

    /// <summary>The visit whose value it has, such as a variable's latest assignment.</summary>
    public Visit? Same { get; set; }

    /// <summary>The object that its value refers to.</summary>
    public Place Referent
    {
        get => field ??= new Place(this, RunsOnce);
        set;
    }

    public ITypeSymbol? Type => operation.Type;

    public IInvocationOperation? Call => operation as IInvocationOperation;

    public Location Location => operation.Syntax.GetLocation();

    /// <summary>The object on which a method, an extension method or a member is used.</summary>
    public Visit? Receiver =>
        operation switch
        {
            IInvocationOperation { TargetMethod.IsExtensionMethod: true } => Argument(0),
            IInvocationOperation call => Child(call.Instance),
            IMemberReferenceOperation member => Child(member.Instance),
            IArrayElementReferenceOperation element => Child(element.ArrayReference),
            _ => null,
        };

    public IEnumerable<Visit> Arguments => Children.Where(child => child.Operation is IArgumentOperation);

    /// <summary>The visit that has produced its value.</summary>
    public Visit Origin => Graph.Walk([this], visit => visit.Same is { } same ? [same] : []).Last();

    /// <summary>The innermost effect, read, transaction or recorded tool in whose function it runs; null in code that every replay runs.</summary>
    public Visit? Function => Path.FirstOrDefault(visit => visit is { Method: not null, Parent.IsRecorded: true })?.Parent;

    /// <summary>Itself and the visits that contain it, innermost first.</summary>
    public IEnumerable<Visit> Path
    {
        get
        {
            for (var visit = this; visit is not null; visit = visit.Parent)
            {
                yield return visit;
            }
        }
    }

    /// <summary>Itself and all that it runs.</summary>
    public IEnumerable<Visit> Extent => Graph.Walk([this], visit => visit.Children.Concat(visit.Bodies));

    /// <summary>The same without the functions that a replay skips.</summary>
    public IEnumerable<Visit> OwnExtent =>
        Graph.Walk([this], visit => visit.IsRecorded ? visit.Children : visit.Children.Concat(visit.Bodies));

    /// <summary>The values that its bodies return.</summary>
    public IEnumerable<Visit> Results =>
        Graph.Walk(Bodies, visit => visit.Children).Where(visit => visit.Operation is IReturnOperation).SelectMany(visit => visit.Children);

    /// <summary>The loops that repeat it, innermost first.</summary>
    public IEnumerable<Visit> Loops =>
        from visit in Path
        where
            visit.Parent?.Operation switch
            {
                IForEachLoopOperation loop => visit.Operation != loop.Collection,
                IForLoopOperation loop => !loop.Before.Contains(visit.Operation),
                var other => other is ILoopOperation,
            }
        select visit.Parent;

    public Visit? Child(IOperation? child) => Children.Find(visit => visit.Operation == child);

    public Visit? Argument(int ordinal) => Children.Find(visit => (visit.Operation as IArgumentOperation)?.Parameter?.Ordinal == ordinal);

    public bool Contains(Visit other) => other.Path.Contains(this);

    /// <summary>Whether the other visit is in one of its bodies.</summary>
    public bool Runs(Visit? other) => other is not null && other.Path.Any(visit => visit.Method is not null && visit.Parent == this);

    /// <summary>Whether one pass cannot evaluate both: they are in different branches, or this one's block leaves the method.</summary>
    public bool Excludes(Visit later)
    {
        var around = later.Path.ToList();
        var own = Path.TakeWhile(visit => !around.Contains(visit)).ToList();
        if (own.Count == 0 || own[own.Count - 1] is not { Parent: { } common } branch)
        {
            return false;
        }

        var inSameMethod = own.AsEnumerable().Reverse().TakeWhile(visit => visit.Method is null);
        return (common.Operation is IConditionalOperation or ISwitchOperation or ISwitchExpressionOperation && branch != common.Children[0])
            || (common.Operation is not ITryOperation && !IsInTry() && inSameMethod.Any(visit => Leaves(visit.Operation)));

        bool IsInTry() => own.Exists(visit => visit.Operation is ITryOperation { Catches.IsEmpty: false });

        static bool Leaves(IOperation statement) =>
            (statement is IBlockOperation block ? block.Operations.LastOrDefault() : statement)
                is { Kind: OperationKind.Return }
                    or IThrowOperation;
    }
}
