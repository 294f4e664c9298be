using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>An entry of the operator's file: a tool of the MCP server, or an agent of the HTTP API.</summary>
internal sealed record ServedTool(string Name, string Description, RunPlan Plan)
{
    public const string Status = "run_status";
    public const string Cancel = "run_cancel";

    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(25);

    /// <summary>Whether the plan is a single step whose input is the arguments.</summary>
    public bool IsAgent { get; init; }

    /// <summary>The role that a caller needs. Null admits every authenticated caller.</summary>
    public MonitorRole? Role { get; init; }

    /// <summary>Prefixes of the ids of the questions that a caller may answer without the role <c>approver</c>.</summary>
    public IReadOnlyList<string> CallerAnswers { get; init; } = [];

    /// <summary>The names of the policies whose ballots a caller may see and answer when they go to people.</summary>
    public IReadOnlyList<string> CallerBallots { get; init; } = [];

    /// <summary>The names of the messages that a caller may send to its runs.</summary>
    public IReadOnlyList<string> Messages { get; init; } = [];

    /// <summary>Whether callers send turns to conversations instead of starting runs.</summary>
    public bool IsConversation { get; init; }

    /// <summary>Whether callers may send turns beside runs, and messages of every name.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Whether a conversation's key means the same conversation for all callers of a tenant.</summary>
    public bool SharedKeys { get; init; }

    /// <summary>Null unless the chat protocols are served.</summary>
    public ChatPointers? Chat { get; init; }

    /// <summary>Where the questions and ends of its runs over HTTP are reported.</summary>
    public NoticeReceiver? Webhook { get; init; }

    /// <summary>How long a call waits for the result. Null means the default for the kind of client.</summary>
    public TimeSpan? Wait { get; init; }

    public JsonElement? InputSchema { get; init; }
    public JsonElement? OutputSchema { get; init; }
    public IReadOnlyList<ArgumentBinding> Bindings { get; init; } = [];

    public bool Admits(Viewer viewer) => Role is not { } role || viewer.Is(role);

    /// <summary>A ballot names its policy with a version, such as <c>refund.3</c>.</summary>
    public bool Admits(BallotInfo ballot) => CallerBallots.Contains(ballot.Policy.Split('.')[0], StringComparer.Ordinal);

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

/// <summary>JSON pointers to the user's text in an agent's input, and to the reply in its output.</summary>
internal sealed record ChatPointers(string Text, string Reply);

/// <summary>Sets a member of a step's input to the argument at a JSON pointer.</summary>
internal sealed record ArgumentBinding(string Step, string Member, string Pointer);
