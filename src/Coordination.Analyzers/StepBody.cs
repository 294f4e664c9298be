using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>The body of a method that a worker calls, and calls again in each replay.</summary>
internal class StepBody
{
    public const string Context = "Coordination.Workers.AgentContext";

    private readonly Dictionary<ISymbol, IOperation> initializers = new(SymbolEqualityComparer.Default);
    private readonly HashSet<ISymbol> reassigned = new(SymbolEqualityComparer.Default);

    public StepBody(IOperation body)
        : this([body]) => Calls = [.. OwnOperations(body).OfType<IInvocationOperation>()];

    /// <param name="bodies">The code whose variables can be followed.</param>
    protected StepBody(IEnumerable<IOperation> bodies)
    {
        foreach (var operation in bodies.SelectMany(body => body.Descendants()))
        {
            if (operation is IVariableDeclaratorOperation { Initializer.Value: { } value } declarator)
            {
                initializers[declarator.Symbol] = value;
            }
            else if (VariableOf(operation) is { } variable && IsWritten(operation))
            {
                reassigned.Add(variable);
            }
        }
    }

    /// <summary>The calls that a replay makes again.</summary>
    public IReadOnlyList<IInvocationOperation> Calls { get; protected set; } = [];

    /// <summary>The operations of a body, without those of its lambdas and local functions.</summary>
    public static IEnumerable<IOperation> OwnOperations(IOperation body) => Walk([body], operation => operation.ChildOperations);

    /// <summary>Whether the method implements an agent's or a voter's interface. An effect may call any other method.</summary>
    public static bool IsStep(IMethodSymbol method) =>
        method.Parameters.Any(parameter => parameter.Type.Name == "AgentContext")
        && method
            .ContainingType.AllInterfaces.Where(one =>
                one.FullName()
                    is "Coordination.Workers.IAgent"
                        or "Coordination.Workers.ICompensatingAgent"
                        or "Coordination.Workers.ICleanUpAgent"
                        or "Coordination.Workers.IVoter"
            )
            .SelectMany(one => one.GetMembers())
            .Any(member => IsOrOverrides(method, method.ContainingType.FindImplementationForInterfaceMember(member)));

    /// <summary>The operations that a value is computed from, also through locals that are assigned once, and what was added to them. The context's results are recorded, so it stops there.</summary>
    public virtual IEnumerable<IOperation> SourcesOf(IOperation value) => Walk([value], InputsOf);

    /// <summary>Whether the value is one that the agent got when it was constructed.</summary>
    public bool IsInjected(IOperation value) => Walk([value], OriginsOf).Any(IsDependency);

    /// <summary>Returns the injected client around which the value was built; null if there is none.</summary>
    public virtual IOperation? BuiltAround(IOperation client) => null;

    /// <summary>The operations whose value this one has.</summary>
    protected virtual IEnumerable<IOperation> OriginsOf(IOperation operation) =>
        InitializerOf(operation) is { } initializer ? [initializer.Unconverted()] : [];

    /// <summary>The operations from which this one is directly computed.</summary>
    protected IEnumerable<IOperation> InputsOf(IOperation operation) =>
        operation switch
        {
            ILocalReferenceOperation when InitializerOf(operation) is { } initializer => [initializer, .. AddedBefore(operation)],
            IInvocationOperation call when call.IsOnContext() => [],
            IPropertyReferenceOperation { Property.Name: "Count" } => [],
            _ => operation.ChildOperations.ToList(),
        };

    protected bool IsReassigned(ISymbol variable) => reassigned.Contains(variable);

    private bool IsDependency(IOperation value) =>
        value switch
        {
            IParameterReferenceOperation { Parameter: { ContainingSymbol: IMethodSymbol { MethodKind: MethodKind.Constructor } } given } =>
                !reassigned.Contains(given),
            IFieldReferenceOperation { Instance: IInstanceReferenceOperation or null, Field.IsReadOnly: true } => true,
            IPropertyReferenceOperation { Instance: IInstanceReferenceOperation, Property.IsReadOnly: true } => true,
            _ => false,
        };

    /// <summary>What earlier statements have added to a local collection; nothing if the method also removes from it.</summary>
    private IEnumerable<IOperation> AddedBefore(IOperation collection)
    {
        var calls = Calls
            .Where(call =>
                call.Receiver() is { } receiver
                && SymbolEqualityComparer.Default.Equals(VariableOf(receiver), VariableOf(collection))
                && receiver.Type.IsA("System.Collections.IEnumerable")
            )
            .ToList();
        return calls.Exists(call => call.TargetMethod.Name is "Clear" or "Remove" or "RemoveAt" or "RemoveAll" or "RemoveRange")
            ? []
            : calls
                .Where(call => call.TargetMethod.Name is "Add" or "AddRange" or "Insert" or "InsertRange")
                .Where(call => call.Parent is IExpressionStatementOperation && call.Syntax.Span.End <= collection.Syntax.SpanStart)
                .SelectMany(call => call.Arguments);
    }

    private IOperation? InitializerOf(IOperation operation) =>
        operation is ILocalReferenceOperation { Local: var local }
        && !reassigned.Contains(local)
        && initializers.TryGetValue(local, out var value)
            ? value
            : null;

    /// <summary>Visits each operation once. It does not recurse, because a long expression could overflow the compiler's stack.</summary>
    public static IEnumerable<IOperation> Walk(IEnumerable<IOperation> first, Func<IOperation, IEnumerable<IOperation>> next)
    {
        var (seen, open) = (new HashSet<IOperation>(), new Queue<IOperation>(first));
        while (open.Count > 0)
        {
            var operation = open.Dequeue();
            if (operation is not (IAnonymousFunctionOperation or ILocalFunctionOperation or INameOfOperation) && seen.Add(operation))
            {
                yield return operation;
                foreach (var one in next(operation))
                {
                    open.Enqueue(one);
                }
            }
        }
    }

    private static ISymbol? VariableOf(IOperation operation) =>
        operation switch
        {
            ILocalReferenceOperation reference => reference.Local,
            IParameterReferenceOperation reference => reference.Parameter,
            _ => null,
        };

    private static bool IsWritten(IOperation variable) =>
        variable.Parent switch
        {
            IAssignmentOperation assignment => assignment.Target == variable,
            IArgumentOperation argument => argument.Parameter?.RefKind is RefKind.Ref or RefKind.Out,
            ITupleOperation tuple => IsWritten(tuple),
            _ => false,
        };

    private static bool IsOrOverrides(IMethodSymbol? method, ISymbol? other) =>
        method is not null && (SymbolEqualityComparer.Default.Equals(method, other) || IsOrOverrides(method.OverriddenMethod, other));
}
