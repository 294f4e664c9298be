using System.Text.RegularExpressions;
using Coordination.Sagas.Runs;

namespace Coordination.Workers;

/// <summary>An agent type this process hosts.</summary>
internal sealed partial class AgentRegistration : IClaimTaker
{
    public IEnumerable<string> Contracts => BodyContract.SpokenBy(Contract);
    public IEnumerable<string> Definitions =>
        Options
            .ContinuesFrom.Prepend(Definition)
            .SelectMany(definition => (string[])[definition, definition + HistoryWriter.DefinitionSuffix]);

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

        if (options.Calls is { Depth: < 1 or > RunLimits.MostDepth } or { Runs: < 1 or > RunLimits.MostDescendants })
        {
            throw new ArgumentException(
                $"Agent '{type}': Calls is {options.Calls}; Depth must be 1 to {RunLimits.MostDepth}, and Runs 1 to {RunLimits.MostDescendants}.",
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
                (nameof(options.Owner), options.Owner, MostName),
                (nameof(options.Contact), options.Contact, MostName),
                (nameof(options.Purpose), options.Purpose, MostPurpose),
            }
        )
        {
            if (text is not null && (string.IsNullOrWhiteSpace(text) || text.Length > most || text.Any(char.IsControl)))
            {
                throw new ArgumentException($"Agent '{type}': {name} must be 1 to {most} characters in one line.", nameof(options));
            }
        }

        if (
            options.Tools.Count > MostTools
            || options.Tools.Keys.Any(name => string.IsNullOrWhiteSpace(name) || name.Length > MostNameOfTool)
        )
        {
            throw new ArgumentException(
                $"Agent '{type}': Tools must have at most {MostTools} entries, with names of 1 to {MostNameOfTool} characters.",
                nameof(options)
            );
        }

        Type = type;
        Options = options;
        Contract = options.Contract ?? $"{type}.v1";
        Class = agent;
        Adapter = adapter ?? AgentAdapter.For(agent);
        Slots = new Slots(options.Concurrency);
    }

    private const int MostName = 200;
    private const int MostPurpose = 500;
    private const int MostTools = 100;
    private const int MostNameOfTool = 100;

    public string Type { get; }

    public string Endpoint => $"agent-{Type}";

    public AgentOptions Options { get; }

    public string Contract { get; }

    public string Definition => Options.Definition ?? Contract;

    public Type Class { get; }

    public AgentAdapter Adapter { get; }

    public bool Votes => Class.IsAssignableTo(typeof(IVoter));

    public Slots Slots { get; }

    [GeneratedRegex("^[a-z0-9-]{1,64}$", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Name();
}
