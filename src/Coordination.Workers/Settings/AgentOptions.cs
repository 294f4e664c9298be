using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>How this process runs one agent type.</summary>
public sealed class AgentOptions
{
    private int? concurrency;
    private bool? strictReplay;

    /// <summary>
    /// The number of slots: how many attempts of this type this process executes concurrently, 1 to 1,000. The default is 64 for an agent that is registered by
    /// a contract, or 256 under the defaults 0.7, and 8 for one that is registered by name or is <see cref="Inline"/>.
    /// </summary>
    public int Concurrency
    {
        get =>
            concurrency
            ?? (
                !IsTyped || Inline ? 8
                : DefaultsOfProcess()?.ServesCrowds is true ? 256
                : 64
            );
        set => concurrency = value;
    }

    /// <summary>Returns null until the program has chosen its defaults, which it may do after it has added the agent.</summary>
    internal Func<ReleaseDefaults?> DefaultsOfProcess { get; set; } = () => null;

    /// <summary>Whether the agent is registered by an <see cref="Contracts.AgentContract"/>.</summary>
    internal bool IsTyped { get; init; }

    /// <summary>
    /// Runs the agent inside the message's transaction, without a claim or a lease. Use it for agents that are fast (well under a second) and make no
    /// external calls. Its attempts cannot be cancelled individually, and its progress reports are dropped. A turn of a conversation never runs inline.
    /// </summary>
    public bool Inline { get; set; }

    /// <summary>Name and major version of input and output, for example <c>refund.v1</c>. Null: the agent type followed by <c>.v1</c>.</summary>
    public string? Contract { get; set; }

    /// <summary>
    /// Treats exceptions of unknown types as transient, so that the step's retry policy applies. Off by default, because an agent with side effects
    /// must not be retried blindly after an unknown failure.
    /// </summary>
    public bool RetryUnknown { get; set; }

    /// <summary>
    /// The version of the agent's logic. Change it when code or prompts change which effects a step makes, or their order. A step that another definition has
    /// started waits for a compatible worker, unless <c>ContinuesFrom</c> lists that definition. 1 to 100 characters; null uses the contract.
    /// </summary>
    public string? Definition { get; set; }

    /// <summary>Older definitions whose unfinished steps this one can complete, and older contracts whose steps it can compensate.</summary>
    public IList<string> ContinuesFrom { get; } = [];

    /// <summary>
    /// Holds a resumed step before it acts whenever its replay differs from its history. If it is off, a step is held only on evidence that the difference is harmful;
    /// otherwise it goes on, logs a warning and marks its run. It is on for an agent that is registered by a contract, for every agent under
    /// <c>builder.AddCoordination()</c>, and for every step that began under the defaults 0.6.
    /// </summary>
    public bool StrictReplay
    {
        get => ChosenStrictReplay ?? false;
        set => strictReplay = value;
    }

    /// <summary>Null if each step's defaults decide.</summary>
    internal bool? ChosenStrictReplay => strictReplay ?? StrictReplayOfProcess ?? (IsTyped ? true : null);

    /// <summary>What <c>builder.AddCoordination()</c> has chosen for all agents; null in a program without that call.</summary>
    internal bool? StrictReplayOfProcess { get; set; }

    /// <summary>
    /// Gives a resumed step its recorded model answers although its prompts or its model have changed, so that editing a prompt holds no step and voids no approval.
    /// Later model calls use the new prompt. Off by default, because a new prompt may be meant to stop what the old one has decided.
    /// </summary>
    public bool KeepModelAnswers { get; set; }

    /// <summary>
    /// Sends the response format of <c>Ask&lt;T&gt;</c> also in iterations that offer tools. That can save a call with a provider that supports both together,
    /// such as OpenAI. Off by default, because a model on llama.cpp, vLLM or Ollama then cannot call a tool. A step keeps the form that it began with.
    /// </summary>
    public bool ResponseFormatWithTools { get; set; }

    /// <summary>
    /// How long a step that waits for a child run or a message keeps its slot and its memory before it is suspended. If null, one second, provided that another
    /// slot is free. 0 to 1 day; the attempt's timeout keeps running.
    /// </summary>
    public TimeSpan? WaitInPlace { get; set; }

    /// <summary>
    /// How far a tree of child runs may grow through this agent's steps before a person must approve more: <c>agent.Calls = new() { Runs = 200 }</c>.
    /// The highest of the agent's, the root plan's and the host's limits applies, up to the host's ceiling. If null, only the other two count.
    /// </summary>
    public CallLimits? Calls { get; set; }

