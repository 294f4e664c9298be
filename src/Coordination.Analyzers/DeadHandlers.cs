using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD011: code that expects the exception of a function, which reaches the agent as an <c>EffectFailure</c>.</summary>
internal static class DeadHandlers
{
    public static IEnumerable<Diagnostic> Check(Trace trace, ProgramDefaults defaults) =>
        from guard in trace.Visits
        where guard.Operation is ITryOperation { Catches.IsEmpty: false } || guard.RunsUnderPolly()
        let code = GuardedBy(guard)
        let calls = code.Where(call => (call.CanFail() || call.OnContext() == "CallAsync") && !IsCaughtBelow(call, guard)).ToList()
        where calls.Count > 0 && !code.Exists(IsUnwrapping)
        from handler in guard.Call is null ? HandlersOf(guard) : PredicatesOf(guard)
        where !IsDelivered(handler.Type, code)
        let call = calls.Find(call => Misses(handler, call, code, trace))
        where call is not null
        select Diagnostic.Create(
            Rules.DeadHandler,
            handler.Location,
            handler.Type.Name,
            call.Call!.TargetMethod.Name,
            Remedy(handler, call, defaults)
        );

    /// <summary>The code whose exceptions reach the guard, which includes the tasks that it awaits.</summary>
    public static List<Visit> GuardedBy(Visit guard)
    {
        var own = (guard.Call is null ? guard.Children.Take(1) : guard.Bodies).SelectMany(body => body.OwnExtent).ToList();
        return [.. own.Union(own.Where(visit => visit.Operation is IAwaitOperation).SelectMany(visit => visit.Children[0].Work()))];
    }

    public static bool CatchesFailures(ICatchClauseOperation clause) =>
        clause.ExceptionType.FullName() is KnownCalls.EffectFailure or "System.Exception" or "System.Object";

    /// <summary>Whether a try statement between the call and the guard ends its failure.</summary>
    public static bool IsCaughtBelow(Visit call, Visit guard) =>
        ClausesAround(call, guard).Any(clause => CatchesFailures(clause) && clause.Filter is null && !Rethrows(clause));

    private static IEnumerable<ICatchClauseOperation> ClausesAround(Visit visit, Visit outer) =>
        visit
            .Path.TakeWhile(one => one.Parent != outer && one != outer)
            .SelectMany(one =>
                one.Parent?.Operation is ITryOperation inner && one.Operation == inner.Body ? inner.Catches.AsEnumerable() : []
            );

    private static bool Rethrows(ICatchClauseOperation clause) =>
        clause.Handler.Descendants().Any(one => one is IThrowOperation { Exception: null });

    private static bool IsUnwrapping(Visit visit) =>
        visit.Operation
            is IPropertyReferenceOperation { Property.Name: "InnerException" }
                or IInvocationOperation { TargetMethod.Name: "GetBaseException" };

    /// <summary>The types that the clauses catch or test for, without those that one of them also expects as the inner exception.</summary>
    private static IEnumerable<Handler> HandlersOf(Visit statement)
    {
        const string Form = "'catch (EffectFailure failure) when (failure.InnerException is {0})'";
        var clauses = statement.Children.Where(child => child.Operation is ICatchClauseOperation).ToList();
        var tests = clauses.SelectMany(clause => clause.OwnExtent).SelectMany(TypeTestsOf).ToList();
        var unwrapped = tests
            .Where(test => IsUnwrapping(test.Value.Origin))
            .Select(test => test.Type)
            .Concat(
                clauses
                    .SelectMany(clause => clause.OwnExtent)
                    .Select(one => one.Operation)
                    .OfType<IPropertySubpatternOperation>()
                    .SelectMany(one => TypesOf(one.Pattern))
                    .Select(one => one.Type)
            )
            .ToList();
        var caught =
            from visit in clauses
            let clause = (ICatchClauseOperation)visit.Operation
            where clause.Filter is not IPropertyReferenceOperation { Property.Name: "IsCancellationRequested" }
            let declaration = clause.Syntax.ChildNodes().First()
            select new Handler(clause.ExceptionType, declaration.GetLocation(), Form);
        var tested =
            from test in tests
            where
                clauses.Exists(clause =>
                    CatchesFailures((ICatchClauseOperation)clause.Operation) && clause.Children[0] == test.Value.Origin.Variable?.Creator
                )
            where
                !tests.Exists(other =>
                    other.Value == test.Value
                    && other.Value.Parent!.Operation is IIsPatternOperation
                    && other.Type.FullName() == KnownCalls.EffectFailure
                )
            select new Handler(test.Type, test.Syntax.GetLocation(), Form);
        return caught.Concat(tested).Where(handler => !unwrapped.Exists(type => handler.Type.IsA(type.FullName())));
    }

