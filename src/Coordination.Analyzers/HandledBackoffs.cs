using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD018: a handler that acts, although the defaults before 0.7 throw a backoff into it, after which the failed call may still be made.</summary>
internal static class HandledBackoffs
{
    public static IEnumerable<Diagnostic> Check(Trace trace, ProgramDefaults defaults) =>
        from statement in trace.Visits
        where defaults.AreBefore(7) && statement.Operation is ITryOperation
        let clause = ClauseForBackoff(statement)
        let act = clause?.OwnExtent.FirstOrDefault(KnownCalls.IsAct)
        where
            act is not null
            && DeadHandlers.GuardedBy(statement).Exists(call => call.CanFail() && !DeadHandlers.IsCaughtBelow(call, statement))
        select Diagnostic.Create(
            Rules.HandledBackoff,
            clause.Operation.Syntax.GetFirstToken().GetLocation(),
            act.Call!.TargetMethod.Name,
            defaults.Hint
        );

    /// <summary>The first clause that catches a backoff. Code that examines the failure is assumed to tell it from a final one.</summary>
    private static Visit? ClauseForBackoff(Visit statement) =>
        statement
            .Children.Where(child => child.Operation is ICatchClauseOperation clause && DeadHandlers.CatchesFailures(clause))
            .TakeWhile(clause => !clause.OwnExtent.Any(visit => IsProperty(visit, "Retryable") && !IsNegatedInFilter(visit, clause)))
            .FirstOrDefault(clause =>
                FilterOf(clause)?.OwnExtent.Any(visit => IsProperty(visit, "Retryable", "Code", "ProviderCode", "InnerException")) != true
            );

    private static bool IsNegatedInFilter(Visit property, Visit clause) =>
        property.Parent?.Operation is IUnaryOperation && FilterOf(clause)?.Contains(property) == true;

    private static Visit? FilterOf(Visit clause) => clause.Child(((ICatchClauseOperation)clause.Operation).Filter);

    private static bool IsProperty(Visit visit, params string[] names) =>
        visit.Operation is IPropertyReferenceOperation reference && names.Contains(reference.Property.Name, StringComparer.Ordinal);
}
