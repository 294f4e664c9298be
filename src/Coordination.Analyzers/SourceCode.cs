using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>The types and method bodies of a compilation. It binds a body when it is first needed. Not thread-safe.</summary>
internal sealed class SourceCode(Compilation compilation, CancellationToken cancellation)
{
    private readonly Dictionary<SyntaxTree, SemanticModel> models = [];

    public CancellationToken Cancellation => cancellation;

    public IReadOnlyList<INamedTypeSymbol> Types =>
        field ??= [
            .. Graph
                .Walk<INamespaceOrTypeSymbol>(
                    [compilation.Assembly.GlobalNamespace],
                    one => one.GetMembers().OfType<INamespaceOrTypeSymbol>()
                )
                .OfType<INamedTypeSymbol>(),
        ];

    private List<ITypeSymbol> ScopedServices =>
        field ??= [
            .. CallsOf("AddScoped", "AddTransient", "TryAddScoped", "TryAddTransient").SelectMany(call => call.TargetMethod.TypeArguments),
        ];

    /// <summary>Whether the compilation registers the service so that each execution gets a new one.</summary>
    public bool IsScoped(ITypeSymbol type) => ScopedServices.Contains(type, SymbolEqualityComparer.Default);

    /// <summary>The calls of the methods whose names begin with one of these.</summary>
    public IEnumerable<IInvocationOperation> CallsOf(params string[] names) =>
        from token in TokensOf(names)
        let call = token.Parent!.Ancestors().Take(2).Select(OperationOf).OfType<IInvocationOperation>().FirstOrDefault()
        where call?.TargetMethod.Name == token.ValueText
        select call;

    /// <summary>The references to the fields, such as the members of an enumeration, whose names begin with this one.</summary>
    public IEnumerable<IFieldReferenceOperation> UsesOf(string name) =>
        TokensOf([name])
            .SelectMany(token => token.Parent!.AncestorsAndSelf().Take(2))
            .Select(OperationOf)
            .OfType<IFieldReferenceOperation>();

    /// <summary>The local functions and lambdas whose parameter list names the type.</summary>
    public IEnumerable<(IMethodSymbol Method, IOperation? Body)> NestedFunctionsWith(string type) =>
        TokensOf([type])
            .SelectMany(token => token.Parent!.Ancestors().Skip(2).Take(1))
            .Select(OperationOf)
            .SelectMany<IOperation?, (IMethodSymbol, IOperation?)>(function =>
                function switch
                {
                    ILocalFunctionOperation local => [(local.Symbol, local.Body)],
                    IAnonymousFunctionOperation lambda => [(lambda.Symbol, lambda.Body)],
                    _ => [],
                }
            );

    /// <summary>Null if the method has no body in this compilation.</summary>
    public IOperation? BodyOf(IMethodSymbol? method) =>
        SyntaxOf(method?.OriginalDefinition.PartialImplementationPart ?? method)
            .Select(OperationOf)
            .Select(body => body is ILocalFunctionOperation local ? local.Body : body)
            .FirstOrDefault(body => body is IMethodBodyBaseOperation or IBlockOperation);

    /// <summary>The expression that initializes a field or a property.</summary>
    public IOperation? InitializerOf(ISymbol member) =>
        member is IFieldSymbol or IPropertySymbol
            ? SyntaxOf(member)
                .SelectMany(node => node.ChildNodes())
                .Select(OperationOf)
                .OfType<ISymbolInitializerOperation>()
                .FirstOrDefault(initializer => initializer is not IParameterInitializerOperation)
                ?.Value
            : null;

    public bool Declares(ISymbol? symbol) => SyntaxOf(symbol).Any();

    /// <summary>The method that a call runs on an object of this type. For an abstract method of the compilation, that may be its only implementation.</summary>
    public IMethodSymbol Dispatch(IMethodSymbol method, ITypeSymbol? receiver)
    {
        if (!(method.IsAbstract || method.IsVirtual || method.IsOverride))
        {
            return method;
        }

        return ImplementationIn(receiver, method)
            ?? (
                method.IsAbstract
                && Declares(method)
                && Types.Where(type => !type.IsAbstract).Select(type => ImplementationIn(type, method)).OfType<IMethodSymbol>().ToList()
                    is [var only]
                    ? only
                    : method
            );
    }

    private IEnumerable<SyntaxToken> TokensOf(string[] prefixes) =>
        from tree in compilation.SyntaxTrees
        let text = tree.GetText(cancellation).ToString()
        where prefixes.Any(text.Contains)
        from token in tree.GetRoot(cancellation).DescendantTokens()
        where prefixes.Any(prefix => token.ValueText.StartsWith(prefix, StringComparison.Ordinal))
        select token;

    private static IMethodSymbol? ImplementationIn(ITypeSymbol? type, IMethodSymbol method)
    {
        var wanted =
            method.ContainingType.TypeKind == TypeKind.Interface
                ? type?.FindImplementationForInterfaceMember(method.ConstructedFrom)
                : method;
        for (; wanted is not null && type is not null; type = type.BaseType)
        {
            if (type.GetMembers(wanted.Name).OfType<IMethodSymbol>().FirstOrDefault(Overrides) is { IsAbstract: false } found)
            {
                return found;
            }
        }

        return null;

        bool Overrides(IMethodSymbol? one) =>
            one is not null
            && (
                SymbolEqualityComparer.Default.Equals(one.OriginalDefinition, wanted.OriginalDefinition) || Overrides(one.OverriddenMethod)
            );
    }

    /// <summary>In an editor, a symbol of a referenced project has syntax too.</summary>
    private IEnumerable<SyntaxNode> SyntaxOf(ISymbol? symbol) =>
        from reference in symbol?.OriginalDefinition.DeclaringSyntaxReferences ?? Enumerable.Empty<SyntaxReference>()
        where compilation.ContainsSyntaxTree(reference.SyntaxTree)
        select reference.GetSyntax(cancellation);

    private IOperation? OperationOf(SyntaxNode node)
    {
        if (!models.TryGetValue(node.SyntaxTree, out var model))
        {
#pragma warning disable RS1030 // A trace follows calls into other files, and binds only the methods that it reaches.
            models[node.SyntaxTree] = model = compilation.GetSemanticModel(node.SyntaxTree);
#pragma warning restore RS1030
        }

        return model.GetOperation(node, cancellation);
    }
}
