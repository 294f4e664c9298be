using System.Security.Cryptography;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>Identifies this process. The owner name is new at every start, so a restarted process never mistakes old claims for its own.</summary>
internal sealed class WorkerIdentity(EnvelopeFactory envelopes)
{
    public string Instance => envelopes.Self.Instance;

    public string Owner { get; } = $"{envelopes.Self.Instance}:{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(4))}";

    /// <summary>Returns the sender for a message from an agent type.</summary>
    public Sender As(string agentType) => envelopes.Self with { Type = agentType };
}
