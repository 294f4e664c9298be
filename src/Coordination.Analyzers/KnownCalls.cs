using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>What the analyzer knows about the methods of Coordination and of other libraries.</summary>
internal static class KnownCalls
{
    public const string EffectFailure = "Coordination.Workers.EffectFailure";

    private static readonly string[] ChangingVerbs =
    [
        "Add",
        "Append",
        "Clear",
        "Dequeue",
        "Enqueue",
        "ExceptWith",
        "GetOrAdd",
        "Insert",
        "IntersectWith",
        "Pop",
        "Push",
        "Remove",
        "Set",
        "TryAdd",
        "TryDequeue",
        "TryPop",
        "TryRemove",
        "TrySet",
        "TryTake",
        "TryUpdate",
        "UnionWith",
        "Write",
    ];

    private static readonly string[] CheckingVerbs =
    [
        "Assert",
        "Check",
        "Copy",
        "Deconstruct",
        "Dispose",
        "Ensure",
        "Throw",
        "Validate",
        "Verify",
    ];

    /// <summary>The name of the context's method that it calls; null for any other operation.</summary>
    public static string? OnContext(this Visit visit) =>
        visit is { IsFollowed: false, Call: { } call } && call.IsOnContext() ? call.TargetMethod.Name : null;

    public static bool HasFunction(this Visit visit) => visit.OnContext() is "Effect" or "Read" or "Transaction" or "ReadTool";

    public static bool IsAct(this Visit visit) => visit.OnContext() is "Effect" or "Transaction" or "CallAsync" or "CallMcpAsync";

    public static bool IsWait(this Visit visit) =>
        visit.OnContext() is "AskPersonAsync" or "SleepAsync" or "ReceiveAsync" or "CallAsync" or "VoteAsync";

    /// <summary>Whether it calls a model whose answers the journal records.</summary>
    public static bool AsksModel(this Visit visit) =>
        visit.OnContext() == "Ask"
        || (
            visit
                is {
                    IsFollowed: false,
                    Call.TargetMethod.Name: "GetResponseAsync" or "GetStreamingResponseAsync" or "RunAsync" or "RunStreamingAsync"
                }
            && visit.Receiver?.Sources().Any(source => source.OnContext() is "Model" or "ToolLoop") == true
        );

    /// <summary>Whether it can throw an <c>EffectFailure</c>.</summary>
    public static bool CanFail(this Visit visit) =>
        visit.OnContext() is "Effect" or "Read" or "Transaction" or "CallMcpAsync" || visit.AsksModel();

    public static bool CreatesTool(this Visit visit) =>
        visit.AddsPlugin()
        || (visit.Call?.TargetMethod.ContainingType.Name, visit.Call?.TargetMethod.Name)
            is
                ("AIFunctionFactory", "Create")
                or
                ("KernelFunctionFactory" or "KernelExtensions", "CreateFromMethod" or "CreateFunctionFromMethod");

    /// <summary>Whether its bodies are those of tools, which a model may call at any time and repeatedly.</summary>
    public static bool IsTool(this Visit visit) => visit.CreatesTool() || visit.OnContext() is "ReadTool" or "UnrecordedTool";

    public static bool AddsPlugin(this Visit visit) =>
        visit.Call?.TargetMethod
            is {
                Name: "AddFromObject"
                    or "AddFromType"
                    or "ImportPluginFromObject"
                    or "ImportPluginFromType"
                    or "CreateFromObject"
                    or "CreateFromType"
            } method
        && method.ContainingType.IsIn("Microsoft.SemanticKernel");

    /// <summary>Whether it is a method of LINQ or of a collection in memory.</summary>
    public static bool IsOnCollection(this Visit visit) =>
        visit.Call?.TargetMethod.ContainingType is { } type
        && (type.IsIn("System.Collections") || type.FullName() == "System.Linq.Enumerable");

    /// <summary>Whether a library's method changes its object in memory, judged by its name and its result.</summary>
    public static bool ChangesReceiver(this Visit visit)
    {
        if (visit.Call is not { TargetMethod: var method } call || call.Receiver()?.Type is not { IsValueType: false } type)
        {
            return false;
        }

        var hasVerb = StartsWithAny(method.Name, ChangingVerbs) && method.Name != "SetEquals";
        if (type.IsA("System.Collections.IEnumerable"))
        {
            return (hasVerb || (method.ReturnsVoid && method.Name is "Sort" or "Reverse"))
                && method.ContainingType.FullName() != "System.Linq.Enumerable"
                && !(
                    type.IsIn("System.Collections.Immutable")
                    || type.IsA("System.Linq.IQueryable")
                    || type.SpecialType == SpecialType.System_String
                )
                && !visit.CreatesTool();
        }

        if (
            type.IsIn("System")
            || type.IsIn("Microsoft")
            || type.IsIn("Coordination.Workers")
            || type.IsA("Microsoft.EntityFrameworkCore.DbContext")
        )
        {
            return hasVerb && type.Name is "StringBuilder" or "StringWriter" or "MemoryStream" or "TaskCompletionSource";
        }

        // The step's input and the context's results are data, so a method without a result can only check or change them.
        var owner = visit.Receiver!.Referent;
        var isData = owner.Creator is null || owner.Creator.OnContext() is not null;
        return method.ReturnsVoid && !owner.IsShared && (hasVerb || (isData && !StartsWithAny(method.Name, CheckingVerbs)));
    }

    private static bool StartsWithAny(string name, string[] verbs) => verbs.Any(verb => name.StartsWith(verb, StringComparison.Ordinal));

    /// <summary>Whether it is part of a call that only writes a log or telemetry.</summary>
    public static bool IsLogged(this Visit visit) =>
        visit.Path.Any(one =>
            one.Call?.TargetMethod.ContainingType is { } type
            && (
                type.IsIn("Microsoft.Extensions.Logging")
                || type.IsIn("Serilog")
                || type.FullName() is "System.Console" or "System.Diagnostics.Debug" or "System.Diagnostics.Activity"
                || type.IsIn("System.Diagnostics.Metrics")
            )
        );

    /// <summary>Whether it is in the scope of <c>using (context.Unrecorded())</c>, by which the agent declares work harmless.</summary>
    public static bool IsDeclaredHarmless(this IOperation operation) =>
        operation
            .Ancestors()
            .SelectMany(scope =>
                scope is IUsingOperation statement
                    ? [statement.Resources]
                    : scope.ChildOperations.Where(one =>
                        one is IUsingDeclarationOperation && one.Syntax.SpanStart < operation.Syntax.SpanStart
                    )
            )
            .SelectMany(resources => resources.DescendantsAndSelf())
            .Any(one => one is IInvocationOperation { TargetMethod.Name: "Unrecorded" } call && call.IsOnContext());

    /// <summary>The same, also for the scopes of its callers.</summary>
    public static bool IsDeclaredHarmless(this Visit visit) =>
        visit.Path.Any(one => (one == visit || one.Bodies.Count > 0) && one.Operation.IsDeclaredHarmless());

    /// <summary>Whether it runs a delegate under a policy or a pipeline of Polly.</summary>
    public static bool RunsUnderPolly(this Visit visit) =>
        visit.Call?.TargetMethod is { } method
        && method.Name.StartsWith("Execute", StringComparison.Ordinal)
        && method.ContainingType.IsIn("Polly");

    /// <summary>The calls that have configured the policy or the pipeline.</summary>
    public static IEnumerable<Visit> PollySettings(this Visit execution) =>
        execution.Receiver?.Sources().Where(source => source.Call?.TargetMethod.ContainingType.IsIn("Polly") == true) ?? [];
}
