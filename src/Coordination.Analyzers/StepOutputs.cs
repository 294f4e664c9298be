using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>
/// COORD004 for <c>StepHandle.Output</c>: it is evaluated, or used in a way that the client's <c>OutputPath</c> refuses. Whether a member or a cast can be
/// wired depends on JSON metadata, so <c>AddStep</c> decides that.
/// </summary>
internal static class StepOutputs
{
    public static IEnumerable<Diagnostic> Check(IPropertyReferenceOperation output)
    {
        if (
            output.Property.Name != "Output"
            || output.Property.ContainingType.FullName() != "Coordination.Workers.StepHandle"
            || output.Ancestors().Any(IsCompiledAway)
        )
        {
            yield break;
        }

        var tree = output.Ancestors().LastOrDefault(one => one is IAnonymousFunctionOperation { Parent: not IDelegateCreationOperation });
        if (tree is null)
        {
            yield return Diagnostic.Create(
                Rules.CertainFailure,
                output.Syntax.GetLocation(),
                "A step has no output while its plan is being built",
                "Use Output directly in the lambda of AddStep, as in () => new(step.Output.Id), or call run.Output(step) after the run"
            );
        }
        else if (IsInputOfAddStep(tree) && !IsCopied(output, tree))
        {
            yield return Diagnostic.Create(
                Rules.CertainFailure,
                output.Syntax.GetLocation(),
                "A plan can copy a member of an output, but cannot compute with it or nest it",
                "Compute the value in an agent, between two calls of context.CallAsync"
            );
        }
    }

    private static bool IsCompiledAway(IOperation operation) =>
        operation
            is INameOfOperation
                or IConditionalOperation { Condition.ConstantValue.HasValue: true }
                or IUnaryOperation { OperatorKind: UnaryOperatorKind.Plus };

    private static bool IsInputOfAddStep(IOperation tree) =>
        UserOf(tree) is IArgumentOperation { Parent: IInvocationOperation { TargetMethod: { Name: "AddStep" } method } }
        && method.ContainingType.FullName() == "Coordination.Workers.PlanBuilder";

    /// <summary>Whether a path into the output is the whole input, or fills one of its members.</summary>
    private static bool IsCopied(IOperation path, IOperation tree)
    {
        while (path.Parent is { } parent && Continues(parent, path))
        {
            path = parent;
        }

        var input = path.Parent switch
        {
            IArgumentOperation { Parent: IObjectCreationOperation creation } => creation,
            ISimpleAssignmentOperation { Parent: IObjectOrCollectionInitializerOperation { Parent: { } creation } } => creation,
            ISimpleAssignmentOperation { Parent: IAnonymousObjectCreationOperation creation } => creation,
            _ => path,
        };
        return UserOf(input) is IReturnOperation { Parent.Parent: var lambda } && lambda == tree;
    }

    private static bool Continues(IOperation parent, IOperation path) =>
        parent switch
        {
            IMemberReferenceOperation member => member.Instance == path,
            IArrayElementReferenceOperation item => item.ArrayReference == path,
            _ => parent is IConversionOperation,
        };

    private static IOperation? UserOf(IOperation value) => value.Ancestors().FirstOrDefault(one => one is not IConversionOperation);
}
