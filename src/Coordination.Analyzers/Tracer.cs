using System.Runtime.CompilerServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>Builds a <see cref="Trace"/>. This part evaluates variables and assignments.</summary>
internal sealed partial class Tracer(SourceCode source)
{
    private readonly Dictionary<ISymbol, Place> variables = new(SymbolEqualityComparer.Default);
    private readonly List<Visit> visits = [];
    private readonly List<Change> changes = [];
    private int clock;
    private IMethodSymbol? entry;

    public static Trace Of(IMethodSymbol method, IOperation body, SourceCode source) => new Tracer(source).Run(method, body);

    private Trace Run(IMethodSymbol method, IOperation body)
    {
        // Any other object or argument may be a service that outlives the execution.
        entry = method;
        var isStep = StepBody.IsStep(method);
        var isOwn =
            isStep || method.ContainingType.HoldsContext() || method.ContainingType.IsA("Coordination.AgentFramework.IAIAgentFactory");
        var self = new Place(creator: null, isShared: !isOwn);
        var start = new Visit(body, parent: null, self);
        if (isOwn && !method.IsStatic && method.ContainingType.InstanceConstructors.FirstOrDefault() is { } constructor)
        {
            foreach (var parameter in constructor.Parameters)
            {
                var injection = new Visit(body, parent: null, self);
                var service = new Place(injection, isShared: !source.IsScoped(parameter.Type));
                Bind(parameter, self, creator: null).Values.Add(new(clock, injection, service, IsWhole: false));
            }

            Construct(start, constructor, self);
        }

        foreach (var parameter in method.Parameters)
        {
            variables[parameter] = new Place(creator: null, isShared: !isStep);
        }

        return new Trace(Evaluate(new Visit(body, parent: null, self) { Method = method }), visits, changes);
    }

    private Visit Evaluate(Visit visit)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        source.Cancellation.ThrowIfCancellationRequested();
        switch (visit.Operation)
        {
            case IAnonymousFunctionOperation or ILocalFunctionOperation or INameOfOperation:
                break;
            case IForEachLoopOperation loop:
                var collection = Add(visit, loop.Collection);
                foreach (var variable in Graph.Walk([Add(visit, loop.LoopControlVariable)], one => one.Children))
                {
                    variable.Variable?.Values.Add(new(clock, collection, collection.Referent.Elements, IsWhole: false));
                }

                Add(visit, loop.Body);
                break;
            case IObjectCreationOperation creation:
                AddAll(visit, creation.Arguments);
                Invoke(visit, creation.Constructor, visit.Referent);
                AddAll(visit, creation.Initializer is { } initializer ? [initializer] : []);
                break;
            default:
                AddAll(visit, visit.Operation.ChildOperations);
                Resolve(visit);
                break;
        }

        visit.Time = ++clock;
        if (!visit.RunsOnce)
        {
            visits.Add(visit);
        }

