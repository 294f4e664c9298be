using System.Globalization;
using System.Text.RegularExpressions;
using Coordination.Sagas.Runs;

namespace Coordination.Workers;

/// <summary>One version of an agent type that this process hosts. The versions of a type share its queue and its slots.</summary>
internal sealed partial class AgentRegistration : IClaimTaker
{
    public IEnumerable<string> Contracts =>
        BodyContract
            .SpokenBy(Contract)
            .Union(BodyContract.SpokenBy(TurnContract.Mark(Contract)), StringComparer.Ordinal)
            .Union(CleanUpContracts, StringComparer.Ordinal);

    /// <summary>As with a compensation, the agent also cleans up for a contract that it names among the definitions from which it continues.</summary>
    private IEnumerable<string> CleanUpContracts =>
        Adapter.CleansUp ? Options.ContinuesFrom.Where(BodyContract.IsId).Prepend(Contract).Select(CleanUpContract.Of) : [];

    public IEnumerable<string> Definitions => DefinitionMarks.Spellings(ContinuedDefinitions.Prepend(JournaledDefinition), KnownDefaults);

    /// <summary>The definition that the agent writes into journals.</summary>
    public string JournaledDefinition => Options.Contained ? DefinitionMarks.Contained(Definition) : Definition;

    /// <summary>The other definitions whose steps it completes. A contained agent also takes those that began before it was contained.</summary>
    public IReadOnlyCollection<string> ContinuedDefinitions =>
        Options.Contained
            ? [Definition, .. Options.ContinuesFrom, .. Options.ContinuesFrom.Select(DefinitionMarks.Contained)]
            : [.. Options.ContinuesFrom];

    /// <summary>The defaults whose steps the agent can resume. A program with an older SDK knows fewer than its gateway.</summary>
    public IReadOnlyList<ReleaseDefaults> KnownDefaults { get; init; } = ReleaseDefaults.All;

    /// <param name="type">The agent type's name.</param>
    /// <param name="options">The agent's options.</param>
    /// <param name="agent">The class.</param>
    /// <param name="adapter">The adapter that invokes the agent; null derives it from the class.</param>
    public AgentRegistration(string type, AgentOptions options, Type agent, AgentAdapter? adapter = null)
    {
        if (!Name().IsMatch(type))
        {
            throw new ArgumentException(
                $"The agent type '{type}' must be 1 to 64 characters from a-z, 0-9 and '-' (it names the queue 'agent-<type>').",
                nameof(type)
            );
        }

        if (options.Concurrency is < 1 or > 1_000)
        {
            throw new ArgumentException($"Agent '{type}': Concurrency is {options.Concurrency}; it must be 1 to 1,000.", nameof(options));
        }

        if (options.PrefetchCount is < 1 or > 1_000)
        {
            throw new ArgumentException(
                $"Agent '{type}': PrefetchCount is {options.PrefetchCount}; it must be 1 to 1,000.",
                nameof(options)
            );
        }

        if (options.WaitInPlace is { } inPlace && (inPlace < TimeSpan.Zero || inPlace > TimeSpan.FromDays(1)))
        {
            throw new ArgumentException($"Agent '{type}': WaitInPlace is {inPlace}; it must be 0 to 1 day.", nameof(options));
        }

        if (options.Calls is { Depth: < 1 or > RunLimits.AbsoluteMaxDepth } or { Runs: < 1 or > RunLimits.AbsoluteMaxDescendants })
        {
            throw new ArgumentException(
                $"Agent '{type}': Calls is {options.Calls}; Depth must be 1 to {RunLimits.AbsoluteMaxDepth}, and Runs 1 to {RunLimits.AbsoluteMaxDescendants}.",
                nameof(options)
            );
        }

        if (options.Definition is { } definition && (string.IsNullOrWhiteSpace(definition) || definition.Length > 100))
        {
            throw new ArgumentException($"Agent '{type}': Definition must be 1 to 100 characters.", nameof(options));
        }

        foreach (
            var (name, text, most) in new[]
            {
                (nameof(options.Owner), options.Owner, MaxName),
                (nameof(options.Contact), options.Contact, MaxName),
                (nameof(options.Purpose), options.Purpose, MaxPurpose),
            }
        )
        {
            if (text is not null && (string.IsNullOrWhiteSpace(text) || text.Length > most || text.Any(char.IsControl)))
            {
                throw new ArgumentException($"Agent '{type}': {name} must be 1 to {most} characters in one line.", nameof(options));
            }
        }

        if (
            options.Tools.Count > MaxTools
            || options.Tools.Keys.Any(name => string.IsNullOrWhiteSpace(name) || name.Length > MaxNameOfTool)
        )
        {
            throw new ArgumentException(
                $"Agent '{type}': Tools must have at most {MaxTools} entries, with names of 1 to {MaxNameOfTool} characters.",
                nameof(options)
            );
        }

        Type = type;
        Options = options;
        Contract = options.Contract ?? $"{type}.v1";
        Class = agent;
        Adapter = adapter ?? AgentAdapter.For(agent);
        Versions = [this];
        slots = new(() => new Slots(Versions.Min(version => version.Options.Concurrency)));
        ReportedContract = BodyContract.IsId(Contract) ? Contract : null;
    }

