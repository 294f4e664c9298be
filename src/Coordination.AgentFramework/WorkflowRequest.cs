using System.Reflection;
using System.Text.Json;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>What a workflow asks at a request port, or the call of a tool without a body. The framework shows both as function calls.</summary>
/// <param name="Call">The call, whose name is that of the port or the tool.</param>
/// <param name="Request">The workflow's <c>ExternalRequest</c>.</param>
internal sealed record WorkflowRequest(FunctionCallContent Call, object? Request)
{
    private static readonly MethodInfo AskForType = typeof(WorkflowRequest).GetMethod(
        nameof(AskForAsync),
        BindingFlags.NonPublic | BindingFlags.Static
    )!;

    public static IEnumerable<WorkflowRequest> In(AgentResponseUpdate update) =>
        update
            .Contents.OfType<FunctionCallContent>()
            .Select(call => new WorkflowRequest(call, SdkObjects.At(update.RawRepresentation, "Request")));

    /// <summary>Asks a person, whose answer must fit the port's response type.</summary>
    public async Task<AIContent> AskAsync(AgentContext context)
    {
        var isPort = Call.Name == SdkObjects.TextAt(Request, "PortInfo", "PortId");
        var data = isPort ? DataOfPort() : Call.Arguments;
        var json = JsonSerializer.SerializeToElement(data, ChatJson.Options);
        var text = data as string ?? $"The workflow asks {Call.Name} with {JsonSerializer.Serialize(json, AgentJson.Options)}";
        var ask = AskForType
            .MakeGenericMethod(isPort ? TypeOf("ResponseType") : typeof(JsonElement))
            .CreateDelegate<Func<AgentContext, string, string, JsonElement?, Task<object?>>>();
        var answer = await ask(
            context,
            $"request:{Call.Name}",
            Text.Bounded(string.IsNullOrWhiteSpace(text) ? Call.Name : text, 1_000),
            data is string ? null : json
        );
        return new FunctionResultContent(Call.CallId, answer);
    }

    private static async Task<object?> AskForAsync<T>(AgentContext context, string id, string text, JsonElement? subject) =>
        await context.AskPersonAsync(id, new PersonQuestion<T>(text) { Subject = subject });

    private object? DataOfPort() =>
        SdkObjects.At(Request, "Data") is { } data
            ? data.GetType().GetMethod("AsType", [typeof(Type)])!.Invoke(data, [TypeOf("RequestType")])
            : null;

    private Type TypeOf(string member) =>
        Type.GetType(
            $"{SdkObjects.TextAt(Request, "PortInfo", member, "TypeName")}, {SdkObjects.TextAt(Request, "PortInfo", member, "AssemblyName")}",
            throwOnError: true
        )!;
}