    /// <summary>
    /// Stores the agent's prompts in the run's journal: each message once, and up to 1 MB of new messages per call. Users who may read payloads
    /// see them in the monitor. Off by default, because a prompt may reveal more than the run's input.
    /// It also stores the arguments of reads. The model's responses are always stored.
    /// Each turn of a conversation is a run, and stores the history in its prompt again.
    /// </summary>
    public bool KeepPrompts { get; set; }

    /// <summary>
    /// Adds prompts, model responses, and tools' arguments and results to the agent's spans, where every user of the trace viewer can read them. Off by
    /// default. It never applies to votes.
    /// </summary>
    public bool TraceContent { get; set; }

    /// <summary>
    /// Checks the data annotations of every object inside a step's input, and refuses null in collections that do not declare it. Off: only the
    /// annotations of the input's own members are checked. Unless you set it, it is on for a step that began under the defaults 0.6.
    /// </summary>
    public bool ValidateNestedInput
    {
        get => ChosenNestedValidation ?? false;
        set => ChosenNestedValidation = value;
    }

    /// <summary>Null if each step's defaults decide.</summary>
    internal bool? ChosenNestedValidation { get; private set; }

    /// <summary>
    /// Lets the agent's models use only tools that have <see cref="EffectTool.Requires"/> or an approval, or are listed in <see cref="Unguarded"/>. A step
    /// that offers any other tool fails with ADMISSION_DENIED. A worker whose agent is not contained leaves the steps of this one alone.
    /// </summary>
    public bool Contained { get; set; }

    /// <summary>The tools that a <see cref="Contained"/> agent's models may call with any arguments, by the names that the models see.</summary>
    public IList<string> Unguarded { get; } = [];

    internal IReadOnlyCollection<string>? UnguardedIfContained => Contained ? [.. Unguarded] : null;

    /// <summary>Signs the votes of an <see cref="IVoter"/>, for ballots whose tier requires signatures. If null, votes are unsigned.</summary>
    public VotingKey? VotingKey { get; set; }

    /// <summary>How many messages the broker delivers in advance, 1 to 1,000. If null, <see cref="Concurrency"/>; without a broker at least 256.</summary>
    public int? PrefetchCount { get; set; }

    /// <summary>The responsible team, 1 to 200 characters. Operators can stop all agents of one owner. Lists mark an agent without an owner.</summary>
    public string? Owner { get; set; }

    /// <summary>How to reach the owner, 1 to 200 characters.</summary>
    public string? Contact { get; set; }

    /// <summary>What the agent is for, for people to read: 1 to 500 characters.</summary>
    public string? Purpose { get; set; }

    /// <summary>
    /// Documents the agent's side effects: up to 100 tools by name. The worker does not refuse effects that are not listed. A model's function that is
    /// listed as <see cref="EffectClass.Pure"/> needs no wrapper, and then runs again in every replay.
    /// </summary>
    public IDictionary<string, EffectClass> Tools { get; } = new Dictionary<string, EffectClass>(StringComparer.Ordinal);

    /// <summary>Whether the agent has declared that a replay may run a model's function with this name again.</summary>
    internal bool IsPureTool(string name) => Tools.TryGetValue(name, out var effectClass) && effectClass == EffectClass.Pure;

    /// <summary>The pinned MCP servers that the agent announces to the registry.</summary>
    internal IList<AnnouncedMcpServer> McpServers { get; } = [];

    internal IList<ContractDeprecation> Deprecations { get; } = [];

    /// <summary>
    /// Deprecates a contract of this agent type: the one of this worker, or an earlier one. Removing the call does not withdraw the deprecation; an
    /// operator does that with <c>coordination contracts restore</c>.
    /// </summary>
    /// <param name="contract">For example <c>refund.v1</c>.</param>
    /// <param name="retiresOn">The day from whose start, in UTC, hosts reject plans that need the contract. If null, they keep accepting them.</param>
    /// <param name="successor">The contract to use instead, which each rejection names.</param>
    /// <exception cref="ArgumentException">A name is not a contract id, the date is out of range, or the contract is deprecated twice.</exception>
    public void Deprecate(string contract, DateOnly? retiresOn = null, string? successor = null)
    {
        ArgumentNullException.ThrowIfNull(contract);
        var deprecation = new ContractDeprecation
        {
            Contract = contract,
            RetiresOn = retiresOn is { } day ? Client.Deprecations.DayOf(day) : null,
            Successor = successor,
        };
        if (Client.Deprecations.Fault([.. Deprecations, deprecation]) is { } fault)
        {
            throw new ArgumentException($"The contract '{contract}' cannot be deprecated: {fault}", nameof(contract));
        }

        Deprecations.Add(deprecation);
    }
}
