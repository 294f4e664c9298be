using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Mcp;

/// <summary>Calls pinned MCP tools through a step's journal.</summary>
public static class McpAgentContextExtensions
{
    /// <summary>
    /// Returns the server's pinned tools as journaled functions for a model, named <c>SERVER_TOOL</c>. Their descriptions and schemas come from the lock
    /// file, so the server is not contacted before a call.
    /// </summary>
    /// <param name="context">The step's context.</param>
    /// <param name="server">The server.</param>
    /// <param name="decision">For tools with a <c>tier</c>: allows one call, with the arguments that were decided.</param>
    public static IReadOnlyList<AIFunction> McpTools(this AgentContext context, PinnedServer server, DecisionToken? decision = null)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(server);
        return [.. server.Pin.Included.Select(tool => McpFunction.Of(context, server, tool, approval: null, decision))];
    }

    /// <summary>Returns one pinned tool as a journaled function for a model.</summary>
    /// <param name="context">The step's context.</param>
    /// <param name="server">The server.</param>
    /// <param name="tool">The tool's name at the server.</param>
    /// <param name="decision">For a tool with a <c>tier</c>: allows one call, with the arguments that were decided.</param>
    /// <exception cref="PermanentFailure">The tool is not pinned, or is excluded.</exception>
    public static AIFunction McpTool(this AgentContext context, PinnedServer server, string tool, DecisionToken? decision = null) =>
        context.McpTool(server, tool, approval: null, decision);

#pragma warning disable RS0026 // The fourth parameter is required, and decides between the overloads.
    /// <summary>Returns one pinned tool as a journaled function for a model, some of whose calls a person must approve.</summary>
    /// <param name="context">The step's context.</param>
    /// <param name="server">The server.</param>
    /// <param name="tool">The tool's name at the server.</param>
    /// <param name="approval">Which calls need approval, and whose; null for none. A call that omits an argument of the predicate always needs it.</param>
    /// <param name="decision">For a tool with a <c>tier</c>: allows one call, with the arguments that were decided.</param>
    /// <exception cref="PermanentFailure">The tool is not pinned, or is excluded.</exception>
    /// <exception cref="ArgumentException">The approval is invalid, or names an argument that the tool lacks.</exception>
    public static AIFunction McpTool(
        this AgentContext context,
        PinnedServer server,
        string tool,
        ToolApproval? approval,
        DecisionToken? decision = null
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        return McpFunction.Of(context, server, Find(server, tool), approval, decision);
    }
#pragma warning restore RS0026

    /// <summary>Calls a pinned tool without a model, or replays its recorded result.</summary>
    /// <param name="context">The step's context.</param>
    /// <param name="server">The server.</param>
    /// <param name="tool">The tool's name at the server.</param>
    /// <param name="arguments">An object, whose property names become camelCase; or a dictionary or <see cref="JsonElement"/>, whose names are kept.</param>
    /// <param name="repetition">Tells equal calls apart, such as the rounds of a poll. A tool with a <c>scope</c> has no repetitions.</param>
    /// <param name="decision">Required for a tool with a <c>tier</c>.</param>
    /// <exception cref="EffectFailure">The tool has changed since it was pinned (ADMISSION_DENIED), or the call failed and no further retry is allowed.</exception>
    /// <exception cref="PermanentFailure">The tool is not pinned, or is excluded.</exception>
    /// <exception cref="InputRequiredException">The call is in doubt, and a person must resolve it. Let the exception propagate.</exception>
    public static async Task<McpResult> CallMcpAsync(
        this AgentContext context,
        PinnedServer server,
        string tool,
        object? arguments = null,
        int repetition = 0,
        DecisionToken? decision = null
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentOutOfRangeException.ThrowIfNegative(repetition);
        var pin = Find(server, tool);
        var json = StoredValue.Write(arguments ?? new object(), $"The input of the tool '{tool}'", context.WarnOrRefuse);
        if (json.ValueKind != JsonValueKind.Object)
        {
            throw new ArgumentException($"The arguments of '{tool}' must be an object.", nameof(arguments));
        }

        if (pin.KeyArgument is { } key && json.TryGetProperty(key, out _))
        {
            throw new ArgumentException($"Leave out the argument '{key}' of '{tool}': it receives the idempotency key.", nameof(arguments));
        }

        if (repetition > 0 && pin.Scope.Count > 0)
        {
            throw new ArgumentException(
                $"Calls of '{tool}' are told apart by their scope, so they cannot be repeated.",
                nameof(repetition)
            );
        }

        var session = context.Session;
        var intent = session.Intent(server.EffectOf(pin), json, decision) with
        {
            TargetCheck = token => server.CheckAsync(pin, context.Tenant, token),
            Rules = McpResult.RulesOf(pin),
        };
        intent = pin.Scope.Count == 0 ? session.KeyedByArguments(intent, repetition) : intent;
        var mayRepeat =
            session.Policy.HasHistory && (pin.Class == EffectClass.Pure ? !session.Defaults.RepeatsReads : pin.ErrorMeansNotDone);
        intent = mayRepeat ? session.FactGate.Admit(intent) : intent;
        return new McpResult(
            await (
                mayRepeat
                    ? session.ScheduleAsync(
                        intent.Request,
                        added => session.RepeatedCalls.AllocateDirect(added, intent),
                        RequestAsync,
                        CancellationToken.None
                    )
                    : session.PerformAsync(intent, CallAsync, probe: null, notes: null)
            )
        );

        async Task<JsonElement> RequestAsync(PendingCall pending)
        {
            var requested = session.AsRequested(intent, pending.Request);
            var result = await session.RequestAsync(requested, CallAsync, probe: null, notes: null);
            if (session.Defaults.JudgesRepeatedMcpWrites)
            {
                session.Repeated.Received(session.Repeated.Numbered(requested), pending);
            }

            return result;
        }

        Task<JsonElement> CallAsync(string effectKey, CancellationToken token) =>
            server.CallAsync(pin, context.Tenant, json, effectKey, token);
    }

    private static ToolPin Find(PinnedServer server, string tool)
    {
        ArgumentNullException.ThrowIfNull(server);
        ArgumentNullException.ThrowIfNull(tool);
        return server.Pin.Find(tool) switch
        {
            { IsExcluded: false } pin => pin,
            null => throw EffectScope.Nested(
                new PermanentFailure(
                    $"Tool '{tool}' of MCP server '{server.Name}' is not pinned{Nearest.Hint(tool, server.Pin.Included.Select(one => one.Name))}. If it is new, review it with `{PrintedCommand.Of("mcp pin", server.Name)}`.",
                    ReasonCode.AdmissionDenied
                )
            ),
            _ => throw EffectScope.Nested(
                new PermanentFailure(
                    $"Tool '{tool}' of MCP server '{server.Name}' is excluded in the lock file.",
                    ReasonCode.AdmissionDenied
                )
            ),
        };
    }
}