    private static IEnumerable<Handler> PredicatesOf(Visit execution)
    {
        var predicates = execution
            .PollySettings()
            .Where(one => one.Call!.TargetMethod is { Name: "Handle" or "Or" or "HandleInner" or "OrInner", TypeArguments.Length: 1 })
            .ToList();
        return from predicate in predicates
            let method = predicate.Call!.TargetMethod
            where method.Name is "Handle" or "Or"
            where
                !predicates.Exists(other =>
                    other.Call!.TargetMethod is var one
                    && (
                        one.Name is "HandleInner" or "OrInner"
                        || one.TypeArguments[0].FullName() is KnownCalls.EffectFailure or "System.Exception"
                    )
                )
            select new Handler(
                method.TypeArguments[0],
                predicate.Location,
                "'Handle<EffectFailure>(failure => failure.InnerException is {0})'"
            );
    }

    private static IEnumerable<(Visit Value, ITypeSymbol Type, SyntaxNode Syntax)> TypeTestsOf(Visit test) =>
        (
            test.Operation switch
            {
                IIsTypeOperation check => [(check.TypeOperand, check.Syntax)],
                IConversionOperation { IsTryCast: true, Type: { } type } cast => [(type, cast.Syntax)],
                IIsPatternOperation check => TypesOf(check.Pattern),
                ISwitchExpressionOperation choice => choice.Arms.SelectMany(arm => TypesOf(arm.Pattern)),
                ISwitchOperation choice => choice
                    .Cases.SelectMany(one => one.Clauses)
                    .OfType<IPatternCaseClauseOperation>()
                    .SelectMany(one => TypesOf(one.Pattern)),
                _ => [],
            }
        ).Select(one => (test.Children[0], one.Type, one.Syntax));

    private static IEnumerable<(ITypeSymbol Type, SyntaxNode Syntax)> TypesOf(IPatternOperation pattern) =>
        pattern is INegatedPatternOperation or IBinaryPatternOperation
            ? pattern.ChildOperations.OfType<IPatternOperation>().SelectMany(TypesOf)
        : pattern is ITypePatternOperation or IDeclarationPatternOperation or IRecursivePatternOperation
            ? [(pattern.NarrowedType, pattern.Syntax)]
        : [];

    /// <summary>Whether the context itself throws this type into the code.</summary>
    private static bool IsDelivered(ITypeSymbol type, List<Visit> code) =>
        type.TypeKind is TypeKind.TypeParameter or TypeKind.Error
        || type.FullName() switch
        {
            "System.Object" or "System.Exception" or "System.AggregateException" or "System.OperationCanceledException" => true,
            "System.TimeoutException" => code.Exists(visit => visit.Call?.TargetMethod.Name is "WithTimeoutAsync" or "WaitAsync"),
            "Coordination.Workers.PermanentFailure" or "Coordination.Workers.TransientFailure" => false,
            _ => type.IsIn("Coordination.Workers") && type.ContainingAssembly.Name is "Coordination.Workers" or "Coordination.Client",
        };

