using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>How this process runs one agent type.</summary>
public sealed class AgentOptions
{
    /// <summary>Attempts of this type that run in this process at the same time, 1 to 1,000.</summary>
    public int Concurrency { get; set; } = 8;

    /// <summary>
    /// For agents that are fast (well under a second) and touch nothing outside: the agent runs inside the message's own transaction, without
    /// claim and lease. It cannot be cancelled one by one and its progress reports are dropped.
    /// </summary>
    public bool Inline { get; set; }

    /// <summary>Name and major version of input and output, for example <c>refund.v1</c>. Null: the agent type followed by <c>.v1</c>.</summary>
    public string? Contract { get; set; }

    /// <summary>
    /// Exceptions of unknown kind count as transient, so the step's retry policy applies. Off, because an unknown failure of an agent with outside
    /// effects must not be repeated blindly.
    /// </summary>
    public bool RetryUnknown { get; set; }

    /// <summary>
    /// Names the logic: change it when the agent's code or prompts change what effects a step makes or in which order. A step that has begun with another definition
    /// stops with VERSION_SKEW instead of going on with logic it was not begun with. Null: the contract. 1 to 100 characters.
    /// </summary>
    public string? Definition { get; set; }

    /// <summary>Older definitions whose half-done steps this one can go on with.</summary>
    public IList<string> ContinuesFrom { get; } = [];

    /// <summary>
    /// How long a step that waits for a run it has called keeps its place and its memory before it begins again later. Null: a second, while another place is free.
    /// 0 to 1 day; the attempt's own time goes on.
    /// </summary>
    public TimeSpan? WaitInPlace { get; set; }

    /// <summary>
    /// How far the trees may grow in which its steps call runs, before a person is asked: <c>agent.Calls = new() { Runs = 200 }</c>. The largest word counts of this one, the
    /// tree's first plan and the host, up to the host's ceiling. Null: as these two have it.
    /// </summary>
    public CallLimits? Calls { get; set; }

    /// <summary>
    /// Keeps what the agent asks models, up to 64 KB a call, with the run's journal: whoever may read payloads sees it in the monitor. Off, because a prompt may say more
    /// than the run's input. Answers are kept in any case.
    /// </summary>
    public bool KeepPrompts { get; set; }

    /// <summary>
    /// Checks the data annotations of every object inside a step's input, and refuses null in collections that do not declare it. Off: only the
    /// annotations of the input's own members are checked.
    /// </summary>
    public bool ValidateNestedInput { get; set; }

    /// <summary>Signs the votes of an <see cref="IVoter"/>, where a ballot's tier asks for signatures. Null: unsigned.</summary>
    public VotingKey? VotingKey { get; set; }

    /// <summary>Messages the broker hands over in advance, 1 to 1,000. Null: as many as <see cref="Concurrency"/>; without a broker 256 at least.</summary>
    public int? PrefetchCount { get; set; }

    /// <summary>Who answers for it: a team, 1 to 200 characters. People can stop all that belongs to one owner. Null: nobody has said so, and lists mark it.</summary>
    public string? Owner { get; set; }

    /// <summary>Where its owner is reached, 1 to 200 characters.</summary>
    public string? Contact { get; set; }

    /// <summary>What it is for, for people to read: 1 to 500 characters.</summary>
    public string? Purpose { get; set; }

    /// <summary>What it may do outside, for people to read: up to 100 tools by their names. Others are not refused.</summary>
    public IDictionary<string, EffectClass> Tools { get; } = new Dictionary<string, EffectClass>(StringComparer.Ordinal);
}
