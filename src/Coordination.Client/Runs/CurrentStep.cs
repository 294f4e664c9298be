using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>The step whose agent this code is part of: runs that it submits belong to the step's run.</summary>
internal static class CurrentStep
{
    private static readonly AsyncLocal<StepCaller?> Current = new();

    /// <summary>Null outside of agents. What is set goes down to what is called, and never up.</summary>
    public static StepCaller? Value
    {
        get => Current.Value;
        set => Current.Value = value;
    }

    /// <summary>Whose work is asked for: the tenant's that is named, else of the step that asks.</summary>
    /// <exception cref="ArgumentException">It is no name of a tenant, and the message would be parked where the caller does not look.</exception>
    public static string TenantOf(string? named)
    {
        var tenant = named ?? Value?.Cause.Tenant ?? Envelope.DefaultTenant;
        return tenant.Length is >= 1 and <= 64 && tenant.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-')
            ? tenant
            : throw new ArgumentException(
                $"'{tenant}' is not a valid tenant name. Use 1 to 64 characters from a-z, 0-9 and '-'.",
                nameof(named)
            );
    }
}

/// <summary>A step that is being carried out.</summary>
/// <param name="RunId">Its run.</param>
/// <param name="StepId">Its id.</param>
/// <param name="AgentType">Who carries it out.</param>
/// <param name="Cause">The envelope of its order.</param>
internal sealed record StepCaller(Guid RunId, string StepId, string AgentType, Envelope Cause)
{
    public RunParent Asks(string? call) =>
        new()
        {
            RunId = RunId,
            StepId = StepId,
            Call = call,
        };
}