    private const int MaxName = 200;
    private const int MaxPurpose = 500;
    public const int MaxTools = 100;
    private const int MaxNameOfTool = 100;

    /// <summary>Their number depends on the program's defaults, so they are created at their first use.</summary>
    private Lazy<Slots> slots;

    public string Type { get; }

    public string Endpoint => $"agent-{Type}";

    public AgentOptions Options { get; }

    public string Contract { get; }

    public string Definition => Options.Definition ?? Contract;

    public AgentVersion Version => new(Type, Contract, Definition, Options.ContinuesFrom);

    public Type Class { get; }

    /// <summary>Tells whether the container calls the class's constructor, as opposed to a factory of the application.</summary>
    public Func<bool> UsesConstructor { get; set; } = () => false;

    public AgentAdapter Adapter { get; }

    public bool Votes => Adapter.Votes || Class.IsAssignableTo(typeof(IVoter));

    public Slots Slots => slots.Value;

    /// <summary>The contract as a reply names it; null if it is no contract id, which a host would refuse.</summary>
    public string? ReportedContract { get; }

    /// <summary>All versions of the agent type in this process, the lowest first.</summary>
    public IReadOnlyList<AgentRegistration> Versions { get; private set; }

    private int Major =>
        int.TryParse(Contract.AsSpan(Contract.LastIndexOf('v') + 1), CultureInfo.InvariantCulture, out var major) ? major : 0;

    /// <summary>Adds a version of the same agent type.</summary>
    /// <exception cref="ArgumentException">Its contract is taken, or its options of the shared queue differ.</exception>
    public void Add(AgentRegistration agent)
    {
        if (Versions.Any(version => version.Contract == agent.Contract))
        {
            throw new ArgumentException(
                $"Agent type '{Type}' is already registered; give {agent.Class.Name} another name or, for a new version, another AgentOptions.Contract.",
                nameof(agent)
            );
        }

        if (
            (Options.Concurrency, Options.PrefetchCount, Options.Inline)
            != (agent.Options.Concurrency, agent.Options.PrefetchCount, agent.Options.Inline)
        )
        {
            throw new ArgumentException(
                $"{Contract} and {agent.Contract} share the queue and the slots of agent type '{Type}'. Give both the same Concurrency (now {Options.Concurrency} and {agent.Options.Concurrency}), PrefetchCount and Inline.",
                nameof(agent)
            );
        }

        List<AgentRegistration> all = [.. Versions.Append(agent).OrderBy(version => version.Major)];
        all.ForEach(version => (version.Versions, version.slots) = (all, slots));
    }

    /// <summary>Returns the version that the command names, or else the lowest that can execute it.</summary>
    public AgentRegistration VersionFor(StepCommand command) =>
        Versions.Count == 1
            ? this
            : Versions.FirstOrDefault(version =>
                version.Contract == command.Contract || version.CleanUpContracts.Take(1).Contains(command.Contract, StringComparer.Ordinal)
            )
                ?? Versions.FirstOrDefault(version => command is VoteCommand ? version.Votes : WorkerNeeds.Of(command, version) is null)
                ?? this;

    [GeneratedRegex("^[a-z0-9-]{1,64}$", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Name();
}
