using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>Reads and validates one tool of the operator's file.</summary>
internal static class ToolEntry
{
    public const string AnyCaller = "authenticated";

    public static readonly string[] Members =
    [
        "name",
        "description",
        "agentType",
        .. EntryPlan.StepMembers,
        "plan",
        "arguments",
        "inputSchema",
        "outputSchema",
        "role",
        .. EntryPlan.PlanMembers,
        "waitMs",
        "fairnessKey",
        "priority",
        "callerAnswers",
        "callerApprovals",
        "callerBallots",
        "claims",
        "messages",
        "states",
        "conversation",
        "sharedKeys",
        "chat",
        "webhook",
    ];

    private static readonly JsonElement NoArguments = ToolJson.Of(new { type = "object", additionalProperties = false });
    private static readonly OrderedDictionary<string, MonitorRole?> Roles = new(
        [.. MonitorRoles.All.Select(role => new KeyValuePair<string, MonitorRole?>(MonitorRoles.NameOf(role), role)), new(AnyCaller, null)],
        StringComparer.Ordinal
    );

    private static readonly OrderedDictionary<string, RunPriority?> Priorities = new(
        Enum.GetValues<RunPriority>().Order().Select(priority => KeyValuePair.Create(EnumNames.Of(priority), (RunPriority?)priority)),
        StringComparer.Ordinal
    );

    /// <summary>Returns null if the tool has no valid plan.</summary>
    public static ServedTool? Read(StrictObject entry, List<Problem> problems)
    {
        var (name, description) = (entry.RequiredText("name"), entry.RequiredText("description"));
        if (entry.Json("name") is { ValueKind: JsonValueKind.String } && !IsName(name))
            entry.Fault("name", "must have 1 to 64 of the characters a-z A-Z 0-9 _ -");
        if (name is ServedTool.Status or ServedTool.Cancel)
            entry.Fault("name", $"is '{name}', which is reserved");
        if (entry.Json("description") is { ValueKind: JsonValueKind.String } && string.IsNullOrWhiteSpace(description))
            entry.Fault("description", "must tell a model what the tool does");
        var role = entry.Word("role", MonitorRole.Operator, Roles);
        var waitMs = entry.Json("waitMs") is null ? (int?)null : entry.Whole("waitMs", 0);
        if (waitMs < 0 || waitMs > ServedTool.LongestWait.TotalMilliseconds)
            entry.Fault("waitMs", $"must be from 0 to {ServedTool.LongestWait.TotalMilliseconds}");
        if (entry.Json("outputSchema") is { ValueKind: not JsonValueKind.Object })
            entry.Fault("outputSchema", "must be a JSON Schema, which is an object");
        var input = entry.Json("inputSchema");
        foreach (var (path, rule) in input is { } schema ? SchemaConstraints.Faults(schema) : [])
            entry.Fault($"inputSchema{path}", rule);

        var isAgent = entry.Json("agentType") is not null;
        if (isAgent == entry.Json("plan") is not null)
        {
            entry.Fault("agentType", isAgent ? "and plan exclude each other" : "is missing: a tool needs agentType or plan");
            return null;
        }
        foreach (var misplaced in (isAgent ? ["arguments"] : EntryPlan.StepMembers).Where(member => entry.Json(member) is not null))
            entry.Fault(misplaced, isAgent ? "applies only to a plan" : "applies only to agentType");
        if (EntryPlan.Read(entry, IsName(name) ? name : "tool", entry.Json("agentType"), problems) is not { } plan)
            return null;
        var tool = new ServedTool(name, description, plan)
        {
            IsAgent = isAgent,
            Role = role,
            FairnessKey = FairnessSource.Read(entry, isChat: entry.Json("chat") is not null),
            Priority = entry.Word("priority", absent: null, Priorities),
            Wait = waitMs is { } milliseconds ? TimeSpan.FromMilliseconds(milliseconds) : null,
            InputSchema = isAgent ? input : input ?? NoArguments,
            OutputSchema = entry.Json("outputSchema"),
            Bindings = isAgent ? [] : Bindings(entry, plan, input ?? NoArguments),
        };
        return WithHttpMembers(tool, entry);
    }

