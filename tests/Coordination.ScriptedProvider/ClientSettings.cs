namespace Coordination.Testing.Providers;

/// <summary>How <see cref="ScriptedProvider.Client"/> configures an SDK.</summary>
public sealed record ClientSettings
{
    /// <summary>How often the SDK itself retries a failed request.</summary>
    public int Retries { get; init; }

    /// <summary>A handler between the SDK and the network. The provider sets its inner handler and disposes it.</summary>
    public DelegatingHandler? Handler { get; init; }

    /// <summary>
    /// Responses only: send store:false and ask for encrypted reasoning, so that each request holds the whole conversation.
    /// Without it the SDK continues a tool loop with previous_response_id.
    /// </summary>
    public bool Stateless { get; init; }

    /// <summary>The SDK's timeout for one request. By default, the SDK's own.</summary>
    public TimeSpan? Timeout { get; init; }
}
