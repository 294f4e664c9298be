using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>Makes the request <c>tool</c>: a call of the program's function for a model, under the rules of <see cref="AgentContext.ReadTool(AIFunction)"/> and its kin.</summary>
internal sealed class ToolRequests : IRequestHandler
{
    public bool TryMake(RemoteRequest request)
    {
        if (request.Op != "tool")
        {
            return false;
        }

        request.Await<object?>(CallAsync(request), result => result is JsonElement value ? new { value } : new { text = $"{result}" });
        return true;
    }

    private static async Task<object?> CallAsync(RemoteRequest request)
    {
        var tool = RemoteTools.Read(request);
        var function = request.Context.Tool(
            new RemoteFunction(request, tool),
            tool with
            {
                FailsFast = tool.Class == EffectClass.Pure,
            },
            ApprovalOf(request.Json.Member("approval"))
        );
        return await InvokeAsync(request, function);
    }

    /// <summary>Calls a journaled function with the request's arguments, as the answer to a model's open call of it.</summary>
    public static async Task<object?> InvokeAsync(RemoteRequest request, AIFunction function)
    {
        var args = request.Json.Value("args");
        if (args.ValueKind != JsonValueKind.Object)
        {
            throw JsonMembers.Invalid("args", "an object");
        }

        // A framework may know the tool under another name, so the caller is certain only while no model waits for a result.
        EffectFunction.IsCalledByAgent.Value = OpenToolCalls.Of(request).IsEmpty;
        if (OpenToolCalls.Of(request).Take(function.Name, args) is { } call)
        {
            call.Function = function;
            Invocation.Begin(call);
        }

        return await function.InvokeAsync(
            new(args.EnumerateObject().ToDictionary(member => member.Name, object? (member) => member.Value))
        );
    }

    /// <summary>The program has applied its predicate. The engine records the verdict, so a changed predicate affects only later calls.</summary>
    public static ToolApproval? ApprovalOf(JsonElement? approval) =>
        approval is not { } json
            ? null
            : new(() => json.Flag("needed"))
            {
                Assignee = json.TextOrNull("assignee"),
                Default = json.Member("default") is { } fallback
                    ? (fallback.Duration("afterMs") ?? TimeSpan.Zero, fallback.Flag("answer"))
                    : null,
            };

    private sealed class RemoteFunction(RemoteRequest request, EffectTool tool) : AIFunction
    {
        public override string Name => tool.Name;

        protected override async ValueTask<object?> InvokeCoreAsync(AIFunctionArguments arguments, CancellationToken cancellationToken) =>
            await request.CallAsync(EffectScope.Current?.Key, cancellationToken);
    }

    /// <summary>The engine reads a model's tool call from this ambient value, which only a subclass may set.</summary>
    private abstract class Invocation(IChatClient inner) : FunctionInvokingChatClient(inner)
    {
        public static void Begin(FunctionInvocationContext call) => CurrentContext = call;
    }
}
