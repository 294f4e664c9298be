using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>Where the values of a <see cref="Trace"/> come from.</summary>
internal static class Flow
{
    /// <summary>The visits that a value or its contents are computed from. It does not look behind a call of the context.</summary>
    public static IEnumerable<Visit> Sources(this Visit value) =>
        Graph
            .Walk<(Visit Visit, bool IsDeep)>(
                [(value, true)],
                one =>
                    InputsOf(one.Visit, one.IsDeep).Concat(one.IsDeep ? ContentsOf(one.Visit, value.Time).Select(part => (part, true)) : [])
            )
            .Select(one => one.Visit)
            .Distinct();

    /// <summary>The visits that may have produced the value, or the collection that it was taken from.</summary>
    public static IEnumerable<Visit> Origins(this Visit value) =>
        Graph.Walk(
            [value],
            visit =>
                visit.Same is { } same ? [same]
                : visit.Operation is IConditionalOperation ? visit.Children.Skip(1)
                : visit.Referent.IsElement ? visit.Referent.ValuesAt(value.Time).Select(stored => stored.Source)
                : []
        );

    /// <summary>What the task, or each task of a collection, runs outside the functions that a replay skips.</summary>
    public static IEnumerable<Visit> Work(this Visit task) =>
        Graph
            .Walk(
                [task],
                visit =>
                    InputsOf(visit, isDeep: true)
                        .Select(input => input.Visit)
                        .Concat(ContentsOf(visit, task.Time))
                        .Where(input => input.Type is null || input.Type.Mentions(IsTask))
            )
            .SelectMany(visit => visit.IsRecorded ? [visit] : visit.Bodies.SelectMany(body => body.OwnExtent).Append(visit))
            .Distinct();

    /// <summary>Whether it is the target of an assignment that does not read it.</summary>
    public static bool IsAssigned(this Visit visit) =>
        visit.Parent?.Operation switch
        {
            ISimpleAssignmentOperation or IDeconstructionAssignmentOperation => visit.Parent.Children[0] == visit,
            IArgumentOperation argument => argument.Parameter?.RefKind == RefKind.Out,
            ITupleOperation => visit.Parent.IsAssigned(),
            _ => false,
        };

    public static bool IsElement(this Visit visit) =>
        visit.Operation is IArrayElementReferenceOperation or IPropertyReferenceOperation { Property.IsIndexer: true };

    private static bool IsTask(ITypeSymbol type) =>
        type.Name is "Task" or "ValueTask" or "ConfiguredTaskAwaitable" or "ConfiguredValueTaskAwaitable";

    private static IEnumerable<(Visit Visit, bool IsDeep)> InputsOf(Visit visit, bool isDeep) =>
        visit switch
        {
            _ when visit.OnContext() is not null => [],
            { Operation: IPropertyReferenceOperation { Property.Name: "Count" } } => [],
            { IsFollowed: true, Operation: not IAssignmentOperation } => visit.Results.Select(result => (result, isDeep)),
            { Variable: { } variable } when variable.ValuesAt(visit.Time - 1).ToList() is [_, ..] values => values.Select(one =>
                (one.Source, isDeep && one.IsWhole)
            ),
            { Variable: not null } => visit.Receiver is { } owner ? [(owner, false)] : [],
            { Operation: IDelegateCreationOperation } => [],
            { Operation: IObjectOrCollectionInitializerOperation or IAnonymousObjectCreationOperation } when !isDeep => [],
            { Operation: IObjectCreationOperation } => visit.Arguments.Select(argument => (argument, true)),
            { Same: { } same, Operation: not ICoalesceOperation } => [(same, isDeep)],
            _ => visit.Children.Concat(visit.IsOnCollection() ? visit.Results : []).Select(child => (child, true)),
        };

    private static IEnumerable<Visit> ContentsOf(Visit visit, int time) =>
        Graph
            .Walk(visit.Referent.Members, place => place.Members)
            .SelectMany(place => place.ValuesAt(time))
            .Select(stored => stored.Source);
}
