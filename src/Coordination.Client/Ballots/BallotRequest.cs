using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>Describes the question to decide. Pass it to <see cref="BallotClient.OpenAsync"/>.</summary>
public sealed record BallotRequest
{
    /// <summary>The name of a policy the host knows, for example <c>refund</c>.</summary>
    public required string Policy { get; init; }

    /// <summary>What the voters are asked, up to 2,000 characters.</summary>
    public required string Question { get; init; }

    /// <summary>The 2 to 50 options. Create them with <see cref="Option"/>.</summary>
    public required IReadOnlyList<BallotOption> Options { get; init; }

    /// <summary>What the question is about; serialized by the agents' JSON rules (camelCase).</summary>
    public object? Subject { get; init; }

    /// <summary>The risk tier, T0 to T3, for a question that is riskier than its policy assumes. A tier below the policy's is ignored.</summary>
    public string? Tier { get; init; }

    /// <summary>The harmless option. It is chosen when the voters cannot decide, if the policy allows that.</summary>
    public string? SafeOption { get; init; }

    /// <summary>The domain of the question, for example <c>payments</c>. Null means the policy's domain.</summary>
    public string? Domain { get; init; }

    /// <summary>Risks that are already known, for example <c>fraud</c>.</summary>
    public IReadOnlyList<string>? Flags { get; init; }

    /// <summary>References to material that the voters should examine.</summary>
    public IReadOnlyList<string>? Evidence { get; init; }

    /// <summary>The voters. Null means the policy's electorate.</summary>
    public IReadOnlyList<string>? Voters { get; init; }

    /// <summary>The time allowed for voting, at most 30 days. Null means the policy's deadline.</summary>
    public TimeSpan? Deadline { get; init; }

    /// <summary>The ballot's id and idempotency key. Null generates a new id. Opening the same ballot again has no effect.</summary>
    public Guid? BallotId { get; init; }

    /// <summary>The requester's name, 1 to 200 characters. Null means the name of this program.</summary>
    public string? Requester { get; init; }

    /// <summary>The tenant that owns the ballot. Null means the tenant of the calling step, or <c>default</c> outside a step.</summary>
    public string? Tenant { get; init; }

    /// <summary>Creates an option for the voters to choose.</summary>
    /// <param name="name">1 to 100 characters.</param>
    /// <param name="arguments">
    /// The arguments of the effect that follows. The decision authorizes the effect with exactly these arguments. Serialized by the agents' JSON rules.
    /// </param>
    public static BallotOption Option(string name, object? arguments = null) =>
        new()
        {
            Name = name,
            Arguments = arguments is null
                ? null
                : StoredValue.Written(arguments, typeof(object), "An option's argument", () => WholeJson.Of(arguments)),
        };
}
