using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

// Follows calls into the compilation's methods, and models those of libraries.
internal sealed partial class Tracer
{
    // Each call expands its callee again, so these limits bound the time for a large program.
    private const int MaxDepth = 12;
    private const int MaxVisitsPerCall = 3_000;
    private const int MaxVisits = 50_000;

    /// <summary>When the outermost call that does not get the context began; null outside such a call.</summary>
    private int? leftAgentAt;

    private void Invoke(Visit call, IMethodSymbol? method, Place self)
    {
        if (method is null)
        {
            return;
        }

        if (method.MethodKind == MethodKind.DelegateInvoke)
        {
            foreach (var (target, body, owner) in TargetsOf(call.Receiver!))
            {
                BindArguments(call, target, owner);
                call.IsFollowed |= Enter(call, target, body, owner);
            }

            Alias(call, call.Results.LastOrDefault());
        }
        else if (method.MethodKind == MethodKind.Constructor && source.Declares(method.ContainingType))
        {
            BindArguments(call, method, self);
            Construct(call, method, self);
            call.IsFollowed = true;
        }
        else if (!Follow(call, method, self))
        {
            CallLibrary(call, method);
        }
    }

    private void Construct(Visit call, IMethodSymbol constructor, Place self)
    {
        var type = constructor.ContainingType;
        if (call.Path.Count(visit => visit.Operation is IObjectCreationOperation) > MaxDepth || clock > MaxVisits)
        {
            return;
        }

        foreach (var member in type.GetMembers().Where(member => !member.IsStatic))
        {
            if (source.InitializerOf(member) is { } initializer)
            {
                var value = new Visit(initializer, call, self) { Method = constructor, RunsOnce = call.RunsOnce };
                call.Bodies.Add(value);
                Store(self.Member(member.Name), Evaluate(value));
            }
        }

        if (source.BodyOf(constructor) is { } body)
        {
            Enter(call, constructor, body, self);
        }
        else if (
            type.BaseType?.InstanceConstructors.FirstOrDefault(one => one.Parameters.IsEmpty) is { } inherited
            && source.Declares(type.BaseType)
        )
        {
            Construct(call, inherited, self);
        }
    }

    /// <summary>Returns false if the method has no body here, or a limit is reached.</summary>
    private bool Follow(Visit call, IMethodSymbol method, Place self)
    {
        var target = call.Call is { IsVirtual: false } ? method : source.Dispatch(method, call.Receiver?.Origin.Type);
        if (source.BodyOf(target) is not { } body)
        {
            return false;
        }

        var outer = leftAgentAt;
        var hasContext = target.MethodKind == MethodKind.LocalFunction || target.HasContext();
        leftAgentAt = hasContext ? outer : outer ?? clock;
        BindArguments(call, target, self);
        call.IsFollowed = (hasContext || clock - leftAgentAt < MaxVisitsPerCall) && Enter(call, target, body, self);
        leftAgentAt = outer;
        Alias(call, call.Results.LastOrDefault(result => !result.Origin.Operation.ConstantValue.HasValue));
        return call.IsFollowed;
    }

    private bool Enter(Visit call, IMethodSymbol method, IOperation body, Place self)
    {
        var callers = call.Path.Where(visit => visit.Method is not null).ToList();
        if (callers.Count > MaxDepth || clock > MaxVisits || callers.Exists(caller => caller.Operation == body))
        {
            return false;
        }

        var entered = new Visit(body, call, self) { Method = method, RunsOnce = call.RunsOnce };
        call.Bodies.Add(entered);
        Evaluate(entered);
        return true;
    }

    private void BindArguments(Visit call, IMethodSymbol method, Place self)
    {
        foreach (var parameter in method.Parameters)
        {
            var argument = call.Argument(parameter.Ordinal);
            if (parameter.RefKind != RefKind.None && argument?.Children[0].Variable is { } passed)
            {
                variables[parameter.OriginalDefinition] = passed;
            }
            else
            {
                Store(Bind(parameter, self, call), argument);
            }
        }
    }