    /// <summary>Whether the call is known to throw the handler's type, or may throw it while nothing else in the guarded code can.</summary>
    private static bool Misses(Handler handler, Visit call, List<Visit> code, Trace trace)
    {
        var type = handler.Type;
        var functions = call.AsksModel() ? trace.Calls.Where(tool => tool.IsRecorded && tool.IsTool()) : [call];
        var inside = (
            from function in functions
            from visit in function.Bodies.SelectMany(body => body.Extent)
            where
                !ClausesAround(visit, function)
                    .Any(clause => type.IsA(clause.ExceptionType.FullName()) && clause.Filter is null && !Rethrows(clause))
            select visit
        ).ToList();
        if (inside.Exists(visit => Throws(visit, type)))
        {
            return true;
        }

        var isExpected =
            type.Name == "TaskCanceledException"
                ? inside.Exists(visit => visit.Call?.Receiver()?.Type.IsA("System.Net.Http.HttpClient") == true)
            : call.OnContext() == "CallAsync" ? type.IsA("Coordination.Workers.PermanentFailure")
            : call.AsksModel() ? type.Name is "HttpRequestException" or "ClientResultException" or "RequestFailedException"
            : call.Bodies.Count == 0 || inside.Exists(IsUnknownCall);
        return isExpected && !code.Exists(visit => Throws(visit, type) || MayThrow(visit, type));
    }

    private static bool Throws(Visit visit, ITypeSymbol type) =>
        visit.Operation is IThrowOperation { Exception: not null } && visit.Children[0].Origin.Type.IsA(type.FullName());

    private static bool IsUnknownCall(Visit visit) =>
        visit is { IsFollowed: false, Call.TargetMethod.ContainingType: var owner }
        && !(owner.IsIn("System.Threading.Tasks") || owner.IsIn("System.Runtime.CompilerServices") || visit.IsLogged());

    /// <summary>A library throws the exceptions of its own namespaces and the general ones of <c>System</c>. An interface of the application may throw any.</summary>
    private static bool MayThrow(Visit visit, ITypeSymbol type)
    {
        var space = type.ContainingNamespace.ToDisplayString();
        var isGeneral = space is "System" or "System.Collections.Generic" && type.Name != "TimeoutException";
        if (!IsUnknownCall(visit) || visit.OnContext() is not null || visit.AsksModel())
        {
            return isGeneral
                && (
                    visit.IsElement()
                    || visit.Operation
                        is IBinaryOperation { IsChecked: true }
                            or IBinaryOperation { OperatorKind: BinaryOperatorKind.Divide }
                            or IConversionOperation { IsImplicit: false }
                );
        }

        var method = visit.Call!.TargetMethod;
        var owner = method.ContainingType;
        return isGeneral
            || method.MethodKind == MethodKind.DelegateInvoke
            || (space != "System" && owner.IsIn(space))
            || (!type.IsIn("System") && SymbolEqualityComparer.Default.Equals(owner.ContainingAssembly, type.ContainingAssembly))
            || (space == "System.Text.Json" && owner.IsIn("System.Net.Http.Json"))
            || !(
                owner.IsIn("System")
                || owner.IsIn("Microsoft")
                || owner.IsIn("Polly")
                || (!method.IsAbstract && type.Locations.Any(one => one.IsInSource))
            );
    }

    private static string Remedy(Handler handler, Visit call, ProgramDefaults defaults) =>
        call.OnContext() == "CallAsync" ? "The failure of a child run arrives as a RunFailure. Catch that instead"
        : call.AsksModel() && !handler.Type.Locations.Any(one => one.IsInSource)
            ? "The failure of a model arrives as an EffectFailure. Catch that, and test its Code or ProviderCode"
        : $"A function's exception arrives as an EffectFailure. Write {handler.Form.Replace("{0}", handler.Type.Name)}{(defaults.AreBefore(6) ? ", which requires the defaults 0.6 or later" : "")}";

    /// <param name="Type">The exception that it expects.</param>
    /// <param name="Location">Where it names the type.</param>
    /// <param name="Form">The working form, with a placeholder for the type.</param>
    private sealed record Handler(ITypeSymbol Type, Location Location, string Form);
}
