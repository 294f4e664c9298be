using System.Text.Json;
using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>
/// Makes the request <c>tool</c>: a call of the program's function for a model, under the rules of <see cref="AgentContext.ReadTool(AIFunction)"/> and its
/// kin. The request <c>approve</c> asks about such a call for a framework that has approvals of its own.
/// </summary>
internal sealed class ToolRequests : IRequestHandler
{
    public bool TryMake(RemoteRequest request)
    {
        switch (request.Op)
        {
            case "tool":
                request.Await(CallAsync(request), result => result);
                return true;
            case "approve":
                request.Await(ApproveAsync(request), isApproved => isApproved);
                return true;
            default:
                return false;
        }
    }

    private static async Task<Dictionary<string, object?>> CallAsync(RemoteRequest request)
    {
        var tool = RemoteTools.Read(request);
        var function = request.Context.Tool(
            new RemoteFunction(request, tool.Name),
            tool with
            {
                FailsFast = tool.Class == EffectClass.Pure,
            },
            ApprovalOf(request.Json.Member("approval"))
        );
        var arguments = ArgumentsOf(request);
        var notes = ToolNotes.Attach(arguments, request.Json.Flag("stateful"));
        var result = await InvokeAsync(request, function, arguments);
        Dictionary<string, object?> members = result is JsonElement value ? new() { ["value"] = value } : new() { ["text"] = $"{result}" };
        if (notes.Delivered is { } delivered)
        {
            members["notes"] = delivered;
        }

        if (result is ToolFailure { Cause: { Code: not ReasonCode.IdempotencyConflict } failure })
        {
            members["error"] = request.Execution.Errors.Describe(failure);
        }

        return members;
    }

    /// <summary>The question does not depend on the call's id, which a framework may invent anew in every execution.</summary>
    private static async Task<bool> ApproveAsync(RemoteRequest request)
    {
        var (context, name, arguments) = (request.Context, request.Json.Text("name"), ArgumentsOf(request));
        var calls = OpenToolCalls.Of(request);
        var call = calls.Ask(name, request.Json.Value("args"), request.Json.TextOrNull("callId"));
        var gate = new ApprovalGate(new RemoteFunction(request, name), approval: null, context.Session, context.Questions);
        var isApproved = await gate.AskAsync(arguments);
        calls.Answered(call, isApproved);
        return isApproved;
    }

    /// <summary>Calls a journaled function with the request's arguments, as the answer to a model's open call of it.</summary>
    public static Task<object?> InvokeAsync(RemoteRequest request, AIFunction function) =>
        InvokeAsync(request, function, ArgumentsOf(request));

    private static async Task<object?> InvokeAsync(RemoteRequest request, AIFunction function, AIFunctionArguments arguments)
    {
        var (calls, key) = (OpenToolCalls.Of(request), request.Json.Value("tool").TextOrNull("key"));
        // A framework may know the tool under another name, so the caller is certain only while no model waits for a result.
        EffectFunction.IsCalledByAgent.Value = calls.IsEmpty;
        var call = calls.Take(function.Name, request.Json.Value("args"), key);
        if (call is not null)
        {
            call.Function = function;
            Invocation.Begin(call);
            // The tool's own approval may be for another person, so the framework's does not replace it.
            if (calls.IsApproved(call) && !request.Json.Value("approval").Flag("needed"))
            {
                EffectFunction.ApprovedCall.Value = call;
            }
        }

        var result = await function.InvokeAsync(arguments);
        if (call is not null && result is ToolFailure { Cause: not null })
        {
            calls.Failed(call, key);
        }

        return result;
    }

    private static AIFunctionArguments ArgumentsOf(RemoteRequest request) =>
        request.Json.Value("args") is { ValueKind: JsonValueKind.Object } args
            ? new(args.EnumerateObject().ToDictionary(member => member.Name, object? (member) => member.Value))
            : throw JsonMembers.Invalid("args", "an object");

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

    private sealed class RemoteFunction(RemoteRequest request, string name) : AIFunction
    {
        public override string Name => name;

        protected override async ValueTask<object?> InvokeCoreAsync(AIFunctionArguments arguments, CancellationToken cancellationToken) =>
            await request.CallAsync(EffectScope.Current?.Key, cancellationToken);
    }

    /// <summary>The engine reads a model's tool call from this ambient value, which only a subclass may set.</summary>
    private abstract class Invocation(IChatClient inner) : FunctionInvokingChatClient(inner)
    {
        public static void Begin(FunctionInvocationContext call) => CurrentContext = call;
    }
}
