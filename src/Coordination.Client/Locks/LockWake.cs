using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The message that makes a run check its locks. It carries no decision, so a lost or repeated one does no harm.</summary>
internal static class LockWake
{
    public const string Kind = "lock";

    public static OutgoingMessage Of(EnvelopeFactory envelopes, Guid runId, string tenant, string kind = Kind) =>
        ContractOutgoing.To(
            Wire.RunsEndpoint,
            new RunTimerDue
            {
                RunId = runId,
                Kind = kind,
                Attempt = 0,
            },
            envelopes.Root(runId, tenant) with
            {
                RunId = runId,
            }
        );
}