    private static ServedTool WithHttpMembers(ServedTool tool, StrictObject entry)
    {
        var chat = ChatEntry.Read(entry);
        tool = tool with
        {
            CallerAnswers = entry.Texts("callerAnswers"),
            CallerBallots = entry.Texts("callerBallots"),
            Messages = entry.Texts("messages"),
            States = entry.Texts("states"),
            IsConversation = entry.Flag("conversation") || chat is not null,
            SharedKeys = entry.Flag("sharedKeys"),
            Chat = chat,
            CallerApprovals = entry.Texts("callerApprovals"),
            Claims = entry.Texts("claims"),
            Webhook = WebhookEntry.Read(entry),
        };
        if (tool.Messages.Any(name => !IsName(name) || name.Any(char.IsAsciiLetterUpper)))
            entry.Fault("messages", "must list names of 1 to 64 of the characters a-z 0-9 _ -");
        if (tool.States.Any(name => name != ServedTool.AllStates && (string.IsNullOrWhiteSpace(name) || name.Contains('*'))))
            entry.Fault("states", "must list whole names, or \"*\" for all");
        if (tool.CallerBallots.Any(name => !IsName(name) || name.Any(char.IsAsciiLetterUpper)))
            entry.Fault("callerBallots", "must list the names of policies, without their versions");
        if (tool is { IsConversation: true, IsAgent: false })
            entry.Fault(chat is null ? "conversation" : "chat", "applies only to agentType");
        if (tool is { SharedKeys: true, IsConversation: false })
            entry.Fault("sharedKeys", "applies only to a conversation");
        return tool;
    }

    private static bool IsName(string name) =>
        name.Length is >= 1 and <= 64 && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-');

    private static List<ArgumentBinding> Bindings(StrictObject entry, RunPlan plan, JsonElement schema)
    {
        const string Form = """must be an object such as { "STEP": { "MEMBER": "/ARGUMENT" } }""";
        var bindings = new List<ArgumentBinding>();
        var known = schema.At("properties").AsMembers().Select(property => property.Name).ToList();
        var steps = entry.Json("arguments") ?? ToolJson.Of(new { });
        if (steps.ValueKind != JsonValueKind.Object || steps.AsMembers().Any(step => step.Value.ValueKind != JsonValueKind.Object))
        {
            entry.Fault("arguments", Form);
            return bindings;
        }
        foreach (var (id, member) in steps.AsMembers().SelectMany(step => step.Value.AsMembers().Select(member => (step.Name, member))))
        {
            var (step, pointer) = (plan.Steps.FirstOrDefault(step => step.Id == id), member.Value.AsString());
            var fault =
                step is null ? $"names no step of the plan{Nearest.Hint(id, plan.Steps.Select(one => one.Id))}"
                : step.InputFrom?.ContainsKey(member.Name) is true ? "is also set by the step's inputFrom"
                : pointer is null || JsonPointer.Fault(pointer) is not null ? "must be a JSON pointer into the arguments, such as \"/text\""
                : ArgumentOf(pointer) is { } argument && !known.Contains(argument)
                    ? $"reads '{argument}', which is not a property of inputSchema{Nearest.Hint(argument, known)}"
                : null;
            if (fault is not null)
                entry.Fault($"arguments.{id}.{member.Name}", fault);
            bindings.Add(new ArgumentBinding(id, member.Name, pointer ?? ""));
        }
        foreach (var unused in known.Where(name => !bindings.Exists(binding => (ArgumentOf(binding.Pointer) ?? name) == name)))
            entry.Fault($"inputSchema.properties.{unused}", "reaches no step: add it to arguments");
        return bindings;
    }

    /// <summary>Returns the argument that a pointer reads, or null if it reads all of them.</summary>
    private static string? ArgumentOf(string pointer) => pointer is ['/', ..] ? JsonPointer.Tokens(pointer)[0] : null;
}
