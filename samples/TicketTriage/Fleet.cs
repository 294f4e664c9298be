using TicketTriage.Agents;
using TicketTriage.Running;

namespace TicketTriage;

/// <summary>The agent types of this program. Any process may run all of them, or a container each.</summary>
public static class Fleet
{
    private static readonly Dictionary<string, Action<IServiceCollection>> Types = new(StringComparer.Ordinal)
    {
        ["triage"] = services => services.AddAgent<TriageAgent>(TriageAgent.Contract, AsksModel),
        ["policy"] = services => services.AddAgent<PolicyAgent>(PolicyAgent.Contract, OnlyComputes),
        ["fraud"] = services => services.AddAgent<FraudAgent>(FraudAgent.Contract, AsksModel),
        ["mood"] = services => services.AddAgent<MoodAgent>(MoodAgent.Contract, AsksModel),
        ["decide"] = services => services.AddAgent<DecideAgent>(DecideAgent.Contract, OnlyComputes),
        ["hold"] = services => services.AddAgent<HoldAgent>(HoldAgent.Contract, HasEffects),
        ["refund"] = services => services.AddAgent<RefundAgent>(RefundAgent.Contract, HasEffects),
        ["reply"] = services => services.AddAgent<ReplyAgent>(ReplyAgent.Contract, HasEffects),
    };

    /// <summary>In the order of the plan.</summary>
    public static IReadOnlyCollection<string> AgentTypes => Types.Keys;

    /// <summary>The agent types that ask a model.</summary>
    public static IReadOnlyCollection<string> ModelAgentTypes { get; } = ["triage", "fraud", "mood"];

    /// <summary>Adds the named agent types to this process.</summary>
    public static void AddTo(IServiceCollection services, IEnumerable<string> agentTypes)
    {
        foreach (var type in agentTypes)
        {
            Types[type](services);
        }
    }

    /// <summary>Waits until the host has heard of these agent types: it refuses plans that name unknown ones.</summary>
    public static Task WaitAsync(RunClient client, IEnumerable<string> agentTypes, CancellationToken cancellationToken) =>
        Servers.WaitAsync(
            "agents",
            async stop =>
            {
                var missing = agentTypes.Except(await client.GetAgentTypesAsync(stop)).ToList();
                if (missing.Count > 0)
                {
                    throw new InvalidOperationException($"no worker has announced {string.Join(", ", missing)} yet.");
                }
            },
            cancellationToken
        );

    // Agents that only compute run inside the message's own transaction; the others claim their work and hold nothing while they wait.
    private static void OnlyComputes(AgentOptions agent) => agent.Inline = true;

    // The monitor then shows the whole conversation, not only the model's answers. The default number of slots would swamp a local model.
    private static void AsksModel(AgentOptions agent) => (agent.KeepPrompts, agent.Concurrency) = (true, 8);

    // A ledger writes one line at a time, so more slots would only leave more calls unfinished in a crash.
    private static void HasEffects(AgentOptions agent) => agent.Concurrency = 8;
}