        return visit;
    }

    private Visit Add(Visit parent, IOperation operation)
    {
        var child = new Visit(operation, parent, parent.Self) { RunsOnce = parent.RunsOnce };
        parent.Children.Add(child);
        return Evaluate(child);
    }

    private void AddAll(Visit parent, IEnumerable<IOperation> operations)
    {
        foreach (var operation in operations)
        {
            Add(parent, operation);
        }
    }

    /// <summary>Finds what an operation denotes and changes, after its operands have been evaluated.</summary>
    private void Resolve(Visit visit)
    {
        switch (visit.Operation)
        {
            case IVariableDeclaratorOperation declarator:
                visit.Variable = variables[declarator.Symbol] = new Place(visit, visit.RunsOnce);
                Store(visit.Variable, visit.Child(declarator.Initializer));
                break;
            case IDeclarationPatternOperation { DeclaredSymbol: { } declared }:
                var tested = visit.Path.FirstOrDefault(one =>
                    one.Operation is IIsPatternOperation or ISwitchOperation or ISwitchExpressionOperation
                );
                Store(variables[declared] = new Place(visit, visit.RunsOnce), tested?.Children[0], isWhole: false);
                break;
            case ILocalReferenceOperation reference:
                Load(visit, VariableOf(reference.Local, visit, reference.IsDeclaration));
                break;
            case IParameterReferenceOperation { Parameter: var parameter }:
                Load(visit, IsPrimary(parameter) ? visit.Self.Member(parameter.Name) : VariableOf(parameter, visit, isNew: false));
                break;
            case IInstanceReferenceOperation reference:
                visit.Referent = reference.ReferenceKind == InstanceReferenceKind.ContainingTypeInstance ? visit.Self : Initialized(visit);
                break;
            case IFieldReferenceOperation or IPropertyReferenceOperation or IArrayElementReferenceOperation:
                ResolveMember(visit);
                break;
            case IAssignmentOperation:
                Assign(visit, visit.Children[0], visit.Operation is ICompoundAssignmentOperation ? visit : visit.Children[1]);
                Alias(visit, visit.Operation is ISimpleAssignmentOperation or ICoalesceAssignmentOperation ? visit.Children[1] : null);
                break;
            case IIncrementOrDecrementOperation:
                Assign(visit, visit.Children[0], visit);
                break;
            case IInvocationOperation call:
                Invoke(visit, call.TargetMethod, visit.Child(call.Instance)?.Referent ?? visit.Self);
                break;
            case IEventAssignmentOperation { Adds: true } subscription:
                CallBack(visit, visit.Child(subscription.HandlerValue)!);
                break;
            case ICollectionExpressionOperation or IArrayInitializerOperation:
                visit.Children.ForEach(element => Store(visit.Referent.Elements, element));
                break;
            case IConditionalAccessInstanceOperation:
                var access = visit.Path.First(one => one.Parent?.Operation is IConditionalAccessOperation && one != one.Parent.Children[0]);
                Alias(visit, access.Parent!.Children[0]);
                break;
            case IConditionalAccessOperation or IArrayCreationOperation { Initializer: not null }:
                Alias(visit, visit.Children[visit.Children.Count - 1]);
                break;
            case IConversionOperation { OperatorMethod: null }
            or IArgumentOperation
            or IAwaitOperation
            or ICoalesceOperation
            or ITranslatedQueryOperation
            or IVariableInitializerOperation:
                Alias(visit, visit.Children.FirstOrDefault());
                break;
        }
    }

    private void ResolveMember(Visit visit)
    {
        var member = (visit.Operation as IMemberReferenceOperation)?.Member;
        var owner = visit.Receiver?.Referent;
        if (member is IPropertySymbol { GetMethod: { } getter } && !visit.IsAssigned() && Follow(visit, getter, owner ?? visit.Self))
        {
            return;
        }

        var variable =
            member is null or IPropertySymbol { IsIndexer: true } ? owner!.Elements
            : owner is not null ? owner.Member(member.Name)
            : variables.TryGetValue(member, out var known) ? known
            : variables[member] = new Place(creator: null, isShared: true);
        if (variable is { IsShared: true, Values.Count: 0 } && member is not null && source.InitializerOf(member) is { } initializer)
        {
            // The first value ends an initializer that refers to itself.
            var initial = new Visit(initializer, parent: null, owner ?? visit.Self) { RunsOnce = true };
            Store(variable, new Visit(initializer, parent: null, initial.Self) { RunsOnce = true });
            Store(variable, Evaluate(initial));
        }

        Load(visit, variable);
    }

    private void Assign(Visit at, Visit target, Visit value)
    {
        if (target.Operation is IDeclarationExpressionOperation)
        {
            Assign(at, target.Children[0], value);
        }
        else if (target.Operation is ITupleOperation)
        {
            var parts = value.Origin is { Operation: ITupleOperation } tuple ? tuple.Children : null;
            for (var index = 0; index < target.Children.Count; index++)
            {
                Assign(at, target.Children[index], parts?.ElementAtOrDefault(index) ?? at);
            }
        }
        else if (target.Variable is { } variable)
        {
            Store(variable, value, isWhole: value != at);
            var collection = target.IsElement() ? target.Receiver : null;
            changes.Add(new Change(at, collection ?? target, collection?.Referent ?? variable, IsAssignment: collection is null));
        }

        if (target.Operation is IPropertyReferenceOperation { Property.SetMethod: { } setter } && source.BodyOf(setter) is { } body)
        {
            Store(Bind(setter.Parameters.Last(), at.Self, at), value);
            Enter(at, setter, body, target.Receiver?.Referent ?? at.Self);
        }
    }

    private void Store(Place variable, Visit? value, bool isWhole = true)
    {
        if (value is not null)
        {
            variable.Values.Add(new(clock, value, value.Origin.Type?.IsValueType == true ? null : value.Referent, isWhole));
        }
    }

    private static void Load(Visit visit, Place variable)
    {
        var latest = visit.IsElement() ? null : variable.Values.LastOrDefault();
        visit.Variable = variable;
        visit.Same = latest is { IsWhole: true } ? latest.Source : null;
        visit.Referent = latest?.Referent ?? variable;
    }

    private static void Alias(Visit visit, Visit? value)
    {
        if (value is not null)
        {
            (visit.Same, visit.Referent) = (value, value.Referent);
        }
    }

    private Place VariableOf(ISymbol symbol, Visit at, bool isNew) =>
        !isNew && variables.TryGetValue(symbol.OriginalDefinition, out var known)
            ? known
            : variables[symbol.OriginalDefinition] = Encloses(symbol.ContainingSymbol, entry)
                ? new Place(creator: null, isShared: true)
                : new Place(at, at.RunsOnce);

    /// <summary>If the entry is a lambda, the variables of the methods around it outlive the execution.</summary>
    private static bool Encloses(ISymbol outer, ISymbol? inner) =>
        inner?.ContainingSymbol is { } around && (SymbolEqualityComparer.Default.Equals(outer, around) || Encloses(outer, around));

    /// <summary>A parameter of a primary constructor is a member of the object.</summary>
    private Place Bind(IParameterSymbol parameter, Place self, Visit? creator) =>
        IsPrimary(parameter)
            ? self.Member(parameter.Name)
            : variables[parameter.OriginalDefinition] = new Place(creator, creator?.RunsOnce == true);

    private static bool IsPrimary(IParameterSymbol parameter) =>
        parameter.ContainingSymbol
            is IMethodSymbol { MethodKind: MethodKind.Constructor, DeclaringSyntaxReferences: [var declared] } constructor
        && constructor.ContainingType.DeclaringSyntaxReferences.Any(type =>
            type.SyntaxTree == declared.SyntaxTree && type.Span == declared.Span
        );

    /// <summary>The object that an initializer's implicit receiver denotes.</summary>
    private static Place Initialized(Visit receiver) =>
        receiver
            .Path.Where(one => one.Operation is IObjectOrCollectionInitializerOperation or IAnonymousObjectCreationOperation)
            .Select(one =>
                one.Operation is IAnonymousObjectCreationOperation ? one
                : one.Parent!.Operation is IMemberInitializerOperation ? one.Parent.Children[0]
                : one.Parent
            )
            .FirstOrDefault()
            ?.Referent
        ?? receiver.Referent;
}
