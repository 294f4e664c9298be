using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD014: a framework's loop above <c>context.Model</c> runs a tool that the journal does not record.</summary>
internal static class UnwrappedTools
{
    /// <summary>Sets <see cref="Visit.IsRecorded"/> for the tools that are wrapped or run under a <c>ToolLoop</c>. The other rules depend on it.</summary>
    public static void MarkRecorded(Trace trace)
    {
        var tools = trace.Calls.Where(KnownCalls.CreatesTool).ToList();
        if (tools.Count > 0)
        {
            var (wrapped, replayed) = (
                PassedTo(trace, "Tool", "ReadTool").ToList(),
                Offered(trace).Concat(PassedTo(trace, "UnrecordedTool")).ToList()
            );
            var hasLoop = trace.Calls.Any(call => call.OnContext() == "ToolLoop");
            tools.ForEach(tool => tool.IsRecorded = wrapped.Contains(tool) || (hasLoop && !replayed.Contains(tool)));
        }
    }

    public static IEnumerable<Diagnostic> Check(Trace trace, SourceCode source) =>
        from tool in Offered(trace).Except(PassedTo(trace, "Tool", "ReadTool", "UnrecordedTool"))
        where !tool.Bodies.SelectMany(body => body.Extent).Any(visit => visit.CanFail() || visit.IsWait())
        where !PureTools(source).Any(name => tool.AddsPlugin() || NamesOf(tool).Contains(name, StringComparer.Ordinal))
        select Diagnostic.Create(Rules.UnwrappedTool, tool.Location);

    /// <summary>The tools that one of these methods of the context gets, also as in <c>functions.Select(context.ReadTool)</c>.</summary>
    private static IEnumerable<Visit> PassedTo(Trace trace, params string[] methods) =>
        from call in trace.Calls
        let mapped = call.IsOnCollection()
            ? call.Argument(1)?.Origin.Children.FirstOrDefault()?.Operation as IMethodReferenceOperation
            : null
        let name = mapped?.Instance?.Type.IsContext() == true ? mapped.Method.Name : call.OnContext()
        where methods.Contains(name, StringComparer.Ordinal)
        from tool in ToolsIn(call.Argument(0)!)
        select tool;

    /// <summary>The names that the compilation's agents list as pure in their option <c>Tools</c>.</summary>
    private static IEnumerable<string> PureTools(SourceCode source) =>
        from use in source.UsesOf("Pure")
        let entry = use.Ancestors().FirstOrDefault(one => one is IAssignmentOperation or IInvocationOperation)?.Descendants().ToList()
        where
            entry?.Exists(one => one is IPropertyReferenceOperation { Property: { Name: "Tools", ContainingType.Name: "AgentOptions" } })
            == true
        from text in entry.Select(one => one.ConstantValue.Value).OfType<string>()
        select text;

    private static IEnumerable<string?> NamesOf(Visit tool) =>
        tool
            .Operation.Descendants()
            .Select(one =>
                one is IMethodReferenceOperation { Method.Name: var name }
                    ? name.EndsWith("Async", StringComparison.Ordinal)
                        ? name.Substring(0, name.Length - "Async".Length)
                        : name
                    : one.ConstantValue.Value as string
            );

    /// <summary>The tools that are passed to a loop whose client is <c>context.Model</c>.</summary>
    private static IEnumerable<Visit> Offered(Trace trace)
    {
        if (!trace.Calls.Any(call => call.OnContext() == "Model"))
        {
            return [];
        }

        var passed =
            from call in trace.Visits
            where !call.IsFollowed && (call.Call is not null || call.Operation is IObjectCreationOperation) && call.Function is null
            let client = call.Children.Find(child => IsClient(child.Type ?? child.Same?.Type))?.Sources().ToList()
            where
                client is not null
                && client.Exists(one => one.OnContext() == "Model")
                && !client.Exists(one => one.OnContext() == "ToolLoop")
            where IsAgent(call.Type) || client.Exists(one => IsAgent(one.Type) || InvokesFunctions(one))
            from tool in call.Arguments.SelectMany(ToolsIn)
            select tool;
        // A kernel finds its client among its services.
        var hasKernel =
            trace.Calls.Any(call => call.Call!.TargetMethod.Name == "UseKernelFunctionInvocation")
            && !trace.Calls.Any(call => call.OnContext() == "ToolLoop");
        return passed.Concat(
            trace.Calls.Where(call =>
                hasKernel && call.AddsPlugin() && !call.Call!.TargetMethod.Name.StartsWith("Create", StringComparison.Ordinal)
            )
        );
    }

    private static IEnumerable<Visit> ToolsIn(Visit value) => value.Sources().Where(KnownCalls.CreatesTool);

    private static bool IsClient(ITypeSymbol? type) =>
        type.IsA("Microsoft.Extensions.AI.IChatClient") || type?.Name == "ChatClientBuilder" || IsAgent(type);

    private static bool IsAgent(ITypeSymbol? type) => type.IsA("Microsoft.Agents.AI.AIAgent");

    private static bool InvokesFunctions(Visit link) =>
        link.Call?.TargetMethod.Name is "UseFunctionInvocation" or "UseKernelFunctionInvocation"
        || link.Type.IsA("Microsoft.Extensions.AI.FunctionInvokingChatClient");
}
