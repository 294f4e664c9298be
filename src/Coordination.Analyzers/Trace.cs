using Microsoft.CodeAnalysis;

namespace Coordination.Analyzers;

/// <summary>
/// What a method that has the context evaluates, with its helpers and lambdas expanded at each call. A trace passes once through every branch and loop, and
/// assumes that a variable has the value that was assigned last in the source.
/// </summary>
/// <param name="Body">The method's body.</param>
/// <param name="Visits">In the order of <see cref="Visit.Time"/>, beginning with the construction of the method's object.</param>
/// <param name="Changes">In the same order.</param>
internal sealed record Trace(Visit Body, IReadOnlyList<Visit> Visits, IReadOnlyList<Change> Changes)
{
    public IReadOnlyList<Visit> Calls { get; } = [.. Visits.Where(visit => visit.Call is not null)];

    /// <summary>The values that the method returns.</summary>
    public IEnumerable<Visit> Results =>
        Graph
            .Walk([Body], visit => visit.Children)
            .Where(visit => visit.Operation.Kind == OperationKind.Return)
            .SelectMany(visit => visit.Children);
}

/// <param name="At">The assignment or the call.</param>
/// <param name="Subject">The expression that names what is changed.</param>
/// <param name="Target">The variable that gets a new value, or the object whose contents change.</param>
/// <param name="IsAssignment">Whether the target is a variable.</param>
internal sealed record Change(Visit At, Visit Subject, Place Target, bool IsAssignment);