    private void CallLibrary(Visit call, IMethodSymbol method)
    {
        var receiver = call.Receiver;
        foreach (
            var argument in call.Arguments.Where(one =>
                ((IArgumentOperation)one.Operation).Parameter?.RefKind is RefKind.Ref or RefKind.Out
            )
        )
        {
            if (method.Name != "Read")
            {
                Assign(call, argument.Children[0], call);
            }

            if (receiver is not null && call.IsOnCollection() && argument.Extent.Last().Variable is { } taken)
            {
                taken.Values.Add(new(clock, receiver, receiver.Referent.Elements, IsWhole: false));
            }
        }

        if (receiver is not null && call.ChangesReceiver())
        {
            changes.Add(new Change(call, receiver, receiver.Referent, IsAssignment: false));
            foreach (var argument in call.Arguments.Where(one => one != receiver && !one.Children[0].IsAssigned()))
            {
                Store(receiver.Referent.Elements, argument);
            }

            call.Referent = method.Name is "Pop" or "Dequeue" or "GetOrAdd" ? receiver.Referent.Elements : receiver.Referent;
            return;
        }

        call.IsRecorded = call.HasFunction();
        var functions = call.Arguments.Where(one =>
            one.Origin.Type is { TypeKind: TypeKind.Delegate } or { SpecialType: SpecialType.System_Delegate }
        );
        // A library that gets the context may make its argument the function of an effect.
        if (!call.Arguments.Any(one => one.Origin.Type.IsContext()))
        {
            functions.ToList().ForEach(function => CallBack(call, function));
        }

        CallPlugin(call, method);
        if (method.Name is "ConfigureAwait" or "AsTask" or "FromResult" && method.ContainingType.IsIn("System"))
        {
            Alias(call, receiver ?? call.Argument(0));
        }
        else if (receiver is not null && call.IsOnCollection())
        {
            var isElement = SymbolEqualityComparer.Default.Equals(call.Type, (receiver.Type ?? receiver.Same?.Type).ElementType());
            call.Referent = isElement ? receiver.Referent.Elements : call.Referent;
            if (!isElement && call.Type.ElementType() is not null && method.Name is not ("Select" or "SelectMany"))
            {
                call.Referent.Elements = receiver.Referent.Elements;
            }
        }
        else if (receiver is { Referent.IsShared: true } && !call.Call!.IsOnContext())
        {
            call.Referent = new Place(call, isShared: true);
        }
    }

    /// <summary>Runs a function that a library has got. Its first parameter may be an element of a collection that the library has got too.</summary>
    private void CallBack(Visit call, Visit function)
    {
        foreach (var (target, body, owner) in TargetsOf(function))
        {
            var collection = call.Children.Find(one =>
                target.Parameters is [var first, ..]
                && SymbolEqualityComparer.Default.Equals(first.Type, (one.Type ?? one.Same?.Type).ElementType())
                && !call.IsRecorded
            );
            // A parameter that is not bound is declared at its first use, inside the function.
            target.Parameters.ToList().ForEach(parameter => variables.Remove(parameter.OriginalDefinition));
            if (collection is not null)
            {
                Bind(target.Parameters[0], owner, call).Values.Add(new(clock, collection, collection.Referent.Elements, IsWhole: false));
            }

            Enter(call, target, body, owner);
        }
    }

    /// <summary>Runs the functions of a plugin of Semantic Kernel.</summary>
    private void CallPlugin(Visit call, IMethodSymbol method)
    {
        if (!call.AddsPlugin())
        {
            return;
        }

        var plugin = call.Arguments.FirstOrDefault(one => ((IArgumentOperation)one.Operation).Parameter?.Name == "target");
        var owner = plugin?.Referent ?? new Place(creator: null, isShared: false);
        foreach (var function in (plugin?.Origin.Type ?? method.TypeArguments.FirstOrDefault())?.GetMembers().OfType<IMethodSymbol>() ?? [])
        {
            if (
                function.GetAttributes().Any(one => one.AttributeClass?.Name == "KernelFunctionAttribute")
                && source.BodyOf(function) is { } body
            )
            {
                Enter(call, function, body, owner);
            }
        }
    }

    /// <summary>The lambdas and methods that a delegate may denote, each with its <c>this</c>.</summary>
    private List<(IMethodSymbol Method, IOperation Body, Place Self)> TargetsOf(Visit function)
    {
        var targets = new List<(IMethodSymbol, IOperation, Place)>();
        foreach (var one in function.Origins().Where(one => one.Operation is IDelegateCreationOperation).Select(one => one.Children[0]))
        {
            if (one.Operation is IAnonymousFunctionOperation lambda)
            {
                targets.Add((lambda.Symbol, lambda.Body, one.Self));
            }
            else if (
                one.Operation is IMethodReferenceOperation reference
                && source.Dispatch(reference.Method, one.Receiver?.Origin.Type) is var method
                && source.BodyOf(method) is { } body
            )
            {
                targets.Add((method, body, one.Receiver?.Referent ?? one.Self));
            }
        }

        return targets;
    }
}
