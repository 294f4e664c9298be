using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>An entry of the operator's file: a tool of the MCP server, or an agent of the HTTP API.</summary>
internal sealed record ServedTool(string Name, string Description, RunPlan Plan)
{
    public const string Status = "run_status";
    public const string Cancel = "run_cancel";
    public const string AllStates = "*";

    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(25);

    /// <summary>Whether the plan is a single step whose input is the arguments.</summary>
    public bool IsAgent { get; init; }

    /// <summary>The role that a caller needs. Null admits every authenticated caller.</summary>
    public MonitorRole? Role { get; init; }

    /// <summary>Null if the entry does not say. Each caller then has its own key, and schedules have none.</summary>
    public FairnessSource? FairnessKey { get; init; }

    public RunPriority? Priority { get; init; }

    /// <summary>Prefixes of the ids of the questions that a caller may answer without the role <c>approver</c>.</summary>
    public IReadOnlyList<string> CallerAnswers { get; init; } = [];

    /// <summary>The tools whose approvals a caller may answer without the role <c>approver</c>.</summary>
    public IReadOnlyList<string> CallerApprovals { get; init; } = [];

    /// <summary>The claims of a caller that its runs get.</summary>
    public IReadOnlyList<string> Claims { get; init; } = [];

    /// <summary>The names of the policies whose ballots a caller may see and answer when they go to people.</summary>
    public IReadOnlyList<string> CallerBallots { get; init; } = [];

    /// <summary>The names of the messages that a caller may send to its runs.</summary>
    public IReadOnlyList<string> Messages { get; init; } = [];

    /// <summary>The names of the values that a caller may read when its runs show them, or <see cref="AllStates"/>.</summary>
    public IReadOnlyList<string> States { get; init; } = [];

    /// <summary>Whether callers send turns to conversations instead of starting runs.</summary>
    public bool IsConversation { get; init; }

    /// <summary>Whether callers may send turns beside runs, and messages of every name.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Whether a conversation's key means the same conversation for all callers of a tenant.</summary>
    public bool SharedKeys { get; init; }

    /// <summary>Null unless the chat protocols are served.</summary>
    public ChatEntry? Chat { get; init; }

    /// <summary>Where the questions and ends of its runs over HTTP are reported.</summary>
    public NoticeReceiver? Webhook { get; init; }

    /// <summary>How long a call waits for the result. Null means the default for the kind of client.</summary>
    public TimeSpan? Wait { get; init; }

    public JsonElement? InputSchema { get; init; }
    public JsonElement? OutputSchema { get; init; }
    public IReadOnlyList<ArgumentBinding> Bindings { get; init; } = [];

    public bool Admits(Viewer viewer) => Role is not { } role || viewer.Is(role);

    /// <summary>Whether every caller may answer a question. The subject of an approval names its tool.</summary>
    public bool Opens(string questionId, JsonElement? subject) =>
        CallerAnswers.Any(prefix => questionId.StartsWith(prefix, StringComparison.Ordinal))
        || (IsApproval(questionId) && CallerApprovals.Contains(subject?.At("tool").AsString(), StringComparer.Ordinal));

    public static bool IsApproval(string questionId) => questionId.StartsWith("approval:", StringComparison.Ordinal);

    public bool Shows(string state) => States.Any(name => name == state || name == AllStates);

    /// <summary>A ballot names its policy with a version, such as <c>refund.3</c>.</summary>
    public bool Admits(BallotInfo ballot) => CallerBallots.Contains(ballot.Policy.Split('.')[0], StringComparer.Ordinal);

    /// <summary>Returns the plan for a call. Arguments become values in the inputs of steps, and nothing else.</summary>
    /// <param name="arguments">A valid input.</param>
    /// <param name="agentInputs">The input schemas that the agents have announced, by step id.</param>
    public RunPlan PlanFor(JsonElement arguments, IReadOnlyDictionary<string, JsonElement?> agentInputs) =>
        Plan with
        {
            Steps = [.. Plan.Steps.Select(step => step with { Input = InputOf(step, arguments, agentInputs.GetValueOrDefault(step.Id)) })],
        };

    /// <summary>Writes out the defaults that the host needs: those in the names of locks, and all for an agent's decision.</summary>
    private JsonElement InputOf(PlanStep step, JsonElement arguments, JsonElement? agentInput)
    {
        List<string> named =
        [
            .. (step.Locks ?? [])
                .Concat(step.Records ?? [])
                .SelectMany(LockNames.Pointers)
                .Where(pointer => step.InputFrom?.ContainsKey(JsonPointer.Tokens(pointer)[0]) is not true),
        ];
        var input = IsAgent
            ? SchemaDefaults.At(arguments, InputSchema, named)
            : Bound(step, SchemaDefaults.At(arguments, InputSchema, named.SelectMany(pointer => ArgumentsAt(step, pointer))));
        return IsAgent && step.Decision is not null ? SchemaDefaults.All(input, agentInput) : SchemaDefaults.At(input, agentInput, named);
    }

    /// <summary>Translates a pointer into a step's input to one into the arguments, unless the plan has a value there.</summary>
    private IEnumerable<string> ArgumentsAt(PlanStep step, string pointer) =>
        from binding in Bindings
        let member = JsonPointer.Append("", binding.Member)
        where binding.Step == step.Id && $"{pointer}/".StartsWith($"{member}/", StringComparison.Ordinal)
        where step.Input is not { } written || JsonPointer.Find(written, pointer) is null
        select binding.Pointer + pointer[member.Length..];

    private JsonElement Bound(PlanStep step, JsonElement arguments)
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
