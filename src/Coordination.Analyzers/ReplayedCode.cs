using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>
/// The code of one class that a replay runs again: the methods that a worker calls, and the lambdas, local functions and helpers that they call. A function that
/// is only passed to an effect, a read, a transaction or a tool is not part of it.
/// </summary>
internal sealed class ReplayedCode : StepBody
{
    private const string Builder = "Microsoft.Extensions.AI.ChatClientBuilder";

    private readonly Dictionary<ISymbol, IOperation> functions = new(SymbolEqualityComparer.Default);

    /// <summary>What the replayed calls pass for each parameter.</summary>
    private readonly ILookup<ISymbol?, IArgumentOperation>? arguments;

    /// <param name="members">The bodies of the class's methods and accessors.</param>
    public ReplayedCode(IReadOnlyList<(IMethodSymbol Method, IOperation Body)> members)
        : base(members.Select(member => member.Body))
    {
        foreach (var (method, body) in members)
        {
            functions[method] = body;
            foreach (var local in body.Descendants().OfType<ILocalFunctionOperation>().Where(local => local.Body is not null))
            {
                functions[local.Symbol] = local.Body!;
            }
        }

        Steps = [.. members.Where(member => IsStep(member.Method))];
        // A helper may call its argument, so each round can reach further code.
        for (var before = -1; Calls.Count > before; )
        {
            before = Calls.Count;
            Calls = [.. Reached(Steps.Select(step => step.Body)).OfType<IInvocationOperation>()];
            arguments = Calls
                .SelectMany(call => call.Arguments)
                .ToLookup<IArgumentOperation, ISymbol?>(argument => argument.Parameter?.OriginalDefinition, SymbolEqualityComparer.Default);
        }
    }

    /// <summary>The methods that a worker calls.</summary>
    public IReadOnlyList<(IMethodSymbol Method, IOperation Body)> Steps { get; }

    /// <summary>The operations of this code, and of the functions that it calls.</summary>
    public IEnumerable<IOperation> Reached(IEnumerable<IOperation> code) =>
        Walk(code, operation => operation.ChildOperations.Concat(CalleesOf(operation)));

    /// <summary>The bodies of the functions that the operation calls, or that it lets a method such as <c>Select</c> call.</summary>
    public IEnumerable<IOperation> CalleesOf(IOperation operation) =>
        operation switch
        {
            IInvocationOperation { TargetMethod.MethodKind: MethodKind.DelegateInvoke, Instance: { } function } => TargetsOf(function),
            IInvocationOperation call when BodyOf(call.TargetMethod) is { } body => [body],
            IInvocationOperation call when CallsItsArguments(call) => call
                .Arguments.Where(argument => argument.Parameter?.OriginalDefinition.Type.TypeKind == TypeKind.Delegate)
                .SelectMany(argument => TargetsOf(argument.Value)),
            IPropertyReferenceOperation { Property.GetMethod: { } getter } when BodyOf(getter) is { } body => [body],
            _ => [],
        };

    /// <summary>A parameter leads to the arguments of all calls, so it is followed only out of the function, and never back from a function that was entered.</summary>
    public override IEnumerable<IOperation> SourcesOf(IOperation value) =>
        Walk(
            Walk([value], operation => InputsOf(operation).Concat(ArgumentsFor(operation))),
            operation => InputsOf(operation).Concat(ResultsOf(operation))
        );

    /// <summary>A chain that uses the context may have put <c>context.Model</c> around the client.</summary>
    public override IOperation? BuiltAround(IOperation client)
    {
        var chain = Walk([client], link => OriginsOf(link).Concat(InnerOf(link) is { } inner ? [inner] : [])).ToList();
        return chain.Exists(link => InnerOf(link) is not null && link.UsesContext())
            ? null
            : chain.Select(InnerOf).FirstOrDefault(inner => inner is not null && !inner.Type.IsA(Builder) && IsInjected(inner));
    }

    protected override IEnumerable<IOperation> OriginsOf(IOperation operation) => base.OriginsOf(operation).Concat(ArgumentsFor(operation));

    /// <summary>A library method may make its argument the function of an effect or a tool. So may any method that gets the context.</summary>
    private static bool CallsItsArguments(IInvocationOperation call) =>
        call.IsOnContext()
            ? call.TargetMethod.Name == "WithTimeoutAsync"
            : call.TargetMethod.ContainingType is var type
                && !(type.IsIn("Coordination") || type.IsIn("Microsoft.Extensions.AI") || type.IsIn("Microsoft.Agents"))
                && !call.Arguments.Any(argument => argument.Value.Unconverted().Type.IsA(Context));

    /// <summary>Returns the builder or the client that a link of a builder's chain continues.</summary>
    private static IOperation? InnerOf(IOperation link) =>
        link switch
        {
            IInvocationOperation call when call.Type.IsA(Builder) || call.Receiver()?.Type.IsA(Builder) == true => call.Receiver(),
            IObjectCreationOperation { Arguments: [var inner] } when link.Type.IsA(Builder) => inner.Value.Unconverted(),
            _ => null,
        };

    private IOperation? BodyOf(IMethodSymbol method) => functions.TryGetValue(method.OriginalDefinition, out var body) ? body : null;

    private IEnumerable<IOperation> TargetsOf(IOperation function) =>
        Walk([function.Unconverted()], OriginsOf)
            .OfType<IDelegateCreationOperation>()
            .Select(creation =>
                creation.Target switch
                {
                    IAnonymousFunctionOperation lambda => lambda.Body,
                    IMethodReferenceOperation reference => BodyOf(reference.Method),
                    _ => null,
                }
            )
            .OfType<IOperation>();

    private IEnumerable<IOperation> ArgumentsFor(IOperation operation) =>
        operation is IParameterReferenceOperation { Parameter: var parameter } && arguments is not null && !IsReassigned(parameter)
            ? arguments[parameter.OriginalDefinition].Select(argument => argument.Value.Unconverted())
            : [];

    private IEnumerable<IOperation> ResultsOf(IOperation operation) =>
        operation is IInvocationOperation call && call.IsOnContext()
            ? []
            : CalleesOf(operation).SelectMany(OwnOperations).OfType<IReturnOperation>().SelectMany(result => result.ChildOperations);
}
