namespace Coordination.Contracts;

/// <summary>An agent type and one version of its contract. Declare it as an <see cref="AgentContract{TInput,TOutput}"/>.</summary>
public abstract class AgentContract
{
    private protected AgentContract(string agentType, int version)
    {
        if (agentType is not { Length: >= 1 and <= 64 } || !agentType.All(c => c is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-'))
        {
            throw new ArgumentException(
                $"The agent type '{agentType}' must be 1 to 64 characters from a-z, 0-9 and '-'.",
                nameof(agentType)
            );
        }

        if (version is < 1 or > 999)
        {
            throw new ArgumentOutOfRangeException(nameof(version), version, "A contract's version must be from 1 to 999.");
        }

        AgentType = agentType;
        Name = agentType + ".v" + version.ToString(System.Globalization.CultureInfo.InvariantCulture);
    }

    /// <summary>The agent type that serves the contract. All its versions share one queue.</summary>
    public string AgentType { get; }

    /// <summary>The name in plans and in the registry, by default the agent type and the version: <c>payer.v1</c>. Set it for an agent that already has another name.</summary>
    public string Name
    {
        get;
        init =>
            field =
                value is not null && WireFormat.IsContractId(value)
                    ? value
                    : throw new ArgumentException($"'{value}' is not a contract name such as 'payer.v1'.", nameof(value));
    }

    /// <summary>The type of the agent's input.</summary>
    public abstract Type InputType { get; }

    /// <summary>The type of the agent's output.</summary>
    public abstract Type OutputType { get; }

    /// <summary>Returns <see cref="Name"/>.</summary>
    public override string ToString() => Name;
}

/// <summary>
/// Ties an agent type and a version to the types of its input and output, so that the compiler checks every call. Teams share it in a package:
/// <c>public static AgentContract&lt;Payout, Receipt&gt; Payer { get; } = new("payer");</c>
/// </summary>
/// <typeparam name="TInput">The agent's input, which must be serialized as a JSON object.</typeparam>
/// <typeparam name="TOutput">The agent's output.</typeparam>
/// <param name="agentType">1 to 64 of <c>a-z 0-9 -</c>.</param>
/// <param name="version">The major version. Raise it for every change other than a new optional member.</param>
public sealed class AgentContract<TInput, TOutput>(string agentType, int version = 1) : AgentContract(agentType, version)
{
    /// <inheritdoc/>
    public override Type InputType => typeof(TInput);

    /// <inheritdoc/>
    public override Type OutputType => typeof(TOutput);
}
