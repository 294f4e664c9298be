using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Coordination.Workers;

/// <summary>What decides which steps an agent can take.</summary>
internal sealed record AgentVersion(string Type, string Contract, string Definition, IEnumerable<string> ContinuesFrom);

/// <summary>
/// The agent that a deployment expects of its program: the section <c>Coordination:Deployment</c>. A scaler counts the steps of this version, so a program
/// with another one must not start.
/// </summary>
internal sealed class DeployedAgent
{
    public const string Section = "Coordination:Deployment";

    public string Type { get; set; } = "";

    public string Contract { get; set; } = "";

    public string Definition { get; set; } = "";

    public List<string> ContinuesFrom { get; } = [];

    /// <summary>The definition to which the agent leaves every step that has not begun, so that it can retire.</summary>
    public string? Successor { get; set; }

    /// <summary>Returns null if the configuration has no such section.</summary>
    /// <exception cref="OptionsValidationException">The section is invalid, or the program lacks that agent.</exception>
    public static DeployedAgent? Read(IConfiguration? configuration, IReadOnlyList<AgentVersion> agents)
    {
        if (configuration?.GetSection(Section) is not { } section || !section.Exists())
        {
            return null;
        }

        var (deployed, problems) = (new DeployedAgent(), new List<string>());
        SettingSection.Bind(section, deployed, problems);
        problems.AddRange(deployed.Faults(agents));
        return problems.Count == 0 ? deployed : throw new OptionsValidationException("", typeof(WorkerOptions), problems);
    }

    /// <summary>Returns the definition that begins the agent's new steps, or null if the agent begins them itself.</summary>
    public string? SuccessorOf(AgentVersion agent) => !string.IsNullOrEmpty(Successor) && Is(agent) ? Successor : null;

    private static string Describe(string type, string contract, string definition, IEnumerable<string> continuesFrom) =>
        $"{{type: {type}, contract: {contract}, definition: {definition}, continuesFrom: [{string.Join(", ", continuesFrom)}]}}";

    private bool Is(AgentVersion agent) =>
        (agent.Type, agent.Contract, agent.Definition) == (Type, Contract, Definition)
        && ContinuesFrom.ToHashSet(StringComparer.Ordinal).SetEquals(agent.ContinuesFrom);

    private IEnumerable<string> Faults(IReadOnlyList<AgentVersion> agents)
    {
        if (!agents.Any(Is))
        {
            var actual = agents.Select(agent => Describe(agent.Type, agent.Contract, agent.Definition, agent.ContinuesFrom));
            yield return $"{Section} expects the agent {Describe(Type, Contract, Definition, ContinuesFrom)}, "
                + $"but the program has {string.Join(" and ", actual.DefaultIfEmpty("none"))}. Correct the deployment's values, or its image.";
        }

        if (Successor == Definition || ContinuesFrom.Contains(Successor ?? "", StringComparer.Ordinal))
        {
            yield return $"{Section}:Successor is \"{Successor}\": it must be a definition that this agent does not execute.";
        }
    }
}
