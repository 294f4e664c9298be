using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Contracts;
using Coordination.Workers;

namespace Coordination.AgentFramework;

/// <summary>What a run or a turn asks an agent of <c>AddDurableAgent</c>.</summary>
/// <param name="Prompt">The user's message.</param>
public sealed record DurableAgentInput([property: MinLength(1)] string Prompt);

/// <summary>What it answered.</summary>
/// <param name="Text">The answer's text.</param>
public sealed record DurableAgentOutput(string Text)
{
    /// <summary>The answer as JSON, if the agent has a JSON response format.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JsonElement? Output { get; init; }
}

/// <summary>What the callers and the tools of an agent of <c>AddDurableAgent</c> need.</summary>
public static class DurableAgent
{
    /// <summary>The idempotency key of the tool call whose function the caller is. Outside a step it is a fresh key, so the tool also works without a worker.</summary>
    /// <exception cref="InvalidOperationException">The caller is in a step, but in no recorded call.</exception>
    public static string CurrentKey() =>
        EffectScope.Current?.Key
        ?? (
            DurableStep.IsRunning
                ? throw new InvalidOperationException("Only a recorded call has an idempotency key. List the tool in Effects.")
                : Guid.NewGuid().ToString("N")
        );

    /// <summary>Returns the contract with which callers submit runs and open conversations.</summary>
    /// <param name="name">The agent type, or a contract such as <c>airline.v2</c>.</param>
    /// <exception cref="ArgumentException">The name is not valid.</exception>
    public static AgentContract<DurableAgentInput, DurableAgentOutput> Contract(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return
            name.Split(".v") is [var type, var major]
            && int.TryParse(major, NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            ? new(type, version)
            : new(name);
    }
}
