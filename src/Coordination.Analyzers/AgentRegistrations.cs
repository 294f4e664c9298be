using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>Checks the calls of <c>AddAgent</c>.</summary>
internal static class AgentRegistrations
{
    /// <summary>COORD009: an agent that is registered by a string.</summary>
    public static IEnumerable<Diagnostic> SuggestContract(IInvocationOperation call)
    {
        if (
            AgentOf(call) is { } agent
            && Argument(call, "agentType") is { } name
            && ShapesOf(agent) is [{ TypeArguments: [var input, var output] }]
        )
        {
            yield return Diagnostic.Create(
                Rules.AgentWithoutContract,
                name.Syntax.GetLocation(),
                Short(agent),
                Short(input),
                Short(output),
                name.Syntax
            );
        }
    }

    /// <summary>COORD004: a class that the worker's <c>AgentAdapter</c> refuses for its contract.</summary>
    public static IEnumerable<Diagnostic> Check(IInvocationOperation call, Compilation compilation)
    {
        if (
            AgentOf(call) is not { } agent
            || Argument(call, "contract")?.Unconverted().Type is not INamedTypeSymbol { TypeArguments: [var input, var output] } contract
            || contract.FullName() != "Coordination.Contracts.AgentContract"
            || !IsKnown(agent)
            || !IsKnown(contract)
        )
        {
            yield break;
        }

        var shapes = ShapesOf(agent);
        var needed = $"IAgent<{Short(input)}, {Short(output)}>";
        var (cause, remedy) =
            agent.IsAbstract ? ("it is abstract", $"Register a concrete class that implements {needed}")
            : !shapes.Exists(Fits) ? ($"it does not implement {needed}", "Implement that interface, or pass the contract of this class")
            : !shapes.TrueForAll(Fits) ? ("it implements IAgent more than once", "Make one class for each contract")
            : (null, null);
        if (cause is not null)
        {
            yield return Diagnostic.Create(
                Rules.CertainFailure,
                call.Syntax.GetLocation(),
                $"{Short(agent)} cannot serve this contract, because {cause}",
                remedy
            );
        }

        // The runtime sees neither nullability, nor the names in a tuple, nor dynamic.
        bool Fits(INamedTypeSymbol shape) =>
            compilation.ClassifyCommonConversion(shape, shape.OriginalDefinition.Construct(input, output)).IsIdentity;
    }

    private static ITypeSymbol? AgentOf(IInvocationOperation call) =>
        call.TargetMethod is { Name: "AddAgent", TypeArguments: [var agent], ContainingAssembly.Name: "Coordination.Workers" }
            ? agent
            : null;

    private static IOperation? Argument(IInvocationOperation call, string parameter) =>
        call.Arguments.FirstOrDefault(one => one.Parameter?.Name == parameter)?.Value;

    private static List<INamedTypeSymbol> ShapesOf(ITypeSymbol agent) =>
        [.. agent.AllInterfaces.Where(one => one.FullName() == "Coordination.Workers.IAgent")];

    /// <summary>Whether the type is the same at run time: it has no type parameter, and no part that the compiler cannot find.</summary>
    private static bool IsKnown(ITypeSymbol type) =>
        type switch
        {
            { TypeKind: TypeKind.TypeParameter or TypeKind.Error } => false,
            IArrayTypeSymbol array => IsKnown(array.ElementType),
            INamedTypeSymbol named => named.TypeArguments.All(IsKnown) && (named.ContainingType is not { } outer || IsKnown(outer)),
            _ => true,
        };

    private static string Short(ITypeSymbol type) => type.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat);
}
