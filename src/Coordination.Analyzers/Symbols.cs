using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>Identifies types by name, because a program need not reference the assemblies that declare them.</summary>
internal static class Symbols
{
    /// <summary>The namespace and name of a type, without its type arguments.</summary>
    public static string FullName(this ITypeSymbol? type) => $"{type?.ContainingNamespace?.ToDisplayString()}.{type?.Name}";

    /// <summary>Whether a type is the named one, derives from it or implements it.</summary>
    public static bool IsA(this ITypeSymbol? type, string name) =>
        type is not null && (type.FullName() == name || type.BaseType.IsA(name) || type.AllInterfaces.Any(one => one.FullName() == name));

    /// <summary>The object that a method or an extension method is called on.</summary>
    public static IOperation? Receiver(this IInvocationOperation call) =>
        (
            call.TargetMethod.IsExtensionMethod ? call.Arguments.FirstOrDefault(one => one.Parameter?.Ordinal == 0)?.Value : call.Instance
        )?.Unconverted();

    /// <summary>A <c>TestAgentContext</c> does not count: the code that has one is a test, which no replay runs.</summary>
    public static bool IsContext(this ITypeSymbol? type) => type?.Name == "AgentContext" && type.FullName() == StepBody.Context;

    /// <summary>Whether the method gets the context as an argument, or from its object.</summary>
    public static bool HasContext(this IMethodSymbol method) =>
        method.Parameters.Any(parameter => parameter.Type.IsContext()) || (!method.IsStatic && method.ContainingType.HoldsContext());

    public static bool HoldsContext(this INamedTypeSymbol? type) =>
        type is not null
        && (
            type.GetMembers().OfType<IFieldSymbol>().Any(one => one.Type.IsContext())
            || type.InstanceConstructors.Any(one => one.Parameters.Any(parameter => parameter.Type.IsContext()))
            || type.BaseType.HoldsContext()
        );

    /// <summary>The type of a collection's elements; null for any other type.</summary>
    public static ITypeSymbol? ElementType(this ITypeSymbol? type) =>
        type
            ?.AllInterfaces.Append(type as INamedTypeSymbol)
            .FirstOrDefault(one => one?.OriginalDefinition.SpecialType == SpecialType.System_Collections_Generic_IEnumerable_T)
            ?.TypeArguments[0];

    /// <summary>Whether the type, one of its type arguments or a member of an anonymous type fits.</summary>
    public static bool Mentions(this ITypeSymbol? type, Func<ITypeSymbol, bool> fits) =>
        type is not null
        && (
            fits(type)
            || (type is IArrayTypeSymbol array && array.ElementType.Mentions(fits))
            || (type is INamedTypeSymbol named && named.TypeArguments.Any(one => one.Mentions(fits)))
            || (type.IsAnonymousType && type.GetMembers().OfType<IPropertySymbol>().Any(one => one.Type.Mentions(fits)))
        );

    public static bool IsOnContext(this IInvocationOperation call) => call.Receiver()?.Type.IsA(StepBody.Context) == true;

    /// <summary>Whether the call submits a run, or sends a message to a run or a conversation.</summary>
    public static bool SubmitsOrSends(this IInvocationOperation call) =>
        call.TargetMethod.ContainingType.FullName() is "Coordination.Workers.RunClient" or "Coordination.Workers.AgentConversation"
        && call.TargetMethod.Name is "SubmitAsync" or "SubmitInTransactionAsync" or "SendAsync" or "SendInTransactionAsync";

    /// <summary>Whether the operation or a part of it is the agent's context.</summary>
    public static bool UsesContext(this IOperation operation) =>
        operation.DescendantsAndSelf().Any(part => part.Type.IsA(StepBody.Context));

    /// <summary>Whether a type is declared in the namespace or below it.</summary>
    public static bool IsIn(this ITypeSymbol? type, string name) => type.FullName().StartsWith($"{name}.", StringComparison.Ordinal);

    public static IOperation Unconverted(this IOperation value)
    {
        while (value is IConversionOperation { OperatorMethod: null } conversion)
        {
            value = conversion.Operand;
        }

        return value;
    }

    /// <summary>The operations that contain this one, innermost first.</summary>
    public static IEnumerable<IOperation> Ancestors(this IOperation operation)
    {
        for (var parent = operation.Parent; parent is not null; parent = parent.Parent)
        {
            yield return parent;
        }
    }
}
