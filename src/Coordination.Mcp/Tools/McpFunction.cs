using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Mcp;

/// <summary>A pinned tool as a function of a model. The journal below it records the protocol's result, and this class converts that for the model.</summary>
internal sealed class McpFunction(EffectFunction journaled, ToolPin tool, bool isLegacy) : DelegatingAIFunction(journaled)
{
    public static McpFunction Of(AgentContext context, PinnedServer server, ToolPin tool, ToolApproval? approval, DecisionToken? decision)
    {
        var effect = server.EffectOf(tool) with { FailsFast = tool.Class == EffectClass.Pure };
        var isLegacy = !context.Session.Policy.HasHistory;
        var call = new Call(server, tool, context.Tenant);
        var journaled = new EffectFunction(call, effect, tool.Tier is null ? null : decision, context.Session)
        {
            UndeclaredRepetition = tool.Scope.Count == 0 ? 0 : null,
            TargetCheck = token => server.CheckAsync(tool, context.Tenant, token),
            Approval = new ApprovalGate(call, approval, context.Session, context.Questions),
            Rules = McpResult.RulesOf(tool),
            WhenDuplicate = first =>
                first is JsonElement recorded ? new McpResult(recorded).ForModel(isLegacy, EffectFunction.NotRepeated) : first,
        };
        return new McpFunction(journaled, tool, isLegacy);
    }

    protected override async ValueTask<object?> InvokeCoreAsync(AIFunctionArguments arguments, CancellationToken cancellationToken)
    {
        var given = new AIFunctionArguments(
            arguments.Where(argument => argument.Key != tool.KeyArgument).ToDictionary(StringComparer.Ordinal)
        );
        // The server's complaint would be recorded as the result, and the corrected call would then conflict with it.
        var missing = JsonSchema
            .At("required")
            .AsItems()
            .Select(name => name.AsString())
            .FirstOrDefault(name => name is not null && !given.ContainsKey(name));
        if (missing is not null)
        {
            return new ToolFailure(ReasonCode.ContractInvalid, $"The required argument '{missing}' is missing.");
        }

        var result = await base.InvokeCoreAsync(given, cancellationToken);
        return result is JsonElement recorded ? new McpResult(recorded).ForModel(isLegacy) : result;
    }

    private sealed class Call(PinnedServer server, ToolPin tool, string tenant) : AIFunction
    {
        public override string Name { get; } = McpFunctionName.Of(server.Name, tool.Name);

        public override string Description => tool.Definition.Description;

        public override JsonElement JsonSchema { get; } = OfferedSchema(tool);

        protected override async ValueTask<object?> InvokeCoreAsync(AIFunctionArguments arguments, CancellationToken cancellationToken) =>
            await server.CallAsync(tool, tenant, ToolArguments.Of(this, arguments), EffectScope.Current!.Key, cancellationToken);

        /// <summary>Hides the key argument, and adds the members that providers require of a tool without parameters.</summary>
        private static JsonElement OfferedSchema(ToolPin tool)
        {
            var schema = JsonObject.Create(tool.Definition.InputSchema)!;
            schema["type"] ??= "object";
            schema["properties"] ??= new JsonObject();
            if (tool.KeyArgument is { } key)
            {
                schema["properties"]!.AsObject().Remove(key);
                (schema["required"] as JsonArray)?.RemoveAll(name => name?.ToString() == key);
            }

            return JsonSerializer.SerializeToElement(schema, AgentJson.Options);
        }
    }
}
