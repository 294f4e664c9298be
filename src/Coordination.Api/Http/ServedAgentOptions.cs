using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>How the HTTP API serves an agent. The members are those of an entry in the tools file.</summary>
public sealed class ServedAgentOptions
{
    /// <summary>The name in the routes. Default: the agent type.</summary>
    public string? Name { get; set; }

    /// <summary>What the agent does, for its callers.</summary>
    public string? Description { get; set; }

    /// <summary>The role that a caller needs. Null admits every user who passes <see cref="CoordinationApiOptions.Policy"/>.</summary>
    public MonitorRole? Role { get; set; }

    /// <summary>Where a run's <see cref="SubmitOptions.FairnessKey"/> comes from: <c>caller</c>, which is the default, <c>tenant</c>, <c>claim:NAME</c> or <c>label:NAME</c>.</summary>
    public string? FairnessKey { get; set; }

    /// <summary>As <see cref="SubmitOptions.Priority"/>.</summary>
    public RunPriority? Priority { get; set; }

    /// <summary>Prefixes of the ids of the questions that a caller may answer in its own runs. An approver may answer all of an agent's questions.</summary>
    public IList<string> CallerAnswers { get; } = [];

    /// <summary>The tools whose approvals a caller may answer in its own runs.</summary>
    public IList<string> CallerApprovals { get; } = [];

    /// <summary>The claims of a caller that the agent gets beside its subject.</summary>
    public IList<string> Claims { get; } = [];

    /// <summary>The names of the policies whose ballots a caller may see and answer in its own runs. The caller then decides in place of an approver.</summary>
    public IList<string> CallerBallots { get; } = [];

    /// <summary>The names of the messages that a caller may send to its own runs.</summary>
    public IList<string> Messages { get; } = [];

    /// <summary>The names of the values that a caller may read when its own runs show them. <c>*</c> stands for all.</summary>
    public IList<string> States { get; } = [];

    /// <summary>Whether callers send turns to conversations instead of starting runs. <see cref="Chat"/> implies it.</summary>
    public bool Conversation { get; set; }

    /// <summary>Lets every caller of a tenant read, continue and delete a conversation by its key. Set it only for trusted backends.</summary>
    public bool SharedKeys { get; set; }

    /// <summary>Serves the AI SDK's UI stream and A2A. The JSON pointers name the user's text in the input and the reply in the output: <c>("/prompt", "/text")</c>.</summary>
    public (string Text, string Reply)? Chat { get; set; }

    /// <summary>What a chat page may send and see besides text.</summary>
    public ChatPageOptions ChatPage { get; } = new();

    /// <summary>The budget of each run or turn.</summary>
    public RunBudget? Budget { get; set; }

    /// <summary>How long each run or turn may take.</summary>
    public TimeSpan? Deadline { get; set; }

    /// <summary>As <see cref="RunPlan.Calls"/>.</summary>
    public CallLimits? Calls { get; set; }

    /// <summary>The locks that the agent holds. <c>{/id}</c> in a name stands for the member <c>id</c> of the caller's input.</summary>
    public IList<string> Locks { get; } = [];

    /// <summary>The shared records that the agent reads and may change, named like <see cref="Locks"/>.</summary>
    public IList<string> Records { get; } = [];

    /// <summary>How long the agent may hold its locks.</summary>
    public TimeSpan? Hold { get; set; }

    /// <summary>As <see cref="PlanStep.Retry"/>.</summary>
    public RetryPolicy? Retry { get; set; }

    /// <summary>How long one attempt may take.</summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>The ballot that must authorize the caller's input before the agent starts.</summary>
    public DecisionPlan? Decision { get; set; }

    /// <summary>Where the questions and ends of its runs are posted, and a file with the Standard Webhooks secret that signs them.</summary>
    public (Uri Url, string SecretFile)? Webhook { get; set; }

    internal JsonElement EntryOf(AgentContract agent) =>
        ToolJson.Of(
            new
            {
                name = Name ?? agent.AgentType,
                description = Description ?? $"The agent {agent.AgentType}.",
                agent.AgentType,
                contract = agent.Name,
                role = Role is { } role ? MonitorRoles.NameOf(role) : ToolEntry.AnyCaller,
                FairnessKey,
                priority = Priority is { } priority ? EnumNames.Of(priority) : null,
                CallerAnswers,
                CallerApprovals,
                CallerBallots,
                Claims,
                Messages,
                States,
                Conversation,
                SharedKeys,
                chat = Chat is { } chat ? ChatPage.EntryOf(chat.Text, chat.Reply) : null,
                webhook = Webhook is { } hook ? new { hook.Url, hook.SecretFile } : null,
                Budget,
                deadlineMs = (long?)Deadline?.TotalMilliseconds,
                Calls,
                locks = Locks.Count > 0 ? Locks : null,
                records = Records.Count > 0 ? Records : null,
                holdMs = (long?)Hold?.TotalMilliseconds,
                Retry,
                timeoutMs = (long?)Timeout?.TotalMilliseconds,
                Decision,
            }
        );
}
