using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Mcp.Server;

/// <summary>A tool as the operator's file lists it.</summary>
internal sealed record ServedTool(string Name, string Description, RunPlan Plan)
{
    public const string Status = "run_status";
    public const string Cancel = "run_cancel";

    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(25);

    /// <summary>Whether the plan is a single step whose input is the arguments.</summary>
    public bool IsAgent { get; init; }

    /// <summary>The role that a caller needs.</summary>
    public MonitorRole Role { get; init; }

    /// <summary>How long a call waits for the result. Null means the default for the kind of client.</summary>
    public TimeSpan? Wait { get; init; }

    public JsonElement? InputSchema { get; init; }
    public JsonElement? OutputSchema { get; init; }
    public IReadOnlyList<ArgumentBinding> Bindings { get; init; } = [];

    /// <summary>Returns the plan for a call. Arguments become values in the inputs of steps, and nothing else.</summary>
    public RunPlan PlanFor(JsonElement arguments) =>
        Plan with
        {
            Steps = [.. Plan.Steps.Select(step => step with { Input = IsAgent ? arguments : InputOf(step, arguments) })],
        };

    private JsonElement InputOf(PlanStep step, JsonElement arguments)
    {
        var members = step.Input?.Deserialize<OrderedDictionary<string, JsonElement>>() ?? [];
        foreach (var binding in Bindings.Where(binding => binding.Step == step.Id))
        {
            if (JsonPointer.Find(arguments, binding.Pointer) is { } value)
                members[binding.Member] = value;
        }
        return JsonSerializer.SerializeToElement(members, ToolJson.Options);
    }
}

/// <summary>Sets a member of a step's input to the argument at a JSON pointer.</summary>
internal sealed record ArgumentBinding(string Step, string Member, string Pointer);
