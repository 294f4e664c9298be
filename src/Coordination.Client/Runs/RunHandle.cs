using System.Text.Json.Serialization;

namespace Coordination.Workers;

/// <summary>The id of a run together with the type of its output. It converts to the id, and <c>new RunHandle&lt;T&gt;(id)</c> restores it from a stored one.</summary>
/// <typeparam name="TOutput">The output of the run's only final step.</typeparam>
/// <param name="RunId">The run's id.</param>
public readonly record struct RunHandle<TOutput>(Guid RunId)
{
    /// <summary>The plan that the caller has submitted under a key or an id of its own. After its rejection, another plan may take the id.</summary>
    [JsonIgnore]
    internal string? PlanHash { get; init; }

    /// <summary>Whether both name the same run.</summary>
    public bool Equals(RunHandle<TOutput> other) => RunId == other.RunId;

    /// <inheritdoc/>
    public override int GetHashCode() => RunId.GetHashCode();

    /// <summary>Returns <see cref="RunId"/>.</summary>
    public static implicit operator Guid(RunHandle<TOutput> run) => run.RunId;

    /// <summary>Returns the run's id as text.</summary>
    public override string ToString() => RunId.ToString();
}

/// <summary>The result of a completed run.</summary>
/// <typeparam name="TOutput">The type of its output.</typeparam>
/// <param name="Value">Its output.</param>
/// <param name="Run">Its final state, with its cost and what its result lacks.</param>
public sealed record RunOutput<TOutput>(TOutput Value, RunInfo Run);
